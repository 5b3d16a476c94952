package io.flotilla.broker.remote.backup;

import io.flotilla.broker.remote.store.ObjectKeys;
import io.flotilla.broker.remote.store.ObjectStore;
import io.flotilla.broker.remote.store.ObjectStoreException;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.proto.internal.v1.Checkpoint;
import io.flotilla.proto.internal.v1.ObjectRange;
import io.flotilla.proto.internal.v1.SavedBatches;
import io.flotilla.proto.internal.v1.SavedLog;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import java.util.zip.CheckedInputStream;
import org.jspecify.annotations.Nullable;

/**
 * Reads the saved logs of one generation. Thread-safe. A missing or corrupt object fails the result with an
 * {@link ObjectStoreException} that names it.
 */
public record SavedLogs(ObjectStore store, ObjectKeys keys) {
    private static final int PARALLEL_REQUESTS = 4;
    private static final int BUFFER_BYTES = 64 << 10;

    /** Downloading this many unwanted bytes takes about as long as another request. */
    private static final int GAP_BYTES_MAX = 4 << 20;

    private static final DamageListener FAIL = (range, damage) -> {
        throw damage;
    };

    /** Learns of a corrupt range, or of the first that was wanted of a missing object. */
    @FunctionalInterface
    interface DamageListener {
        void accept(ObjectRange range, ObjectStoreException damage);
    }

    /** Gets a range, and the page that lists it, if any. */
    @FunctionalInterface
    interface RangeVisitor {
        void accept(ObjectRange range, @Nullable ObjectRange page);
    }

    public static PartitionId id(SavedLog log) {
        return new PartitionId(TopicId.of(log.getTopicId().toByteArray()), log.getPartition());
    }

    /** Every range that the log names. Of a log that {@link #forEach} has not completed, some may be pages. */
    public static List<ObjectRange> ranges(SavedLog log) {
        return Stream.concat(
                        log.getBatchesList().stream().map(SavedBatches::getRange),
                        log.hasProducers() ? Stream.of(log.getProducers()) : Stream.empty())
                .toList();
    }

    public static long sizeBytes(SavedLog log) {
        return sizeBytes(log.getBatchesList());
    }

    static long sizeBytes(List<SavedBatches> ranges) {
        long bytes = 0;
        for (SavedBatches batches : ranges) {
            bytes += sizeBytes(batches);
        }
        return bytes;
    }

    static long sizeBytes(SavedBatches batches) {
        return batches.hasPage()
                ? batches.getPage().getBatchBytes()
                : batches.getRange().getSizeBytes();
    }

    /** Visits each log once, one at a time, on the store's threads. */
    public CompletableFuture<?> forEach(Checkpoint checkpoint, Consumer<SavedLog> visitor) {
        return forEach(checkpoint, visitor, damage -> FAIL.accept(ObjectRange.getDefaultInstance(), damage));
    }

    /**
     * Visits the logs whose index it can read, never in an earlier state. An unreadable page stays in its log, where it
     * is a corrupt range.
     *
     * @param onDamaged gets each missing or corrupt part of the indexes; not concurrently with the visitor
     */
    public CompletableFuture<?> forEach(
            Checkpoint checkpoint, Consumer<SavedLog> visitor, Consumer<ObjectStoreException> onDamaged) {
        DamageListener listener = (range, damage) -> onDamaged.accept(damage);
        List<SavedLog> paged = new ArrayList<>();
        return forEachIndexed(checkpoint, log -> divide(log, visitor, paged), listener)
                .thenCompose(done -> {
                    CompletableFuture<?> chain = CompletableFuture.completedFuture(true);
                    for (SavedLog log : paged) {
                        chain = chain.thenCompose(visited -> readPages(Pages.of(log), listener))
                                .thenApply(pages -> Pages.inline(log, pages))
                                .thenAccept(visitor);
                    }
                    return chain;
                });
    }

    private static void divide(SavedLog log, Consumer<SavedLog> unpaged, List<SavedLog> paged) {
        if (Pages.of(log).isEmpty()) {
            unpaged.accept(log);
        } else {
            paged.add(log);
        }
    }

    /** Visits each log as its index has it, with pages in the place of its older ranges. */
    CompletableFuture<?> forEachIndexed(Checkpoint checkpoint, Consumer<SavedLog> visitor, DamageListener onDamaged) {
        return readWhole(
                checkpoint.getIndexesList(),
                (range, bytes) -> {
                    BitSet superseded = BitSet.valueOf(range.getSupersededLogs().asReadOnlyByteBuffer());
                    List<SavedLog> logs = decode(range, bytes);
                    for (int i = superseded.nextClearBit(0); i < logs.size(); i = superseded.nextClearBit(i + 1)) {
                        visitor.accept(logs.get(i));
                    }
                },
                onDamaged);
    }

    /** The entries of those pages that can be read. */
    CompletableFuture<Map<ObjectRange, List<SavedBatches>>> readPages(
            List<ObjectRange> pages, DamageListener onDamaged) {
        Map<ObjectRange, List<SavedBatches>> entries = new HashMap<>();
        return readWhole(
                        pages,
                        (page, bytes) ->
                                entries.put(page, decode(page, bytes).get(0).getBatchesList()),
                        onDamaged)
                .thenApply(done -> entries);
    }

    /** Visits the ranges and pages of the logs, and then the ranges in each page. Keeps no page in memory. */
    CompletableFuture<?> forEachRange(Collection<SavedLog> indexed, RangeVisitor visitor, DamageListener onDamaged) {
        Map<ObjectRange, SavedLog> owners = new LinkedHashMap<>();
        for (SavedLog log : indexed) {
            ranges(log).forEach(range -> visitor.accept(range, null));
            Pages.of(log).forEach(page -> owners.put(page, log));
        }
        return readWhole(
                List.copyOf(owners.keySet()),
                (page, bytes) -> Pages.live(
                                Objects.requireNonNull(owners.get(page)),
                                decode(page, bytes).get(0).getBatchesList())
                        .forEach(batches -> visitor.accept(batches.getRange(), page)),
                onDamaged);
    }

    /** Visits every range that the checkpoint needs, but for its metadata. */
    CompletableFuture<?> forEachRange(Checkpoint checkpoint, RangeVisitor visitor, DamageListener onDamaged) {
        checkpoint.getIndexesList().forEach(index -> visitor.accept(index, null));
        List<SavedLog> paged = new ArrayList<>();
        Consumer<SavedLog> unpaged = log -> ranges(log).forEach(range -> visitor.accept(range, null));
        return forEachIndexed(checkpoint, log -> divide(log, unpaged, paged), onDamaged)
                .thenCompose(done -> forEachRange(paged, visitor, onDamaged));
    }

    private List<SavedLog> decode(ObjectRange range, ByteBuffer bytes) {
        try {
            return Indexes.decode(bytes);
        } catch (IOException e) {
            throw corrupt(range, "is not an index");
        }
    }

    /** The names of all backup objects that the checkpoint needs. The set is mutable. */
    public CompletableFuture<Set<String>> objectNames(Checkpoint checkpoint) {
        Set<String> names = new HashSet<>();
        names.add(checkpoint.getMetadata().getName());
        return forEachRange(checkpoint, (range, page) -> names.add(range.getName()), FAIL)
                .thenApply(done -> names);
    }

    /** Downloads every range, and checks its checksum. */
    public CompletableFuture<?> verify(Collection<SavedLog> logs) {
        return inParallel(
                spans(logs.stream().flatMap(log -> ranges(log).stream()).toList()), this::verifySpan);
    }

    CompletableFuture<?> verifySpan(List<ObjectRange> span) {
        return get(span, in -> copy(span, in, bytes -> {}));
    }

    /** For small ranges. Visits each once, one at a time, after verifying it. */
    public CompletableFuture<?> readWhole(List<ObjectRange> ranges, BiConsumer<ObjectRange, ByteBuffer> visitor) {
        return readWhole(ranges, visitor, FAIL);
    }

    /** Goes on after a missing or corrupt range, unless the listener throws. */
    CompletableFuture<?> readWhole(
            List<ObjectRange> ranges, BiConsumer<ObjectRange, ByteBuffer> visitor, DamageListener onDamaged) {
        Set<ObjectRange> visited = new HashSet<>();
        return inParallel(spans(ranges), span -> readSpan(span, visited, visitor, onDamaged));
    }

    private CompletableFuture<Boolean> readSpan(
            List<ObjectRange> span,
            Set<ObjectRange> visited,
            BiConsumer<ObjectRange, ByteBuffer> visitor,
            DamageListener onDamaged) {
        return get(span, in -> {
                    for (int i = 0; i < span.size(); i++) {
                        ByteBuffer whole = ByteBuffer.allocate(span.get(i).getSizeBytes());
                        copy(span, i, in, whole::put);
                        synchronized (visited) {
                            if (!visited.contains(span.get(i))) { // the store may repeat the request
                                visitor.accept(span.get(i), whole.flip());
                                visited.add(span.get(i));
                            }
                        }
                    }
                    return true;
                })
                .exceptionallyCompose(failure -> {
                    ObjectStoreException damage = damage(failure);
                    List<ObjectRange> rest;
                    synchronized (visited) {
                        rest = span.stream().dropWhile(visited::contains).toList();
                        if (!rest.isEmpty()) {
                            onDamaged.accept(rest.get(0), damage);
                        }
                    }
                    return rest.size() <= 1 || damage.kind() == ObjectStoreException.Kind.NOT_FOUND
                            ? CompletableFuture.completedFuture(false)
                            : readSpan(rest.subList(1, rest.size()), visited, visitor, onDamaged);
                });
    }

    /** The failure, if an object is missing or corrupt. Throws any other. */
    static ObjectStoreException damage(Throwable failure) {
        if (StatusErrors.unwrap(failure) instanceof ObjectStoreException e && ObjectStoreException.isLost(e)) {
            return e;
        }
        throw new CompletionException(StatusErrors.unwrap(failure));
    }

    /** Groups the ranges that one request can read. Objects keep the order of their first ranges in the list. */
    static List<List<ObjectRange>> spans(List<ObjectRange> ranges) {
        Map<String, List<ObjectRange>> byObject = new LinkedHashMap<>();
        ranges.forEach(range -> byObject.computeIfAbsent(range.getName(), name -> new ArrayList<>())
                .add(range));
        List<List<ObjectRange>> spans = new ArrayList<>();
        for (List<ObjectRange> object : byObject.values()) {
            object.sort(Comparator.comparingLong(ObjectRange::getPosition));
            for (int i = 0; i < object.size(); i++) {
                if (i == 0 || object.get(i).getPosition() - end(object.get(i - 1)) > GAP_BYTES_MAX) {
                    spans.add(new ArrayList<>());
                }
                spans.get(spans.size() - 1).add(object.get(i));
            }
        }
        return spans;
    }

    /** With the gaps. */
    static long spanBytes(List<ObjectRange> span) {
        return end(span.get(span.size() - 1)) - span.get(0).getPosition();
    }

    private static long end(ObjectRange range) {
        return range.getPosition() + range.getSizeBytes();
    }

    <T> CompletableFuture<T> get(List<ObjectRange> span, ObjectStore.Reader<T> reader) {
        ObjectRange first = span.get(0);
        return store.get(keys.backup() + first.getName(), first.getPosition(), spanBytes(span), reader);
    }

    /** Passes on the bytes of all ranges, without the gaps, and returns the span. They are valid only if it returns. */
    List<ObjectRange> copy(List<ObjectRange> span, InputStream in, Consumer<ByteBuffer> target) throws IOException {
        for (int i = 0; i < span.size(); i++) {
            copy(span, i, in, target);
        }
        return span;
    }

    private void copy(List<ObjectRange> span, int i, InputStream in, Consumer<ByteBuffer> target) throws IOException {
        ObjectRange range = span.get(i);
        var crc = new CRC32C();
        transfer(range, in, i == 0 ? 0 : range.getPosition() - end(span.get(i - 1)), gap -> {});
        transfer(range, new CheckedInputStream(in, crc), range.getSizeBytes(), target);
        if ((int) crc.getValue() != range.getCrc32C()) {
            throw corrupt(range, "does not match its checksum");
        }
    }

    private void transfer(ObjectRange range, InputStream in, long bytes, Consumer<ByteBuffer> target)
            throws IOException {
        byte[] buffer = new byte[(int) Math.min(bytes, BUFFER_BYTES)];
        for (long left = bytes; left > 0; left -= buffer.length) {
            int length = (int) Math.min(left, buffer.length);
            if (in.readNBytes(buffer, 0, length) < length) {
                throw corrupt(range, "is truncated");
            }
            target.accept(ByteBuffer.wrap(buffer, 0, length));
        }
    }

    ObjectStoreException corrupt(ObjectRange range, String defect) {
        return new ObjectStoreException(
                ObjectStoreException.Kind.CORRUPT,
                store.uri(keys.backup() + range.getName()) + " is corrupt: the range at byte " + range.getPosition()
                        + " " + defect + Checkpoints.CORRUPTION_REMEDY,
                null);
    }

    /** Starts no request after a failure, and completes once none is running. */
    static <T> CompletableFuture<?> inParallel(List<T> items, Function<T, CompletableFuture<?>> request) {
        var lanes = new CompletableFuture<?>[PARALLEL_REQUESTS];
        CompletableFuture<?> none = CompletableFuture.completedFuture(null);
        Arrays.fill(lanes, none);
        var next = new AtomicInteger();
        var failed = new AtomicBoolean();
        for (int i = 0; i < items.size(); i++) {
            lanes[i % lanes.length] = lanes[i % lanes.length]
                    .thenCompose(done ->
                            (failed.get() ? none : request.apply(items.get(next.getAndIncrement()))).thenRun(() -> {}))
                    .whenComplete((done, failure) -> failed.compareAndSet(false, failure != null));
        }
        return CompletableFuture.allOf(lanes);
    }
}
