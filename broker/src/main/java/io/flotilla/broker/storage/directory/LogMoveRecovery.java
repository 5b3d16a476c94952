package io.flotilla.broker.storage.directory;

import io.flotilla.model.disk.DiskException;
import io.flotilla.model.id.PartitionId;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Recovers interrupted log moves before any log is opened (docs/design/storage-format.md). After a committed move the
 * destination holds the log, otherwise the source.
 */
public final class LogMoveRecovery {
    private static final Logger LOG = LoggerFactory.getLogger(LogMoveRecovery.class);

    private final List<LogDirectory> directories;

    private LogMoveRecovery(List<LogDirectory> directories) {
        this.directories = directories;
    }

    /** Logs whose move is committed but whose source entry remains. */
    private static Set<PartitionId> movedAway(List<LogDirectory> directories) {
        return directories.stream()
                .flatMap(directory -> directory.futureLogs.movedAway().stream())
                .collect(Collectors.toUnmodifiableSet());
    }

    /** Resolves ownership and returns the destinations of moves to resume. A failing directory affects no other. */
    public static Map<PartitionId, LogDirectory> recover(List<LogDirectory> directories) {
        var moves = new LogMoveRecovery(directories);
        var again = new TreeMap<PartitionId, LogDirectory>();
        if (directories.stream().anyMatch(directory -> !directory.futureLogs.isIdle())) {
            moves.eachOnline(directory -> directory.futureLogs.syncCatalogue());
            var moved = movedAway(directories);
            moves.eachOnline(directory -> directory.futureLogs.recordRecoveredMoves(moved));
        }
        moves.eachOnline(from -> from.futureLogs.movedAway().forEach(log -> moves.completeCommittedMove(from, log)));
        directories.forEach(from -> from.futureLogs.movedAway().forEach(log -> moves.finish(from, log)));
        moves.eachOnline(to -> to.futureLogs.partitions().forEach(copy -> moves.resumeOrDiscard(to, copy, again)));
        return again;
    }

    private void eachOnline(Consumer<LogDirectory> step) {
        for (var directory : directories) {
            try {
                if (!directory.health().isOffline()) {
                    step.accept(directory);
                }
            } catch (DiskException e) {
                LOG.error("Cannot complete replica moves from or to {} until the next restart", directory.name(), e);
            }
        }
    }

    /** Deletes the unused future logs of a partition that is deleted or no longer moving. */
    public static void drop(List<LogDirectory> directories, PartitionId partition) {
        directories.stream()
                .filter(directory -> !directory.health().isOffline())
                .forEach(directory -> directory.futureLogs.drop(partition));
    }

    /**
     * Promotes the future log, unless a current log exists: the future log then belongs to a later move. Must run
     * before any LEFT entry is removed, because two directories may have one if the first was absent during the second
     * move.
     */
    private void completeCommittedMove(LogDirectory from, PartitionId partition) {
        if (!isUsed(partition)) {
            directories.stream()
                    .filter(to -> isExpected(from, to, partition))
                    .filter(to -> !to.health().isOffline())
                    .forEach(to -> promote(to, partition));
        }
    }

    private static void promote(LogDirectory to, PartitionId partition) {
        try {
            to.futureLogs.promote(partition);
        } catch (DiskException e) {
            LOG.error("Failed to promote the future log of partition {} in {}", partition, to.name(), e);
        }
    }

    /** Whether any directory holds the current log, even if it is lost. */
    private boolean isUsed(PartitionId partition) {
        return directories.stream().anyMatch(directory -> directory.futureLogs.isUsed(partition));
    }

    /** Whether the source committed a move to this future log, promoted or not. */
    private static boolean isExpected(LogDirectory from, LogDirectory to, PartitionId partition) {
        return from.futureLogs.movedAway().contains(partition)
                && from.futureLogs.destination(partition).equals(to.id())
                && to.futureLogs.contains(partition);
    }

    /** Cleans up the source. If the destination is absent, the log is lost until a later start finds it. */
    private void finish(LogDirectory from, PartitionId partition) {
        boolean isSafe = directories.stream()
                .anyMatch(other ->
                        other.futureLogs.isUsed(partition) && !other.health().isOffline());
        if (isSafe && !from.health().isOffline()) {
            from.futureLogs.deleteSource(partition);
        } else if (isHeldElsewhere(from, partition)) {
            from.futureLogs.disregard(partition);
        } else {
            LOG.error(
                    "The log of partition {} was moved from {} to log directory {}, which is not in"
                            + " log.dirs, does not contain it or has failed: the replica is lost until that"
                            + " directory returns, and is re-replicated if another replica has the records",
                    partition,
                    from.name(),
                    from.futureLogs.destination(partition));
        }
    }

    private boolean isHeldElsewhere(LogDirectory one, PartitionId partition) {
        return directories.stream().anyMatch(other -> other != one && other.holds(partition));
    }

    private void resumeOrDiscard(LogDirectory to, PartitionId copy, Map<PartitionId, LogDirectory> again) {
        if (!isUsed(copy) && directories.stream().anyMatch(from -> isExpected(from, to, copy))) {
            return; // promotion failed, and this is the only copy
        }
        if (!isHeldElsewhere(to, copy)) {
            LOG.warn(
                    "{} has an incomplete future log of partition {}, whose source log is in no log"
                            + " directory: keeping it with the suffix .copy-N",
                    to.name(),
                    copy);
            to.futureLogs.quarantine(copy);
        } else if (again.putIfAbsent(copy, to) != null) {
            to.futureLogs.drop(copy);
        }
    }
}
