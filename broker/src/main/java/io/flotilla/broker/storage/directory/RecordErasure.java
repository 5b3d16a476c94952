package io.flotilla.broker.storage.directory;

import io.flotilla.broker.storage.PartitionLog;
import io.flotilla.broker.storage.SegmentsPendingDeletion;
import io.flotilla.broker.storage.file.LogFolder;
import io.flotilla.broker.storage.segment.LogView;
import io.flotilla.model.disk.Disk;
import io.flotilla.model.disk.DiskException;
import io.flotilla.model.id.PartitionId;
import java.util.List;
import java.util.Map;

/**
 * The part of a purge that concerns a topic's folders, as opposed to the trash and the commit journal. Methods block,
 * and throw DiskException.
 *
 * @param topic empty for all topics
 */
record RecordErasure(LogDirectory directory, Disk disk, String topic) {
    private static final int NAMES_MAX = 3;

    private boolean isChosen(String folder) {
        return topic.isEmpty() || LogFolder.mayBeOf(folder, topic);
    }

    /**
     * Durably deletes the segments that wait for {@code file.delete.delay.ms}.
     *
     * @return false if one below a log's start is left, because it awaits its flush or the disk is full
     */
    boolean deleteRemovedSegments() {
        List<Map.Entry<PartitionId, PartitionLog>> logs = directory.openLogs().entrySet().stream()
                .filter(log -> isChosen(log.getValue().folder()))
                .toList();
        logs.stream()
                .map(log -> log.getValue().pendingDeletion())
                .filter(SegmentsPendingDeletion::needsMarking)
                .forEach(SegmentsPendingDeletion::stage); // or each would rewrite the checkpoint
        boolean complete = true;
        for (var log : logs) {
            log.getValue().compaction().releaseNow();
            complete &= deleteBelowStart(log.getKey(), log.getValue());
        }
        directory.health().checkOnline();
        return complete;
    }

    private boolean deleteBelowStart(PartitionId partition, PartitionLog log) {
        LogView before = log.view();
        if (before.logStart() == 0) {
            return true;
        }
        log.pendingDeletion().markDeleted(0);
        log.pendingDeletion().deleteMarked(0, true);
        synchronized (directory) { // a log is closed under this lock before its folder goes
            if (directory.openLogs().get(partition) == log && disk.exists(log.folder())) {
                directory.run(() -> disk.syncDirectory(log.folder()));
            }
        }
        return log.pendingDeletion().checkpointedStart() >= before.logStart()
                && before.extents().stream().skip(1).noneMatch(next -> next.baseOffset() <= before.logStart());
    }

    /** Throws if there are any. They may hold the only copy of other records, so only the operator deletes them. */
    void refuseCopiesSetAside() {
        List<String> found = disk.list("").stream().filter(this::isCopySetAside).toList();
        if (!found.isEmpty()) {
            throw new DiskException(
                    DiskException.Kind.ALREADY_EXISTS,
                    "the records may also be in what was set aside in " + disk.name() + ": "
                            + String.join(", ", found.subList(0, Math.min(NAMES_MAX, found.size())))
                            + (found.size() > NAMES_MAX ? " and " + (found.size() - NAMES_MAX) + " more" : "")
                            + "; delete that, and purge again");
        }
    }

    private boolean isCopySetAside(String name) {
        String original = LogFolders.originalName(name);
        return original != null
                && (LogFolder.parse(original) == null ? original.endsWith(CommitJournal.SUFFIX) : isChosen(original));
    }
}
