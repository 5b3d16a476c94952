package io.flotilla.broker.remote.backup;

import com.google.protobuf.InvalidProtocolBufferException;
import io.flotilla.broker.remote.store.ObjectKeys;
import io.flotilla.broker.remote.store.ObjectStore;
import io.flotilla.broker.remote.store.ObjectStoreException;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.id.TopicId;
import io.flotilla.proto.internal.v1.Checkpoint;
import io.flotilla.proto.internal.v1.CheckpointIndex;
import io.flotilla.proto.internal.v1.ObjectRange;
import io.flotilla.proto.internal.v1.SavedBatches;
import io.flotilla.proto.internal.v1.SavedLog;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import java.util.zip.CheckedInputStream;

/**
 * Reads the saved logs of one generation. Thread-safe. A missing or corrupt object fails the result with an
 * {@link ObjectStoreException} that names it.
 */
public record SavedLogs(ObjectStore store, ObjectKeys keys) {
    private static final int PARALLEL_REQUESTS = 4;
    private static final int BUFFER_BYTES = 64 << 10;

    /** Downloading this many unwanted bytes takes about as long as another request. */
    private static final int GAP_BYTES_MAX = 4 << 20;

    public static PartitionId id(SavedLog log) {
        return new PartitionId(TopicId.of(log.getTopicId().toByteArray()), log.getPartition());
    }

    /** Every range that the log names. */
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
            bytes += batches.getRange().getSizeBytes();
        }
        return bytes;
    }

    /** Visits each log once, one at a time, on the store's threads. */
    public CompletableFuture<?> forEach(Checkpoint checkpoint, Consumer<SavedLog> visitor) {
        return readWhole(checkpoint.getIndexesList(), (range, bytes) -> {
            try {
                CheckpointIndex.parseFrom(bytes).getLogsList().forEach(visitor);
            } catch (InvalidProtocolBufferException e) {
                throw corrupt(range, "is not an index");
            }
        });
    }

    /** The names of all backup objects that the checkpoint needs. The set is mutable. */
    public CompletableFuture<Set<String>> objectNames(Checkpoint checkpoint) {
        Set<String> names = new HashSet<>();
        names.add(checkpoint.getMetadata().getName());
        checkpoint.getIndexesList().forEach(index -> names.add(index.getName()));
        return forEach(checkpoint, log -> ranges(log).forEach(range -> names.add(range.getName())))
                .thenApply(done -> names);
    }

    /** Downloads every range, and checks its checksum. */
    public CompletableFuture<?> verify(Collection<SavedLog> logs) {
        List<ObjectRange> ranges =
                logs.stream().flatMap(log -> ranges(log).stream()).toList();
        return inParallel(spans(ranges), span -> get(span, in -> copy(span, in, bytes -> {})));
    }

    /** For small ranges. Visits each once, one at a time, after verifying it. */
    CompletableFuture<?> readWhole(List<ObjectRange> ranges, BiConsumer<ObjectRange, ByteBuffer> visitor) {
        Set<ObjectRange> visited = new HashSet<>();
        return inParallel(
                spans(ranges),
                span -> get(span, in -> {
                    for (int i = 0; i < span.size(); i++) {
                        ByteBuffer whole = ByteBuffer.allocate(span.get(i).getSizeBytes());
                        copy(span, i, in, whole::put);
                        synchronized (visited) {
                            if (visited.add(span.get(i))) { // the store may repeat the request
                                visitor.accept(span.get(i), whole.flip());
                            }
                        }
                    }
                    return span;
                }));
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

    private static long end(ObjectRange range) {
        return range.getPosition() + range.getSizeBytes();
    }

    <T> CompletableFuture<T> get(List<ObjectRange> span, ObjectStore.Reader<T> reader) {
        ObjectRange first = span.get(0);
        return store.get(
                keys.backup() + first.getName(),
                first.getPosition(),
                end(span.get(span.size() - 1)) - first.getPosition(),
                reader);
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
