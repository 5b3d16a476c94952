package io.flotilla.sim.remote;

import io.flotilla.broker.remote.backup.CheckpointKey;
import io.flotilla.broker.remote.backup.LogRestore;
import io.flotilla.broker.remote.backup.SavedLogs;
import io.flotilla.broker.remote.store.ObjectKeys;
import io.flotilla.broker.storage.LogConfig;
import io.flotilla.broker.storage.PartitionLog;
import io.flotilla.broker.storage.directory.DirectorySettings;
import io.flotilla.broker.storage.directory.LogDirectory;
import io.flotilla.model.id.DirectoryId;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.BackupRules;
import io.flotilla.model.image.TopicImage;
import io.flotilla.proto.internal.v1.SavedLog;
import io.flotilla.sim.check.LogTransactions;
import io.flotilla.sim.check.PartitionHistory;
import io.flotilla.sim.check.StoredBatch;
import io.flotilla.sim.disk.SimulatedDisk;
import io.flotilla.sim.invariant.Predicate;
import io.flotilla.sim.node.NodeSettings;
import io.flotilla.sim.world.OsProcess;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;

/**
 * A checkpoint holds a prefix of every partition, with all that was committed before its time. It lacks only deleted
 * records, and those that a record in it supersedes. A stale log has its own, earlier time. An excluded one has only
 * its end.
 */
final class CheckpointComplete implements Predicate {
    private final RemoteChecker checker;
    /** Each partition's high watermark, by the true time. */
    private final Map<PartitionId, NavigableMap<Long, Long>> committed = new TreeMap<>();

    private final Map<Long, Map<PartitionId, SavedLog>> savedLogs = new TreeMap<>();

    /** The true time at which each checkpoint was first listed, by its number. Its successor began later. */
    private final Map<Long, Long> listedMs = new TreeMap<>();

    /** The earliest true time at which a checkpoint can have begun, by the time in its key. */
    private final Map<Long, Long> beganMs = new TreeMap<>();

    CheckpointComplete(RemoteChecker checker) {
        this.checker = checker;
    }

    void onCommitted(PartitionId partition, long end) {
        committed.computeIfAbsent(partition, first -> new TreeMap<>()).merge(checker.clocks.nowMs(), end, Math::max);
    }

    /** A stale log is a user's, is counted in the key, and equals the one in the preceding checkpoint. */
    private void verifyStale(SavedCheckpoint checkpoint) {
        Map<PartitionId, SavedLog> logs = new TreeMap<>();
        Map<PartitionId, SavedLog> preceding =
                savedLogs.getOrDefault(checkpoint.key().previous(), Map.of());
        int stale = 0;
        for (SavedCheckpoint.Log log : checkpoint.logs().values()) {
            PartitionId id = SavedLogs.id(log.saved());
            SavedLog content = content(log.saved());
            logs.put(id, content);
            if (log.saved().hasStaleSinceMs()) {
                stale += isExcluded(checkpoint, id) ? 0 : 1;
                checker.bucket.count("stale logs");
                check(
                        !checkpoint.image().isInternalTopic(checker.topicOf(id))
                                && content.equals(preceding.getOrDefault(id, content)),
                        "stale %s in %s is internal, or has changed",
                        id,
                        checkpoint.key());
            }
        }
        check(stale == checkpoint.key().stalePartitions(), "%s has %d stale logs", checkpoint.key(), stale);
        savedLogs.put(checkpoint.key().number(), logs);
    }

    /** Without what repacking changes. */
    private static SavedLog content(SavedLog saved) {
        SavedLog.Builder log = saved.toBuilder().clearStaleSinceMs().clearPurgedMs();
        log.getBatchesBuilderList()
                .forEach(batches -> batches.getRangeBuilder().clearName().clearPosition());
        log.getProducersBuilder().clearName().clearPosition();
        return log.build();
    }

    private static boolean isExcluded(SavedCheckpoint checkpoint, PartitionId partition) {
        return checkpoint
                .image()
                .topics()
                .withId(partition.topic())
                .filter(topic -> !BackupRules.isEnabled(topic.configs()))
                .isPresent();
    }

    void verify(SavedCheckpoint checkpoint) {
        verifyStale(checkpoint);
        for (TopicImage topic : checkpoint.image().topics().byName().values()) {
            for (int number = 0; number < topic.partitions().size(); number++) {
                var partition = new PartitionId(topic.id(), number);
                check(checkpoint.logs().containsKey(partition), "%s lacks %s", checkpoint.key(), partition);
            }
        }
        checkpoint.logs().forEach((partition, log) -> {
            String name = partition + " in " + checkpoint.key();
            verifyOffsets(name, log, checkpoint.manifests().of(partition, checkpoint.image()));
            check(
                    log.saved().hasStaleSinceMs() || log.saved().getExcluded() == isExcluded(checkpoint, partition),
                    "%s does not follow backup.enable",
                    name);
            if (log.saved().getExcluded()) {
                checker.bucket.count("excluded logs");
                check(
                        log.batches().stream().allMatch(batch -> batch.view().isFiller()),
                        "excluded %s has records",
                        name);
            } else if (checker.isLossless(partition)) {
                verifyRecords(name, log, checker.cluster.histories().of(partition));
            }
        });
        verifyEnds(checkpoint);
    }

    private void verifyEnds(SavedCheckpoint checkpoint) {
        CheckpointKey key = checkpoint.key();
        long notBeforeMs = listedMs.getOrDefault(key.previous(), OsProcess.WALL_MS);
        beganMs.merge(key.timeMs(), checker.clocks.earliestReadingMs(key.timeMs(), notBeforeMs), Math::min);
        listedMs.putIfAbsent(key.number(), checker.clocks.nowMs());
        committed.forEach((partition, times) -> {
            SavedCheckpoint.Log log = checkpoint.logs().get(partition);
            long timeMs =
                    log != null && log.saved().hasStaleSinceMs() ? log.saved().getStaleSinceMs() : key.timeMs();
            var before = times.lowerEntry(
                    beganMs.computeIfAbsent(timeMs, time -> checker.clocks.earliestReadingMs(time, OsProcess.WALL_MS)));
            long end = log == null ? 0 : log.saved().getEndOffset();
            if (before != null
                    && checker.isLossless(partition)
                    && !checker.topicOf(partition).isEmpty()) {
                check(
                        end >= before.getValue(),
                        "%s ends at %d in %s, but was committed to %d at %d",
                        partition,
                        end,
                        key,
                        before.getValue(),
                        before.getKey());
            }
        });
    }

    private void verifyOffsets(String name, SavedCheckpoint.Log log, Optional<Manifests.Manifest> manifest) {
        SavedLog saved = log.saved();
        long deleted = checker.cluster.histories().of(SavedLogs.id(saved)).logStart();
        long uploaded = manifest.map(Manifests.Manifest::end).orElse(0L);
        long next = saved.getStartOffset();
        check(
                (next <= Math.max(deleted, uploaded) || (saved.getExcluded() && uploaded == 0))
                        && (uploaded <= saved.getEndOffset() || saved.hasStaleSinceMs()),
                "%s holds [%d, %d), but its manifest ends at %d",
                name,
                next,
                saved.getEndOffset(),
                uploaded);
        for (StoredBatch batch : log.batches()) {
            check(
                    Math.max(batch.baseOffset(), saved.getStartOffset()) == next,
                    "%s has %s at offset %d",
                    name,
                    batch,
                    next);
            next = batch.nextOffset();
        }
        check(next == saved.getEndOffset(), "the batches of %s end at %d, not %d", name, next, saved.getEndOffset());
    }

    private void verifyRecords(String name, SavedCheckpoint.Log log, PartitionHistory history) {
        Set<Long> present = new HashSet<>();
        for (StoredBatch batch : log.batches()) {
            check(
                    RemoteChecker.mayBeCommitted(history, batch),
                    "%s holds %s, but %s is committed",
                    name,
                    batch,
                    history.committedAt(batch.baseOffset()));
            batch.records().forEach(record -> present.add(record.offset()));
        }
        if (!history.isComplete() || history.isBehind()) {
            return;
        }
        long end = log.saved().getEndOffset();
        Map<Integer, Long> latest = new TreeMap<>();
        for (StoredBatch batch :
                history.committed().subMap(log.saved().getStartOffset(), end).values()) {
            boolean visible = !batch.isTransactional()
                    || history.transactions()
                            .markerOf(batch.baseOffset())
                            .filter(marker ->
                                    marker.baseOffset() < end && marker.marker().commit())
                            .isPresent();
            if (visible && !batch.isMarker()) {
                batch.records().forEach(record -> latest.put(record.key(), record.offset()));
            }
        }
        latest.values()
                .forEach(offset ->
                        check(present.contains(offset), "%s lacks offset %d, the last of its key", name, offset));
    }

    /** Rebuilds the logs as a restore does. They must know the transactions that were open at their ends. */
    void verifyRestore(SavedCheckpoint checkpoint, ObjectKeys keys) {
        var disk = new SimulatedDisk("restored");
        LogDirectory directory = open(disk);
        List<SavedLog> logs = checkpoint.logs().values().stream()
                .map(SavedCheckpoint.Log::saved)
                .toList();
        new LogRestore(new SavedLogs(checker.bucket, keys), disk, directory, new LogRestore.Listener() {})
                .run(checkpoint.image(), logs, Runnable::run)
                .join();
        directory.close();
        directory = open(disk);
        for (SavedLog saved : logs) {
            PartitionId partition = SavedLogs.id(saved);
            PartitionLog log = directory.recoverLog(partition);
            check(
                    log.logStart() == saved.getStartOffset() && log.logEnd() == saved.getEndOffset(),
                    "%s of %s is restored as [%d, %d)",
                    partition,
                    checkpoint.key(),
                    log.logStart(),
                    log.logEnd());
            PartitionHistory history = checker.cluster.histories().of(partition);
            if (checker.isLossless(partition) && history.isComplete() && !history.isBehind() && !saved.getExcluded()) {
                var expected = new LogTransactions();
                history.committed().headMap(log.logEnd()).values().forEach(expected::add);
                List<Long> open = expected.firstOpenBatches()
                        .map(StoredBatch::baseOffset)
                        .filter(offset -> offset >= history.logStart())
                        .sorted()
                        .toList();
                List<Long> found = log.producers().openTransactions().keySet().stream()
                        .filter(offset -> offset >= history.logStart())
                        .sorted()
                        .toList();
                check(
                        found.equals(open),
                        "%s of %s is restored with open transactions at %s, not %s",
                        partition,
                        checkpoint.key(),
                        found,
                        open);
            }
        }
        directory.close();
    }

    private static LogDirectory open(SimulatedDisk disk) {
        var settings = new DirectorySettings(
                NodeSettings.CLUSTER_ID, 1, new DirectoryId(new UUID(1, 1)), LogConfig.DEFAULT, 0);
        return LogDirectory.open(disk, settings, Runnable::run, cause -> {
            throw cause;
        });
    }
}
