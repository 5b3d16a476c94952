package io.flotilla.broker.remote.backup;

import io.flotilla.broker.coordinator.manifest.core.ManifestCore;
import io.flotilla.broker.remote.store.ObjectKeys;
import io.flotilla.broker.replication.partition.request.TieredLog;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.InternalTopic;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.record.BatchRegion;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.CoordinatorRecord;
import io.flotilla.model.record.RecordReader;
import io.flotilla.proto.internal.v1.Checkpoint;
import io.flotilla.proto.internal.v1.FindObjects;
import io.flotilla.proto.internal.v1.ManifestRequest;
import io.flotilla.proto.internal.v1.ManifestResponse;
import io.flotilla.proto.internal.v1.ManifestSummary;
import io.flotilla.proto.internal.v1.RemoteObject;
import io.flotilla.proto.internal.v1.SavedBatches;
import io.flotilla.proto.internal.v1.SavedLog;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * The manifests of a checkpoint, as a restored cluster would serve them. They take as much heap as they did in the
 * coordinators. Thread-safe; never blocks. A missing or corrupt object fails a result with an ObjectStoreException.
 */
public final class SavedManifests {
    private final MetadataImage image;
    private final ManifestCore core = new ManifestCore(Long.MAX_VALUE);

    private SavedManifests(MetadataImage image) {
        this.image = image;
    }

    /** @param image the checkpoint's metadata */
    public static CompletableFuture<SavedManifests> read(SavedLogs source, Checkpoint checkpoint, MetadataImage image) {
        Optional<TopicId> topic = InternalTopic.REMOTE.in(image).map(TopicImage::id);
        List<SavedLog> shards = new ArrayList<>();
        return source.forEach(checkpoint, log -> {
                    if (topic.equals(Optional.of(SavedLogs.id(log).topic()))) {
                        shards.add(log);
                    }
                })
                .thenCompose(listed -> replay(source, shards, image));
    }

    /** @param shards saved logs of {@code __flotilla_remote} */
    public static CompletableFuture<SavedManifests> replay(
            SavedLogs source, List<SavedLog> shards, MetadataImage image) {
        var manifests = new SavedManifests(image);
        CompletableFuture<?> replayed = CompletableFuture.completedFuture(null);
        for (SavedLog shard : shards) {
            for (SavedBatches batches : shard.getBatchesList()) {
                replayed = replayed.thenCompose(earlier -> source.readWhole(
                        List.of(batches.getRange()), (range, bytes) -> manifests.replay(bytes, shard)));
            }
        }
        return replayed.thenApply(all -> manifests.onLoaded());
    }

    private synchronized void replay(ByteBuffer batches, SavedLog shard) {
        for (BatchView batch : BatchRegion.of(batches)) {
            for (RecordReader record = RecordReader.of(batch); record.next(); ) {
                byte[] key = record.keyBytes();
                if (key != null && record.offset() >= shard.getStartOffset()) {
                    core.replay(new CoordinatorRecord(key, record.valueBytes()));
                }
            }
        }
    }

    private synchronized SavedManifests onLoaded() {
        core.onLoaded();
        core.onMetadata(image);
        var unused = core.takeRecords();
        return this;
    }

    /**
     * The start offset, end offset and size of a partition's tiered records. The start may lie inside the first object.
     * All are 0 if the partition was not tiered.
     */
    public ManifestSummary summary(PartitionId partition) {
        return find(partition, Long.MAX_VALUE).getSummary();
    }

    /**
     * Up to 1,000 contiguous objects, from the first that ends after the offset. Continue at the last one's next
     * offset, until the result is empty. {@link ObjectKeys#of} gives their keys.
     */
    public CompletableFuture<List<RemoteObject>> objectsFrom(PartitionId partition, long offset) {
        return CompletableFuture.completedFuture(find(partition, offset).getObjectsList());
    }

    /** Whether a manifest has the object, be it only to delete it later. */
    public synchronized boolean names(ObjectKeys.Tiered listed) {
        return core.names(listed.partition(), listed.object());
    }

    private synchronized ManifestResponse find(PartitionId partition, long offset) {
        long revision = image.topics()
                .withId(partition.topic())
                .map(topic -> topic.tiering().revision())
                .orElse(0L);
        return revision == 0
                ? ManifestResponse.getDefaultInstance()
                : core.handle(ManifestRequest.newBuilder()
                        .setId(TieredLog.manifestId(partition, revision))
                        .setFind(FindObjects.newBuilder().setOffset(offset).setMaxObjects(Integer.MAX_VALUE))
                        .build());
    }
}
