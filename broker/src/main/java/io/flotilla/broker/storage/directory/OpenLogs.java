package io.flotilla.broker.storage.directory;

import io.flotilla.broker.storage.PartitionLog;
import io.flotilla.broker.storage.file.DirectoryHealth;
import io.flotilla.model.id.PartitionId;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ConcurrentSkipListSet;

/** The open logs of a directory, indexed so that heartbeats and timers need not visit all of them. Thread-safe. */
final class OpenLogs {
    private final DirectoryHealth health;
    private final NavigableMap<PartitionId, PartitionLog> logs = new ConcurrentSkipListMap<>();
    private final Set<PartitionId> corrupt = new ConcurrentSkipListSet<>();
    private final Map<PartitionId, PartitionLog> retained = new ConcurrentSkipListMap<>();

    /** The value of {@link DirectoryHealth#corruptLogs} that {@code corrupt} covers. */
    private volatile long corruptIndexed;

    /** Guarded by this. */
    private Iterator<PartitionLog> sweep = Collections.emptyIterator();

    OpenLogs(DirectoryHealth health) {
        this.health = health;
    }

    NavigableMap<PartitionId, PartitionLog> all() {
        return Collections.unmodifiableNavigableMap(logs);
    }

    void add(PartitionId partition, PartitionLog log) {
        logs.put(partition, log);
        indexIfCorrupt(partition, log);
        log.shareRetention().onRetained(() -> retained.put(partition, log));
    }

    /** Has no effect unless the log is open. */
    void close(PartitionId partition) {
        var log = logs.remove(partition);
        if (log != null) {
            corrupt.remove(partition);
            retained.remove(partition);
            log.close();
        }
    }

    private void indexIfCorrupt(PartitionId partition, PartitionLog log) {
        if (log.corruption() != null) {
            corrupt.add(partition);
        }
    }

    List<PartitionId> lost() {
        long found = health.corruptLogs();
        if (found != corruptIndexed) {
            logs.forEach(this::indexIfCorrupt);
            corruptIndexed = found;
        }
        return corrupt.stream().filter(this::isLost).toList();
    }

    boolean isLost(PartitionId partition) {
        var log = logs.get(partition);
        return log != null && log.isLost();
    }

    Map<PartitionId, PartitionLog> retainedByShareGroups() {
        return Collections.unmodifiableMap(retained);
    }

    /** Returns the next logs of a pass over all of them. The call after the last begins a new pass. */
    synchronized List<PartitionLog> nextInSweep(int countMax) {
        if (!sweep.hasNext()) {
            sweep = logs.values().iterator();
        }
        var next = new ArrayList<PartitionLog>();
        while (next.size() < countMax && sweep.hasNext()) {
            next.add(sweep.next());
        }
        return next;
    }
}
