package io.flotilla.gateway.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.coordinator.share.core.Receipt;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.id.TopicId;
import java.util.List;
import java.util.UUID;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class PrefetchWindowTest {
    private static final Receipt FIRST = new Receipt(new PartitionId(new TopicId(new UUID(1, 2)), 0), 0, 1, 0);

    private final PrefetchWindow window = new PrefetchWindow(PrefetchLimit.fixed(100));

    PrefetchWindowTest() {
        window.onDelivered(records(0, 50), 0);
        window.onDelivered(records(50, 100), 0);
    }

    @Test
    void recordsThatWaitForTheirTurnAreRenewedAndDoNotTimeOut() {
        for (int done = 1; done <= 100; done++) {
            long now = done * 3_100L;
            assertThat(timeOut(now - 3_101, true)).isEmpty();
            window.onFinished(records(done - 1, done), now);
            assertThat(window.lockedSince(0)).isEqualTo(records(done, 100));
        }
    }

    @Test
    void stuckRecordTimesOutWhileLaterOnesAreFinished() {
        window.onFinished(records(1, 50), 10);
        window.onFinished(records(50, 51), 20);

        assertThat(timeOut(9, true)).isEmpty();
        assertThat(timeOut(19, true)).containsExactly(FIRST);
        assertThat(window.size()).isEqualTo(50);
    }

    @Test
    void finishingAnEarlierRecordLastRestartsAllTimeouts() {
        window.onFinished(records(50, 51), 10);
        window.onFinished(records(0, 1), 20);

        assertThat(timeOut(19, true)).isEmpty();
        assertThat(timeOut(20, true)).hasSize(98);
    }

    @Test
    void renewalsAndForeignReceiptsAreNoProgress() {
        window.onRenewed(FIRST, 10);
        window.onFinished(records(100, 101), 10);

        assertThat(timeOut(0, true)).isEqualTo(records(1, 100));
    }

    @Test
    void progressDoesNotKeepLocksThatCannotBeRenewed() {
        window.onFinished(records(0, 1), 10);

        assertThat(timeOut(0, false)).isEqualTo(records(1, 100));
    }

    @Test
    void timedOutRecordLeavesRoomAtTheSmallestAdaptiveLimit() {
        var adaptive = new PrefetchWindow(new PrefetchLimit(1, 100));
        adaptive.onDelivered(records(0, 1), 0);
        adaptive.onDelivered(records(1, 9), 1);
        adaptive.onFinished(records(1, 2), 1_000_000_000L);
        assertThat(adaptive.timeOut(0, true).started()).containsExactly(FIRST);
        for (int job = 2; job < 9; job++) {
            adaptive.onFinished(records(job, job + 1), job * 1_000_000_000L);
        }

        assertThat(adaptive.limit().records()).isOne();
        assertThat(adaptive.room()).isOne();
    }

    @Test
    void onlyRecordsUpToTheOneThatTheWorkerHasReachedCountAsStarted() {
        window.onFinished(records(2, 3), 0);
        window.onRenewed(FIRST.at(5), 0);

        assertThat(window.timeOut(0, true).started())
                .extracting(Receipt::offset)
                .containsExactly(0L, 1L, 3L, 4L, 5L);
        assertThat(window.isBehind()).isTrue();
        window.onIdle();
        assertThat(window.isBehind()).isFalse();
    }

    private List<Receipt> timeOut(long cutoffNanos, boolean renewable) {
        PrefetchWindow.Expired expired = window.timeOut(cutoffNanos, renewable);
        return Stream.concat(expired.started().stream(), expired.waiting().stream())
                .toList();
    }

    private static List<Receipt> records(long from, long to) {
        return LongStream.range(from, to).mapToObj(FIRST::at).toList();
    }
}
