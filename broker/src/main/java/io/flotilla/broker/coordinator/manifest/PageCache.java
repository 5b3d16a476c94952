package io.flotilla.broker.coordinator.manifest;

import io.flotilla.broker.loop.ControlLoop;
import io.flotilla.broker.remote.store.ObjectStoreException;
import io.flotilla.proto.internal.v1.ManifestId;
import io.flotilla.proto.internal.v1.PageRange;
import io.flotilla.proto.internal.v1.RemoteObject;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * The recently used pages of a broker. A leader's manifest requests wait in line, so a read ends long before the
 * store's timeout; its download continues, for the retry. Thread-safe; the state is confined to the loop.
 */
public final class PageCache {
    static final int BYTES_MAX = 8 << 20;
    static final long WAIT_MS = 2_000;

    /** With this many downloads older than {@link #WAIT_MS}, no other one starts. */
    static final int LATE_MAX = 4;

    private static final int ENTRY_BYTES = 256;

    private final PageStore pages;
    private final ControlLoop loop;

    /** By key, least recently used first. */
    private final Map<String, byte[]> cached = new LinkedHashMap<>(16, 0.75f, true);

    private final Map<String, CompletableFuture<byte[]>> downloads = new HashMap<>();
    private long cachedBytes;
    private int late;

    public PageCache(PageStore pages, ControlLoop loop) {
        this.pages = pages;
        this.loop = loop;
    }

    /** The objects of a range. */
    CompletableFuture<List<RemoteObject>> read(ManifestId id, PageRange range) {
        return CompletableFuture.completedFuture(range)
                .thenComposeAsync(unused -> get(id, range), loop)
                .thenApply(bytes -> PageStore.decode(bytes, range));
    }

    private CompletableFuture<byte[]> get(ManifestId id, PageRange range) {
        String key = pages.key(id, range.getPage());
        byte[] bytes = cached.get(key);
        if (bytes != null) {
            return CompletableFuture.completedFuture(bytes);
        }
        CompletableFuture<byte[]> running = downloads.get(key);
        if (running != null) {
            return running;
        }
        return late < LATE_MAX ? download(key, id, range) : CompletableFuture.failedFuture(tooSlow(key));
    }

    private CompletableFuture<byte[]> download(String key, ManifestId id, PageRange range) {
        var result = new CompletableFuture<byte[]>();
        downloads.put(key, result);
        ControlLoop.Timer timeout = loop.after(TimeUnit.MILLISECONDS.toNanos(WAIT_MS), () -> {
            if (result.completeExceptionally(tooSlow(key))) {
                late++;
            }
        });
        var unused = pages.download(id, range)
                .whenCompleteAsync(
                        (bytes, failure) -> {
                            timeout.cancel();
                            downloads.remove(key);
                            late -= result.isDone() ? 1 : 0;
                            if (failure == null) {
                                add(key, bytes);
                                result.complete(bytes);
                            } else {
                                result.completeExceptionally(failure);
                            }
                        },
                        loop);
        return result;
    }

    private void add(String key, byte[] bytes) {
        cached.put(key, bytes);
        cachedBytes += ENTRY_BYTES + bytes.length;
        for (Iterator<byte[]> oldest = cached.values().iterator(); cachedBytes > BYTES_MAX; oldest.remove()) {
            cachedBytes -= ENTRY_BYTES + oldest.next().length;
        }
    }

    private ObjectStoreException tooSlow(String key) {
        return new ObjectStoreException(
                ObjectStoreException.Kind.UNAVAILABLE,
                "cannot read " + pages.store().uri(key) + ": the store takes more than " + WAIT_MS + " ms to respond",
                null);
    }
}
