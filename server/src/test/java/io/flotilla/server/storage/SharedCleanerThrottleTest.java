package io.flotilla.server.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.flotilla.testsupport.ManualClock;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class SharedCleanerThrottleTest {
    private static final int RATE = 1_000_000;
    private static final long MS = 1_000_000;
    /** Half an hour of quota, so that a caller that waits for it would time the test out. */
    private static final int HALF_AN_HOUR = 1_800 * RATE;

    private final ManualClock clock = new ManualClock(Long.MAX_VALUE / 4, 0);

    private static boolean waits(CompletableFuture<Boolean> acquisition) {
        return !acquisition.isDone();
    }

    private static CompletableFuture<Boolean> acquisition(SharedCleanerThrottle throttle, int bytes) {
        return CompletableFuture.supplyAsync(() -> throttle.acquire(bytes));
    }

    @Test
    void acquiringZeroBytesSucceeds() {
        var throttle = new SharedCleanerThrottle(RATE, clock);
        assertThat(throttle.acquire(0)).isTrue();
        assertThat(throttle.acquire(0)).isTrue();
    }

    @Test
    void accumulatedQuotaIsGranted() {
        var throttle = new SharedCleanerThrottle(RATE, clock);
        clock.passMs(50);
        assertThat(throttle.acquire(RATE / 20)).isTrue();
        clock.passMs(20);
        assertThat(throttle.acquire(RATE / 50)).isTrue();
    }

    @Test
    void idleTimeAccumulatesAtMost100MsOfQuota() {
        var throttle = new SharedCleanerThrottle(RATE, clock);
        clock.passMs(3_600_000);
        assertThat(throttle.reserve(RATE) / (double) MS).isCloseTo(900, within(1.0));
    }

    @Test
    void acquireBeyondTheQuotaBlocksUntilStopped() throws Exception {
        var throttle = new SharedCleanerThrottle(RATE, clock);
        var first = acquisition(throttle, HALF_AN_HOUR);
        assertThat(waits(first)).isTrue();
        throttle.stop();
        assertThat(first.get()).isFalse();
        assertThat(acquisition(throttle, 1).get()).isFalse();
    }

    @Test
    void quotaRefillsAtTheConfiguredRate() {
        var throttle = new SharedCleanerThrottle(RATE, clock);
        assertThat(throttle.acquire(RATE / 100)).isTrue(); // waits for 10 ms of real time
        clock.passMs(10);
        assertThat(throttle.acquire(0)).isTrue();
    }

    @Test
    void acquireFailsAfterStop() {
        var throttle = new SharedCleanerThrottle(RATE, clock);
        clock.passMs(50);
        throttle.stop();
        assertThat(throttle.acquire(0)).isFalse();
        assertThat(throttle.acquire(HALF_AN_HOUR)).isFalse();
    }

    @Test
    void interruptFailsAcquireAndKeepsTheInterruptFlag() throws Exception {
        var throttle = new SharedCleanerThrottle(RATE, clock);
        var result = new CompletableFuture<Boolean>();
        var interrupted = new CompletableFuture<Boolean>();
        var thread = new Thread(() -> {
            result.complete(throttle.acquire(HALF_AN_HOUR));
            interrupted.complete(Thread.currentThread().isInterrupted());
        });
        thread.start();
        thread.interrupt();
        assertThat(result.get(30, TimeUnit.SECONDS)).isFalse();
        assertThat(interrupted.get(30, TimeUnit.SECONDS)).isTrue();
    }
}
