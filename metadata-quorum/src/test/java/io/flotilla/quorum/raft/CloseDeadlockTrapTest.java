package io.flotilla.quorum.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.quorum.raft.config.RaftConfig;
import io.flotilla.testsupport.Await;
import java.lang.reflect.Field;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.raftlog.RaftLogBase;
import org.apache.ratis.util.AwaitToRun;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Ratis pitfall: closing the log deadlocks with a cache eviction that starts at the same time. */
@Tag("system")
class CloseDeadlockTrapTest {
    @Test
    void nodeClosesAlthoughAnEvictionIsDue(@TempDir Path directory) throws Exception {
        // Without its two peers, the node writes nothing to its log.
        RaftConfig config = Quorum.configOf(1, Quorum.freeVoters(3), directory, Quorum.stableLeader());
        try (TestRuntime runtime = new TestRuntime()) {
            RaftNode node = new RaftStart(
                            config,
                            new FreeSpace(config.directory(), 0),
                            new Submissions(runtime.get().pool()),
                            runtime.get(),
                            JoinGate.OPEN)
                    .start(new JournalCore());
            RaftLog log = ((RaftServer.Division) field(RaftNode.class, "division", node)).getRaftLog();
            var lock = (ReentrantReadWriteLock) field(RaftLogBase.class, "lock", log);
            AwaitToRun eviction = CacheEviction.of(log);
            Thread evicting = (Thread) ((AtomicReference<?>) field(AwaitToRun.class, "daemon", eviction)).get();
            CompletableFuture<Void> closed;

            // The lock is fair, so the close gets it before the eviction does.
            lock.readLock().lock();
            try {
                closed = CompletableFuture.runAsync(() -> node.close(false));
                Await.until("the close waits for the lock", lock::hasQueuedThreads);
                overfillCache(log);
                eviction.signal();
                Await.until(
                        "the eviction waits too, or has stopped",
                        () -> lock.getQueueLength() > 1 || !evicting.isAlive());
            } finally {
                lock.readLock().unlock();
            }

            assertThat(closed).succeedsWithin(Duration.ofSeconds(30));
        }
    }

    private static void overfillCache(RaftLog log) throws ReflectiveOperationException {
        Object cache = field(log.getClass(), "cache", log);
        Field limit = cache.getClass().getDeclaredField("maxCachedSegments");
        limit.setAccessible(true);
        limit.setInt(cache, -1);
    }

    private static Object field(Class<?> type, String name, Object owner) throws ReflectiveOperationException {
        Field field = type.getDeclaredField(name);
        field.setAccessible(true);
        return field.get(owner);
    }
}
