package io.flotilla.broker.replication.partition;

import static io.flotilla.broker.replication.partition.PartitionFixture.EPOCH;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.replication.partition.request.Acks;
import io.flotilla.broker.storage.file.LogFileNames;
import io.flotilla.model.record.BatchPatch;
import io.flotilla.model.record.BatchView;
import java.nio.ByteBuffer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** What a follower and its loop do while the truncation of an idempotent producer's batch waits for the disk. */
class FollowerTruncationTest {
    private static final long PRODUCER = 7;
    private static final String SEGMENT = "p/" + LogFileNames.name(0, LogFileNames.SEGMENT);

    private final PartitionFixture follower = PartitionFixture.synced().follows(2, 3);

    @BeforeEach
    void divergeAtOffsetTwoOfFour() {
        for (int offset = 0; offset < 4; offset++) {
            ByteBuffer batch = TestBatches.idempotent(PRODUCER, offset, 1);
            BatchPatch.assign(BatchView.at(batch, 0), offset, 3, 1_000);
            follower.receives(2, 0, batch);
        }
        follower.holdingReads(true).follows(3, EPOCH).diverges(3, 3, 2);
    }

    @Test
    void loopServesANeighbourAndReadsNoSegment() {
        var neighbour = follower.neighbour().leadsWith(EPOCH, 0, 1, 1);
        assertThat(neighbour.produce(Acks.ALL, 1).get().baseOffset()).isZero();
        assertThat(follower.storage.takeSegmentReads()).isZero();

        follower.diskReads.remove().run();
        assertThat(follower.storage.takeSegmentReads()).isPositive();

        while (!follower.settle().diskReads.isEmpty()) {
            follower.diskReads.remove().run();
        }
        assertThat(follower.lastFetch().logEnd()).isEqualTo(2);
        assertThat(follower.storage.takeSegmentReads()).isZero();
        assertThat(lastSequence()).isEqualTo(1);
    }

    @Test
    void loopDoesNoFsync() {
        assertThat(fsyncsOnTheLoop()).isZero();
        assertThat(follower.lastFetch().logEnd()).isEqualTo(2);
    }

    @Test
    void loopDoesNoFsyncWhenTheLogRestartsAtTheLeadersStart() {
        long before = follower.storage.disk().syncCount();
        follower.follows(2, EPOCH + 1).receivesWithLogStart(2, 50, 50);

        assertThat(follower.storage.disk().syncCount()).isEqualTo(before);
        assertThat(fsyncsOnTheLoop()).isZero();
        assertThat(follower.lastFetch().logEnd()).isEqualTo(50);
    }

    private long fsyncsOnTheLoop() {
        long fsyncs = 0;
        while (!follower.diskReads.isEmpty()) {
            follower.diskReads.remove().run();
            long before = follower.storage.disk().syncCount();
            follower.loop.runOne();
            fsyncs += follower.storage.disk().syncCount() - before;
        }
        return fsyncs;
    }

    @Test
    void electionAndAppendsWaitForATruncationThatHasBegunToWrite() {
        follower.diskReads.remove().run();
        var append = follower.leadsWith(EPOCH + 1, 0, 1, 1).produce(Acks.ALL, 1);
        var neighbour = follower.neighbour().leadsWith(EPOCH, 0, 1, 1);
        assertThat(neighbour.produce(Acks.ALL, 1).get().baseOffset()).isZero();
        assertThat(follower.after(2_000).log().logEnd()).isEqualTo(4);

        follower.holdingReads(false);

        assertThat(append.get().baseOffset()).isEqualTo(2);
    }

    @Test
    void followerThatIsElectedMeanwhileKeepsItsLog() {
        follower.leadsIn(EPOCH + 1, 1, 2).holdingReads(false);

        assertThat(follower.log().logEnd()).isEqualTo(4);
        assertThat(lastSequence()).isEqualTo(3);
    }

    @Test
    void nextLeaderDecidesWhereToTruncate() {
        follower.follows(2, EPOCH + 1).diverges(2, 3, 3).holdingReads(false);

        assertThat(follower.log().logEnd()).isEqualTo(3);
        assertThat(lastSequence()).isEqualTo(2);
    }

    @Test
    void r10NewStreamDropsTheTruncationOfTheEarlierSession() {
        follower.partition.onStreamOpened(3);

        assertThat(follower.holdingReads(false).log().logEnd()).isEqualTo(4);
        assertThat(follower.diverges(3, 3, 2).log().logEnd()).isEqualTo(2);
    }

    @Test
    void followerFetchesAgainIfItsSegmentIsGone() {
        follower.log().advanceLogStart(4);
        follower.sent.clear();

        assertThat(follower.holdingReads(false).lastFetch().logEnd()).isEqualTo(4);
        assertThat(follower.events).isEmpty();
    }

    @Test
    void fullDiskIsReportedOnceAndTheTruncationIsRetried() {
        follower.storage.setCheckpointFull(true);
        follower.holdingReads(false).after(1_000).diverges(3, 3, 2).after(1_000);
        assertThat(follower.events).containsExactly("full");
        assertThat(lastSequence()).isEqualTo(3);

        follower.storage.setCheckpointFull(false);
        assertThat(follower.diverges(3, 3, 2).log().logEnd()).isEqualTo(2);
    }

    @Test
    void r19CorruptionBelowTheOffsetPreventsTheTruncation() {
        follower.storage.disk().flipBit(SEGMENT, 0, 0);

        assertThat(follower.holdingReads(false).events).containsExactly("corrupt at 0");
        assertThat(follower.log().logEnd()).isEqualTo(4);
    }

    private int lastSequence() {
        return follower.log().producers().activeProducers().get(0).lastSequence();
    }
}
