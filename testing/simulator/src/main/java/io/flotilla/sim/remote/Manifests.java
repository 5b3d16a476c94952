package io.flotilla.sim.remote;

import com.google.protobuf.InvalidProtocolBufferException;
import io.flotilla.broker.remote.store.ObjectKeys;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.record.payload.RecordReader;
import io.flotilla.model.wire.Ids;
import io.flotilla.proto.internal.v1.ManifestId;
import io.flotilla.proto.internal.v1.ManifestKey;
import io.flotilla.proto.internal.v1.ManifestValue;
import io.flotilla.proto.internal.v1.PageRange;
import io.flotilla.proto.internal.v1.RemoteObject;
import io.flotilla.sim.check.StoredBatch;
import io.flotilla.sim.node.NodeSettings;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.stream.Stream;

/** The manifests that records of {@code __flotilla_remote} describe, derived independently of the coordinator. */
final class Manifests {
    private final Map<ManifestId, Manifest> all = new LinkedHashMap<>();
    private final Pages pages;

    /** Reads pages, which must exist. */
    interface Pages {
        List<RemoteObject> objectsIn(String key);
    }

    Manifests(Pages pages) {
        this.pages = pages;
    }

    static final class Manifest {
        final PartitionId partition;
        final long revision;
        /** By base offset, without the removed ones and those in pages. */
        final NavigableMap<Long, RemoteObject> objects = new TreeMap<>();

        /** By base offset, without the removed ones. */
        final NavigableMap<Long, PageRange> ranges = new TreeMap<>();

        long start;

        private Manifest(ManifestId id) {
            this.partition = new PartitionId(Ids.topic(id.getTopicId()), id.getPartition());
            this.revision = id.getTieredRevision();
        }

        long end() {
            return objects.isEmpty()
                    ? start
                    : Math.max(start, objects.lastEntry().getValue().getNextOffset());
        }

        String key(RemoteObject object) {
            return ObjectKeys.of(NodeSettings.CLUSTER_ID, partition, object);
        }

        String key(PageRange range) {
            return "%s/%s/pages/%s/%d/%016x.page"
                    .formatted(
                            NodeSettings.CLUSTER_ID,
                            range.getPage().getGeneration(),
                            partition.topic(),
                            partition.partition(),
                            range.getPage().getNonce());
        }

        /** False once the topic is deleted, or its tiering disabled. */
        boolean isLive(MetadataImage image) {
            return image.topics()
                    .withId(partition.topic())
                    .filter(topic -> topic.tiering().revision() == revision)
                    .isPresent();
        }
    }

    /** @param before sees each new header, object or range before it is applied */
    void apply(StoredBatch batch, BiConsumer<Manifest, ManifestValue> before) {
        RecordReader records = RecordReader.of(batch.view());
        while (records.next()) {
            try {
                byte[] value = records.valueBytes();
                ManifestKey key = ManifestKey.parseFrom(records.keyBytes());
                if (key.hasId()) {
                    apply(
                            key,
                            value == null ? ManifestValue.getDefaultInstance() : ManifestValue.parseFrom(value),
                            before);
                }
            } catch (InvalidProtocolBufferException e) {
                throw new IllegalStateException("invalid manifest record in " + batch, e);
            }
        }
    }

    private void apply(ManifestKey key, ManifestValue value, BiConsumer<Manifest, ManifestValue> before) {
        Manifest manifest = all.computeIfAbsent(key.getId(), Manifest::new);
        if (value.hasHeader()) {
            before.accept(manifest, value);
            manifest.start = value.getHeader().getStartOffset();
        } else if (value.hasObject() && !value.hasRemovedAtCheckpoint()) {
            before.accept(manifest, value);
            manifest.objects.put(key.getBaseOffset(), value.getObject());
        } else if (value.hasRange() && !value.hasRemovedAtCheckpoint()) {
            before.accept(manifest, value);
            PageRange range = value.getRange();
            manifest.objects
                    .subMap(range.getBaseOffset(), range.getNextOffset())
                    .clear();
            manifest.ranges.put(key.getBaseOffset(), range);
        } else if (key.hasBaseOffset()) {
            manifest.objects.remove(key.getBaseOffset());
            manifest.ranges.remove(key.getBaseOffset());
        }
    }

    Stream<Manifest> all() {
        return all.values().stream();
    }

    Optional<Manifest> of(PartitionId partition, MetadataImage image) {
        return all().filter(manifest -> manifest.partition.equals(partition) && manifest.isLive(image))
                .findFirst();
    }

    /** The objects and pages that a cluster with this metadata may read. */
    Stream<String> keys(MetadataImage image) {
        return all().filter(manifest -> manifest.isLive(image))
                .flatMap(manifest -> Stream.concat(
                        ranges(manifest).map(manifest::key), objects(manifest).map(manifest::key)));
    }

    /** Those that end after the start offset, in order. */
    Stream<RemoteObject> objects(Manifest manifest) {
        return Stream.concat(
                        ranges(manifest).flatMap(range -> objects(manifest, range)), manifest.objects.values().stream())
                .filter(object -> object.getNextOffset() > manifest.start);
    }

    Stream<RemoteObject> objects(Manifest manifest, PageRange range) {
        return pages.objectsIn(manifest.key(range)).stream()
                .filter(object -> object.getBaseOffset() >= range.getBaseOffset()
                        && object.getNextOffset() <= range.getNextOffset());
    }

    private static Stream<PageRange> ranges(Manifest manifest) {
        return manifest.ranges.values().stream().filter(range -> range.getNextOffset() > manifest.start);
    }
}
