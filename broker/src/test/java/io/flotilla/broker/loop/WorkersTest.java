package io.flotilla.broker.loop;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.Executor;
import org.junit.jupiter.api.Test;

class WorkersTest {
    /** Each entry stands for a thread that was woken and has not run yet. */
    private final Queue<Runnable> woken = new ArrayDeque<>();

    private final Workers workers = new Workers(woken::add);
    private final List<String> ran = new ArrayList<>();

    @Test
    void chainOfTasksRunsOnOneThread() {
        workers.execute(() -> {
            workers.execute(() -> {
                workers.execute(() -> ran.add("completion"));
                ran.add("fsync");
            });
            ran.add("append");
        });

        woken.remove().run();

        assertThat(ran).containsExactly("append", "fsync", "completion");
        assertThat(woken).isEmpty();
    }

    @Test
    void secondTaskGetsAnotherThread() {
        workers.execute(() -> {
            workers.execute(() -> ran.add("first"));
            workers.execute(() -> ran.add("second"));
        });

        woken.remove().run();
        assertThat(ran).containsExactly("first");
        woken.remove().run();
        assertThat(ran).containsExactly("first", "second");
    }

    @Test
    void handOffMovesTheDeferredTaskToAnotherThread() {
        workers.execute(() -> {
            workers.execute(() -> ran.add("deferred"));
            Workers.handOff();
        });

        woken.remove().run();
        assertThat(ran).isEmpty();
        woken.remove().run();
        assertThat(ran).containsExactly("deferred");
    }

    @Test
    void taskSubmittedToAnotherPoolIsNotDeferred() {
        Queue<Runnable> othersWoken = new ArrayDeque<>();
        Workers others = new Workers(othersWoken::add);
        workers.execute(() -> others.execute(() -> ran.add("other")));

        woken.remove().run();

        assertThat(ran).isEmpty();
        assertThat(othersWoken).hasSize(1);
    }

    @Test
    void failureToStartAThreadReachesTheHandlerInsteadOfTheCaller() throws InterruptedException {
        var failure = new OutOfMemoryError("unable to create native thread");
        var exhausted = new Workers(task -> {
            throw failure;
        });
        List<Throwable> handled = new ArrayList<>();
        List<Throwable> onlyLogged = new ArrayList<>();
        var networkThread = new Thread(() -> {
            try {
                exhausted.execute(() -> ran.add("append"));
            } catch (OutOfMemoryError e) {
                onlyLogged.add(e);
            }
        });
        networkThread.setUncaughtExceptionHandler((thread, cause) -> handled.add(cause));

        networkThread.start();
        networkThread.join();

        assertThat(handled).containsExactly(failure);
        assertThat(onlyLogged).isEmpty();
    }

    @Test
    void serialExecutorKeepsTheOrderAndDoesNotHoldBackDeferredTasks() {
        Executor serial = workers.newSerialExecutor();
        serial.execute(() -> workers.execute(() -> ran.add("deferred")));
        serial.execute(() -> ran.add("second, with " + woken.size() + " thread woken"));
        serial.execute(() -> ran.add("third"));
        assertThat(woken).hasSize(1);

        woken.remove().run();

        assertThat(ran).containsExactly("second, with 1 thread woken", "third");
    }
}
