package io.flotilla.broker.replication.replica;

import io.flotilla.broker.storage.directory.LogDirectory;
import io.flotilla.broker.storage.directory.OpenLog;
import io.flotilla.model.disk.DiskException;
import io.flotilla.model.id.PartitionId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Recovers and opens the logs of each directory at broker startup, and logs its progress. */
final class StartupRecovery {
    private static final Logger LOG = LoggerFactory.getLogger(StartupRecovery.class);
    private static final int LOGS_PER_REPORT = 1_000;

    private final Map<PartitionId, OpenLog> openLogs;
    private volatile boolean aborted;

    /** @param openLogs receives each log once it is open */
    StartupRecovery(Map<PartitionId, OpenLog> openLogs) {
        this.openLogs = openLogs;
    }

    /**
     * A disk failure can leave a partition in two directories, and the broker cannot tell which log holds the
     * acknowledged records. Both are renamed and kept, and the replica counts as lost. The first directory keeps
     * listing it, as a missing log.
     */
    static void quarantineDuplicates(List<LogDirectory> directories) {
        Map<PartitionId, List<LogDirectory>> holders = new TreeMap<>();
        for (LogDirectory directory : directories) {
            directory
                    .logs()
                    .forEach(partition -> holders.computeIfAbsent(partition, id -> new ArrayList<>())
                            .add(directory));
        }
        holders.values().removeIf(copies -> copies.size() == 1);
        holders.forEach((partition, copies) -> {
            if (quarantineRebuiltCopies(partition, copies)) {
                return;
            }
            LOG.error(
                    "Partition {} has duplicate logs in {}: none is used, all are kept with the suffix"
                            + " .duplicate-N, and the partition is re-replicated if another replica has the"
                            + " records; delete those directories when they are no longer needed",
                    partition,
                    copies.stream().map(LogDirectory::name).toList());
            try {
                copies.forEach(directory -> directory.quarantine(partition));
                copies.subList(1, copies.size()).forEach(directory -> directory.disown(partition));
            } catch (DiskException e) {
                LOG.error(
                        "The replica of partition {} remains lost: one of its log directories went offline",
                        partition,
                        e);
            }
        });
    }

    /**
     * If exactly one of the directories has an intact catalogue, keeps its log, renames the others and returns true. A
     * rebuilt catalogue also lists the leftovers of moves; its directory is recognized by having no incarnations.
     */
    private static boolean quarantineRebuiltCopies(PartitionId partition, List<LogDirectory> copies) {
        List<LogDirectory> rebuilt = copies.stream()
                .filter(directory -> directory.incarnations().isEmpty())
                .toList();
        if (rebuilt.size() != copies.size() - 1) {
            return false;
        }
        try {
            for (LogDirectory directory : rebuilt) {
                LOG.warn(
                        "Keeping the duplicate log of partition {} in {} with the suffix .duplicate-N",
                        partition,
                        directory.name());
                directory.quarantine(partition);
                directory.disown(partition);
            }
            return true;
        } catch (DiskException e) {
            LOG.error("Failed to rename a duplicate log of partition {}", partition, e);
            return false;
        }
    }

    /** Opens a directory's logs, as many at a time as the executor has threads. */
    CompletableFuture<Void> recover(LogDirectory directory, Executor executor) {
        Set<PartitionId> lost = new TreeSet<>(directory.lost());
        List<PartitionId> logs = directory.logs().stream()
                .filter(partition -> !lost.contains(partition))
                .toList();
        AtomicInteger done = new AtomicInteger();
        return CompletableFuture.allOf(logs.stream()
                        .map(partition -> CompletableFuture.runAsync(
                                () -> {
                                    open(directory, partition);
                                    logProgress(directory, done.incrementAndGet(), logs.size());
                                },
                                executor))
                        .toArray(CompletableFuture[]::new))
                .thenRunAsync(() -> markRecovered(directory), executor);
    }

    /** Skips the logs that are not open yet and leaves them unchanged. Any thread. */
    void abort() {
        aborted = true;
    }

    private void logProgress(LogDirectory directory, int done, int total) {
        if (done % LOGS_PER_REPORT == 0 && done < total && !aborted) {
            LOG.info("recovered {} of {} logs in {}", done, total, directory.name());
        }
    }

    private void open(LogDirectory directory, PartitionId partition) {
        if (aborted || directory.health().isOffline()) {
            return;
        }
        try {
            openLogs.put(partition, OpenLog.of(directory.recoverLog(partition), directory));
        } catch (DiskException e) {
            LOG.error("the log of partition {} in {} cannot be opened", partition, directory.name(), e);
        }
    }

    private static void markRecovered(LogDirectory directory) {
        if (directory.health().isOffline()) {
            return;
        }
        try {
            directory.completeRecovery();
        } catch (DiskException e) {
            LOG.error("Failed to checkpoint the recovered logs in {}", directory.name(), e);
        }
    }
}
