package io.flotilla.broker.replication.partition;

import static io.flotilla.broker.replication.partition.PartitionFixture.EPOCH;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.replication.partition.context.PartitionStatus;
import io.flotilla.broker.replication.partition.replication.ReplicaRequest;
import io.flotilla.broker.replication.partition.replication.ReplicaRequestType;
import io.flotilla.broker.replication.partition.request.Acks;
import io.flotilla.broker.storage.segment.CorruptLogException;
import io.flotilla.broker.storage.segment.LogCorruption;
import io.flotilla.broker.storage.truncation.EpochEnd;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.Outcome;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Detecting corruption in an open log. Only a broker's own read can mark its log corrupt (R19). */
class CorruptionCheckTest {
    private static final String SEGMENT = "p/00000000000000000000.log";

    @Test
    void followerSendsOneCorruptionReportPerCorruptResponse() {
        var partition = PartitionFixture.synced().follows(2, EPOCH);
        ByteBuffer corrupt = TestBatches.stored(0, EPOCH, 1);
        corrupt.put(corrupt.limit() - 1, (byte) 99);
        partition.receives(2, 0, corrupt.duplicate());
        assertThat(partition.lastSent().type()).isEqualTo(new ReplicaRequestType.CorruptionReport(0, 0));
        partition.after(40);
        assertThat(corruptionReports(partition)).isOne();
        partition.after(50).receives(2, 0, corrupt.duplicate());
        assertThat(corruptionReports(partition)).isEqualTo(2);
        partition.after(100).receives(2, 1, TestBatches.stored(0, EPOCH, 1));
        assertThat(partition.log().logEnd()).isEqualTo(1);
        assertThat(corruptionReports(partition)).isEqualTo(2);
    }

    private static long corruptionReports(PartitionFixture partition) {
        return partition.sent.stream()
                .filter(params -> params.type() instanceof ReplicaRequestType.CorruptionReport)
                .count();
    }

    @Test
    void corruptionReportAboutValidBatchesChangesNothing() {
        var partition = leader();
        for (long offset : new long[] {-1, 0, 1, 2, 3, 4, Long.MAX_VALUE}) {
            corruptionReportedBy(2, partition, offset);
        }
        assertThat(partition.status().role()).isEqualTo(PartitionStatus.Role.LEADER);
        assertThat(partition.events).isEmpty();
        assertThat(partition.produce(Acks.LEADER, 5).get().baseOffset()).isEqualTo(3);
    }

    @Test
    void leaderThatConfirmsCorruptionStopsAndReportsIt() {
        var partition = leader();
        var waiting = partition.produce(Acks.ALL, 4);
        corruptSecondBatch(partition);
        corruptionReportedBy(2, partition, 0);

        assertThat(partition.status().role()).isEqualTo(PartitionStatus.Role.IDLE);
        assertThat(partition.events).containsExactly("corrupt at 1");
        assertThat(waiting.outcome()).isEqualTo(Outcome.UNKNOWN);
        var rejected = partition.produce(Acks.ALL, 5);
        assertThat(rejected.code()).isEqualTo(ErrorCode.KAFKA_STORAGE_ERROR);
        assertThat(rejected.outcome()).isEqualTo(Outcome.NOT_APPLIED);
        assertThat(rejected.error().message()).contains(SEGMENT, "corrupt from offset 1");
        assertThat(partition.storage.health().isOffline()).isFalse();
    }

    @Test
    void corruptionInRecordsDeletedDuringTheCheckIsIgnored() {
        var partition = leader().holdingSyncs();
        corruptSecondBatch(partition);
        corruptionReportedBy(2, partition, 0);
        partition.deletesBelow(2, 10_000);
        partition.syncsFinish();
        assertThat(partition.events).isEmpty();
        assertThat(partition.status().role()).isEqualTo(PartitionStatus.Role.LEADER);
        assertThat(partition.status().logStart()).isEqualTo(2);
    }

    @Test
    void corruptionIsReportedOnlyAfterItsMarkerIsDurable() {
        var partition = leader().holdingSyncs();
        corruptSecondBatch(partition);
        corruptionReportedBy(2, partition, 0);
        assertThat(partition.events).isEmpty();
        partition.syncsFinish();
        assertThat(partition.events).hasSize(1);
        assertThat(PartitionFixture.restartedFrom(partition).log().corruption()).isNotNull();
    }

    @Test
    void checkSkipsBatchesBelowTheReportedOffset() {
        var partition = leader();
        corruptSecondBatch(partition);
        corruptionReportedBy(2, partition, 2);
        assertThat(partition.status().role()).isEqualTo(PartitionStatus.Role.LEADER);
    }

    @Test
    void reportsFromNonReplicasAndStaleEpochsAreIgnored() {
        var partition = leader();
        corruptSecondBatch(partition);
        partition.fetchedBy(2, 3, EPOCH);
        ReplicaRequestType type = new ReplicaRequestType.CorruptionReport(0, 0);
        partition.handles(2, new ReplicaRequest(EPOCH - 1, 42, 1, 0, type));
        partition.handles(9, new ReplicaRequest(EPOCH, 49, 1, 0, type));
        assertThat(partition.status().role()).isEqualTo(PartitionStatus.Role.LEADER);
        assertThat(partition.log().corruption()).isNull();
    }

    /** The follower cannot join the ISR before it advances its log start offset, which takes a valid response. */
    @Test
    void reportOfAFollowerWithAStaleLogStartIsStillChecked() {
        var partition = leader();
        partition.fetchedBy(2, 3, EPOCH);
        partition.deletesBelow(1, 10_000);
        corruptSecondBatch(partition);
        partition.fetchedFrom(3, 0, 1);
        partition.handles(3, new ReplicaRequest(EPOCH, 43, 1, 0, new ReplicaRequestType.CorruptionReport(1, 1)));
        assertThat(partition.status().role()).isEqualTo(PartitionStatus.Role.IDLE);
        assertThat(partition.events).containsExactly("corrupt at 1");
    }

    @Test
    void corruptionReportAlsoAdvancesTheHighWatermark() {
        var partition = PartitionFixture.synced().leads(1, 2);
        partition.produce(Acks.LEADER, 1);
        partition.fetchedBy(2, 0, EpochEnd.NO_EPOCH);
        partition.handles(2, new ReplicaRequest(EPOCH, 42, 1, 0, new ReplicaRequestType.CorruptionReport(1, 1)));
        assertThat(partition.status().highWatermark()).isEqualTo(1);
    }

    @Test
    void corruptionFoundByAReaderThreadStopsTheLeader() {
        var partition = leader();
        var slice = partition.log().view().read(0, 1 << 20, 3);
        partition.storage.disk().open(SEGMENT).truncate(10);
        assertThat(catchCorruption(slice::copy)).isTrue();
        slice.close();
        partition.settle();
        assertThat(partition.status().role()).isEqualTo(PartitionStatus.Role.IDLE);
        assertThat(partition.events).hasSize(1);
    }

    private static boolean catchCorruption(Runnable read) {
        try {
            read.run();
            return false;
        } catch (CorruptLogException expected) {
            return true;
        }
    }

    @Test
    void replicaThatDiffersFromTheMajorityIsMarkedCorruptDespiteValidCrcs() {
        var partition = leader();
        partition.partition.resignAsCorrupt(EPOCH, new LogCorruption(1, "a majority holds other records"));
        partition.settle();
        assertThat(partition.status().role()).isEqualTo(PartitionStatus.Role.IDLE);
        assertThat(partition.events).containsExactly("corrupt at 1");
        assertThat(PartitionFixture.restartedFrom(partition).log().corruption()).isNotNull();
    }

    @Test
    void mismatchFromAnEarlierEpochOrInDeletedRecordsIsIgnored() {
        var partition = leader();
        partition.partition.resignAsCorrupt(EPOCH - 1, new LogCorruption(1, "a majority held other records"));
        partition.fetchedBy(2, 3, EPOCH);
        partition.deletesBelow(2, 10_000);
        partition.partition.resignAsCorrupt(EPOCH, new LogCorruption(1, "a majority held other records"));
        partition.settle();
        assertThat(partition.status().role()).isEqualTo(PartitionStatus.Role.LEADER);
        assertThat(partition.events).isEmpty();
    }

    @Test
    void corruptReplicaNeitherLeadsNorFollows() {
        var partition = leader();
        corruptSecondBatch(partition);
        corruptionReportedBy(2, partition, 0);
        int sent = partition.sent.size();
        partition.leadsIn(EPOCH + 1, 1, 2);
        assertThat(partition.status().role()).isEqualTo(PartitionStatus.Role.IDLE);
        assertThat(partition.status().leaderEpoch()).isEqualTo(EPOCH + 1);
        partition.follows(2, EPOCH + 2);
        assertThat(partition.status().role()).isEqualTo(PartitionStatus.Role.IDLE);
        assertThat(partition.sent).hasSize(sent);
        assertThat(partition.produce(Acks.ALL, 5).error().message()).contains("corrupt from offset 1");
    }

    @Test
    void stopWaitsForThePendingCorruptionCheck() {
        var partition = leader().holdingSyncs();
        corruptSecondBatch(partition);
        corruptionReportedBy(2, partition, 0);
        List<String> stopped = new ArrayList<>();
        partition.partition.stop(() -> stopped.add("stopped"));
        partition.settle();
        assertThat(stopped).isEmpty();
        partition.syncsFinish();
        assertThat(stopped).hasSize(1);
    }

    /** Three batches of one record each. */
    private static PartitionFixture leader() {
        var partition = PartitionFixture.synced().leads(1, 2);
        for (int value = 1; value <= 3; value++) {
            partition.produce(Acks.LEADER, value);
        }
        return partition;
    }

    private static void corruptSecondBatch(PartitionFixture partition) {
        int batch = TestBatches.of(1).remaining();
        partition.storage.disk().flipBit(SEGMENT, 2L * batch - 1, 3);
    }

    private static void corruptionReportedBy(int follower, PartitionFixture partition, long offset) {
        partition.fetchedBy(follower, 3, EPOCH); // a leader ignores reports before the first fetch
        ReplicaRequestType type = new ReplicaRequestType.CorruptionReport(offset, 0);
        assertThat(partition
                        .handles(follower, new ReplicaRequest(EPOCH, 40 + follower, 1, 0, type))
                        .isPending())
                .isTrue();
    }
}
