package io.flotilla.broker.remote.tiering;

import io.flotilla.broker.loop.ControlLoop;
import io.flotilla.broker.loop.ThrottledWarning;
import io.flotilla.broker.remote.store.ObjectStoreException;
import io.flotilla.broker.remote.store.RemotePorts;
import io.flotilla.broker.replication.partition.request.RemoteReader;
import io.flotilla.broker.storage.segment.LogReaders;
import io.flotilla.broker.storage.segment.LogView;
import io.flotilla.broker.storage.segment.ReadClass;
import io.flotilla.broker.storage.segment.TimestampedOffset;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.time.Clock;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.proto.internal.v1.FindObjects;
import io.flotilla.proto.internal.v1.ManifestId;
import io.flotilla.proto.internal.v1.ManifestResponse;
import io.flotilla.proto.internal.v1.RemoteObject;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.Supplier;

/** A broker's {@link RemoteReader}: limits how long clients wait for the cache, and translates its failures. */
public final class RemoteReads implements RemoteReader {
    /** Below the timeouts of clients and gateways. The download continues, so that a retry finds it. */
    static final long WAIT_NANOS = TimeUnit.SECONDS.toNanos(4);

    /** How long a failure is repeated without asking the store. A fetch that does not wait learns of it this way. */
    static final int BACKOFF_MS = 1_000;

    private static final int OBJECTS_PER_LOOKUP = 1_000;
    private static final int REQUESTS_MAX = 8_192;

    private final Ports ports;
    private final ControlLoop loop;
    private final ChunkFiles files;
    private final ChunkCache cache;
    private final ThrottledWarning warning;
    private final AtomicLong errors = new AtomicLong();
    private final Map<RemoteOffset, CompletableFuture<LogView>> requests = new ConcurrentHashMap<>();

    /** @param freeBytesMin {@code log.free.bytes.min} */
    public record Ports(
            String clusterId,
            RemotePorts remote,
            ManifestClient manifests,
            LogReaders readers,
            Clock clock,
            Function<TopicId, Optional<String>> topicNames,
            long freeBytesMin) {}

    public RemoteReads(Ports ports) {
        this.ports = ports;
        this.loop = ports.remote().loop();
        this.files = new ChunkFiles(ports.remote());
        this.cache = new ChunkCache(ports, files);
        this.warning = new ThrottledWarning(RemoteReads.class, ports.clock());
    }

    /** Empties the cache in the background. If that fails, the first download tries again and reports it. */
    public void start() {
        var unused = CompletableFuture.runAsync(files::open, ports.remote().io());
    }

    /** Deletes the cache. Blocks. */
    public void stop() {
        files.close();
    }

    public long cacheBytes() {
        return cache.sizeBytes();
    }

    public long errors() {
        return errors.get();
    }

    @Override
    public CompletableFuture<LogView> chunk(ManifestId id, long offset, long localStart) {
        var at = new RemoteOffset(id, offset);
        LogView cached = cache.getIfPresent(at);
        if (cached != null) {
            loop.execute(() -> {
                var unused = cache.get(at, localStart); // counts the use, and reads ahead
            });
            return CompletableFuture.completedFuture(cached);
        }
        var request = new CompletableFuture<LogView>();
        if (requests.size() >= REQUESTS_MAX) {
            fail(at, request, REQUESTS_MAX + " reads are waiting; retry later", 0);
            return request;
        }
        CompletableFuture<LogView> earlier = requests.putIfAbsent(at, request);
        if (earlier != null) {
            return earlier;
        }
        var unused = request.whenComplete((view, failure) ->
                loop.after(failure == null ? 0 : TimeUnit.MILLISECONDS.toNanos(BACKOFF_MS), () -> requests.remove(at)));
        return submit(at, request, () -> cache.get(at, localStart));
    }

    @Override
    public CompletableFuture<Optional<TimestampedOffset>> findByTimestamp(
            ManifestId id, long from, long to, long timestampMs) {
        var at = new RemoteOffset(id, from);
        return submit(at, new CompletableFuture<>(), () -> search(at, to, timestampMs, false));
    }

    @Override
    public CompletableFuture<Optional<TimestampedOffset>> maxTimestamp(
            ManifestId id, long from, long to, long leastMs) {
        var at = new RemoteOffset(id, from);
        return submit(at, new CompletableFuture<>(), () -> search(at, to, leastMs, true));
    }

    @Override
    public CompletableFuture<Long> newestMs(ManifestId id, long offset) {
        var at = new RemoteOffset(id, offset);
        return submit(
                at, new CompletableFuture<>(), () -> cache.footers.objectAt(at).thenApply(RemoteObject::getNewestMs));
    }

    @Override
    public CompletableFuture<List<RemoteObject>> objects(ManifestId id, long offset) {
        var query = FindObjects.newBuilder()
                .setOffset(offset)
                .setMaxObjects(OBJECTS_PER_LOOKUP)
                .build();
        return submit(
                new RemoteOffset(id, offset),
                new CompletableFuture<>(),
                () -> ports.manifests().find(id, query).thenApply(ManifestResponse::getObjectsList));
    }

    /** Searches the best chunk of the best object, and then what follows it: their best record may be deleted. */
    private CompletableFuture<Optional<TimestampedOffset>> search(
            RemoteOffset from, long to, long leastMs, boolean max) {
        var query = max
                ? FindObjects.newBuilder().setMaxTimestamp(true)
                : FindObjects.newBuilder().setTimestampMs(leastMs);
        return cache.footers.find(from, query).thenCompose(object -> {
            long start = Math.max(
                    from.offset(), object.map(RemoteObject::getBaseOffset).orElse(to));
            if (start >= to || object.orElseThrow().getMaxTimestampMs() < leastMs) {
                return CompletableFuture.completedFuture(Optional.empty());
            }
            return cache.footers
                    .chunksFrom(from.withOffset(start))
                    .thenCompose(chunks -> chunks.stream()
                            .filter(chunk -> chunk.maxTimestampMs() >= leastMs
                                    && chunk.start().offset() < to)
                            .reduce((best, next) -> max && next.maxTimestampMs() > best.maxTimestampMs() ? next : best)
                            .map(chunk -> searchFrom(chunk, start, to, leastMs, max))
                            .orElseGet(
                                    () -> search(chunks.get(chunks.size() - 1).end(), to, leastMs, max)));
        });
    }

    private CompletableFuture<Optional<TimestampedOffset>> searchFrom(
            Chunk chunk, long from, long to, long leastMs, boolean max) {
        return cache.get(chunk.start().withOffset(Math.max(from, chunk.start().offset())), 0)
                .thenApply(view -> view.from(from))
                .thenCompose(view -> CompletableFuture.supplyAsync(
                        () -> max
                                ? view.maxTimestamp(to).filter(found -> found.timestampMs() >= leastMs)
                                : view.findByTimestamp(leastMs, to),
                        ports.readers().executor(view, from, ReadClass.LOOKUP)))
                .thenComposeAsync(
                        found -> found.isPresent() && (!max || found.get().timestampMs() == Long.MAX_VALUE)
                                ? CompletableFuture.completedFuture(found)
                                : search(
                                                chunk.end(),
                                                to,
                                                found.map(best -> best.timestampMs() + 1)
                                                        .orElse(leastMs),
                                                max)
                                        .thenApply(later -> later.or(() -> found)),
                        loop);
    }

    private <T> CompletableFuture<T> submit(
            RemoteOffset at, CompletableFuture<T> result, Supplier<CompletableFuture<T>> read) {
        loop.execute(() -> {
            ControlLoop.Timer timeout = loop.after(
                    WAIT_NANOS,
                    () -> fail(
                            at,
                            result,
                            "no response in " + TimeUnit.NANOSECONDS.toMillis(WAIT_NANOS) + " ms; retry later",
                            0));
            var unused = result.whenComplete((value, failure) -> timeout.cancel());
            var unusedRead = read.get()
                    .whenCompleteAsync(
                            (value, failure) -> {
                                if (failure == null) {
                                    result.complete(value);
                                } else {
                                    onFailure(at, result, StatusErrors.unwrap(failure));
                                }
                            },
                            loop);
        });
        return result;
    }

    /**
     * Only a lost object gets a retry delay, on which a Read stream ends. One that retention has deleted is not lost.
     */
    private void onFailure(RemoteOffset at, CompletableFuture<?> result, Throwable cause) {
        String message = Objects.requireNonNullElseGet(cause.getMessage(), cause::toString);
        if (ObjectStoreException.isLost(cause)) {
            var unused = cache.footers
                    .objectAt(at)
                    .whenComplete((object, gone) -> fail(
                            at, result, message, gone == null || ObjectStoreException.isLost(gone) ? BACKOFF_MS : 0));
        } else {
            fail(at, result, message, 0);
        }
    }

    /** Also logs the reason, because Kafka's protocol carries only the code. */
    private void fail(RemoteOffset at, CompletableFuture<?> result, String reason, int retryAfterMs) {
        PartitionId id = at.partition();
        String partition = ports.topicNames()
                .apply(id.topic())
                .map(name -> name + "-" + at.id().getPartition())
                .orElseGet(id::toString);
        String message =
                "cannot read offset " + at.offset() + " of partition " + partition + " from remote storage: " + reason;
        warning.warn(message);
        errors.addAndGet(result.isDone() ? 0 : 1);
        result.completeExceptionally(FlotillaError.notApplied(ErrorCode.KAFKA_STORAGE_ERROR, message)
                .withRetryAfterMs(retryAfterMs)
                .exception());
    }
}
