package io.flotilla.quorum.raft;

import java.lang.reflect.Field;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.raftlog.segmented.SegmentedRaftLog;
import org.apache.ratis.util.AwaitToRun;

/**
 * Finds the thread that evicts entries from the Raft log's cache. Ratis joins it while holding the log's write lock,
 * and so never finishes closing if the thread is waiting for that lock. A node therefore stops the thread first.
 */
final class CacheEviction {
    private CacheEviction() {}

    static AwaitToRun of(RaftLog log) {
        try {
            Field field = SegmentedRaftLog.class.getDeclaredField("cacheEviction");
            field.setAccessible(true);
            return (AwaitToRun) field.get(log);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(
                    "Unsupported Ratis version: cannot stop the eviction of the log's cache", e);
        }
    }
}
