package io.flotilla.server.backup;

import com.google.common.collect.Iterables;
import io.flotilla.broker.coordinator.manifest.PageStore;
import io.flotilla.broker.coordinator.manifest.SavedManifests;
import io.flotilla.broker.remote.backup.CheckpointKey;
import io.flotilla.broker.remote.backup.Checkpoints;
import io.flotilla.broker.remote.backup.SavedLogs;
import io.flotilla.broker.remote.store.ObjectKeys;
import io.flotilla.broker.remote.store.ObjectStore;
import io.flotilla.broker.remote.store.ObjectStoreException;
import io.flotilla.broker.remote.tiering.RemoteObjectFormat;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.record.BatchCheck;
import io.flotilla.proto.internal.v1.ManifestSummary;
import io.flotilla.proto.internal.v1.RemoteChunk;
import io.flotilla.proto.internal.v1.RemoteObject;
import io.flotilla.proto.internal.v1.SavedLog;
import io.flotilla.server.input.ErrorMessages;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;

/** Downloads everything that a checkpoint names, tiered objects included, and finds orphans. One thread. */
public final class CheckpointVerifier {
    private static final int PARALLEL_OBJECTS = 8;
    private static final int DEFECTS_MAX = 100;
    private static final int ORPHANS_MAX = 100_000;

    private final BucketBackup bucket;
    private final ObjectStore store;
    private final BucketBackup.Loaded saved;
    private final ObjectKeys keys;
    private final SavedLogs source;
    private final Set<String> orphans = new TreeSet<>();
    private final List<String> defects = new ArrayList<>();
    private int tieredObjects;
    private long orphanCount;

    /**
     * @param defects those that do not stop a restore
     * @param orphanCount the keys that the cluster has yet to delete, and those of records tiered since the checkpoint
     * @param orphans at most 100,000 of them
     */
    public record Report(int tieredObjects, List<String> defects, long orphanCount, List<String> orphans) {}

    private CheckpointVerifier(BucketBackup bucket, BucketBackup.Loaded saved) {
        this.bucket = bucket;
        this.store = bucket.store();
        this.saved = saved;
        this.keys = saved.entry().keys();
        this.source = new SavedLogs(store, keys);
    }

    /** Throws at the first defect that would make a restore fail. */
    public static Report verify(BucketBackup bucket, BucketBackup.Loaded saved) throws IOException {
        return new CheckpointVerifier(bucket, saved).run();
    }

    private Report run() throws IOException {
        findBackupOrphans();
        List<SavedLog> logs = new ArrayList<>();
        source.forEach(saved.checkpoint(), logs::add).join();
        source.verify(logs).join();
        SavedManifests manifests =
                SavedManifests.read(source, saved.checkpoint(), saved.image()).join();
        findTieredOrphans(keys, manifests);
        for (String generation : saved.image().remote().adopted()) {
            findTieredOrphans(new ObjectKeys(keys.clusterId(), generation), manifests);
        }
        logs.forEach(log -> verifyTiered(SavedLogs.id(log), manifests));
        return new Report(tieredObjects, defects, orphanCount, List.copyOf(orphans));
    }

    private void findTieredOrphans(ObjectKeys generation, SavedManifests manifests) {
        forEachListing(generation.logs(), listed -> {
            List<ObjectKeys.Tiered> objects = new ArrayList<>();
            listed.forEach(key -> generation.parse(key).ifPresentOrElse(objects::add, () -> addOrphan(key)));
            manifests.unnamedObjects(objects).join().forEach(this::addOrphan);
        });
        forEachListing(
                PageStore.folder(generation),
                listed -> listed.stream()
                        .filter(key -> PageStore.parse(generation, key)
                                .filter(manifests::names)
                                .isEmpty())
                        .forEach(this::addOrphan));
    }

    /** Holds one listing at a time, because a folder can have millions of keys. */
    private void forEachListing(String folder, Consumer<List<String>> action) {
        List<ObjectStore.Entry> listed = store.list(folder, "").join();
        while (!listed.isEmpty()) {
            action.accept(listed.stream().map(ObjectStore.Entry::key).toList());
            listed = store.list(folder, listed.get(listed.size() - 1).key()).join();
        }
    }

    private void addOrphan(String key) {
        if (orphanCount++ < ORPHANS_MAX) {
            orphans.add(key);
        }
    }

    private void verifyTiered(PartitionId partition, SavedManifests manifests) {
        ManifestSummary summary = manifests.summary(partition);
        long offset = summary.getStartOffset();
        while (offset < summary.getEndOffset()) {
            try {
                List<RemoteObject> objects =
                        manifests.objectsFrom(partition, offset).join();
                verifyObjects(partition, objects);
                offset = objects.get(objects.size() - 1).getNextOffset();
            } catch (CompletionException e) {
                if (!ObjectStoreException.isLost(e)) {
                    throw e;
                }
                if (defects.size() < DEFECTS_MAX) {
                    defects.add(ErrorMessages.describe(e));
                }
                offset = manifests.offsetAfterPage(partition, offset);
            }
        }
    }

    private void verifyObjects(PartitionId partition, List<RemoteObject> objects) {
        tieredObjects += objects.size();
        for (List<RemoteObject> some : Iterables.partition(objects, PARALLEL_OBJECTS)) {
            if (defects.size() < DEFECTS_MAX) {
                var checks = some.stream()
                        .map(object -> defects(ObjectKeys.of(keys.clusterId(), partition, object), object))
                        .toList();
                checks.forEach(check -> defects.addAll(check.join()));
            }
        }
    }

    /** A backup object's name starts with its round, and no checkpoint names one that an earlier one has dropped. */
    private void findBackupOrphans() {
        var checkpoints = new Checkpoints(store, keys);
        CheckpointKey oldest = checkpoints.list().join().stream()
                .findFirst()
                .orElse(saved.entry().key());
        String later = keys.backup() + String.format(Locale.ROOT, "%020d", oldest.number() + 1);
        Set<String> named = new TreeSet<>();
        try {
            checkpoints
                    .read(oldest)
                    .thenCompose(source::objectNames)
                    .join()
                    .forEach(name -> named.add(keys.backup() + name));
        } catch (CompletionException e) {
            if (oldest.equals(saved.entry().key()) || checkpoints.list().join().contains(oldest)) {
                defects.add("cannot read the oldest checkpoint, to find orphans: " + ErrorMessages.describe(e));
            } else {
                findBackupOrphans(); // it has just expired
            }
            return;
        }
        bucket.keysIn(keys.backup()).stream()
                .filter(key -> key.compareTo(later) < 0 && !named.contains(key))
                .forEach(this::addOrphan);
    }

    private CompletableFuture<List<String>> defects(String key, RemoteObject object) {
        return store.get(
                        key,
                        object.getSizeBytes(),
                        object.getFooterBytes(),
                        in -> RemoteObjectFormat.decodeFooter(in.readAllBytes(), store.uri(key)))
                .thenCompose(footer -> store.get(key, 0, object.getSizeBytes(), in -> {
                    for (RemoteChunk chunk : footer.getChunksList()) {
                        ByteBuffer batches = ByteBuffer.wrap(in.readNBytes(chunk.getSizeBytes()));
                        if (footer.getNextOffset() != object.getNextOffset()
                                || batches.remaining() < chunk.getSizeBytes()
                                || BatchCheck.storedRegion(batches) != null) {
                            return List.of("object " + store.uri(key) + " is corrupt at or after offset "
                                    + chunk.getBaseOffset());
                        }
                    }
                    return List.<String>of();
                }))
                .exceptionally(failure -> List.of(ErrorMessages.describe(failure)));
    }
}
