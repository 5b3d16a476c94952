package io.flotilla.server.http.api;

import io.flotilla.broker.network.CallMemory;
import io.flotilla.gateway.consume.EncodedRecord;
import io.flotilla.gateway.consume.ResponseSink;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.security.QuotaKey;
import io.flotilla.proto.v1.ConsumedRecord;
import io.flotilla.proto.v1.Position;
import io.flotilla.proto.v1.ReadRequest;
import io.flotilla.proto.v1.ReadResponse;
import io.flotilla.server.http.HttpException;
import io.flotilla.server.http.api.NewestRecords.Entry;
import io.flotilla.server.http.api.NewestRecords.Range;
import io.flotilla.server.http.api.NewestRecords.Selection;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Returns the cursors between which a topic's newest records lie. Each step runs after the previous one has ended. */
final class NewestRoute {
    static final List<String> PARAMETERS =
            List.of("partition", "end_cursor", "max_records", "max_bytes", "isolation_level");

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
        call.exchange().every(TIMEOUT_MS, () -> call.exchange().fail(new HttpException(ReadRoute.timedOut())));
        ReadRoute.withTopic(call, route.request, topic -> route.start(topic.id()));
    }

    private void start(TopicId topic) {
        Cursor given = ReadRoute.endCursor(call, request, topic);
        if (given != null) {
            selectBefore(given);
            return;
        }
        call.then(read(request.clone().setPosition(Position.POSITION_LATEST), null), latest -> {
            Cursor end = ReadRoute.newCursor(request, topic);
            end.advance(latest.startOffsets);
            selectBefore(end);
        });
    }

    private void selectBefore(Cursor end) {
        round(new NewestRecords(end.offsets(), recordsMax, bytesMax), end, true);
    }

    private void round(NewestRecords newest, Cursor end, boolean first) {
        Selection selection = newest.select();
        boolean atLimit = entries >= ENTRIES_MAX || call.clock().nanos() - startNanos >= ROUNDS_NANOS;
        if (selection.nextReads().isEmpty() || (atLimit && !first)) {
            respond(selection, end);
            return;
        }
        ReadRequest.Builder read = request.clone();
        Map<Integer, Long> ends = new TreeMap<>();
        selection.nextReads().forEach((partition, range) -> {
            read.putOffsets(partition, range.start());
            ends.put(partition, range.end());
        });
        call.then(read(read, ends), scan -> {
            for (Map.Entry<Integer, Range> next : selection.nextReads().entrySet()) {
                Range range = next.getValue();
                List<Entry> found = scan.entries.getOrDefault(next.getKey(), List.of());
                newest.add(next.getKey(), range, scan.startOffsets.getOrDefault(next.getKey(), range.start()), found);
                entries += found.size();
            }
            round(newest, end, false);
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

    private CompletableFuture<Scan> read(ReadRequest.Builder read, @Nullable Map<Integer, Long> ends) {
        Scan scan = new Scan();
        ReadRoute.open(call, read, ends, scan);
        return scan.done;
    }

    /** Keeps the position and size of each record of a read. Confined to the read's loop until it is done. */
    private final class Scan implements ResponseSink<ReadResponse> {
        final CompletableFuture<Scan> done = new CompletableFuture<>();
        final Map<Integer, Long> startOffsets = new TreeMap<>();
        final Map<Integer, List<Entry>> entries = new TreeMap<>();

        @Override
        public boolean isReady() {
            return true;
        }

        @Override
        public void send(ReadResponse response) {
            response.getNextOffsetsMap().forEach(startOffsets::putIfAbsent);
            response.getRecordsList().forEach(record -> add(record, record.getSerializedSize()));
            EncodedRecord.in(response).ifPresent(record -> add(record.fields(), record.sizeBytes()));
            call.recordQuota(QuotaKey.Type.CONSUMER_BYTE_RATE, response.getSerializedSize());
            call.memory().charge((long) ENTRY_HEAP_BYTES * response.getRecordsCount());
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
