package io.flotilla.server.http.api;

import io.flotilla.broker.request.network.CallMemory;
import io.flotilla.gateway.consume.EncodedRecord;
import io.flotilla.gateway.stream.ResponseSink;
import io.flotilla.gateway.stream.StreamSession;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.security.QuotaKey;
import io.flotilla.proto.v1.ConsumedRecord;
import io.flotilla.proto.v1.Position;
import io.flotilla.proto.v1.ReadRequest;
import io.flotilla.proto.v1.ReadResponse;
import io.flotilla.server.http.HttpException;
import io.flotilla.server.http.api.NewestRecords.Entry;
import io.flotilla.server.http.api.NewestRecords.Selection;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Returns the cursors between which the newest records before a position lie, or the oldest ones after it. Each step
 * runs after the previous one has ended.
 *
 * <p>The client then reads the records with the page route. That reads them twice, but one code path handles encodings,
 * large records and memory.
 */
final class RangeRoute {
    static final List<String> NEWEST_PARAMETERS =
            List.of("partition", "end_cursor", "max_records", "max_bytes", "max_offsets", "decode", "isolation_level");
    static final List<String> OLDEST_PARAMETERS = List.of(
            "partition",
            "offset",
            "timestamp_ms",
            "cursor",
            "max_records",
            "max_bytes",
            "max_offsets",
            "decode",
            "isolation_level");

    private static final int BYTES_DEFAULT = 1 << 20;
    private static final int BYTES_MAX = 32 << 20;
    private static final long TIMEOUT_MS = 10_000;

    /** No further round starts after this time, or with this many entries. The client continues from the cursor. */
    private static final long ROUNDS_NANOS = TimeUnit.SECONDS.toNanos(3);

    private static final int ENTRIES_MAX = 100_000;
    private static final int ENTRY_HEAP_BYTES = 40;

    private final ApiCall call;
    private final boolean forwards;
    private final ReadRequest.Builder request;
    private final int recordsMax;
    private final long bytesMax;
    private final OptionalLong offsetsMax;
    private final long startNanos;

    /** End offsets for a read that only looks up its start. A partition that ends at 0 would be left out. */
    private final Map<Integer, Long> lookupEnds = new TreeMap<>();

    private int entries;

    /** Responds with the result so far; null until a round has completed. The timeout reads it on another thread. */
    private volatile @Nullable Runnable progress;

    private RangeRoute(ApiCall call, boolean forwards) {
        this.call = call;
        this.forwards = forwards;
        this.request = ReadRoute.request(call, false);
        this.recordsMax = (int) request.getMaxRecords();
        this.bytesMax = call.number("max_bytes", 1, BYTES_MAX).orElse(BYTES_DEFAULT);
        this.offsetsMax = call.number("max_offsets", 1, Integer.MAX_VALUE);
        this.startNanos = call.clock().nanos();
        request.clearMaxRecords();
        if (offsetsMax.isPresent()
                && (call.parameters().containsKey("max_records")
                        || call.parameters().containsKey("max_bytes"))) {
            throw HttpException.invalid(400, "max_offsets replaces max_records and max_bytes; omit them");
        }
    }

    static void newest(ApiCall call) {
        new RangeRoute(call, false).find();
    }

    static void oldest(ApiCall call) {
        new RangeRoute(call, true).find();
    }

    private void find() {
        call.exchange().every(TIMEOUT_MS + ReadRoute.registryWaitMs(request), this::onTimeout);
        ReadRoute.withTopic(call, request, this::findWindow);
    }

    private void onTimeout() {
        Runnable respond = progress;
        if (respond == null) {
            call.exchange().fail(new HttpException(ReadRoute.timedOut(call)));
        } else {
            call.execute(respond);
        }
    }

    private void findWindow(TopicImage topic) {
        Cursor given = ReadRoute.cursor(call, forwards ? "cursor" : "end_cursor", request, topic.id());
        if (given != null) {
            request.setPosition(Position.POSITION_EARLIEST);
        }
        int count = request.hasPartition() ? 1 : topic.partitions().size();
        for (int i = 0; i < count; i++) {
            lookupEnds.put(request.getPartition() + i, 1L);
        }
        lookUp(request.clone(), first -> {
            Map<Integer, Long> starts = new TreeMap<>(first.getNextOffsetsMap());
            if (given != null && !forwards) {
                select(new ReadWindow(false, starts, given.offsets()), given);
                return;
            } else if (given != null) {
                given.offsets().forEach((partition, offset) -> starts.merge(partition, offset, Math::max));
            }
            lookUp(request.clone().setPosition(Position.POSITION_LATEST), latest -> {
                Cursor end = ReadRoute.newCursor(call, request, topic.id());
                end.advance(latest);
                select(new ReadWindow(forwards, starts, end.offsets()), end);
            });
        });
    }

    /** Continues with the first response of the read. Only a read without ends refuses an offset outside the log. */
    private void lookUp(ReadRequest.Builder read, Consumer<ReadResponse> next) {
        call.then(
                read(read.clearDecode(), read.hasOffset() ? null : lookupEnds, bytes -> true),
                scan -> next.accept(scan.start));
    }

    private void select(ReadWindow window, Cursor end) {
        if (offsetsMax.isPresent()) {
            bisect(window, new TimeBisection(window.sizes(), offsetsMax.getAsLong(), forwards), end);
        } else {
            NewestRecords newest = new NewestRecords(window.sizes(), recordsMax, bytesMax);
            merge(window, newest, newest.select(), end);
        }
    }

    private boolean isOutOfTime() {
        return call.clock().nanos() - startNanos >= ROUNDS_NANOS;
    }

    private void bisect(ReadWindow window, TimeBisection bisection, Cursor end) {
        Selection selection = bisection.select();
        OptionalLong timestampMs = bisection.nextTimestampMs();
        if (timestampMs.isEmpty() || isOutOfTime()) {
            respond(window, selection, end);
            return;
        }
        progress = () -> respond(window, selection, end);
        lookUp(request.clone().setTimestampMs(timestampMs.getAsLong()), found -> {
            bisection.add(timestampMs.getAsLong(), window.positions(found.getNextOffsetsMap()));
            bisect(window, bisection, end);
        });
    }

    private void merge(ReadWindow window, NewestRecords newest, Selection selection, Cursor end) {
        if (selection.nextReads().isEmpty() || ((entries >= ENTRIES_MAX || isOutOfTime()) && progress != null)) {
            respond(window, selection, end);
            return;
        }
        ReadRequest.Builder read = request.clone().setPosition(Position.POSITION_EARLIEST);
        Map<Integer, Long> ends = new TreeMap<>();
        selection.nextReads().forEach((partition, range) -> {
            read.putOffsets(partition, window.offset(partition, forwards ? range.end() : range.start()));
            ends.put(partition, window.offset(partition, forwards ? range.start() : range.end()));
        });
        call.then(read(read, ends, bytes -> newest.isTooLarge(selection.nextReads(), bytes)), scan -> {
            entries += scan.entries.values().stream().mapToInt(List::size).sum();
            if (scan.cancelled) {
                newest.shorten(selection.nextReads());
                merge(window, newest, newest.select(), end);
                return;
            }
            selection.nextReads().forEach((partition, range) -> {
                Long start = scan.start.getNextOffsetsMap().get(partition);
                newest.add(
                        partition,
                        range,
                        forwards || start == null ? range.start() : window.position(partition, start),
                        window.entries(partition, scan.entries.getOrDefault(partition, List.of())));
            });
            Selection next = newest.select();
            progress = () -> respond(window, next, end);
            merge(window, newest, next, end);
        });
    }

    private void respond(ReadWindow window, Selection selection, Cursor end) {
        Cursor near = end.withOffsets(window.offsets(window.sizes()));
        Cursor far = end.withOffsets(window.offsets(selection.startOffsets()));
        long left = selection.startOffsets().values().stream()
                .mapToLong(Long::longValue)
                .sum();
        call.respond(json -> {
            json.writeStringField("cursor", (forwards ? near : far).encode());
            json.writeStringField("end_cursor", (forwards ? far : near).encode());
            json.writeNumberField("records", selection.records());
            json.writeNumberField("offsets_left", left);
            json.writeBooleanField(forwards ? "at_end" : "at_start", selection.atStart());
        });
    }

    private CompletableFuture<Scan> read(
            ReadRequest.Builder read, @Nullable Map<Integer, Long> ends, LongPredicate isTooLarge) {
        Scan scan = new Scan(isTooLarge);
        StreamSession session = ReadRoute.open(call, read, ends, scan);
        return scan.done.whenComplete((result, failure) -> session.cancel());
    }

    /** Keeps the position and size of each record of a read. Confined to the read's loop until it is done. */
    private final class Scan implements ResponseSink<ReadResponse> {
        final CompletableFuture<Scan> done = new CompletableFuture<>();
        final Map<Integer, List<Entry>> entries = new TreeMap<>();

        /** The first response, which has the start offsets. */
        ReadResponse start = ReadResponse.getDefaultInstance();

        boolean cancelled;
        private final LongPredicate isTooLarge;
        private long bytesRead;

        Scan(LongPredicate isTooLarge) {
            this.isTooLarge = isTooLarge;
        }

        @Override
        public boolean isReady() {
            return !cancelled;
        }

        @Override
        public void send(ReadResponse response) {
            if (cancelled) {
                return;
            }
            if (start.getNextOffsetsCount() == 0) {
                start = response;
            }
            response.getRecordsList().forEach(record -> add(record, record.getSerializedSize()));
            EncodedRecord.in(response).ifPresent(record -> add(record.fields(), record.sizeBytes()));
            call.recordQuota(QuotaKey.Type.CONSUMER_BYTE_RATE, response.getSerializedSize());
            call.memory().charge((long) ENTRY_HEAP_BYTES * response.getRecordsCount());
            bytesRead += response.getSerializedSize();
            if (isTooLarge.test(bytesRead)) {
                cancelled = true;
                done.complete(this);
            }
        }

        private void add(ConsumedRecord record, int bytes) {
            entries.computeIfAbsent(record.getPartition(), partition -> new ArrayList<>())
                    .add(new Entry(record.getOffset(), record.getTimestampMs(), bytes));
        }

        @Override
        public void complete() {
            done.complete(this);
        }

        @Override
        public void fail(FlotillaError error) {
            done.completeExceptionally(error.exception());
        }

        @Override
        public CallMemory memory() {
            return call.memory();
        }
    }
}
