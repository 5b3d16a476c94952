package io.flotilla.server.http.api;

import com.google.protobuf.ByteString;
import io.flotilla.broker.request.network.CallMemory;
import io.flotilla.gateway.consume.RecordSearch;
import io.flotilla.gateway.stream.ResponseSink;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.proto.v1.ReadRequestOrBuilder;
import io.flotilla.proto.v1.ReadResponse;
import io.flotilla.server.http.Exchange;
import io.flotilla.server.http.HttpException;
import io.flotilla.server.http.Json;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Collects a read into one JSON response. Thread-safe. */
final class RecordPage implements ResponseSink<ReadResponse> {
    /** The page ends once the JSON of its records reaches this size. */
    private static final int FULL_BYTES = 1 << 20;

    private static final ByteString COMMA = ByteString.copyFromUtf8(",");

    private final Exchange exchange;
    private final CallMemory memory;
    private final Cursor cursor;
    private final boolean base64;
    private final boolean filtered;
    private final @Nullable RecordSearch search;
    private long remainingRecords;
    private ByteString records = ByteString.EMPTY;
    private boolean done;

    RecordPage(
            Exchange exchange,
            CallMemory memory,
            Cursor cursor,
            boolean base64,
            ReadRequestOrBuilder request,
            @Nullable RecordSearch search) {
        this.search = search;
        this.exchange = exchange;
        this.memory = memory;
        this.cursor = cursor;
        this.base64 = base64;
        this.remainingRecords = request.getMaxRecords();
        this.filtered = !request.getFilter().isEmpty();
    }

    @Override
    public synchronized boolean isReady() {
        return !done;
    }

    @Override
    public synchronized void send(ReadResponse read) {
        if (done) {
            return;
        }
        ReadResponse response = search == null ? read : search.filter(read, remainingRecords);
        cursor.advance(response);
        Optional<LargeRecordJson> large = LargeRecordJson.of(response, base64);
        if (large.isPresent()) {
            respondEndingWith(large.get());
            return;
        }
        ByteString more = RecordJson.encode(response.getRecordsList(), base64);
        if (!records.isEmpty() && !more.isEmpty()) {
            more = COMMA.concat(more);
        }
        memory.charge(more.size());
        records = records.concat(more);
        remainingRecords -= response.getRecordsCount();
        if (records.size() >= FULL_BYTES || remainingRecords == 0 || (search != null && search.isAtLimit())) {
            respond(false);
        }
    }

    @Override
    public synchronized void onSkipped(long bytes) {
        Objects.requireNonNull(search).onScanned(bytes);
    }

    @Override
    public synchronized void complete() {
        if (!done) {
            respond(true);
        }
    }

    /** Responds with the records read so far, if there are any; a lasting error then fails the next page. */
    @Override
    public synchronized void fail(FlotillaError error) {
        if (done) {
            return;
        }
        if (records.isEmpty() && (search == null || search.scannedRecords() == 0)) {
            done = true;
            exchange.fail(new HttpException(error));
        } else {
            respond(false);
        }
    }

    private void respond(boolean atEnd) {
        exchange.respond(200, Json.CONTENT_TYPE, Map.of(), takeStart().concat(end(atEnd)));
    }

    private void respondEndingWith(LargeRecordJson record) {
        ByteString separator = records.isEmpty() ? ByteString.EMPTY : COMMA;
        exchange.startStream(Json.CONTENT_TYPE, () -> {}, pageIsComplete -> {});
        exchange.send(takeStart().concat(separator));
        record.sendTo(exchange);
        exchange.send(end(false));
        exchange.endStream();
    }

    /** Stops collecting, and returns the page's JSON up to the end of its last record. */
    private ByteString takeStart() {
        done = true;
        memory.release(records.size());
        ByteString start = RecordJson.START.concat(records);
        records = ByteString.EMPTY;
        return start;
    }

    private ByteString end(boolean atEnd) {
        String scanned = search == null ? "" : ",\"scanned\":" + search.scannedRecords();
        String leftOut = search != null && filtered
                ? RecordJson.leftOut(search.skippedRecords(), search.unreadableRecords())
                : "";
        return ByteString.copyFromUtf8(
                "],\"cursor\":\"" + cursor.encode() + "\",\"at_end\":" + atEnd + scanned + leftOut + "}\n");
    }

    @Override
    public CallMemory memory() {
        return memory;
    }
}
