package io.flotilla.broker.replication.partition;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.replication.partition.context.PartitionTopicConfig;
import io.flotilla.broker.replication.partition.replication.ReceivedResponse;
import io.flotilla.broker.replication.partition.replication.ReplicaRequest;
import io.flotilla.broker.replication.partition.replication.ReplicaResponseHeader;
import io.flotilla.broker.replication.partition.request.Acks;
import io.flotilla.broker.replication.partition.request.AppendRequest;
import io.flotilla.broker.replication.partition.request.AppendResult;
import io.flotilla.broker.storage.RestartableLog;
import io.flotilla.broker.storage.segment.LogView;
import io.flotilla.broker.storage.segment.SequenceSearch;
import io.flotilla.broker.storage.trash.TrashMark;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.Outcome;
import io.flotilla.model.image.Durability;
import io.flotilla.model.image.LogSettings;
import io.flotilla.model.record.BatchLayout;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.Codec;
import io.flotilla.model.record.RecordHeader;
import io.flotilla.model.record.SparseSequence;
import io.flotilla.model.record.compress.CodecLevel;
import io.flotilla.model.record.payload.BatchRewrite;
import io.flotilla.model.record.payload.KafkaBatchBuilder;
import io.flotilla.model.record.payload.RecordBatchBuilder;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class SparseAppendTest {
    private static final long PRODUCER = 5;
    private static final long ANY = SparseSequence.NONE;

    private PartitionFixture leader = PartitionFixture.synced().leadsWith(7, 0, 1, 1);

    @Test
    void pipelinedBatchIsAppendedOnlyAfterItsPredecessor() {
        assertThat(append(10, batch(20)).code()).isEqualTo(ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER);
        assertThat(append(ANY, batch(10)).get().baseOffset()).isZero();
        assertThat(append(20, batch(30)).code()).isEqualTo(ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER);
        assertThat(append(10, batch(20), batch(SparseSequence.MAX)).get().lastOffset())
                .isEqualTo(5);
    }

    @Test
    void retryOfACompressedBatchMustHaveItsPayload() {
        assertThat(append(ANY, compressed(1_000)).get().duplicate()).isFalse();
        assertThat(append(ANY, compressed(1_000)).get().duplicate()).isTrue();
        assertThat(append(ANY, compressed(1_001)).code()).isEqualTo(ErrorCode.INVALID_REQUEST);
    }

    @ParameterizedTest
    @CsvSource({"ZSTD, NONE", "NONE, LZ4", "GZIP, SNAPPY"})
    void retryMayHaveAnotherCodecButNoOtherHeaders(Codec original, Codec retry) {
        ByteBuffer empty = ByteBuffer.allocate(0);
        append(ANY, withHeaders(original, new RecordHeader("a", empty)));

        assertThat(append(ANY, withHeaders(retry, new RecordHeader("a", empty)))
                        .get()
                        .duplicate())
                .isTrue();
        assertThat(List.of(
                        withHeaders(retry),
                        withHeaders(retry, new RecordHeader("a", null)),
                        withHeaders(retry, new RecordHeader("b", empty)),
                        withHeaders(retry, new RecordHeader("", ByteBuffer.wrap(new byte[] {'a'})))))
                .allMatch(other -> append(ANY, other).code() == ErrorCode.INVALID_REQUEST);
        assertThat(leader.log().logEnd()).isOne();
    }

    @Test
    void protobufRetryMatchesAKafkaEncodedOriginal() {
        var builder = new KafkaBatchBuilder(1, 507, 1);
        builder.beginRecord(1, 507);
        builder.field(new byte[0], 0, -1);
        builder.field(new byte[500], 0, 500);
        builder.headerCount(1);
        builder.field(new byte[] {'a'}, 0, 1);
        builder.field(new byte[0], 0, -1);
        ByteBuffer original = builder.build();
        SparseSequence.assign(BatchView.at(original, 0), PRODUCER, 10);
        leader = PartitionFixture.synced();
        leader.log().appendAsLeader(original, 1, 0);
        leader.leadsWith(7, 0, 1, 1).produce(Acks.ALL, 1);

        assertThat(append(ANY, withHeaders(Codec.NONE, new RecordHeader("a", null)))
                        .get()
                        .duplicate())
                .isTrue();
        assertThat(append(ANY, withHeaders(Codec.NONE, new RecordHeader("b", null)))
                        .code())
                .isEqualTo(ErrorCode.INVALID_REQUEST);
    }

    private static ByteBuffer withHeaders(Codec codec, RecordHeader... headers) {
        return new RecordBatchBuilder(codec, 0)
                .producer(PRODUCER, 0, 10)
                .add(1, null, new byte[500], List.of(headers))
                .build();
    }

    private static ByteBuffer compressed(int bytes) {
        return new RecordBatchBuilder(Codec.ZSTD, bytes)
                .producer(PRODUCER, 0, 10)
                .add(1, null, new byte[bytes])
                .build();
    }

    @Test
    void retryMustBeSentAlone() {
        append(ANY, batch(10));
        assertThat(append(ANY, batch(10), batch(20)).outcome()).isEqualTo(Outcome.NOT_APPLIED);
        assertThat(leader.log().logEnd()).isEqualTo(2);
    }

    @Test
    void afterARestartStoredSequencesAreDuplicatesAndSkippedOnesAreNotApplied() {
        Random random = new Random(1);
        Map<Long, Long> offsets = new TreeMap<>();
        for (long sequence = 1; offsets.size() < 200; sequence += 2 + random.nextInt(1 << 28)) {
            offsets.put(sequence, append(ANY, batch(sequence)).get().baseOffset());
            for (int others = random.nextInt(4); others > 0; others--) {
                leader.produce(Acks.ALL, new long[1 + random.nextInt(9)]);
            }
        }
        leader = PartitionFixture.restartedFrom(leader).leadsWith(8, 1, 1, 1);
        assertThat(leader.log().view().extents()).hasSizeGreaterThan(2);

        offsets.forEach((sequence, offset) -> {
            RecordingCallback<AppendResult> retry = append(ANY, batch(sequence));
            assertThat(retry.get().baseOffset()).isEqualTo(offset);
            assertThat(retry.get().duplicate()).isTrue();
            assertThat(retry.timesConsumed()).isOne();
            assertThat(append(ANY, batch(sequence - 1)).outcome()).isEqualTo(Outcome.NOT_APPLIED);
        });
    }

    @ParameterizedTest
    @ValueSource(ints = {BatchLayout.PRODUCER_ID, BatchLayout.BASE_SEQUENCE})
    void retryOfACorruptBatchHasUnknownOutcome(int field) {
        append(ANY, batch(10));
        append(ANY, batch(20));
        int body = BatchView.at(batch(10), 0).bodyPosition();
        leader.storage.disk().flipBit("p/00000000000000000000.log", body + field, 0);

        assertThat(append(ANY, batch(10)).outcome()).isEqualTo(Outcome.UNKNOWN);
    }

    @Test
    void retryWaitsForTheHighWatermark() {
        leader = PartitionFixture.synced().leads(1, 2);
        append(ANY, batch(10));
        RecordingCallback<AppendResult> stored = append(ANY, batch(10));
        RecordingCallback<AppendResult> skipped = append(ANY, batch(9));
        assertThat(List.of(stored, skipped)).allMatch(RecordingCallback::isPending);

        leader.fetchedBy(2, 2, PartitionFixture.EPOCH);

        assertThat(stored.get().duplicate()).isTrue();
        assertThat(skipped.outcome()).isEqualTo(Outcome.NOT_APPLIED);
    }

    @Test
    void retryOfADeletedBatchHasUnknownOutcome() {
        append(ANY, batch(10), batch(20), batch(30));
        leader.deletesBelow(2, 1_000);

        assertThat(append(ANY, batch(10)).outcome()).isEqualTo(Outcome.UNKNOWN);
        assertThat(append(ANY, batch(25)).outcome()).isEqualTo(Outcome.NOT_APPLIED);
    }

    @Test
    void retryOfACompactedBatchHasUnknownOutcome() {
        leader = PartitionFixture.synced();
        ByteBuffer removed = BatchRewrite.filler(BatchView.at(batch(20), 0), 1);
        ByteBuffer emptied = BatchRewrite.emptied(BatchView.at(batch(40), 0));
        leader.log().appendAsLeader(TestBatches.together(batch(10), removed, batch(30), emptied, batch(50)), 1, 0);
        leader.leadsWith(7, 0, 1, 1).produce(Acks.ALL, 1);

        assertThat(append(ANY, batch(20)).outcome()).isEqualTo(Outcome.UNKNOWN);
        assertThat(append(ANY, batch(40)).outcome()).isEqualTo(Outcome.UNKNOWN);
        assertThat(append(ANY, batch(5)).outcome()).isEqualTo(Outcome.NOT_APPLIED);
        assertThat(append(ANY, batch(35)).outcome()).isEqualTo(Outcome.NOT_APPLIED);
    }

    @Test
    void searchSkipsMostOfTheLogAndStopsAtItsLimit() {
        for (int sequence = 0; sequence < 500; sequence++) {
            append(ANY, batch(sequence));
            leader.produce(Acks.ALL, 1);
        }
        LogView log = leader.log().view();

        assertThat(new SequenceSearch(log, PRODUCER, 3, 30).run(log.logEnd() - 1))
                .isInstanceOf(SequenceSearch.Found.class);
        assertThat(new SequenceSearch(log, PRODUCER, 3, 2).run(log.logEnd() - 1))
                .isEqualTo(SequenceSearch.Missing.LIMIT_REACHED);
    }

    @Test
    void newProducerIsRejectedAtTheProducerLimit() {
        for (int i = 0; i < RestartableLog.PRODUCERS_MAX; i++) {
            leader.produce(Acks.ALL, TestBatches.idempotent(100 + i, 0, 1));
        }
        assertThat(append(ANY, batch(10)).code()).isEqualTo(ErrorCode.OVERLOADED);
    }

    @ParameterizedTest
    @CsvSource({"2, false", "2, true", "3, false", "3, true"})
    void replicaThatNeverHadADeletedBatchDoesNotStoreItsRetry(long logStart, boolean restarts) {
        append(ANY, batch(10));
        leader.produce(Acks.ALL, 1, 2);
        leader.deletesBelow(logStart, 1_000);
        PartitionFixture follower = PartitionFixture.synced().follows(2, 7);
        ReplicaRequest fetch = follower.lastSent();
        ReplicaResponseHeader sent = leader.fetchedBy(2, 0, -1).get().header();
        var header = new ReplicaResponseHeader(
                7,
                fetch.session(),
                0,
                4,
                sent.logStart(),
                0,
                null,
                null,
                null,
                sent.producerSnapshot(),
                false,
                0,
                TrashMark.NONE);
        follower.partition.onResponse(2, new ReceivedResponse(header, ByteBuffer.allocate(0)), () -> {});
        follower.settle().receivesWithLogStart(2, logStart, 4, TestBatches.stored(2, 7, 1, 2));

        leader = (restarts ? PartitionFixture.restartedFrom(follower) : follower).leadsWith(8, 1, 1, 1);

        assertThat(append(ANY, batch(10)).outcome()).isEqualTo(Outcome.UNKNOWN);
        assertThat(append(ANY, batch(11)).get().baseOffset()).isEqualTo(4);
    }

    @Test
    void aRetryIsRecognizedAfterTheTopicsCodecChanged() {
        for (Codec codec : List.of(Codec.ZSTD, Codec.GZIP)) {
            leader.partition.configure(
                    new PartitionTopicConfig(Durability.SYNCED, 1_000, LogSettings.NONE, CodecLevel.of(codec)));
            var append = append(ANY, batch(10));
            leader.compressions.remove().run();
            leader.settle();
            assertThat(append.get().duplicate()).isEqualTo(codec == Codec.GZIP);
        }
        assertThat(leader.compressors.reservedBytes()).isZero();
    }

    private static ByteBuffer batch(long sequence) {
        ByteBuffer batch = TestBatches.of(1, 2);
        SparseSequence.assign(BatchView.at(batch, 0), PRODUCER, sequence);
        return batch;
    }

    private RecordingCallback<AppendResult> append(long previous, ByteBuffer... batches) {
        RecordingCallback<AppendResult> callback = new RecordingCallback<>();
        leader.partition.append(
                new AppendRequest(
                        CallContext.internal("test"),
                        Partition.ANY_EPOCH,
                        Acks.ALL,
                        TestBatches.together(batches),
                        new AppendRequest.Sparse(previous),
                        null,
                        null),
                callback);
        leader.settle();
        while (!leader.validations.isEmpty()) {
            leader.validations.remove().run();
            leader.settle();
        }
        return callback;
    }
}
