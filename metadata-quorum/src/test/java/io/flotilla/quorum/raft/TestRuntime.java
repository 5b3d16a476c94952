package io.flotilla.quorum.raft;

import io.flotilla.model.time.SystemClock;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;

/** A {@link RaftRuntime} for tests that records leadership events and fatal stops. */
public final class TestRuntime implements AutoCloseable {

    private final List<String> events = new CopyOnWriteArrayList<>();
    private final List<String> stops = new CopyOnWriteArrayList<>();
    private final ExecutorService pool = Executors.newCachedThreadPool();
    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();

    private volatile CompletableFuture<Boolean> disk = CompletableFuture.completedFuture(true);

    /** Blocks disk probes until {@code thaw} completes. */
    void hangDiskUntil(CompletableFuture<Boolean> thaw) {
        disk = thaw;
    }

    public RaftRuntime get() {
        LeadershipListener leadership = new LeadershipListener() {
            @Override
            public void leaderReady(long term) {
                events.add("ready " + term);
            }

            @Override
            public void notLeader() {
                events.add("lost");
            }
        };
        return new RaftRuntime(
                pool, timer, (reason, cause) -> stops.add(reason), leadership, new SystemClock(), file -> {
                    disk.join();
                    ProbeWriter.FSYNC.write(file);
                });
    }

    /** Leadership events, in order: {@code ready TERM} and {@code lost}. */
    List<String> events() {
        return events;
    }

    /** Reasons for which the process would have been stopped. */
    List<String> stops() {
        return stops;
    }

    @Override
    public void close() {
        timer.shutdownNow();
        pool.shutdown();
    }
}
