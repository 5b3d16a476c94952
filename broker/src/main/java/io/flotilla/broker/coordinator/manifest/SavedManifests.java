package io.flotilla.broker.coordinator.manifest;

import io.flotilla.broker.coordinator.manifest.core.ManifestCore;
import io.flotilla.broker.remote.backup.SavedLogs;
import io.flotilla.broker.remote.store.ObjectKeys;
import io.flotilla.broker.replication.partition.request.TieredLog;
import io.flotilla.model.coordinator.CoordinatorRecord;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.InternalTopic;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.record.BatchRegion;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.payload.RecordReader;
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
    private final PageStore pages;

    private SavedManifests(SavedLogs source, MetadataImage image) {
        this.image = image;
        this.pages = new PageStore(source.store(), source.keys().clusterId());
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
        var manifests = new SavedManifests(source, image);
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
     * All are 0 if the partition was not tiered. The size and count may lack up to one page of the first objects.
     */
    public ManifestSummary summary(PartitionId partition) {
        return handle(find(partition, Long.MAX_VALUE)).getSummary();
    }

    /**
     * Contiguous objects, at most about 1,000, from the first that ends after the offset. Continue at the last one's
     * next offset, until the result is empty. {@link ObjectKeys#of} gives their keys.
     */
    public CompletableFuture<List<RemoteObject>> objectsFrom(PartitionId partition, long offset) {
        ManifestRequest find = find(partition, offset);
        ManifestResponse first = handle(find);
        if (!first.hasRange()) {
            return CompletableFuture.completedFuture(first.getObjectsList());
        }
        long from = Math.max(offset, first.getSummary().getStartOffset());
        return pages.read(find.getId(), first.getRange())
                .thenApply(objects -> objects.stream()
                        .filter(object -> object.getNextOffset() > from)
                        .toList());
    }

    /**
     * The keys among these that no manifest has, not even to delete them later. A lost page counts as naming every
     * object in its range.
     */
    public synchronized CompletableFuture<List<String>> unnamedObjects(List<ObjectKeys.Tiered> listed) {
        List<ObjectKeys.Tiered> unnamed = listed.stream()
                .filter(each -> !core.names(each.partition(), each.object()))
                .toList();
        return new Orphans(core, unnamed).find(pages, (page, lost) -> {});
    }

    public synchronized boolean names(PageStore.Listed page) {
        return core.needsPage(page.partition(), page.nonce());
    }

    /** Where a reader can continue if {@link #objectsFrom} has failed at this offset: the end of the lost page. */
    public synchronized long offsetAfterPage(PartitionId partition, long offset) {
        ManifestResponse first = handle(find(partition, offset));
        return first.hasRange()
                ? first.getRange().getNextOffset()
                : first.getSummary().getEndOffset();
    }

    private synchronized ManifestResponse handle(ManifestRequest find) {
        return find.getId().getTieredRevision() == 0 ? ManifestResponse.getDefaultInstance() : core.handle(find);
    }

    private ManifestRequest find(PartitionId partition, long offset) {
        long revision = image.topics()
                .withId(partition.topic())
                .map(topic -> topic.tiering().revision())
                .orElse(0L);
        return ManifestRequest.newBuilder()
                .setId(TieredLog.manifestId(partition, revision))
                .setFind(FindObjects.newBuilder().setOffset(offset).setMaxObjects(Integer.MAX_VALUE))
                .build();
    }
}
