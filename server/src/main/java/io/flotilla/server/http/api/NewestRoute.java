package io.flotilla.server.http.api;

import io.flotilla.broker.request.network.CallMemory;
import io.flotilla.gateway.consume.EncodedRecord;
import io.flotilla.gateway.stream.ResponseSink;
import io.flotilla.gateway.stream.StreamSession;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.TopicId;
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
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/** Returns the cursors between which a topic's newest records lie. Each step runs after the previous one has ended. */
final class NewestRoute {
    static final List<String> PARAMETERS =
            List.of("partition", "end_cursor", "max_records", "max_bytes", "decode", "isolation_level");

    private static final int BYTES_DEFAULT = 1 << 20;
    private static final int BYTES_MAX = 32 << 20;
    private static final long TIMEOUT_MS = 10_000;

    /** No further round starts after this time, or with this many entries. The client continues from the cursor. */
    private static final long ROUNDS_NANOS = TimeUnit.SECONDS.toNanos(3);

    private static final int ENTRIES_MAX = 100_000;
    private static final int ENTRY_HEAP_BYTES = 40;

    private final ApiCall call;
    private final ReadRequest.Builder request;
    private final int recordsMax;
    private final long bytesMax;
    private final long startNanos;
    private int entries;

    /** The result so far; null until a round of reads has completed. The timeout reads it on another thread. */
    private volatile @Nullable Result progress;

    private record Result(Selection selection, Cursor end) {}

    private NewestRoute(ApiCall call) {
        this.call = call;
        this.request = ReadRoute.request(call, false);
        this.recordsMax = (int) request.getMaxRecords();
        this.bytesMax = call.number("max_bytes", 1, BYTES_MAX).orElse(BYTES_DEFAULT);
        this.startNanos = call.clock().nanos();
        request.clearMaxRecords();
    }

    static void find(ApiCall call) {
        NewestRoute route = new NewestRoute(call);
        call.exchange().every(TIMEOUT_MS + ReadRoute.registryWaitMs(route.request), route::onTimeout);
        ReadRoute.withTopic(call, route.request, topic -> route.start(topic.id()));
    }

    private void onTimeout() {
        Result result = progress;
        if (result == null) {
            call.exchange().fail(new HttpException(ReadRoute.timedOut(call)));
        } else {
            call.execute(() -> respond(result.selection(), result.end()));
        }
    }

    private void start(TopicId topic) {
        Cursor given = ReadRoute.endCursor(call, request, topic);
        if (given != null) {
            selectBefore(given);
            return;
        }
        call.then(read(request.clone().setPosition(Position.POSITION_LATEST), null, bytes -> false), latest -> {
            Cursor end = ReadRoute.newCursor(call, request, topic);
            end.advance(latest.start);
            selectBefore(end);
        });
    }

    private void selectBefore(Cursor end) {
        NewestRecords newest = new NewestRecords(end.offsets(), recordsMax, bytesMax);
        round(newest, newest.select(), end);
    }

    private void round(NewestRecords newest, Selection selection, Cursor end) {
        boolean atLimit = entries >= ENTRIES_MAX || call.clock().nanos() - startNanos >= ROUNDS_NANOS;
        if (selection.nextReads().isEmpty() || (atLimit && progress != null)) {
            respond(selection, end);
            return;
        }
        ReadRequest.Builder read = request.clone();
        Map<Integer, Long> ends = new TreeMap<>();
        selection.nextReads().forEach((partition, range) -> {
            read.putOffsets(partition, range.start());
            ends.put(partition, range.end());
        });
        call.then(read(read, ends, bytes -> newest.isTooLarge(selection.nextReads(), bytes)), scan -> {
            entries += scan.entries.values().stream().mapToInt(List::size).sum();
            if (scan.cancelled) {
                newest.shorten(selection.nextReads());
                round(newest, newest.select(), end);
                return;
            }
            selection
                    .nextReads()
                    .forEach((partition, range) -> newest.add(
                            partition,
                            range,
                            scan.start.getNextOffsetsOrDefault(partition, range.start()),
                            scan.entries.getOrDefault(partition, List.of())));
            Selection next = newest.select();
            progress = new Result(next, end);
            round(newest, next, end);
        });
    }

    private void respond(Selection selection, Cursor end) {
        Cursor start = end.withOffsets(selection.startOffsets());
        call.respond(json -> {
            json.writeStringField("cursor", start.encode());
            json.writeStringField("end_cursor", end.encode());
            json.writeNumberField("records", selection.records());
            json.writeBooleanField("at_start", selection.atStart());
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
