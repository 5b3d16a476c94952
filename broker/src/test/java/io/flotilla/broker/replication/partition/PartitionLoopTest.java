package io.flotilla.broker.replication.partition;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.loop.LoopMember;
import io.flotilla.broker.loop.LoopSettings;
import io.flotilla.broker.loop.PartitionLoop;
import io.flotilla.broker.loop.Workers;
import io.flotilla.model.time.SystemClock;
import io.flotilla.testsupport.ManualClock;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(30)
class PartitionLoopTest {
    private static final long MS = 1_000_000L;

    private final ManualClock clock = new ManualClock();
    private final List<String> events = new ArrayList<>();
    private final CompletableFuture<Throwable> failure = new CompletableFuture<>();
    private final ExecutorService threads = Executors.newCachedThreadPool(task -> {
        Thread thread = new Thread(task);
        thread.setUncaughtExceptionHandler((failed, cause) -> failure.complete(cause));
        return thread;
    });
    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
    private final Workers workers = new Workers(threads);

    @AfterEach
    void stopThreads() {
        threads.shutdownNow();
        timer.shutdownNow();
    }

    private PartitionLoop startedLoop() {
        var loop = new PartitionLoop(new LoopSettings(10, 10, MS), new SystemClock());
        loop.start(workers, timer);
        return loop;
    }

    /** Records its callbacks, and requests a number of ticks that each take the given time. */
    private final class Recorder implements LoopMember {
        private final long tickMs;
        private int ticksWanted;

        Recorder(int ticksWanted, long tickMs) {
            this.ticksWanted = ticksWanted;
            this.tickMs = tickMs;
        }

        @Override
        public void afterIteration(long nowNanos) {
            events.add("end of iteration");
        }

        @Override
        public boolean onTick(long nowNanos) {
            events.add("tick");
            clock.passMs(tickMs);
            return --ticksWanted > 0;
        }
    }

    private PartitionLoop loop(int queueMax, int iterationTasksMax) {
        return new PartitionLoop(new LoopSettings(queueMax, iterationTasksMax, 50 * MS), clock);
    }

    @Test
    void allQueuedTasksRunBeforeTheIterationEnds() {
        var loop = loop(10, 10);
        var member = new Recorder(0, 0);
        loop.offer(() -> {
            events.add("one");
            loop.markDirty(member);
        });
        loop.offer(() -> {
            events.add("two");
            loop.markDirty(member);
        });
        assertThat(loop.runOne()).isEqualTo(2);
        assertThat(events).containsExactly("one", "two", "end of iteration");
        assertThat(loop.runOne()).isZero();
    }

    @Test
    void longQueueTakesSeveralIterations() {
        var loop = loop(10, 2);
        for (int i = 0; i < 5; i++) {
            loop.offer(() -> events.add("task"));
        }
        assertThat(loop.runOne()).isEqualTo(2);
        assertThat(loop.queued()).isEqualTo(3);
    }

    @Test
    void fullQueueRejectsRequestsButNotCompletions() {
        var loop = loop(2, 10);
        assertThat(loop.offer(() -> {})).isTrue();
        assertThat(loop.offer(() -> {})).isTrue();
        assertThat(loop.offer(() -> events.add("refused"))).isFalse();
        loop.execute(() -> events.add("completion"));
        loop.runOne();
        assertThat(events).containsExactly("completion");
        assertThat(loop.offer(() -> {})).isTrue();
    }

    @Test
    void memberIsTickedUntilItReturnsFalse() {
        var loop = loop(10, 10);
        loop.keepTicking(new Recorder(2, 0));
        loop.runOne();
        assertThat(events).isEmpty();
        for (int i = 0; i < 5; i++) {
            clock.passMs(50);
            loop.runOne();
        }
        assertThat(events).containsExactly("tick", "tick");
        assertThat(loop.nextTickNanos()).isEqualTo(Long.MAX_VALUE);
    }

    @Test
    void slowTicksLeaveTimeForTasks() {
        var loop = loop(10, 10);
        loop.keepTicking(new Recorder(3, 20));
        clock.passMs(50);
        loop.runOne();
        assertThat(events).containsExactly("tick");

        clock.passMs(179);
        loop.runOne();
        assertThat(events).containsExactly("tick");
        clock.passMs(1);
        loop.runOne();
        assertThat(events).containsExactly("tick", "tick");
    }

    @Test
    void ticksAreNeverDelayedMoreThanTenfold() {
        var loop = loop(10, 10);
        loop.keepTicking(new Recorder(3, 60));
        clock.passMs(50);
        loop.runOne();

        assertThat(loop.nextTickNanos() - clock.nanos()).isEqualTo((500 - 60) * MS);
    }

    @Test
    void sleepingLoopWakesForATaskAndEndsWhenClosed() throws InterruptedException {
        var loop = startedLoop();
        for (int i = 0; i < 100; i++) {
            var ran = new CountDownLatch(1);
            loop.execute(ran::countDown);
            assertThat(ran.await(10, TimeUnit.SECONDS)).isTrue();
        }
        loop.close();
        assertThat(loop.awaitTermination(10_000 * MS)).isTrue();
        assertThat(loop.offer(() -> {})).isFalse();
    }

    @Test
    void memberMarkedAtTheEndOfAnIterationIsCalledInThatIteration() {
        var loop = loop(10, 10);
        loop.markDirty(new LoopMember() {
            @Override
            public void afterIteration(long nowNanos) {
                loop.markDirty(new Recorder(0, 0));
            }

            @Override
            public boolean onTick(long nowNanos) {
                return false;
            }
        });
        loop.runOne();
        assertThat(events).containsExactly("end of iteration");
    }

    @Test
    void loopDoesNotGoIdleWhileAMemberIsDirty() {
        var loop = loop(10, 10);
        var woken = new ArrayDeque<Runnable>();
        loop.start(new Workers(woken::add), timer);
        loop.execute(() -> loop.markDirty(new LoopMember() {
            @Override
            public void afterIteration(long nowNanos) {
                events.add("call");
                if (events.size() < 3) {
                    loop.markDirty(this);
                }
            }

            @Override
            public boolean onTick(long nowNanos) {
                return false;
            }
        }));

        woken.remove().run();

        assertThat(events).hasSize(3);
    }

    @Test
    void idleLoopKeepsTicking() throws InterruptedException {
        var loop = startedLoop();
        var ticks = new CountDownLatch(5);
        loop.execute(() -> loop.keepTicking(new LoopMember() {
            @Override
            public void afterIteration(long nowNanos) {}

            @Override
            public boolean onTick(long nowNanos) {
                ticks.countDown();
                return ticks.getCount() > 0;
            }
        }));
        assertThat(ticks.await(10, TimeUnit.SECONDS)).isTrue();
    }

    @Test
    void tasksFromManyThreadsAllRunAndNeverOverlap() throws InterruptedException {
        var loop = startedLoop();
        var inTask = new AtomicBoolean();
        var ranAlone = new CountDownLatch(4 * 2_000);
        for (int sender = 0; sender < 4; sender++) {
            workers.execute(() -> {
                for (int i = 0; i < 2_000; i++) {
                    loop.execute(() -> {
                        if (inTask.compareAndSet(false, true)) {
                            ranAlone.countDown();
                            inTask.set(false);
                        }
                    });
                    Workers.handOff();
                }
            });
        }
        assertThat(ranAlone.await(20, TimeUnit.SECONDS)).isTrue();
    }

    @Test
    void loopServesRequestsWhileAnFsyncThatItStartedHangs() throws Exception {
        var loop = startedLoop();
        var fsyncStarted = new CompletableFuture<Boolean>();
        var fsyncMayEnd = new CompletableFuture<Boolean>();
        var flusher = workers.newSerialExecutor();
        loop.execute(() -> flusher.execute(() -> {
            fsyncStarted.complete(true);
            fsyncMayEnd.join();
        }));
        fsyncStarted.get(10, TimeUnit.SECONDS);

        loop.execute(() -> fsyncMayEnd.complete(true));

        assertThat(fsyncMayEnd.get(10, TimeUnit.SECONDS)).isTrue();
    }

    @Test
    void exceptionOfANonBlockingTaskReachesAWorkersHandlerInsteadOfTheCaller() throws Exception {
        var loop = loop(10, 10);
        var woken = new ArrayDeque<Runnable>();
        loop.start(new Workers(woken::add), timer);
        woken.remove().run();
        var bug = new IllegalStateException("bug");

        loop.executeNonBlocking(() -> {
            throw bug;
        });
        threads.execute(woken.remove());

        assertThat(failure.get(10, TimeUnit.SECONDS)).isSameAs(bug);
        assertThat(loop.awaitTermination(0)).isTrue();
    }

    @Test
    void exceptionEndsTheLoopAndReachesTheThreadsHandler() throws Exception {
        var loop = startedLoop();
        var bug = new IllegalStateException("bug");
        loop.execute(() -> {
            throw bug;
        });

        assertThat(failure.get(10, TimeUnit.SECONDS)).isSameAs(bug);
        assertThat(loop.awaitTermination(10_000 * MS)).isTrue();
    }
}
