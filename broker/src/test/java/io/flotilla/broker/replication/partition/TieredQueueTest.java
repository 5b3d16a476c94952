package io.flotilla.broker.replication.partition;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.flotilla.broker.coordinator.share.RetentionPoller;
import io.flotilla.broker.loop.SimulatedLoop;
import io.flotilla.broker.replication.partition.request.Acks;
import io.flotilla.broker.storage.FinishedOffsets;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.image.RemoteGenerations;
import io.flotilla.model.image.TopicTiering;
import io.flotilla.model.record.Codec;
import io.flotilla.model.record.payload.RecordBatchBuilder;
import io.flotilla.proto.internal.v1.ShareRequest;
import io.flotilla.proto.internal.v1.ShareResponse;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.pcollections.TreePMap;

/** The size limit of a tiered queue, which holds 100 jobs. The test plays the group's coordinator. */
class TieredQueueTest {
    private static final int JOB_BYTES = job(900).remaining();
    private static final long BYTES_MAX = 100L * JOB_BYTES;

    private final TieringFixture remote = new TieringFixture();
    private final PartitionFixture leader = PartitionFixture.synced().leadsWith(7, 0, 1, 1);
    private final SimulatedLoop loop = new SimulatedLoop();
    private final RetentionPoller poller = new RetentionPoller(this::readFinished, loop, 1 << 20);
    private final BitSet delayed = new BitSet();
    private long scannedEnd;
    private int epoch = 7;
    private boolean coordinatorDown;

    @ParameterizedTest
    @ValueSource(strings = {"local.retention.bytes=1", "local.retention.bytes=-1"})
    void oneDelayedJobFillsNeitherTheQueueNorItsDisk(String localRetention) {
        configure(localRetention);
        delayed.set(5);

        finishJobs(1_000);

        assertThat(leader.partition.deletedEnd()).isLessThanOrEqualTo(5);
        assertThat(leader.log().view().sizeBytes()).isLessThan(BYTES_MAX * 3 / 4);

        delayed.clear();
        seconds(5);
        assertThat(remote.manifest(1).start).isGreaterThanOrEqualTo(940);
    }

    @Test
    void aDelayedJobInEveryObjectCountsOnlyAsItself() {
        configure();
        for (int offset = 0; offset < 600; offset += 10) {
            delayed.set(offset);
        }
        finishJobs(600);

        assertThat(jobsUntilFull()).isBetween(39, 41);
    }

    @Test
    void aBacklogOfLargeJobsFillsTheQueueAfterManySmallFinishedOnes() {
        configure();
        delayed.set(0);
        for (int i = 0; i < 20; i++) {
            for (int j = 0; j < 45; j++) {
                leader.produce(Acks.ALL, job(1)).get();
            }
            scannedEnd = leader.log().logEnd();
            seconds(1);
        }

        assertThat(jobsUntilFull()).isBetween(95, 110);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aNewLeaderTakesJobsBeforeItKnowsWhatIsFinished(boolean restored) {
        configure();
        delayed.set(5);
        finishJobs(500);
        if (restored) {
            remote.generations = new RemoteGenerations("1-b", List.of("0-a"), List.of());
        }
        coordinatorDown = true;
        leader.partition.onFinished(FinishedOffsets.NONE, List.of());
        leader.leadsWith(++epoch, 0, 1, 1);
        seconds(2);

        finishJobs(30);
        coordinatorDown = false;
        finishJobs(300);

        assertThat(leader.partition.deletedEnd()).isLessThanOrEqualTo(5);
        assertThat(jobsUntilFull()).isBetween(95, 100);
    }

    @Test
    void aFullQueueIsFullAgainOnceItsNewLeaderHasAskedTheCoordinator() {
        configure("local.retention.bytes=1");
        assertThat(jobsUntilFull()).isEqualTo(100);

        leader.leadsWith(++epoch, 0, 1, 1);
        seconds(3);

        assertThat(jobsUntilFull()).isZero();
    }

    @Test
    void withoutItsCoordinatorTheQueueCountsOnlyNewJobsAsUnfinished() {
        configure();
        delayed.set(5);
        finishJobs(500);

        coordinatorDown = true;

        assertThat(jobsUntilFull()).isBetween(95, 100);
    }

    private void configure(String... configs) {
        String[] all = Arrays.copyOf(configs, configs.length + 2);
        all[configs.length] = "retention.share.groups=jobs";
        all[configs.length + 1] = "partition.max.bytes=" + BYTES_MAX;
        remote.configure(leader, new TopicTiering(1, TreePMap.empty()), all);
    }

    private void finishJobs(int count) {
        for (int i = 1; i <= count; i++) {
            leader.produce(Acks.ALL, job(900)).get();
            scannedEnd = leader.log().logEnd();
            if (i % 5 == 0) {
                seconds(1);
            }
        }
        seconds(2);
    }

    private int jobsUntilFull() {
        for (int jobs = 0; jobs < 1_000; jobs++) {
            if (leader.log().shareRetention().isFull()) {
                assertThat(leader.produce(Acks.ALL, job(900)).code()).isEqualTo(ErrorCode.POLICY_VIOLATION);
                return jobs;
            }
            leader.produce(Acks.ALL, job(900)).get();
            seconds(1);
        }
        throw new AssertionError("the queue never fills");
    }

    private void seconds(int count) {
        for (int i = 0; i < count; i++) {
            poller.poll(List.of(leader.partition));
            loop.pass(RetentionPoller.INTERVAL_MS);
            remote.intervals(1);
        }
    }

    private CompletableFuture<ShareResponse> readFinished(ShareRequest.Builder request) {
        if (coordinatorDown) {
            return CompletableFuture.failedFuture(new IllegalStateException("unavailable"));
        }
        var response = ShareResponse.newBuilder();
        var finished = response.getFinishedBuilder()
                .setEndOffset(scannedEnd)
                .setScannedEpoch(epoch)
                .setLeaderEpoch(epoch);
        if (request.getReadFinished().getMaxPages() > 0) {
            finished.addPagesBuilder().setBits(ByteString.copyFrom(delayed.toByteArray()));
        } else if (!delayed.isEmpty()) {
            finished.setEndOffset(Math.min(scannedEnd, delayed.nextSetBit(0)));
        }
        return CompletableFuture.completedFuture(response.build());
    }

    private static ByteBuffer job(int valueBytes) {
        return new RecordBatchBuilder(Codec.NONE, 0)
                .add(1, null, new byte[valueBytes])
                .build();
    }
}
