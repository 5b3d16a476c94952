package io.flotilla.cli.common;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(30)
class InterruptTest {
    private final Interrupt interrupt = new Interrupt(TimeUnit.DAYS.toMillis(1));
    private final BlockingQueue<String> events = new LinkedBlockingQueue<>();

    private Thread happens() {
        Thread hook = new Thread(() -> {
            interrupt.happen();
            events.add("ends");
        });
        hook.start();
        return hook;
    }

    @Test
    void shutdownHookWaitsForCloseButNotForToolThread() throws InterruptedException {
        interrupt.stops(() -> events.add("stop"));
        Thread hook = happens();
        assertThat(events.take()).isEqualTo("stop");
        events.add("closes");
        interrupt.close();
        hook.join(); // the tool's thread is still alive
        assertThat(events).containsExactly("closes", "ends");
    }

    @Test
    void stopActionRegisteredAfterSignalRunsImmediately() throws InterruptedException {
        Thread hook = happens();
        while (hook.getState() != Thread.State.TIMED_WAITING) {
            Thread.onSpinWait();
        }
        interrupt.stops(() -> events.add("stop"));
        assertThat(events.take()).isEqualTo("stop");
        interrupt.close();
        hook.join();
    }
}
