package io.flotilla.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.time.Clock;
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

    private final StoppedClock clock = new StoppedClock();

    private static final class StoppedClock implements Clock {
        private long nanos = Long.MAX_VALUE / 4;

        @Override
        public long nanos() {
            return nanos;
        }

        @Override
        public long wallMs() {
            return nanos / MS;
        }
    }

    private static boolean waits(CompletableFuture<Boolean> payment) {
        return !payment.isDone();
    }

    private static CompletableFuture<Boolean> payment(SharedCleanerThrottle pace, int bytes) {
        return CompletableFuture.supplyAsync(() -> pace.acquire(bytes));
    }

    @Test
    void acquiringZeroBytesSucceeds() {
        var pace = new SharedCleanerThrottle(RATE, clock);
        assertThat(pace.acquire(0)).isTrue();
        assertThat(pace.acquire(0)).isTrue();
    }

    @Test
    void accumulatedQuotaIsGranted() {
        var pace = new SharedCleanerThrottle(RATE, clock);
        clock.nanos += 50 * MS;
        assertThat(pace.acquire(RATE / 20)).isTrue();
        clock.nanos += 20 * MS;
        assertThat(pace.acquire(RATE / 50)).isTrue();
    }

    @Test
    void idleTimeDoesNotAccumulateUnlimitedQuota() throws Exception {
        var pace = new SharedCleanerThrottle(RATE, clock);
        clock.nanos += 3_600_000 * MS;
        assertThat(pace.acquire(RATE / 10)).isTrue();
        var rest = payment(pace, HALF_AN_HOUR);
        pace.stop();
        assertThat(rest.get()).isFalse();
    }

    @Test
    void acquireBeyondTheQuotaBlocksUntilStopped() throws Exception {
        var pace = new SharedCleanerThrottle(RATE, clock);
        var first = payment(pace, HALF_AN_HOUR);
        assertThat(waits(first)).isTrue();
        pace.stop();
        assertThat(first.get()).isFalse();
        assertThat(payment(pace, 1).get()).isFalse();
    }

    @Test
    void quotaRefillsAtTheConfiguredRate() {
        var pace = new SharedCleanerThrottle(RATE, clock);
        assertThat(pace.acquire(RATE / 100)).isTrue(); // waits for 10 ms of real time
        clock.nanos += 10 * MS;
        assertThat(pace.acquire(0)).isTrue();
    }

    @Test
    void acquireFailsAfterStop() {
        var pace = new SharedCleanerThrottle(RATE, clock);
        clock.nanos += 50 * MS;
        pace.stop();
        assertThat(pace.acquire(0)).isFalse();
        assertThat(pace.acquire(HALF_AN_HOUR)).isFalse();
    }

    @Test
    void interruptFailsAcquireAndKeepsTheInterruptFlag() throws Exception {
        var pace = new SharedCleanerThrottle(RATE, clock);
        var answer = new CompletableFuture<Boolean>();
        var interrupted = new CompletableFuture<Boolean>();
        var thread = new Thread(() -> {
            answer.complete(pace.acquire(HALF_AN_HOUR));
            interrupted.complete(Thread.currentThread().isInterrupted());
        });
        thread.start();
        thread.interrupt();
        assertThat(answer.get(30, TimeUnit.SECONDS)).isFalse();
        assertThat(interrupted.get(30, TimeUnit.SECONDS)).isTrue();
    }
}
