package io.flotilla.broker.loop;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import org.junit.jupiter.api.Test;

class WorkerControlLoopTest {
    private static final ControlLoop ALWAYS_DUE = new ControlLoop() {
        @Override
        public void execute(Runnable task) {
            task.run();
        }

        @Override
        public Timer after(long delayNanos, Runnable task) {
            task.run();
            return Timer.NONE;
        }
    };

    private final Queue<Runnable> threads = new ArrayDeque<>();
    private final Workers workers = new Workers(threads::add);
    private final ControlLoop loop = new WorkerControlLoop(workers, ALWAYS_DUE);
    private final List<String> ran = new ArrayList<>();

    @Test
    void aRoundTripThroughAnotherWorkerTaskNeedsOneThread() {
        loop.execute(() -> workers.execute(() -> loop.execute(() -> ran.add("response"))));

        threads.remove().run();

        assertThat(ran).containsExactly("response");
        assertThat(threads).isEmpty();
    }

    @Test
    void aTimerThatIsDueCanBeCancelledUntilItRuns() {
        loop.after(1, () -> ran.add("cancelled")).cancel();
        loop.after(1, () -> ran.add("kept"));

        threads.remove().run();

        assertThat(ran).containsExactly("kept");
    }
}
