package io.flotilla.broker.storage.producer;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.storage.Batches;
import io.flotilla.broker.storage.producer.SequenceCheckResult.Duplicate;
import io.flotilla.broker.storage.producer.SequenceCheckResult.InvalidEpoch;
import io.flotilla.broker.storage.producer.SequenceCheckResult.OutOfOrder;
import io.flotilla.broker.storage.producer.SequenceCheckResult.TooManyProducers;
import io.flotilla.broker.storage.producer.SequenceCheckResult.UnknownProducer;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.record.BatchPatch;
import io.flotilla.model.record.BatchRegion;
import java.nio.ByteBuffer;
import org.junit.jupiter.api.Test;

class ProducerStateTest {
    private static final long IDLE_MIN_MS = 1_000;
    private static final ProducerLimits LIMITS = new ProducerLimits(3, IDLE_MIN_MS);

    private final ProducerState state = new ProducerState(LIMITS);

    private SequenceCheckResult check(ByteBuffer... batches) {
        return checkAt(IDLE_MIN_MS, batches);
    }

    private SequenceCheckResult checkAt(long nowMs, ByteBuffer... batches) {
        var region = BatchRegion.of(Batches.together(batches));
        var result = state.check(region);
        return result.equals(SequenceCheckResult.ACCEPT)
                ? state.admit(region, CallContext.internal("test"), nowMs)
                : result;
    }

    private void storedAt(long nowMs, long offset, ByteBuffer batch) {
        BatchPatch.assign(Batches.view(batch), offset, 0, nowMs);
        state.update(Batches.view(batch));
    }

    private void stored(long offset, ByteBuffer batch) {
        BatchPatch.assign(Batches.view(batch), offset, 0, 0);
        state.update(Batches.view(batch));
    }

    @Test
    void aSparseRetryFindsTheNewestCopyAfterALeaderForgotTheProducer() {
        stored(80, Batches.from(2, 0, 10, 1));
        stored(81, Batches.from(2, 0, 20, 1));
        stored(125, Batches.from(2, 0, 10, 1));

        assertThat(state.checkSparse(BatchRegion.of(Batches.from(2, 0, 10, 1)), -1))
                .isEqualTo(new SequenceCheckResult.Retry(125));
    }

    @Test
    void nonIdempotentBatchIsAlwaysAccepted() {
        assertThat(check(Batches.at(1), Batches.at(1))).isEqualTo(SequenceCheckResult.ACCEPT);
    }

    @Test
    void anUnknownProducerMustStartAtSequenceZero() {
        assertThat(check(Batches.from(7, 0, 0, 3))).isEqualTo(SequenceCheckResult.ACCEPT);
        assertThat(check(Batches.from(7, 0, 1, 3))).isEqualTo(new UnknownProducer(7, 1));
    }

    @Test
    void theNextSequenceIsAcceptedAndNoOther() {
        stored(100, Batches.from(7, 0, 0, 3));
        assertThat(check(Batches.from(7, 0, 3, 1))).isEqualTo(SequenceCheckResult.ACCEPT);
        assertThat(check(Batches.from(7, 0, 2, 1))).isEqualTo(new OutOfOrder(7, 3, 2));
        assertThat(check(Batches.from(7, 0, 4, 1))).isEqualTo(new OutOfOrder(7, 3, 4));
    }

    @Test
    void theLastFiveBatchesAreKnownAsDuplicatesWithTheirOffsets() {
        for (int i = 0; i < 6; i++) {
            stored(100 + 10 * i, Batches.from(7, 0, 2 * i, 2));
        }
        for (int i = 1; i < 6; i++) {
            assertThat(check(Batches.from(7, 0, 2 * i, 2))).isEqualTo(new Duplicate(100 + 10 * i, 101 + 10 * i));
        }
        assertThat(check(Batches.from(7, 0, 0, 2))).isEqualTo(new OutOfOrder(7, 12, 0));
        assertThat(check(Batches.from(7, 0, 10, 1))).isEqualTo(new OutOfOrder(7, 12, 10));
    }

    @Test
    void anOlderEpochIsFencedAndANewerOneStartsAtZero() {
        stored(0, Batches.from(7, 4, 0, 3));
        assertThat(check(Batches.from(7, 3, 3, 1))).isEqualTo(new InvalidEpoch(7, 3, 4));
        assertThat(check(Batches.from(7, 5, 3, 1))).isEqualTo(new OutOfOrder(7, 0, 3));
        assertThat(check(Batches.from(7, 5, 0, 1))).isEqualTo(SequenceCheckResult.ACCEPT);
        stored(3, Batches.from(7, 5, 0, 1));
        assertThat(check(Batches.from(7, 4, 3, 1))).isEqualTo(new InvalidEpoch(7, 4, 5));
    }

    @Test
    void sequencesWrapAroundAfterIntegerMaxValue() {
        int largest = Integer.MAX_VALUE;
        stored(0, Batches.from(7, 0, largest - 1, 3));
        assertThat(check(Batches.from(7, 0, 1, 1))).isEqualTo(SequenceCheckResult.ACCEPT);
        assertThat(check(Batches.from(7, 0, largest - 1, 3))).isEqualTo(new Duplicate(0, 2));
        stored(3, Batches.from(7, 0, 1, 1));
        stored(4, Batches.from(7, 0, largest, 1));
        assertThat(check(Batches.from(7, 0, 0, 1))).isEqualTo(SequenceCheckResult.ACCEPT);
    }

    @Test
    void batchesOfOneRequestMustBeConsecutiveAndEitherAllNewOrAllDuplicates() {
        var first = Batches.from(7, 0, 0, 2);
        var second = Batches.from(7, 0, 2, 2);
        assertThat(check(first, second)).isEqualTo(SequenceCheckResult.ACCEPT);
        assertThat(check(first, Batches.from(7, 0, 3, 2))).isEqualTo(new OutOfOrder(7, 2, 3));
        assertThat(check(first, first)).isEqualTo(new OutOfOrder(7, 2, 0));
        stored(50, first);
        stored(52, second);
        assertThat(check(first, second)).isEqualTo(new Duplicate(50, 53));
        assertThat(check(second, Batches.from(7, 0, 4, 1))).isEqualTo(new OutOfOrder(7, 4, 4));
        assertThat(check(Batches.from(7, 0, 4, 1), first)).isNotEqualTo(SequenceCheckResult.ACCEPT);
    }

    @Test
    void leastRecentlyActiveProducerIsEvictedFirst() {
        for (int id = 0; id < 3; id++) {
            stored(id, Batches.from(id, 0, 0, 1));
        }
        stored(3, Batches.from(0, 0, 1, 1));
        stored(4, Batches.from(9, 0, 0, 1));
        assertThat(state.size()).isEqualTo(3);
        assertThat(check(Batches.from(1, 0, 1, 1))).isInstanceOf(UnknownProducer.class);
        assertThat(check(Batches.from(0, 0, 2, 1))).isEqualTo(SequenceCheckResult.ACCEPT);
    }

    @Test
    void activeProducerIsNotEvictedForANewOne() {
        storedAt(0, 0, Batches.from(1, 0, 0, 1));
        storedAt(500, 1, Batches.from(2, 0, 0, 1));
        storedAt(600, 2, Batches.from(3, 0, 0, 1));
        assertThat(checkAt(999, Batches.from(9, 0, 0, 1))).isInstanceOf(TooManyProducers.class);
        assertThat(checkAt(999, Batches.from(1, 0, 0, 1))).isEqualTo(new Duplicate(0, 0));
        assertThat(checkAt(999, Batches.from(1, 0, 1, 1))).isEqualTo(SequenceCheckResult.ACCEPT);
        assertThat(checkAt(999, Batches.at(1))).isEqualTo(SequenceCheckResult.ACCEPT);
        assertThat(checkAt(1_000, Batches.from(9, 0, 0, 1))).isEqualTo(SequenceCheckResult.ACCEPT);
    }

    @Test
    void eachNewProducerOfARequestCountsTowardsTheLimit() {
        storedAt(0, 0, Batches.from(1, 0, 0, 1));
        storedAt(500, 1, Batches.from(2, 0, 0, 1));
        var both = new ByteBuffer[] {Batches.from(8, 0, 0, 1), Batches.from(9, 0, 0, 1)};
        assertThat(checkAt(400, Batches.from(8, 0, 0, 1))).isEqualTo(SequenceCheckResult.ACCEPT);
        assertThat(checkAt(400, both)).isInstanceOf(TooManyProducers.class);
        assertThat(checkAt(1_000, both)).isEqualTo(SequenceCheckResult.ACCEPT);
    }

    @Test
    void clockThatMovedBackExpiresNoProducer() {
        for (int id = 0; id < 3; id++) {
            storedAt(5_000, id, Batches.from(id, 0, 0, 1));
        }
        assertThat(checkAt(0, Batches.from(9, 0, 0, 1))).isInstanceOf(TooManyProducers.class);
    }

    @Test
    void snapshotRoundTripsAndAnInvalidOneDecodesToNull() {
        stored(0, Batches.from(1, 2, 0, 1));
        stored(1, Batches.from(2, 0, 0, 4));
        stored(5, Batches.from(1, 2, 1, 1));
        assertThat(ProducerState.decode(state.encode(), LIMITS)).isEqualTo(state);
        assertThat(ProducerState.decode(state.encode().limit(20), LIMITS)).isNull();
        assertThat(ProducerState.decode(ByteBuffer.allocate(state.encode().limit()), LIMITS))
                .isNull();
    }
}
