package io.flotilla.broker.partition;

import static io.flotilla.broker.partition.PartitionFixture.EPOCH;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.broker.isr.EpochEnd;
import io.flotilla.broker.log.segment.CorruptLogException;
import io.flotilla.broker.partition.replication.ReplicaRequest;
import io.flotilla.broker.partition.replication.ReplicaRequestType;
import io.flotilla.broker.partition.request.Acks;
import io.flotilla.broker.partition.request.EpochEndParams;
import io.flotilla.broker.partition.request.EpochEndResult;
import io.flotilla.broker.partition.request.FetchParams;
import io.flotilla.broker.partition.request.FetchResult;
import io.flotilla.broker.partition.request.OffsetSearch;
import io.flotilla.broker.partition.request.OffsetSearchParams;
import io.flotilla.broker.partition.request.OffsetSpec;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.Outcome;
import io.flotilla.model.image.PartitionState;
import org.junit.jupiter.api.Test;

/** Without a leader, a corrupt replica serves committed records below the corruption, and nothing else (R19). */
class ReadOnlyReplicaTest {
    private static final String SEGMENT = "p/00000000000000000000.log";
    private static final int NOBODY = PartitionState.NO_LEADER;

    @Test
    void recordsBelowTheCorruptionAreServedOnceThereIsNoLeader() {
        var partition = damagedAt(1);
        assertThat(partition.consume(0, 0).code()).isEqualTo(ErrorCode.KAFKA_STORAGE_ERROR);
        partition.follows(NOBODY, EPOCH + 1);
        FetchResult answer = partition.consume(0, 0).get();
        assertThat(answer.records().baseOffset()).isZero();
        assertThat(answer.records().nextOffset()).isEqualTo(1);
        assertThat(answer.highWatermark()).isEqualTo(1);
        assertThat(answer.leaderEpoch()).isEqualTo(EPOCH + 1);
        answer.records().close();
    }

    @Test
    void recordsAreAlsoServedAfterARestart() {
        var partition = PartitionFixture.restartedFrom(damagedAt(2)).follows(NOBODY, EPOCH + 1);
        FetchResult answer = partition.consume(0, 0).get();
        assertThat(answer.records().nextOffset()).isEqualTo(2);
        answer.records().close();
    }

    @Test
    void fetchAtOrAboveTheCorruptionGetsARetriableErrorNamingFileAndRemedy() {
        var partition = damagedAt(1).follows(NOBODY, EPOCH + 1);
        for (long offset : new long[] {1, 2, 3, 1_000}) {
            assertUnreadable(partition.consume(offset, 0).error());
        }
    }

    @Test
    void uncommittedRecordsAreNotServed() {
        var partition = PartitionFixture.synced().leads(1, 2);
        partition.produce(Acks.LEADER, 1);
        partition.fetchedBy(2, 1, EPOCH); // the high watermark is 1
        partition.produce(Acks.LEADER, 2);
        partition.produce(Acks.LEADER, 3);
        spoil(partition, 2);
        partition.fetchedBy(2, 1, EPOCH);
        partition.asks(2, new ReplicaRequest(EPOCH, 42, 1, 0, new ReplicaRequestType.CorruptionReport(1, 1)));
        assertThat(partition.events).containsExactly("damaged at 2");
        partition.follows(NOBODY, EPOCH + 1);
        assertUnreadable(partition.consume(1, 0).error());
    }

    @Test
    void fetchDetectsCorruptionAtALowerOffset() {
        var partition = damagedAt(2).follows(NOBODY, EPOCH + 1);
        partition.storage.disk().flipBit(SEGMENT, 0, 3);
        FlotillaError refused = partition.consume(0, 0).error();
        assertThat(refused.code()).isEqualTo(ErrorCode.KAFKA_STORAGE_ERROR);
        assertThat(refused.message()).contains("corrupt from offset 0", SEGMENT);
    }

    @Test
    void earliestOffsetIsAvailableButLatestIsNot() {
        var partition = damagedAt(1).follows(NOBODY, EPOCH + 1);
        assertThat(partition.ask(OffsetSpec.EARLIEST).get().run().offset()).isZero();
        assertUnreadable(partition.ask(OffsetSpec.LATEST).error());
        assertUnreadable(partition.ask(OffsetSpec.MAX_TIMESTAMP).error());
        assertThat(partition.ask(OffsetSpec.TIMESTAMP).get().run().offset()).isZero();
    }

    @Test
    void timestampSearchThatReachesTheCorruptionFails() {
        var partition = damagedAt(1).follows(NOBODY, EPOCH + 1);
        var heard = new RecordingCallback<OffsetSearch>();
        partition.partition.findOffset(
                new OffsetSearchParams(Partition.ANY_EPOCH, OffsetSpec.TIMESTAMP, Long.MAX_VALUE, Long.MAX_VALUE),
                heard);
        partition.settle();
        assertThatThrownBy(heard.get()::run).isInstanceOf(CorruptLogException.class);
    }

    /** R16: only proof of truncation may reset a consumer's position, and corruption is no proof. */
    @Test
    void epochThatExtendsIntoTheCorruptionHasNoEndOffset() {
        var partition = damagedAt(1).follows(NOBODY, EPOCH + 1);
        assertThat(epochEnd(partition, EPOCH).get().end()).isEqualTo(new EpochEnd(EpochEnd.NO_EPOCH, -1));
        assertUnreadable(epochEnd(partition, EPOCH + 1).error());
    }

    private static RecordingCallback<EpochEndResult> epochEnd(PartitionFixture partition, int epoch) {
        var heard = new RecordingCallback<EpochEndResult>();
        partition.partition.findEpochEnd(new EpochEndParams(Partition.ANY_EPOCH, epoch, Long.MAX_VALUE), heard);
        partition.settle();
        return heard;
    }

    @Test
    void staleEpochIsFencedWithoutALeaderHint() {
        var partition = damagedAt(1).follows(NOBODY, EPOCH + 1);
        var old = new RecordingCallback<FetchResult>();
        partition.partition.fetch(new FetchParams(EPOCH, 0, 1 << 20, 1, 0, 1 << 20), old);
        partition.settle();
        assertThat(old.code()).isEqualTo(ErrorCode.FENCED_LEADER_EPOCH);
        assertThat(old.error().leader()).isEmpty();
    }

    @Test
    void appendsReplicaRequestsAndDeletionsAreRejected() {
        var partition = damagedAt(1).follows(NOBODY, EPOCH + 1);
        FlotillaError refused = partition.produce(Acks.ALL, 9).error();
        assertUnreadable(refused);
        assertThat(refused.message()).contains("writes are rejected");
        for (int epoch : new int[] {EPOCH, EPOCH + 1}) {
            var told = partition.asks(2, new ReplicaRequest(epoch, 42, 1, 0, new ReplicaRequestType.EpochEndOf(EPOCH)));
            assertThat(told.get().header().error()).isNotNull();
        }
        assertThat(partition.deletesBelow(1, 0).code()).isEqualTo(ErrorCode.KAFKA_STORAGE_ERROR);
        assertThat(partition.log().logStart()).isZero();
    }

    @Test
    void uncleanElectionDoesNotMakeTheOpenLogWritable() {
        var partition = damagedAt(1).leadsIn(EPOCH + 2, 1);
        assertUnreadable(partition.produce(Acks.ALL, 9).error());
        FetchResult answer = partition.consume(0, 0).get();
        assertThat(answer.records().nextOffset()).isEqualTo(1);
        answer.records().close();
    }

    @Test
    void fetchesAreRejectedOnceAnotherReplicaLeads() {
        var partition = damagedAt(1).follows(NOBODY, EPOCH + 1).follows(2, EPOCH + 2);
        FlotillaError refused = partition.consume(0, 0).error();
        assertThat(refused.code()).isEqualTo(ErrorCode.KAFKA_STORAGE_ERROR);
        assertThat(refused.message()).contains("Another replica that has the records takes over");
    }

    /** Three committed batches of one record each; the one at the offset is corrupt. */
    private static PartitionFixture damagedAt(int offset) {
        var partition = PartitionFixture.synced().leads(1, 2);
        for (int value = 1; value <= 3; value++) {
            partition.produce(Acks.LEADER, value);
        }
        partition.fetchedBy(2, 3, EPOCH);
        spoil(partition, offset);
        partition.asks(2, new ReplicaRequest(EPOCH, 42, 1, 0, new ReplicaRequestType.CorruptionReport(0, 3)));
        assertThat(partition.events).containsExactly("damaged at " + offset);
        return partition;
    }

    private static void spoil(PartitionFixture partition, int batch) {
        int bytes = TestBatches.of(1).remaining();
        partition.storage.disk().flipBit(SEGMENT, (batch + 1L) * bytes - 1, 3);
    }

    private static void assertUnreadable(FlotillaError refused) {
        assertThat(refused.code()).isEqualTo(ErrorCode.KAFKA_STORAGE_ERROR);
        assertThat(refused.outcome()).isEqualTo(Outcome.NOT_APPLIED);
        assertThat(refused.code().retriable()).isTrue();
        assertThat(refused.message()).contains("corrupt from offset ", SEGMENT, "restore the file");
    }
}
