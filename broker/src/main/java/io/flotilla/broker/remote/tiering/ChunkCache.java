package io.flotilla.broker.remote.tiering;

import com.google.common.math.LongMath;
import com.google.common.primitives.Longs;
import io.flotilla.broker.peer.CompletableFutures;
import io.flotilla.broker.remote.store.ReadBackoffStore;
import io.flotilla.broker.remote.store.RemotePorts;
import io.flotilla.broker.storage.segment.DetachedSegment;
import io.flotilla.broker.storage.segment.LogView;
import io.flotilla.model.disk.DiskException;
import io.flotilla.model.time.Clock;
import io.flotilla.model.wire.StatusErrors;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Downloads chunks, reads ahead of sequential readers, and evicts the least recently used. A quarter of its capacity is
 * for downloads in progress. Confined to the loop, as are its futures, unless noted.
 */
final class ChunkCache {
    static final long IDLE_NANOS = TimeUnit.MINUTES.toNanos(1);

    private static final long READ_AHEAD_BYTES_MAX = 128 << 20;
    private static final int REQUEST_CHUNKS_MIN = 4;
    private static final int REQUEST_CHUNKS_MAX = 16;
    private static final int COPY_BYTES = 128 << 10;

    /** What the cache keeps on a disk that is short of space, so that reads continue. */
    private static final long CAPACITY_BYTES_MIN = 16 << 20;

    /** Keeps the heap for aborted transactions near 1 % of the capacity. */
    private static final long ABORT_WEIGHT = 4 << 10;

    final FooterCache footers;
    private final RemotePorts ports;
    private final ChunkFiles files;
    private final DownloadQueue downloads;
    private final Executor verifiers;
    private final Clock clock;
    private final long reserveBytes;

    /** Downloaded or requested. Any thread may read it. */
    private final NavigableMap<RemoteOffset, Entry> entries = new ConcurrentSkipListMap<>();

    /** Least recently used first. */
    private final Map<Entry, DetachedSegment> stored = new LinkedHashMap<>(16, 0.75f, true);

    private final AtomicLong storedBytes = new AtomicLong();
    private long storedWeight;
    private long unreadWeight;
    private boolean expiring;

    private final class Entry {
        final Chunk chunk;
        final long weight;
        final CompletableFuture<LogView> view = new CompletableFuture<>();
        long usedNanos;

        /** The weight of the consecutive chunks that were read, up to this one; 0 while it is unread. */
        long sequentialWeight;

        Entry(Chunk chunk) {
            this.chunk = chunk;
            this.weight = weight(chunk);
        }
    }

    ChunkCache(RemoteReads.Ports context, ChunkFiles files) {
        this.ports =
                context.remote().withStore(new ReadBackoffStore(context.remote().store(), context.clock()));
        this.files = files;
        this.verifiers = context.readers().cached();
        this.clock = context.clock();
        this.reserveBytes = context.freeBytesMin() + context.freeBytesMin() / 4;
        this.downloads = new DownloadQueue(ports.loop(), () -> capacity() / 4);
        this.footers = new FooterCache(context.clusterId(), ports, context.manifests(), downloads);
    }

    /** Small chunks are rounded up, which bounds the number of files. */
    private long weight(Chunk chunk) {
        return Math.max(chunk.sizeBytes(), Math.min(1 << 20, ports.settings().cacheBytes() / 1024))
                + chunk.aborts() * ABORT_WEIGHT;
    }

    /** Shrinks before producers would run out of space. */
    private long capacity() {
        long room = LongMath.saturatedAdd(storedBytes.get(), files.freeBytes() - reserveBytes);
        return Math.min(ports.settings().cacheBytes(), Math.max(CAPACITY_BYTES_MIN, room));
    }

    /** Any thread. */
    long sizeBytes() {
        return storedBytes.get();
    }

    /** Any thread. */
    @Nullable
    LogView getIfPresent(RemoteOffset at) {
        Entry entry = entryAt(at);
        return entry == null ? null : CompletableFutures.resultNow(entry.view);
    }

    private @Nullable Entry entryAt(RemoteOffset at) {
        return at.findIn(entries, entry -> entry.chunk.nextOffset());
    }

    /** @param limit the offset at which read-ahead stops */
    CompletableFuture<LogView> get(RemoteOffset at, long limit) {
        Entry known = entryAt(at);
        return known != null
                ? read(known, limit)
                : footers.chunksFrom(at).thenCompose(chunks -> {
                    Entry entry = entryAt(at);
                    return read(
                            entry != null
                                    ? entry
                                    : download(chunks.subList(0, 1)).get(0),
                            limit);
                });
    }

    /** A single chunk starts no read-ahead, so that a lookup costs one download. */
    private CompletableFuture<LogView> read(Entry entry, long limit) {
        touch(entry);
        if (entry.sequentialWeight == 0 && !entry.view.isCompletedExceptionally()) {
            RemoteOffset start = entry.chunk.start();
            Entry previous = entryAt(start.withOffset(start.offset() - 1));
            long before = previous == null ? 0 : previous.sequentialWeight;
            entry.sequentialWeight = before + entry.weight;
            unreadWeight -= entry.weight;
            long window = Math.min(8 * before, Math.min(READ_AHEAD_BYTES_MAX, capacity() / 8));
            readAhead(
                    entry.chunk.end(),
                    limit,
                    window,
                    Longs.constrainToRange(window / entry.weight / 2, REQUEST_CHUNKS_MIN, REQUEST_CHUNKS_MAX));
        }
        return entry.view;
    }

    /** @param requestChunks grows with the window, because a store charges time and money for each request */
    private void readAhead(RemoteOffset from, long limit, long weight, long requestChunks) {
        RemoteOffset at = from;
        long left = weight;
        Entry first = entryAt(from);
        for (Entry entry :
                entries.tailMap(first == null ? from : first.chunk.start()).values()) {
            if (left <= 0
                    || at.offset() >= limit
                    || (entry != first && !entry.chunk.start().equals(at))) {
                break;
            }
            touch(entry);
            left -= entry.weight;
            at = entry.chunk.end();
        }
        if (left > 0 && at.offset() < limit) {
            downloadAhead(at, limit, left, requestChunks);
        }
    }

    /** A failure is left to the read that needs the chunk. */
    private void downloadAhead(RemoteOffset at, long limit, long weight, long requestChunks) {
        if (!mayReadAhead(0)) {
            return;
        }
        var unused = footers.chunksFrom(at).thenAccept(chunks -> {
            List<Chunk> missing = chunks.stream()
                    .limit(requestChunks)
                    .takeWhile(chunk -> chunk.start().offset() < limit && entryAt(chunk.start()) == null)
                    .toList();
            while (!missing.isEmpty()
                    && !mayReadAhead(missing.stream().mapToLong(this::weight).sum())) {
                missing = missing.subList(0, missing.size() - 1);
            }
            if (!missing.isEmpty()) {
                download(missing);
                RemoteOffset nextObject = chunks.get(chunks.size() - 1).end();
                if (nextObject.offset() < limit) {
                    var unusedFooter = footers.chunksFrom(nextObject);
                }
            }
            if (entryAt(at) != null) {
                readAhead(at, limit, weight, requestChunks);
            }
        });
    }

    /** Unread chunks are limited, or many readers would evict each other's before reading them. */
    private boolean mayReadAhead(long weight) {
        return unreadWeight + weight <= capacity() / 3 && downloads.mayReadAhead(weight);
    }

    /** Gets consecutive chunks of an object with one request. */
    private List<Entry> download(List<Chunk> chunks) {
        List<Entry> added = chunks.stream().map(Entry::new).toList();
        added.forEach(entry -> entries.put(entry.chunk.start(), entry));
        unreadWeight += added.stream().mapToLong(entry -> entry.weight).sum();
        long bytes = chunks.stream().mapToLong(Chunk::sizeBytes).sum();
        Chunk first = chunks.get(0);
        var unused = downloads
                .add(
                        bytes,
                        () -> ports.store()
                                .get(first.key(), first.position(), bytes, source -> copy(added, source))
                                .thenCompose(CompletableFuture::allOf))
                .whenComplete((done, failure) -> added.forEach(entry -> fail(entry, failure)));
        return added;
    }

    /** Runs on a thread of the store, possibly twice, or after the request has failed. */
    private CompletableFuture<?>[] copy(List<Entry> wanted, InputStream source) throws IOException {
        var buffer = new byte
                [Math.min(
                        COPY_BYTES,
                        wanted.stream()
                                .mapToInt(entry -> entry.chunk.sizeBytes())
                                .sum())];
        List<CompletableFuture<?>> verified = new ArrayList<>();
        for (Entry entry : wanted) {
            DetachedSegment file = files.write(entry.chunk, source, buffer);
            verified.add(CompletableFuture.supplyAsync(() -> files.verify(entry.chunk, file, clock.nanos()), verifiers)
                    .whenCompleteAsync(
                            (view, failure) -> {
                                fail(entry, failure);
                                if (entry.view.isDone()) {
                                    ports.io().execute(() -> files.delete(file));
                                } else {
                                    store(entry, file, view);
                                }
                            },
                            ports.loop()));
        }
        return verified.toArray(CompletableFuture[]::new);
    }

    private void store(Entry entry, DetachedSegment file, LogView view) {
        long weightMax = capacity() / 4 * 3 - entry.weight;
        evictWhile(oldest -> storedWeight > weightMax);
        stored.put(entry, file);
        storedWeight += entry.weight;
        storedBytes.addAndGet(entry.chunk.sizeBytes());
        touch(entry);
        file.onCorruption(() -> ports.loop().execute(() -> remove(entry)));
        if (!expiring) {
            expire();
        }
        entry.view.complete(view);
    }

    private void fail(Entry entry, @Nullable Throwable failure) {
        if (failure != null && !entry.view.isDone()) {
            remove(entry);
            if (StatusErrors.unwrap(failure) instanceof DiskException disk && disk.isFull()) {
                evictWhile(oldest -> true);
            }
            entry.view.completeExceptionally(failure);
        }
    }

    private void touch(Entry entry) {
        entry.usedNanos = clock.nanos();
        var unused = stored.get(entry);
    }

    /** Also removes the chunks of deleted records and topics, and abandoned read-ahead. */
    private void expire() {
        evictWhile(oldest -> clock.nanos() - oldest.usedNanos >= IDLE_NANOS);
        expiring = !stored.isEmpty();
        if (expiring) {
            ports.loop().after(IDLE_NANOS / 4, this::expire);
        }
    }

    private void evictWhile(Predicate<Entry> condition) {
        while (!stored.isEmpty() && condition.test(stored.keySet().iterator().next())) {
            remove(stored.keySet().iterator().next());
        }
    }

    private void remove(Entry entry) {
        if (entries.remove(entry.chunk.start(), entry) && entry.sequentialWeight == 0) {
            unreadWeight -= entry.weight;
        }
        DetachedSegment file = stored.remove(entry);
        if (file != null) {
            storedWeight -= entry.weight;
            storedBytes.addAndGet(-entry.chunk.sizeBytes());
            ports.io().execute(() -> files.delete(file));
        }
    }
}
