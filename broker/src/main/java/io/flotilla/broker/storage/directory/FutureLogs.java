package io.flotilla.broker.storage.directory;

import io.flotilla.broker.storage.LogRecovery;
import io.flotilla.broker.storage.PartitionLog;
import io.flotilla.broker.storage.directory.LogCatalogue.Status;
import io.flotilla.broker.storage.file.LogFolder;
import io.flotilla.model.error.Invariant;
import io.flotilla.model.id.DirectoryId;
import io.flotilla.model.id.PartitionId;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.BooleanSupplier;

/**
 * One directory's side of log moves (docs/design/storage-format.md): incoming future logs and logs that moved away. A
 * future log is not read, scrubbed or cleaned, and only its {@link LogMove} writes it. Modified under the directory's
 * lock.
 */
final class FutureLogs {
    private final LogDirectory directory;
    private final DirectoryMetadata content;
    private final OpenLogs openLogs;
    private final ConcurrentSkipListMap<PartitionId, PartitionLog> openCopies = new ConcurrentSkipListMap<>();

    /** @param openLogs the directory's current logs, which a future log joins on promotion */
    FutureLogs(LogDirectory directory, DirectoryMetadata content, OpenLogs openLogs) {
        this.directory = directory;
        this.content = content;
        this.openLogs = openLogs;
    }

    /** Whether no move involves this directory. */
    boolean isIdle() {
        return partitions().isEmpty() && movedAway().isEmpty();
    }

    /** Partitions with a future log, including those from before a restart. */
    List<PartitionId> partitions() {
        return content.catalogue().with(Status.COPY);
    }

    boolean contains(PartitionId partition) {
        return content.catalogue().status(partition) == Status.COPY;
    }

    /** Logs that moved away and may still have files here. */
    List<PartitionId> movedAway() {
        return content.catalogue().with(Status.LEFT);
    }

    /** Whether the current log belongs to this directory, even if it is lost. */
    boolean isUsed(PartitionId partition) {
        var status = content.catalogue().status(partition);
        return status == Status.PRESENT || status == Status.PLANNED;
    }

    DirectoryId destination(PartitionId partition) {
        return content.catalogue().destination(partition);
    }

    /** Makes the loaded catalogue durable before another directory acts on it. */
    void syncCatalogue() {
        synchronized (directory) {
            directory.run(content.catalogue()::sync);
        }
    }

    /** Adds to {@link RecoveredMovesFile} those of the moved logs that are here, as a current or a future log. */
    void recordRecoveredMoves(Set<PartitionId> moved) {
        synchronized (directory) {
            var here =
                    moved.stream().filter(log -> isUsed(log) || contains(log)).toList();
            directory.run(() -> content.recoveredMoves().add(here));
        }
    }

    /** Rewrites the catalogue unchanged, to check that a real change would succeed. Throws FULL on a full disk. */
    void rewriteCatalogue() {
        synchronized (directory) {
            directory.health().checkOnline();
            directory.health().runOrFailUnlessFull(content.catalogue()::write);
        }
    }

    // ---- destination ----

    /** Recovers the future log, or durably creates an empty one. Blocks. Throws FULL if the disk is full. */
    PartitionLog open(PartitionId partition, String topic) {
        if (contains(partition)) {
            var found = recover(partition);
            if (found.corruption() == null) {
                return found;
            }
            drop(partition);
        }
        begin(partition, LogFolder.name(partition, topic));
        return recover(partition);
    }

    private void begin(PartitionId partition, String folder) {
        synchronized (directory) {
            deleteSource(partition);
            Invariant.check(
                    !directory.holds(partition), "%s already holds the current log of %s", directory.name(), partition);
            directory.health().checkOnline();
            directory.health().runOrFailUnlessFull(() -> {
                content.offsets().forget(List.of(partition));
                content.catalogue().planFutureLog(partition, folder);
                content.folders().plan(partition, folder);
            });
        }
    }

    private PartitionLog recover(PartitionId partition) {
        directory.health().runOrFail(() -> {
            var offsets = content.offsets().of(partition);
            openCopies.put(partition, LogRecovery.open(directory.storageOf(partition), offsets));
            content.offsets().syncJournalWithReserve();
            return 0;
        });
        return Objects.requireNonNull(openCopies.get(partition), "the future log is missing after it was opened");
    }

    /** Flushes the future log; false if there was no space to record its recovery point. Blocks. */
    boolean sync(PartitionLog copy) {
        if (!copy.needsSync()) {
            return true;
        }
        var flushTask = copy.beginSync();
        flushTask.run();
        directory.completeRecovery();
        copy.completeSync(flushTask);
        directory.health().checkOnline();
        return flushTask.isCheckpointed();
    }

    /** Checkpoints the future log's offsets; durable on return. */
    void checkpoint(PartitionId partition, PartitionLog copy) {
        directory.health().runOrFailUnlessFull(() -> content.offsets().update(Map.of(partition, copy)));
    }

    /** Deletes the future log, if any. */
    void drop(PartitionId partition) {
        synchronized (directory) {
            if (contains(partition)) {
                directory.run(() -> {
                    content.catalogue().beginDelete(List.of(partition));
                    close(partition);
                    content.folders().delete(List.of(partition));
                    content.catalogue().endDelete(List.of(partition));
                    content.offsets().forget(List.of(partition));
                });
            }
        }
    }

    /** Durably makes the future log the current one. If the disk is full, throws FULL and changes nothing. */
    void promote(PartitionId partition) {
        synchronized (directory) {
            directory.health().checkOnline();
            directory.health().runOrFailUnlessFull(() -> content.promoteFutureLog(partition));
            var copy = openCopies.remove(partition);
            if (copy != null) {
                openLogs.add(partition, copy);
            }
        }
    }

    /** Renames the folder of a future log whose source no longer exists. */
    void quarantine(PartitionId partition) {
        synchronized (directory) {
            directory.run(() -> {
                content.folders().quarantine(partition, ".copy-");
                content.catalogue().disown(partition);
                content.offsets().forget(List.of(partition));
            });
        }
    }

    private void close(PartitionId partition) {
        var copy = openCopies.remove(partition);
        if (copy != null) {
            copy.close();
        }
    }

    void close() {
        openCopies.values().forEach(PartitionLog::close);
        openCopies.clear();
    }

    // ---- source ----

    /**
     * The commit point of a move: from now on, across restarts, the destination holds the log. Durable on return. If
     * the disk is full, throws FULL and changes nothing.
     *
     * @return a rollback, valid only while the future log is unused, that returns false on failure
     */
    BooleanSupplier commitMove(PartitionId partition, DirectoryId destination) {
        synchronized (directory) {
            var undo = new Runnable[1];
            directory.health().checkOnline();
            directory
                    .health()
                    .runOrFailUnlessFull(() -> undo[0] = content.catalogue().markMoved(partition, destination));
            return () -> {
                synchronized (directory) {
                    return directory.health().tryRun(undo[0]);
                }
            };
        }
    }

    /** Closes the source and marks it DELETING, once the destination lists the log. Open slices stay readable. */
    void releaseSource(PartitionId partition) {
        synchronized (directory) {
            content.catalogue().markDeleting(partition);
            content.missingLogs().remove(partition);
            directory.close(partition);
        }
    }

    /** Until restart, stops reporting a moved log as lost, because another directory lists it. Keeps its files. */
    void disregard(PartitionId partition) {
        synchronized (directory) {
            content.catalogue().disregard(partition);
            content.missingLogs().remove(partition);
        }
    }

    /** Deletes the source files once the destination lists the log. Blocks. */
    void deleteSource(PartitionId partition) {
        synchronized (directory) {
            var status = content.catalogue().status(partition);
            if (status != Status.LEFT && status != Status.DELETING) {
                return;
            }
            releaseSource(partition);
            directory.health().tryRun(() -> {
                content.folders().delete(List.of(partition));
                content.catalogue().disown(partition); // on a full disk, left to the next change or start
                content.offsets().forget(List.of(partition));
            });
        }
    }
}
