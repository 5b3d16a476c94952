package io.flotilla.sim.remote;

import io.flotilla.broker.remote.backup.CheckpointKey;
import io.flotilla.broker.remote.backup.Checkpoints;
import io.flotilla.broker.remote.backup.SavedLogs;
import io.flotilla.broker.remote.store.ObjectKeys;
import io.flotilla.model.id.InternalTopics;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.proto.internal.v1.Checkpoint;
import io.flotilla.proto.internal.v1.SavedBatches;
import io.flotilla.proto.internal.v1.SavedLog;
import io.flotilla.sim.check.StoredBatch;
import io.flotilla.sim.check.Violation;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * A checkpoint as a restore would find it.
 *
 * @param named the keys of all objects that it needs
 */
record SavedCheckpoint(
        CheckpointKey key, MetadataImage image, Map<PartitionId, Log> logs, Manifests manifests, Set<String> named) {
    record Log(SavedLog saved, List<StoredBatch> batches) {}

    static SavedCheckpoint read(RemoteChecker checker, ObjectKeys keys, CheckpointKey key) {
        var catalog = new Checkpoints(checker.bucket, keys);
        Checkpoint checkpoint = catalog.read(key).join();
        Set<String> named = new TreeSet<>(
                Set.of(key.in(keys), keys.backup() + checkpoint.getMetadata().getName()));
        checkpoint.getIndexesList().forEach(index -> named.add(keys.backup() + index.getName()));
        named.forEach(checker::require);
        var result = new SavedCheckpoint(
                key, catalog.readMetadata(checkpoint).join(), new TreeMap<>(), new Manifests(checker::page), named);
        List<SavedLog> logs = new ArrayList<>();
        new SavedLogs(checker.bucket, keys).forEach(checkpoint, logs::add).join();
        logs.forEach(log -> result.add(checker, keys, log));
        result.manifests.keys(result.image).forEach(named::add);
        named.forEach(checker::require);
        return result;
    }

    private void add(RemoteChecker checker, ObjectKeys keys, SavedLog saved) {
        PartitionId partition = SavedLogs.id(saved);
        SavedLogs.ranges(saved).forEach(range -> named.add(keys.backup() + range.getName()));
        List<StoredBatch> batches = saved.getBatchesList().stream()
                .map(SavedBatches::getRange)
                .flatMap(
                        range -> checker
                                .read(keys.backup() + range.getName(), range.getPosition(), range.getSizeBytes())
                                .batches()
                                .stream())
                .filter(batch -> batch.nextOffset() > saved.getStartOffset())
                .toList();
        if (logs.put(partition, new Log(saved, batches)) != null) {
            throw new Violation("CheckpointComplete", key + " has " + partition + " twice");
        }
        if (checker.topicOf(partition).equals(InternalTopics.REMOTE)) {
            batches.forEach(batch -> manifests.apply(batch, (manifest, value) -> {}));
        }
    }
}
