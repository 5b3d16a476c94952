package io.flotilla.broker.remote.backup;

import io.flotilla.model.id.PartitionId;
import io.flotilla.proto.internal.v1.SavedLog;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Decides when deleted records leave a broker's saved logs. Once in each period, the {@link Repacker} first leaves the
 * objects that have unused bytes. Then each log drops what its own ranges hold beyond the local log. A saved log says
 * when it was last purged, so neither a restart nor a new leader delays that. The caller runs one step at a time.
 */
final class Purge {
    /** The longest period, and that of compacted logs, which are uploaded whole. */
    static final long DAY_MS = TimeUnit.DAYS.toMillis(1);

    /** What a log drops. */
    enum Scope {
        BELOW_START,
        ALSO_COMPACTED
    }

    private final Map<PartitionId, SavedLog> logs;
    private final NavigableSet<PartitionId> waiting = new TreeSet<>();
    private volatile Map<PartitionId, Scope> selected = Map.of();
    private long timeMs;

    Purge(Map<PartitionId, SavedLog> logs) {
        this.logs = logs;
    }

    /** The logs that were last purged in another period than that of the previous checkpoint. */
    List<SavedLog> due(RoundParams round) {
        long periodMs = Math.max(
                1,
                Math.min(
                        DAY_MS, Math.max(round.retentionMs(), LogUploads.CHECKPOINTS_PER_SURVEY * round.intervalMs())));
        long nowMs = round.previous().getTimeMs();
        return !round.incremental() || nowMs == 0 || !waiting.isEmpty()
                ? List.of()
                : logs.values().stream()
                        .filter(log -> log.getBatchesCount() > 0 || log.hasProducers())
                        .filter(log -> log.getPurgedMs() / periodMs != nowMs / periodMs)
                        .toList();
    }

    /** Call once a survey has chosen the objects of these logs. */
    void start(RoundParams round, List<SavedLog> due) {
        if (!due.isEmpty()) {
            timeMs = round.previous().getTimeMs();
            due.forEach(log -> waiting.add(SavedLogs.id(log)));
        }
    }

    /** The log was replaced by one that the survey has not seen. */
    void forget(PartitionId id) {
        waiting.remove(id);
    }

    /** Selects this round's logs: none if bytesMax is 0, else about as many as upload that much. */
    void select(long bytesMax) {
        waiting.removeIf(id -> !logs.containsKey(id));
        Map<PartitionId, Scope> next = new HashMap<>();
        long bytes = 0;
        for (var ids = waiting.iterator(); ids.hasNext() && bytes < bytesMax; ) {
            PartitionId id = ids.next();
            SavedLog log = logs.getOrDefault(id, SavedLog.getDefaultInstance());
            boolean daily = log.getPurgedMs() / DAY_MS != timeMs / DAY_MS;
            next.put(id, daily ? Scope.ALSO_COMPACTED : Scope.BELOW_START);
            if (daily && log.getCleanedOffset() > 0) {
                bytes += SavedLogs.sizeBytes(log);
            } else if (LogPlan.beginsBelow(log.getBatchesList(), log.getStartOffset())) {
                bytes += SavedLogs.sizeBytes(log.getBatches(0));
            }
        }
        selected = next;
    }

    /** Null unless this round purges the log. Any thread. */
    @Nullable
    Scope scope(PartitionId id) {
        return selected.get(id);
    }

    /** Call once this round's logs are uploaded. */
    void complete() {
        for (PartitionId id : new ArrayList<>(selected.keySet())) {
            if (waiting.remove(id)) {
                logs.computeIfPresent(
                        id, (same, log) -> log.toBuilder().setPurgedMs(timeMs).build());
            }
        }
        selected = Map.of();
    }
}
