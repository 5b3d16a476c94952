package io.flotilla.broker.replication.partition;

import static io.flotilla.broker.replication.partition.PartitionFixture.EPOCH;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.broker.replication.partition.replication.ReplicaRequest;
import io.flotilla.broker.replication.partition.replication.ReplicaRequestType;
import io.flotilla.broker.replication.partition.request.Acks;
import io.flotilla.broker.replication.partition.request.EpochEndParams;
import io.flotilla.broker.replication.partition.request.EpochEndResult;
import io.flotilla.broker.replication.partition.request.FetchParams;
import io.flotilla.broker.replication.partition.request.FetchResult;
import io.flotilla.broker.replication.partition.request.OffsetSearch;
import io.flotilla.broker.replication.partition.request.OffsetSearchParams;
import io.flotilla.broker.replication.partition.request.OffsetSpec;
import io.flotilla.broker.storage.segment.CorruptLogException;
import io.flotilla.broker.storage.truncation.EpochEnd;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.Outcome;
import io.flotilla.model.image.PartitionState;
import org.junit.jupiter.api.Test;

/** Without a leader, a corrupt replica serves committed records below the corruption, and nothing else (R19). */
class ReadOnlyReplicaTest {
    private static final String SEGMENT = "p/00000000000000000000.log";
    private static final int NO_LEADER = PartitionState.NO_LEADER;

    @Test
    void recordsBelowTheCorruptionAreServedOnceThereIsNoLeader() {
        var partition = corruptAt(1);
        assertThat(partition.consume(0, 0).code()).isEqualTo(ErrorCode.KAFKA_STORAGE_ERROR);
        partition.follows(NO_LEADER, EPOCH + 1);
        FetchResult response = partition.consume(0, 0).get();
        assertThat(response.records().baseOffset()).isZero();
        assertThat(response.records().nextOffset()).isEqualTo(1);
        assertThat(response.highWatermark()).isEqualTo(1);
        assertThat(response.leaderEpoch()).isEqualTo(EPOCH + 1);
        response.records().close();
    }

    @Test
    void recordsAreAlsoServedAfterARestart() {
        var partition = PartitionFixture.restartedFrom(corruptAt(2)).follows(NO_LEADER, EPOCH + 1);
        FetchResult response = partition.consume(0, 0).get();
        assertThat(response.records().nextOffset()).isEqualTo(2);
        response.records().close();
    }

    @Test
    void fetchAtOrAboveTheCorruptionGetsARetriableErrorNamingFileAndRemedy() {
        var partition = corruptAt(1).follows(NO_LEADER, EPOCH + 1);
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
        corruptBatch(partition, 2);
        partition.fetchedBy(2, 1, EPOCH);
        partition.handles(2, new ReplicaRequest(EPOCH, 42, 1, 0, new ReplicaRequestType.CorruptionReport(1, 1)));
        assertThat(partition.events).containsExactly("corrupt at 2");
        partition.follows(NO_LEADER, EPOCH + 1);
        assertUnreadable(partition.consume(1, 0).error());
    }

    @Test
    void fetchDetectsCorruptionAtALowerOffset() {
        var partition = corruptAt(2).follows(NO_LEADER, EPOCH + 1);
        partition.storage.disk().flipBit(SEGMENT, 0, 3);
        FlotillaError rejected = partition.consume(0, 0).error();
        assertThat(rejected.code()).isEqualTo(ErrorCode.KAFKA_STORAGE_ERROR);
        assertThat(rejected.message()).contains("corrupt from offset 0", SEGMENT);
    }

    @Test
    void earliestOffsetIsAvailableButLatestIsNot() {
        var partition = corruptAt(1).follows(NO_LEADER, EPOCH + 1);
        assertThat(partition.findOffset(OffsetSpec.EARLIEST).get().run().offset())
                .isZero();
        assertUnreadable(partition.findOffset(OffsetSpec.LATEST).error());
        assertUnreadable(partition.findOffset(OffsetSpec.MAX_TIMESTAMP).error());
        assertThat(partition.findOffset(OffsetSpec.TIMESTAMP).get().run().offset())
                .isZero();
    }

    @Test
    void timestampSearchThatReachesTheCorruptionFails() {
        var partition = corruptAt(1).follows(NO_LEADER, EPOCH + 1);
        var callback = new RecordingCallback<OffsetSearch>();
        partition.partition.findOffset(
                new OffsetSearchParams(Partition.ANY_EPOCH, OffsetSpec.TIMESTAMP, Long.MAX_VALUE, Long.MAX_VALUE),
                callback);
        partition.settle();
        assertThatThrownBy(callback.get()::run).isInstanceOf(CorruptLogException.class);
    }

    /** R16: only proof of truncation may reset a consumer's position, and corruption is no proof. */
    @Test
    void epochThatExtendsIntoTheCorruptionHasNoEndOffset() {
        var partition = corruptAt(1).follows(NO_LEADER, EPOCH + 1);
        assertThat(epochEnd(partition, EPOCH).get().end()).isEqualTo(new EpochEnd(EpochEnd.NO_EPOCH, -1));
        assertUnreadable(epochEnd(partition, EPOCH + 1).error());
    }

    private static RecordingCallback<EpochEndResult> epochEnd(PartitionFixture partition, int epoch) {
        var callback = new RecordingCallback<EpochEndResult>();
        partition.partition.findEpochEnd(new EpochEndParams(Partition.ANY_EPOCH, epoch, Long.MAX_VALUE), callback);
        partition.settle();
        return callback;
    }

    @Test
    void staleEpochIsFencedWithoutALeaderHint() {
        var partition = corruptAt(1).follows(NO_LEADER, EPOCH + 1);
        var old = new RecordingCallback<FetchResult>();
        partition.partition.fetch(new FetchParams(EPOCH, 0, 1 << 20, 1, 0, 1 << 20), old);
        partition.settle();
        assertThat(old.code()).isEqualTo(ErrorCode.FENCED_LEADER_EPOCH);
        assertThat(old.error().leader()).isEmpty();
    }

    @Test
    void appendsReplicaRequestsAndDeletionsAreRejected() {
        var partition = corruptAt(1).follows(NO_LEADER, EPOCH + 1);
        FlotillaError rejected = partition.produce(Acks.ALL, 9).error();
        assertUnreadable(rejected);
        assertThat(rejected.message()).contains("writes are rejected");
        for (int epoch : new int[] {EPOCH, EPOCH + 1}) {
            var response =
                    partition.handles(2, new ReplicaRequest(epoch, 42, 1, 0, new ReplicaRequestType.EpochEndOf(EPOCH)));
            assertThat(response.get().header().error()).isNotNull();
        }
        assertThat(partition.deletesBelow(1, 0).code()).isEqualTo(ErrorCode.KAFKA_STORAGE_ERROR);
        assertThat(partition.log().logStart()).isZero();
    }

    @Test
    void uncleanElectionDoesNotMakeTheOpenLogWritable() {
        var partition = corruptAt(1).leadsIn(EPOCH + 2, 1);
        assertUnreadable(partition.produce(Acks.ALL, 9).error());
        FetchResult response = partition.consume(0, 0).get();
        assertThat(response.records().nextOffset()).isEqualTo(1);
        response.records().close();
    }

    @Test
    void fetchesAreRejectedOnceAnotherReplicaLeads() {
        var partition = corruptAt(1).follows(NO_LEADER, EPOCH + 1).follows(2, EPOCH + 2);
        FlotillaError rejected = partition.consume(0, 0).error();
        assertThat(rejected.code()).isEqualTo(ErrorCode.KAFKA_STORAGE_ERROR);
        assertThat(rejected.message()).contains("Another replica that has the records takes over");
    }

    /** Three committed batches of one record each; the one at the offset is corrupt. */
    private static PartitionFixture corruptAt(int offset) {
        var partition = PartitionFixture.synced().leads(1, 2);
        for (int value = 1; value <= 3; value++) {
            partition.produce(Acks.LEADER, value);
        }
        partition.fetchedBy(2, 3, EPOCH);
        corruptBatch(partition, offset);
        partition.handles(2, new ReplicaRequest(EPOCH, 42, 1, 0, new ReplicaRequestType.CorruptionReport(0, 3)));
        assertThat(partition.events).containsExactly("corrupt at " + offset);
        return partition;
    }

    private static void corruptBatch(PartitionFixture partition, int batch) {
        int bytes = TestBatches.of(1).remaining();
        partition.storage.disk().flipBit(SEGMENT, (batch + 1L) * bytes - 1, 3);
    }

    private static void assertUnreadable(FlotillaError rejected) {
        assertThat(rejected.code()).isEqualTo(ErrorCode.KAFKA_STORAGE_ERROR);
        assertThat(rejected.outcome()).isEqualTo(Outcome.NOT_APPLIED);
        assertThat(rejected.code().retriable()).isTrue();
        assertThat(rejected.message()).contains("corrupt from offset ", SEGMENT, "restore the file");
    }
}
