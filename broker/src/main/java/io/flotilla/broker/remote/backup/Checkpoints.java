package io.flotilla.broker.remote.backup;

import com.google.common.collect.Iterables;
import com.google.common.collect.Iterators;
import com.google.common.collect.Lists;
import com.google.common.io.ByteSource;
import com.google.common.primitives.Bytes;
import io.flotilla.broker.remote.store.ObjectKeys;
import io.flotilla.broker.remote.store.ObjectStore;
import io.flotilla.broker.remote.store.ObjectStoreException;
import io.flotilla.model.delta.Replay;
import io.flotilla.model.delta.Snapshot;
import io.flotilla.model.image.BrokerConfigsImage;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.wire.MetadataRecords;
import io.flotilla.proto.internal.v1.Checkpoint;
import io.flotilla.proto.internal.v1.MetadataRecord;
import io.flotilla.proto.internal.v1.ObjectRange;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.zip.CRC32C;

/**
 * The checkpoints of one generation. A checkpoint object is a magic number, a version, a CRC32C and the message; that
 * version also covers the objects that it names. An empty object only expires others. Thread-safe; futures fail with an
 * {@link ObjectStoreException}.
 */
public record Checkpoints(ObjectStore store, ObjectKeys keys) {
    /** Ends the message about a corrupt object. */
    public static final String CORRUPTION_REMEDY = "; see docs/operate/backup.md#corrupt-objects";

    private static final int MAGIC = 0x464c4350; // FLCP
    private static final int VERSION = 1;

    /** Its indexes are compressed, and may have pages and superseded logs. */
    private static final int INCREMENTAL_VERSION = 2;

    private static final int HEADER_BYTES = 12;
    private static final int BYTES_MAX = 16 << 20;
    private static final int PAGE = 1_000;

    /** The checkpoints that have not expired, oldest first. Each builds on the one before it. */
    public CompletableFuture<List<CheckpointKey>> list() {
        return objects().thenApply(objects -> valid(objects, Set.of()));
    }

    /** The checkpoints that can be restored, oldest first. */
    public CompletableFuture<List<CheckpointKey>> listWithPinned() {
        return objects()
                .thenCompose(objects -> new Pins(store, keys)
                        .list()
                        .thenApply(pins -> valid(
                                objects,
                                pins.stream()
                                        .filter(Pins.Pin::confirmed)
                                        .map(Pins.Pin::checkpoint)
                                        .collect(Collectors.toSet()))));
    }

    private static List<CheckpointKey> valid(List<ObjectStore.Entry> objects, Set<Long> pinned) {
        Deque<CheckpointKey> valid = new ArrayDeque<>();
        long oldest = 0;
        long previous = Long.MAX_VALUE;
        for (ObjectStore.Entry object : Lists.reverse(objects)) {
            CheckpointKey key = CheckpointKey.parse(object.key()).orElse(null);
            if (key == null) {
                continue;
            }
            boolean retained = key.number() >= oldest && key.number() <= previous;
            if (retained) {
                oldest = Math.max(oldest, key.oldest());
                previous = key.previous();
            }
            if (object.sizeBytes() > 0 && (retained || pinned.contains(key.number()))) {
                valid.addFirst(key);
            }
        }
        return List.copyOf(valid);
    }

    /** Includes the expired and the superseded checkpoints. Oldest first. */
    public CompletableFuture<List<ObjectStore.Entry>> objects() {
        return store.listAll(keys.checkpoints());
    }

    public CompletableFuture<?> write(CheckpointKey key, Checkpoint checkpoint) {
        byte[] body = checkpoint.toByteArray();
        int version =
                checkpoint.getFeatureLevel() >= FeatureRange.INCREMENTAL_CHECKPOINTS ? INCREMENTAL_VERSION : VERSION;
        ByteBuffer object =
                ByteBuffer.allocate(HEADER_BYTES + body.length).putInt(MAGIC).putInt(version);
        return store.put(
                key.in(keys),
                object.putInt(crc(ByteBuffer.wrap(body))).put(body).array());
    }

    public CompletableFuture<Checkpoint> read(CheckpointKey checkpoint) {
        String key = checkpoint.in(keys);
        return store.get(key, 0, BYTES_MAX, in -> {
            ByteBuffer bytes = ByteBuffer.wrap(in.readAllBytes());
            require(bytes.remaining() > HEADER_BYTES && bytes.getInt() == MAGIC, key, "is not a checkpoint");
            int version = bytes.getInt();
            require(
                    version == VERSION || version == INCREMENTAL_VERSION,
                    key,
                    "has version " + version + ", but this release reads up to version " + INCREMENTAL_VERSION);
            require(bytes.getInt() == crc(bytes.slice()), key, "fails its checksum");
            return Checkpoint.parseFrom(bytes);
        });
    }

    /** Writes the image's records. Encodes them once on the calling thread, for their size and checksum. */
    public CompletableFuture<ObjectRange> writeMetadata(long number, MetadataImage image) {
        MetadataImage replicated = image.withBrokerConfigs(
                new BrokerConfigsImage(image.brokerConfigs().byBroker().minus(BrokerConfigsImage.STATIC_LOCAL)));
        Iterable<byte[]> records = () -> Iterators.transform(Snapshot.iterator(replicated), record -> {
            byte[] body = MetadataRecords.toMessage(record).toByteArray();
            return ByteBuffer.allocate(Integer.BYTES + body.length)
                    .putInt(body.length)
                    .put(body)
                    .array();
        });
        var crc = new CRC32C();
        int size = 0;
        for (byte[] record : records) {
            crc.update(record);
            size = Math.addExact(size, record.length);
        }
        String name = String.format(Locale.ROOT, "%020d-%d.metadata", number, image.revision());
        ObjectRange range = ObjectRange.newBuilder()
                .setName(name)
                .setSizeBytes(size)
                .setCrc32C((int) crc.getValue())
                .build();
        // In pages, because each read of the stream returns at most one part.
        ByteSource content = ByteSource.concat(Iterables.transform(
                Iterables.partition(records, PAGE),
                page -> ByteSource.wrap(Bytes.concat(page.toArray(byte[][]::new)))));
        return store.put(keys.backup() + name, size, content::openStream).thenApply(done -> range);
    }

    /** The image to restore, with {@link BrokerConfigsImage#RESTORED_MARK}. It still needs a new history. */
    public CompletableFuture<MetadataImage> readMetadata(Checkpoint checkpoint) {
        ObjectRange range = checkpoint.getMetadata();
        String key = keys.backup() + range.getName();
        return store.get(key, range.getPosition(), range.getSizeBytes(), in -> {
            ByteBuffer bytes = ByteBuffer.wrap(in.readAllBytes()); // far smaller than the image
            require(crc(bytes.slice()) == range.getCrc32C(), key, "fails its checksum" + CORRUPTION_REMEDY);
            MetadataImage image = MetadataImage.EMPTY;
            List<MetadataRecord> batch = new ArrayList<>();
            while (bytes.hasRemaining()) {
                byte[] record = new byte[bytes.getInt()];
                bytes.get(record);
                batch.add(MetadataRecord.parseFrom(record));
                if (batch.size() == PAGE || !bytes.hasRemaining()) {
                    image = Replay.all(
                            image,
                            batch.stream().map(MetadataRecords::ofMessage).toList());
                    batch.clear();
                }
            }
            String generation = Long.toString(MetadataImage.recoveriesBefore(checkpoint.getRevision()) + 1);
            return image.withRevision(checkpoint.getRevision())
                    .withBrokerConfigs(image.brokerConfigs()
                            .with(BrokerConfigsImage.MARKS, BrokerConfigsImage.RESTORED_MARK, Optional.of(generation)));
        });
    }

    private void require(boolean condition, String key, String fault) {
        if (!condition) {
            throw new ObjectStoreException(ObjectStoreException.Kind.CORRUPT, store.uri(key) + " " + fault, null);
        }
    }

    private static int crc(ByteBuffer bytes) {
        var crc = new CRC32C();
        crc.update(bytes);
        return (int) crc.getValue();
    }
}
