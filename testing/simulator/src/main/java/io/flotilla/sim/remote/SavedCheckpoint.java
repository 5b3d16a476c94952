package io.flotilla.sim.remote;

import io.flotilla.broker.remote.backup.CheckpointKey;
import io.flotilla.broker.remote.backup.Checkpoints;
import io.flotilla.broker.remote.backup.SavedLogs;
import io.flotilla.broker.remote.store.ObjectKeys;
import io.flotilla.model.id.InternalTopics;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.proto.internal.v1.Checkpoint;
import io.flotilla.proto.internal.v1.ObjectRange;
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
import java.util.stream.Stream;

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
        var source = new SavedLogs(checker.bucket, keys);
        source.forEach(checkpoint, logs::add, damage -> {
                    throw new Violation("NamedObjectsExist", key + " has a damaged index: " + damage.getMessage());
                })
                .join();
        int unpaged = (int) Stream.concat(
                        Stream.concat(Stream.of(checkpoint.getMetadata()), checkpoint.getIndexesList().stream()),
                        logs.stream().flatMap(log -> SavedLogs.ranges(log).stream()))
                .map(ObjectRange::getName)
                .distinct()
                .count();
        Set<String> names = source.objectNames(checkpoint).join();
        names.forEach(name -> named.add(keys.backup() + name));
        boolean superseded = checkpoint.getIndexesList().stream()
                .anyMatch(index -> !index.getSupersededLogs().isEmpty());
        if (names.size() > unpaged || superseded) {
            checker.bucket.count(
                    names.size() > unpaged ? "checkpoints with pages" : "checkpoints with superseded logs");
            if (checkpoint.getFeatureLevel() < FeatureRange.INCREMENTAL_CHECKPOINTS) {
                throw new Violation("NoEarlyFormat", key + " has the second format of indexes");
            }
        }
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
