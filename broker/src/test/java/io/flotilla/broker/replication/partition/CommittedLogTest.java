package io.flotilla.broker.replication.partition;

import static io.flotilla.broker.replication.partition.PartitionFixture.EPOCH;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.replication.partition.context.CommittedLogPublisher;
import io.flotilla.broker.replication.partition.request.Acks;
import io.flotilla.broker.replication.partition.request.CommittedLog;
import io.flotilla.broker.replication.partition.request.FetchParams;
import io.flotilla.model.disk.DiskException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/** What a partition publishes for fetches that bypass its loop, and when it notifies their watches. */
class CommittedLogTest {
    private final List<String> seen = new ArrayList<>();

    private final Consumer<CommittedLogPublisher> watcher = publisher -> {
        CommittedLog log = publisher.current();
        seen.add(
                log == null ? "none" : log.view().logStart() + ".." + log.highWatermark() + " in " + log.leaderEpoch());
    };

    @Test
    void recordsAreReadableAndFireTheWatchOnlyOnceCommitted() {
        var leader = watched(PartitionFixture.synced().leads(1, 2));
        leader.fetchedBy(2, 0, -1);
        leader.produce(Acks.ALL, 1, 2);
        assertThat(seen).isEmpty();
        assertThat(committed(leader).read(fetch(EPOCH, 0)).records().isEmpty()).isTrue();

        leader.reports(2, 2);
        assertThat(seen).containsExactly("0..2 in " + EPOCH);
        try (var records = committed(leader).read(fetch(EPOCH, 0)).records()) {
            assertThat(records.nextOffset()).isEqualTo(2);
        }
    }

    @Test
    void recordsArePublishedBeforeTheyAreAcknowledged() {
        for (var leader : List.of(alone(), PartitionFixture.synced().leads(1, 2))) {
            List<Long> atAcknowledgement = new ArrayList<>();
            leader.holdingSyncs().fetchedBy(2, 0, -1);
            leader.produce(Acks.ALL, 1);
            leader.partition.afterPendingAcks(
                    () -> atAcknowledgement.add(committed(leader).highWatermark()));
            leader.settle().syncsFinish().reports(2, 1);
            assertThat(atAcknowledgement).containsExactly(1L);
        }
    }

    /** A fetch session skips a partition whose watch has not fired. */
    @Test
    void aWatchFiresBeforeTheRecordsAreAcknowledged() {
        var leader = watched(alone());
        List<Integer> atAcknowledgement = new ArrayList<>();
        leader.holdingSyncs().produce(Acks.ALL, 1);
        leader.partition.afterPendingAcks(() -> atAcknowledgement.add(seen.size()));
        leader.settle().syncsFinish();
        assertThat(atAcknowledgement).containsExactly(1);
    }

    @Test
    void aWatchFiresOnceAndNotAfterItIsRemoved() {
        var leader = watched(alone());
        leader.produce(Acks.ALL, 1);
        leader.produce(Acks.ALL, 2);
        watched(leader).partition.publisher().unwatch(watcher);
        leader.produce(Acks.ALL, 3);
        assertThat(seen).containsExactly("0..1 in " + EPOCH);
    }

    @Test
    void aWatchFiresOnANewLogStartOrLeaderEpoch() {
        var leader = alone();
        leader.produce(Acks.ALL, 1, 2);
        watched(leader).deletesBelow(1, 1_000);
        watched(leader).leadsWith(EPOCH + 1, 1, 1, 1);
        assertThat(seen).containsExactly("1..2 in " + EPOCH, "1..2 in " + (EPOCH + 1));
    }

    @Test
    void aReplicaThatFollowsStopsOrFailsWithdrawsItsLog() {
        watched(alone()).follows(2, EPOCH + 1);
        var stopped = watched(alone());
        stopped.partition.stop(() -> {});
        stopped.settle();
        var failed = watched(alone());
        failed.storage.health().fail(new DiskException(DiskException.Kind.IO, "the disk is gone"));
        failed.produce(Acks.ALL, 1);
        assertThat(seen).containsExactly("none", "none", "none");
    }

    @Test
    void aPausedLogIsWithdrawnUntilItResumes() {
        var leader = watched(alone());
        List<LogPause> pauses = new ArrayList<>();
        leader.partition.pause(pauses::add);
        watched(leader.settle());
        pauses.get(0).resume();
        leader.settle();
        assertThat(seen).containsExactly("none", "0..0 in " + EPOCH);
    }

    @Test
    void committedLogDoesNotCoverAFetchWithAnotherEpochOrAnOffsetOutsideIt() {
        var leader = alone();
        leader.produce(Acks.ALL, 1, 2);
        leader.deletesBelow(1, 1_000);
        leader.holdingSyncs().produce(Acks.ALL, 3);
        CommittedLog log = committed(leader);

        assertThat(List.of(fetch(EPOCH, 1), fetch(Partition.ANY_EPOCH, 2))).allMatch(log::covers);
        assertThat(List.of(fetch(EPOCH - 1, 1), fetch(EPOCH + 1, 1), fetch(EPOCH, 0), fetch(EPOCH, 3)))
                .noneMatch(log::covers);
    }

    @Test
    void aLogCountsAsCachedOnlyWhileItsAppendsAreRecent() {
        var leader = alone();
        leader.produce(Acks.ALL, 1, 2);
        assertThat(leader.readers.isCached(committed(leader).view(), 0)).isTrue();
        leader.after(61_000);
        assertThat(leader.readers.isCached(committed(leader).view(), 0)).isFalse();
    }

    private static PartitionFixture alone() {
        return PartitionFixture.synced().leadsWith(EPOCH, 0, 1, 1);
    }

    private PartitionFixture watched(PartitionFixture fixture) {
        fixture.partition.publisher().watch(watcher);
        return fixture;
    }

    private static CommittedLog committed(PartitionFixture fixture) {
        return fixture.partition.publisher().current();
    }

    private static FetchParams fetch(int leaderEpoch, long offset) {
        return new FetchParams(leaderEpoch, offset, 1 << 20, 1, 0, Integer.MAX_VALUE);
    }
}
