package io.flotilla.broker.remote.tiering;

import io.flotilla.broker.remote.store.ObjectKeys;
import io.flotilla.broker.remote.store.ObjectStoreException;
import io.flotilla.broker.remote.store.RemotePorts;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.proto.internal.v1.FindObjects;
import io.flotilla.proto.internal.v1.RemoteFooter;
import io.flotilla.proto.internal.v1.RemoteObject;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/**
 * Maps an offset of a tiered partition to the chunks of the object that holds it. Confined to the loop, as are its
 * futures.
 *
 * <p>An object is downloaded in chunks, which its footer lists. On a miss, this cache asks the partition's manifest for
 * the object, and downloads its footer; concurrent misses of one offset share that download. It evicts the least
 * recently used footers beyond {@link #ENTRIES_MAX} entries.
 */
final class FooterCache {
    /** Counts chunks and aborts, which take about 100 bytes each. */
    private static final int ENTRIES_MAX = 32_768;

    private static final int ENTRIES_PER_FOOTER = 8;

    private final String clusterId;
    private final RemotePorts ports;
    private final ManifestClient manifests;
    private final DownloadQueue downloads;
    private final NavigableMap<RemoteOffset, List<Chunk>> footers = new TreeMap<>();
    private final Map<RemoteOffset, CompletableFuture<List<Chunk>>> loading = new HashMap<>();

    /** The entries of each footer, least recently used first. */
    private final Map<RemoteOffset, Integer> sizes = new LinkedHashMap<>(16, 0.75f, true);

    private int entries;

    FooterCache(String clusterId, RemotePorts ports, ManifestClient manifests, DownloadQueue downloads) {
        this.clusterId = clusterId;
        this.ports = ports;
        this.manifests = manifests;
        this.downloads = downloads;
    }

    /** The first object from the offset on that matches. */
    CompletableFuture<Optional<RemoteObject>> find(RemoteOffset from, FindObjects.Builder query) {
        return manifests
                .find(from.id(), query.setOffset(from.offset()).setMaxObjects(1).build())
                .thenApply(found -> found.getObjectsList().stream().findFirst())
                .whenCompleteAsync((found, failure) -> {}, ports.loop());
    }

    /** Fails if retention has just removed it, which the leader reports when the client retries. */
    CompletableFuture<RemoteObject> objectAt(RemoteOffset at) {
        return find(at, FindObjects.newBuilder())
                .thenApply(found -> found.filter(object -> object.getBaseOffset() <= at.offset())
                        .orElseThrow(() -> FlotillaError.notApplied(
                                        ErrorCode.OFFSET_NOT_AVAILABLE, "the manifest no longer has it")
                                .exception()));
    }

    /** The chunk that has the offset, and the rest of its object. */
    CompletableFuture<List<Chunk>> chunksFrom(RemoteOffset at) {
        return footerAt(at)
                .thenApply(all -> all.stream()
                        .dropWhile(chunk -> chunk.nextOffset() <= at.offset())
                        .toList());
    }

    private CompletableFuture<List<Chunk>> footerAt(RemoteOffset at) {
        List<Chunk> cached =
                at.findIn(footers, chunks -> chunks.get(chunks.size() - 1).nextOffset());
        if (cached != null) {
            var unused = sizes.get(cached.get(0).start());
            return CompletableFuture.completedFuture(cached);
        }
        CompletableFuture<List<Chunk>> load = loading.get(at);
        if (load == null) {
            load = downloads
                    .add(0, () -> objectAt(at).thenCompose(object -> download(at, object)))
                    .thenApply(this::add);
            loading.put(at, load);
            var unused = load.whenComplete((chunks, failure) -> loading.remove(at));
        }
        return load;
    }

    private CompletableFuture<List<Chunk>> download(RemoteOffset at, RemoteObject object) {
        String key = ObjectKeys.of(clusterId, at.partition(), object);
        String uri = ports.store().uri(key);
        return ports.store().get(key, object.getSizeBytes(), object.getFooterBytes(), bytes -> {
            RemoteFooter footer = RemoteObjectFormat.decodeFooter(bytes.readNBytes(object.getFooterBytes()), uri);
            if (!footer.getTopicId().equals(at.id().getTopicId())
                    || footer.getPartition() != at.id().getPartition()
                    || footer.getNextOffset() != object.getNextOffset()
                    || footer.getChunksCount() == 0
                    || footer.getChunks(0).getBaseOffset() > object.getBaseOffset()) {
                throw new ObjectStoreException(
                        ObjectStoreException.Kind.CORRUPT,
                        uri + " is corrupt: it has the footer of another object",
                        null);
            }
            return Chunk.allOf(key, at.id(), footer);
        });
    }

    private List<Chunk> add(List<Chunk> chunks) {
        RemoteOffset start = chunks.get(0).start();
        if (footers.putIfAbsent(start, chunks) == null) {
            int size = ENTRIES_PER_FOOTER
                    + chunks.stream()
                            .mapToInt(chunk -> 1 + chunk.laterAborts().size())
                            .sum();
            for (var oldest = sizes.entrySet().iterator();
                    oldest.hasNext() && entries + size > ENTRIES_MAX;
                    oldest.remove()) {
                var evicted = oldest.next();
                footers.remove(evicted.getKey());
                entries -= evicted.getValue();
            }
            sizes.put(start, size);
            entries += size;
        }
        return chunks;
    }
}
