package io.flotilla.broker.coordinator.share.core;

import static io.flotilla.proto.internal.v1.ShareState.SHARE_STATE_AVAILABLE;
import static io.flotilla.proto.internal.v1.ShareState.SHARE_STATE_DEAD_LETTERING;
import static io.flotilla.proto.internal.v1.ShareState.SHARE_STATE_LOCKED;
import static io.flotilla.proto.internal.v1.ShareState.SHARE_STATE_WAITING;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.id.PartitionId;
import io.flotilla.model.id.TopicId;
import io.flotilla.proto.internal.v1.SharePage;
import io.flotilla.proto.internal.v1.ShareProgress;
import io.flotilla.proto.internal.v1.ShareRun;
import io.flotilla.proto.internal.v1.ShareState;
import java.util.List;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SharePartitionSummaryTest {
    private static final PartitionId ID = new PartitionId(new TopicId(new UUID(1, 1)), 0);
    private static final long NOW_MS = 1_000;
    private static final ShareProgress PROGRESS =
            ShareProgress.newBuilder().setNextOffset(100).build();

    @Test
    void expiredLocksAndWaitsCountOnlyAsUnfinished() {
        SharePartitionSummary summary = summarize(
                run(10, 1, SHARE_STATE_LOCKED, 700, NOW_MS),
                run(11, 2, SHARE_STATE_LOCKED, 600, NOW_MS + 1),
                run(20, 4, SHARE_STATE_WAITING, 800, NOW_MS),
                run(30, 8, SHARE_STATE_WAITING, 800, NOW_MS + 1),
                run(40, 16, SHARE_STATE_DEAD_LETTERING, 900, 0));

        assertThat(summary).isEqualTo(new SharePartitionSummary(ID, 10, 31, 2, 8, 16, OptionalLong.of(600), PROGRESS));
    }

    @Test
    void recordThatIsNotDueHasNoAge() {
        assertThat(summarize(run(10, 1, SHARE_STATE_WAITING, NOW_MS + 1, NOW_MS + 1))
                        .oldestSinceMs())
                .isEmpty();
    }

    @Test
    void startOffsetIsTheNextOffsetWhenAllRecordsAreFinished() {
        assertThat(summarize().startOffset()).isEqualTo(100);
    }

    @Test
    void truncatedOffsetsAreNotCounted() {
        assertThat(summarize(run(98, 5, SHARE_STATE_AVAILABLE, 0, 0), run(200, 5, SHARE_STATE_AVAILABLE, 0, 0))
                        .unfinished())
                .isEqualTo(2);
    }

    @ParameterizedTest
    @CsvSource({"0, 100", "5, 95", "50, 50", "99, 1", "100, 0"})
    void parkedRecordsWithEvenlySpreadDelaysAreCountedExactly(long passedMs, int waiting) {
        var queue = new ShareFixture();
        queue.partition.limitMemory(0, 1 << 20, queue.now());
        var delayed = LongStream.rangeClosed(0, 100).mapToObj(offset -> queue.record(offset, offset, 0));
        queue.partition.onScannedAhead(delayed.toList(), 101, 1, queue.now());

        queue.after(passedMs);

        assertThat(queue.stored().waiting()).isEqualTo(waiting);
    }

    private static SharePartitionSummary summarize(ShareRun... runs) {
        return SharePartitionSummary.of(
                ID,
                PROGRESS,
                List.of(SharePage.newBuilder().addAllRuns(List.of(runs)).build()),
                NOW_MS);
    }

    private static ShareRun run(long offset, int count, ShareState state, long sinceMs, long deadlineMs) {
        return ShareRun.newBuilder()
                .setFirstOffset(offset)
                .setCount(count)
                .setState(state)
                .setSinceMs(sinceMs)
                .setDeadlineMs(deadlineMs)
                .build();
    }
}
