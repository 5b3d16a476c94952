package io.flotilla.broker.coordinator.manifest;

import com.google.protobuf.InvalidProtocolBufferException;
import io.flotilla.broker.coordinator.manifest.core.ManifestCore;
import io.flotilla.broker.coordinator.manifest.core.ManifestEntry;
import io.flotilla.broker.remote.store.ObjectKeys;
import io.flotilla.broker.remote.store.ObjectStore;
import io.flotilla.broker.remote.store.ObjectStoreException;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.proto.internal.v1.ManifestId;
import io.flotilla.proto.internal.v1.ManifestPage;
import io.flotilla.proto.internal.v1.ManifestPageContent;
import io.flotilla.proto.internal.v1.PageRange;
import io.flotilla.proto.internal.v1.RemoteObject;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.zip.CRC32C;

/**
 * Writes and reads the pages of a cluster's manifests. Thread-safe; never blocks. A page is <em>lost</em> if it is
 * missing or corrupt: its ObjectStoreException then names the offsets and the remedy.
 */
public record PageStore(ObjectStore store, String clusterId) {
    private static final Pattern KEY = Pattern.compile("([0-9a-f-]{36})/(\\d+)/([0-9a-f]{16})\\.page");

    /** A page in a listing. */
    public record Listed(String key, PartitionId partition, long nonce) {}

    public static String folder(ObjectKeys generation) {
        return generation.folder() + "pages/";
    }

    public String key(ManifestId id, ManifestPage page) {
        PartitionId partition = ManifestCore.partition(id);
        return folder(new ObjectKeys(clusterId, page.getGeneration()))
                + String.format(
                        Locale.ROOT, "%s/%d/%016x.page", partition.topic(), partition.partition(), page.getNonce());
    }

    /** The inverse of {@link #key}, for a key in the {@link #folder}; empty if no broker wrote it. */
    public static Optional<Listed> parse(ObjectKeys generation, String key) {
        Matcher parts = KEY.matcher(key.substring(folder(generation).length()));
        if (!parts.matches()) {
            return Optional.empty();
        }
        try {
            var partition =
                    new PartitionId(new TopicId(UUID.fromString(parts.group(1))), Integer.parseInt(parts.group(2)));
            return Optional.of(new Listed(key, partition, Long.parseUnsignedLong(parts.group(3), 16)));
        } catch (IllegalArgumentException outOfRange) {
            return Optional.empty();
        }
    }

    public CompletableFuture<ManifestPage> write(
            ManifestId id, String generation, long nonce, List<RemoteObject> objects) {
        byte[] bytes = ManifestPageContent.newBuilder()
                .setId(id)
                .addAllObjects(objects)
                .build()
                .toByteArray();
        ManifestPage page = ManifestPage.newBuilder()
                .setGeneration(generation)
                .setNonce(nonce)
                .setSizeBytes(bytes.length)
                .setCrc32C(crc(bytes))
                .build();
        return store.put(key(id, page), bytes).thenApply(written -> page);
    }

    /** The objects of a range. */
    public CompletableFuture<List<RemoteObject>> read(ManifestId id, PageRange range) {
        return download(id, range).thenApply(bytes -> decode(bytes, range));
    }

    /** The objects of a range, or nothing if its page is lost. */
    public CompletableFuture<Optional<List<RemoteObject>>> readUnlessLost(ManifestEntry entry) {
        return read(entry.id(), entry.range()).thenApply(Optional::of).exceptionally(failure -> {
            if (ObjectStoreException.isLost(failure)) {
                return Optional.empty();
            }
            throw new CompletionException(StatusErrors.unwrap(failure));
        });
    }

    /** The verified bytes of the whole page. */
    CompletableFuture<byte[]> download(ManifestId id, PageRange range) {
        ManifestPage page = range.getPage();
        return store.get(key(id, page), 0, page.getSizeBytes(), in -> in.readNBytes(page.getSizeBytes()))
                .handle((bytes, failure) -> {
                    if (failure != null && !ObjectStoreException.isLost(failure)) {
                        throw new CompletionException(StatusErrors.unwrap(failure));
                    }
                    if (failure != null) {
                        throw lost(id, range, ObjectStoreException.Kind.NOT_FOUND, "is missing");
                    }
                    if (crc(bytes) != page.getCrc32C()) {
                        throw lost(id, range, ObjectStoreException.Kind.CORRUPT, "is corrupt");
                    }
                    return bytes;
                });
    }

    static List<RemoteObject> decode(byte[] verified, PageRange range) {
        try {
            return ManifestPageContent.parseFrom(verified).getObjectsList().stream()
                    .filter(object -> object.getBaseOffset() >= range.getBaseOffset()
                            && object.getNextOffset() <= range.getNextOffset())
                    .toList();
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalStateException("cannot parse a manifest page that matches its checksum", e);
        }
    }

    private ObjectStoreException lost(ManifestId id, PageRange range, ObjectStoreException.Kind kind, String defect) {
        return new ObjectStoreException(
                kind,
                "the manifest page " + store.uri(key(id, range.getPage())) + " " + defect + ". It lists the objects"
                        + " of the offsets [" + range.getBaseOffset() + ", " + range.getNextOffset()
                        + "), which are kept. Put it back, or run flotilla delete-records up to offset "
                        + range.getNextOffset(),
                null);
    }

    private static int crc(byte[] bytes) {
        var crc = new CRC32C();
        crc.update(bytes);
        return (int) crc.getValue();
    }
}
