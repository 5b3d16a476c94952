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

    private Thread startHook() {
        Thread hook = new Thread(() -> {
            interrupt.runHook();
            events.add("ends");
        });
        hook.start();
        return hook;
    }

    @Test
    void shutdownHookWaitsForCloseButNotForToolThread() throws InterruptedException {
        interrupt.onInterrupt(() -> events.add("stop"));
        Thread hook = startHook();
        assertThat(events.take()).isEqualTo("stop");
        events.add("closes");
        interrupt.close();
        hook.join(); // the tool's thread is still alive
        assertThat(events).containsExactly("closes", "ends");
    }

    @Test
    void stopActionRegisteredAfterSignalRunsImmediately() throws InterruptedException {
        Thread hook = startHook();
        while (hook.getState() != Thread.State.TIMED_WAITING) {
            Thread.onSpinWait();
        }
        interrupt.onInterrupt(() -> events.add("stop"));
        assertThat(events.take()).isEqualTo("stop");
        interrupt.close();
        hook.join();
    }
}
