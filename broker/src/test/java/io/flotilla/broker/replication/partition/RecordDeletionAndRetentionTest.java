package io.flotilla.broker.replication.partition;

import static io.flotilla.broker.replication.partition.PartitionFixture.EPOCH;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.loop.SimulatedLoop;
import io.flotilla.broker.membership.clock.CapturedLog;
import io.flotilla.broker.replication.partition.context.PartitionContext;
import io.flotilla.broker.replication.partition.context.PartitionTopicConfig;
import io.flotilla.broker.replication.partition.request.Acks;
import io.flotilla.broker.replication.partition.request.DeleteRecordsParams;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.Outcome;
import io.flotilla.model.image.Durability;
import io.flotilla.model.image.LogSettings;
import java.util.Map;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** How DeleteRecords and retention advance the log start offset on leaders and followers. */
class RecordDeletionAndRetentionTest {
    private static final long WEEK_MS = 7 * 24 * 3_600_000L;

    /** A leader with three committed records; follower 2 is in sync. */
    private static PartitionFixture leader() {
        var partition = PartitionFixture.synced().leads(1, 2);
        partition.produce(Acks.ALL, TestBatches.at(partition.clock.wallMs(), 1, 2, 3));
        partition.fetchedBy(2, 3, EPOCH);
        return partition;
    }

    @Test
    void deletionCompletesOnceEveryIsrMemberHasAdvancedItsLogStart() {
        var partition = leader();
        assertThat(partition.status().highWatermark()).isEqualTo(3);
        var held = partition.fetchedBy(2, 3, EPOCH);
        var deleted = partition.deletesBelow(2, 10_000);
        assertThat(partition.status().logStart()).isEqualTo(2);
        assertThat(deleted.isPending()).isTrue();

        partition.after(50);
        assertThat(held.get().header().logStart())
                .as("an idle follower gets the new log start")
                .isEqualTo(2);
        assertThat(partition.fetchedFrom(2, 1, 3).isPending()).isTrue();
        assertThat(deleted.isPending()).isTrue();
        partition.fetchedFrom(2, 2, 3);
        partition.after(50);
        assertThat(deleted.get()).isEqualTo(2);
    }

    @Test
    void pendingDeletionResendsTheLogStartUntilTheFollowerConfirmsIt() {
        var partition = leader();
        var deleted = partition.deletesBelow(2, 10_000);
        for (int i = 0; i < 3; i++) {
            var held = partition.fetchedFrom(2, 0, 3);
            partition.after(50);
            assertThat(held.get().header().logStart()).isEqualTo(2);
        }
        partition.fetchedFrom(2, 2, 3);
        assertThat(partition.after(50).fetchedFrom(2, 2, 3).isPending()).isTrue();
        assertThat(deleted.get()).isEqualTo(2);
        partition.after(150);
        assertThat(partition.loop.nextTickNanos())
                .as("the loop is idle afterwards")
                .isEqualTo(Long.MAX_VALUE);
    }

    @Test
    void deletionWaitsUntilTheLeadersLogStartIsDurable() {
        var partition = leader();
        partition.fetchedFrom(2, 2, 3);
        partition.holdingSyncs();
        var deleted = partition.deletesBelow(2, 10_000);
        partition.fetchedFrom(2, 2, 3);
        assertThat(partition.after(100).status().logStart()).isEqualTo(2);
        assertThat(deleted.isPending()).isTrue();
        partition.syncsFinish();
        assertThat(deleted.get()).isEqualTo(2);
    }

    @Test
    void followerWithAStaleLogStartDoesNotJoinTheIsr() {
        var partition = leader();
        partition.deletesBelow(2, 10_000);
        partition.fetchedFrom(2, 2, 3);
        for (int i = 0; i < 3; i++) {
            var held = partition.fetchedFrom(3, 0, 3);
            partition.after(50);
            assertThat(held.get().header().logStart())
                    .as("every response has the log start")
                    .isEqualTo(2);
        }
        assertThat(partition.proposals).isEmpty();
        partition.fetchedFrom(3, 2, 3);
        assertThat(partition.proposals.get(0).brokerIds()).containsExactly(1, 2, 3);
    }

    /** Follower 3 fetches before the deletion, and afterwards only reports. */
    @Test
    void followerThatFetchedBeforeADeletionMustConfirmItToJoinTheIsr() {
        var partition = leader();
        partition.fetchedFrom(3, 0, 2);
        partition.deletesBelow(2, 10_000);
        partition.fetchedFrom(2, 2, 3);
        partition.reports(3, 3).after(50);
        assertThat(partition.proposals).isEmpty();
        partition.fetchedFrom(3, 2, 3);
        assertThat(partition.proposals.get(0).brokerIds()).containsExactly(1, 2, 3);
    }

    @Test
    void deletionDoesNotCompleteBelowMinIsr() {
        var partition = leader();
        partition.leadsWith(EPOCH, 1, 2, 1);
        var deleted = partition.deletesBelow(2, 10_000);
        assertThat(partition.after(100).status().logStart()).isEqualTo(2);
        assertThat(deleted.isPending()).isTrue();
        partition.leadsWith(EPOCH, 2, 2, 1, 2).fetchedFrom(2, 2, 3);
        assertThat(partition.after(50).status().isr()).containsExactly(1, 2);
        assertThat(deleted.get()).isEqualTo(2);
    }

    @Test
    void offsetMinusOneDeletesUpToTheHighWatermark() {
        var partition = leader();
        partition.produce(Acks.ALL, 4);
        partition.fetchedFrom(2, 3, 3);
        var deleted = partition.deletesBelow(DeleteRecordsParams.HIGH_WATERMARK, 10_000);
        partition.fetchedFrom(2, 3, 3);
        partition.after(50);
        assertThat(deleted.get()).isEqualTo(3);
        assertThat(partition.status().logStart()).isEqualTo(3);
        assertThat(partition.status().logEnd()).isEqualTo(4);
    }

    @Test
    void aboveTheHighWatermarkNothingCanBeDeleted() {
        var partition = leader();
        partition.produce(Acks.ALL, 4);
        var rejected = partition.deletesBelow(4, 10_000);
        assertThat(rejected.error().code()).isEqualTo(ErrorCode.OFFSET_OUT_OF_RANGE);
        assertThat(rejected.error().message()).contains("high watermark 3", "not 4");
        assertThat(partition.deletesBelow(-2, 10_000).error().code()).isEqualTo(ErrorCode.OFFSET_OUT_OF_RANGE);
        assertThat(partition.status().logStart()).isZero();
    }

    @Test
    void deletingBelowTheLogStartSucceeds() {
        var partition = leader();
        partition.fetchedFrom(2, 3, 3);
        partition.deletesBelow(3, 10_000);
        assertThat(partition.after(50).deletesBelow(1, 10_000).get()).isEqualTo(3);
    }

    @Test
    void deletionTimesOutWithUnknownOutcomeIfAFollowerLags() {
        var partition = leader();
        var deleted = partition.deletesBelow(2, 200);
        partition.after(250);
        assertThat(deleted.error().code()).isEqualTo(ErrorCode.REQUEST_TIMED_OUT);
        assertThat(deleted.error().outcome()).isEqualTo(Outcome.UNKNOWN);
        assertThat(partition.status().logStart()).as("the leader has deleted").isEqualTo(2);
    }

    @Test
    void leaderChangeFailsAPendingDeletionWithUnknownOutcome() {
        var partition = leader();
        var deleted = partition.deletesBelow(2, 10_000);
        partition.follows(2, EPOCH + 1);
        assertThat(deleted.error().code()).isEqualTo(ErrorCode.NOT_LEADER_OR_FOLLOWER);
        assertThat(deleted.error().outcome()).isEqualTo(Outcome.UNKNOWN);
        assertThat(partition.deletesBelow(2, 100).error().outcome()).isEqualTo(Outcome.NOT_APPLIED);
    }

    @Test
    void fetchBelowTheLogStartFailsWithTheValidRange() {
        var partition = leader();
        partition.deletesBelow(2, 10_000);
        var rejected = partition.consume(0, 0);
        assertThat(rejected.error().code()).isEqualTo(ErrorCode.OFFSET_OUT_OF_RANGE);
        assertThat(rejected.error().message()).contains("offset 0", "[2, 3]");
        assertThat(partition.consume(2, 0).get().logStart()).isEqualTo(2);
    }

    @Test
    void followerAdoptsTheLeadersLogStartAndReportsItOnceDurable() {
        var partition =
                PartitionFixture.synced().follows(2, EPOCH).receives(2, 3, TestBatches.stored(0, EPOCH, 1, 2, 3));
        partition.holdingSyncs().receivesWithLogStart(2, 2, 3);
        assertThat(partition.status().logStart()).isEqualTo(2);
        assertThat(partition.lastFetch().logStart()).isZero();
        partition.syncsFinish().receivesWithLogStart(2, 2, 3);
        assertThat(partition.lastFetch().logStart()).isEqualTo(2);
        assertThat(PartitionFixture.restartedFrom(partition).log().logStart()).isEqualTo(2);
    }

    @Test
    void emptyFollowerAppendsTheBatchThatContainsTheLeadersLogStart() {
        var partition = PartitionFixture.synced().follows(2, EPOCH).receivesWithLogStart(2, 2, 3);
        assertThat(partition.lastFetch().logEnd()).isEqualTo(2);
        partition.receivesWithLogStart(2, 2, 3, TestBatches.stored(0, EPOCH, 1, 2, 3));
        assertThat(partition.events).isEmpty();
        assertThat(partition.status().logStart()).isEqualTo(2);
        assertThat(partition.status().logEnd()).isEqualTo(3);
        assertThat(partition.lastFetch().lastEpoch()).isEqualTo(EPOCH);
        partition.receivesWithLogStart(2, 2, 4, TestBatches.stored(3, EPOCH, 4));
        assertThat(partition.lastFetch().logStart()).isEqualTo(2);
        var restarted = PartitionFixture.restartedFrom(partition).log();
        assertThat(restarted.logStart()).isEqualTo(2);
        assertThat(restarted.logEnd()).isEqualTo(4);
    }

    @Test
    void followerThatEndsAtTheLeadersLogStartKeepsItsLastEpoch() {
        var partition =
                PartitionFixture.synced().follows(2, EPOCH).receives(2, 3, TestBatches.stored(0, EPOCH, 1, 2, 3));
        partition.receivesWithLogStart(2, 3, 3);
        assertThat(partition.status().logStart()).isEqualTo(3);
        assertThat(partition.lastFetch().lastEpoch()).isEqualTo(EPOCH);
        var leader = leader();
        leader.deletesBelow(3, 10_000);
        assertThat(leader.fetchedBy(2, 3, EPOCH).isPending())
                .as("an emptied leader log reports no divergence")
                .isTrue();
    }

    @Test
    void onlyTheLeaderAppliesTimeRetention() {
        var partition = leader();
        partition.clock.passMs(WEEK_MS + 10_000);
        partition.partition.deleteOldSegments();
        assertThat(partition.settle().status().logStart()).isEqualTo(3);

        var follower =
                PartitionFixture.synced().follows(2, EPOCH).receives(2, 3, TestBatches.stored(0, EPOCH, 1, 2, 3));
        follower.clock.passMs(WEEK_MS + 10_000);
        follower.partition.deleteOldSegments();
        assertThat(follower.settle().status().logStart()).isZero();
    }

    @Test
    void retentionWaitsForEachStepButNotForAStalledDisk() {
        int step = RetentionSweep.STEP_PARTITIONS_MIN;
        var leaders = Stream.generate(() -> leader()).limit(3L * step).toList();
        for (var leader : leaders) {
            leader.clock.passMs(WEEK_MS + 10_000);
            leader.holdingSyncs();
        }
        var partitions = leaders.stream().map(leader -> leader.partition).toList();
        LongSupplier emptied = () -> leaders.stream()
                .filter(leader -> leader.settle().status().logStart() == 3)
                .count();
        var loop = new SimulatedLoop();
        var sweep = new RetentionSweep(loop);

        sweep.start(partitions);
        assertThat(emptied.getAsLong()).isEqualTo(step);
        loop.pass(100);
        sweep.start(partitions);
        assertThat(emptied.getAsLong()).isEqualTo(step);

        leaders.subList(0, step).forEach(PartitionFixture::syncsFinish);
        loop.pass(RetentionSweep.POLL_NANOS / 1_000_000);
        assertThat(emptied.getAsLong()).isEqualTo(2L * step);

        loop.pass(RetentionSweep.STEP_NANOS_MAX / 1_000_000);
        assertThat(emptied.getAsLong()).isEqualTo(3L * step);
    }

    @Test
    void aClockJumpExpiresNoRecordsButSizeRetentionContinues() {
        var partition = leader();
        partition.clock.jumpMs(2 * WEEK_MS);
        partition.partition.deleteOldSegments();
        assertThat(partition.settle().status().logStart()).isZero();

        partition.partition.configure(
                new PartitionTopicConfig(Durability.SYNCED, 1_000, LogSettings.of(Map.of("retention.bytes", "0"))));
        partition.settle().partition.deleteOldSegments();
        assertThat(partition.settle().status().logStart()).isEqualTo(3);
    }

    @Test
    void aDeletionIsLoggedOnceWithItsOffsetsAndCause() {
        var partition = leader();
        partition.clock.passMs(WEEK_MS + 10_000);

        var lines = CapturedLog.during(PartitionContext.class, () -> {
            partition.partition.deleteOldSegments();
            partition.settle().partition.deleteOldSegments();
            partition.settle();
        });

        assertThat(lines).singleElement().asString().contains("offsets 0 to 2", "retention.ms=" + WEEK_MS);
    }

    @Test
    void retentionKeepsUncommittedRecords() {
        var partition = PartitionFixture.synced().leads(1, 2);
        partition.produce(Acks.LEADER, 1, 2, 3);
        partition.clock.passMs(WEEK_MS + 10_000);
        partition.partition.deleteOldSegments();
        assertThat(partition.settle().status().logStart()).isZero();
    }

    @Test
    void retentionChangeAppliesWithoutARestart() {
        var partition = leader();
        partition.clock.passMs(10_000);
        partition.partition.deleteOldSegments();
        assertThat(partition.settle().status().logStart()).isZero();
        partition.partition.configure(
                new PartitionTopicConfig(Durability.SYNCED, 1_000, LogSettings.of(Map.of("retention.ms", "5000"))));
        partition.settle().partition.deleteOldSegments();
        assertThat(partition.settle().status().logStart()).isEqualTo(3);
    }
}
