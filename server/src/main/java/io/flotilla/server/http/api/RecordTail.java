package io.flotilla.server.http.api;

import com.google.protobuf.ByteString;
import io.flotilla.broker.request.network.CallMemory;
import io.flotilla.gateway.stream.ResponseSink;
import io.flotilla.gateway.stream.StreamSession;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.security.QuotaKey;
import io.flotilla.proto.v1.ReadResponse;
import io.flotilla.server.http.Exchange;
import io.flotilla.server.http.HttpException;
import io.flotilla.server.http.Json;
import java.util.Optional;

/**
 * Sends a read as server-sent events. An event holds a batch of records rather than one, because its id is a cursor
 * over all partitions. The headers wait for the first response, so that an early error has an HTTP status. Thread-safe.
 */
final class RecordTail implements ResponseSink<ReadResponse> {
    private final Exchange exchange;
    private final ApiCall call;
    private final Cursor cursor;
    private final boolean base64;
    private final boolean filtered;
    private volatile Runnable onReady = () -> {};
    private boolean started;
    private boolean ended;

    RecordTail(ApiCall call, Cursor cursor, boolean base64, boolean filtered) {
        this.exchange = call.exchange();
        this.call = call;
        this.filtered = filtered;
        this.cursor = cursor;
        this.base64 = base64;
    }

    void attach(StreamSession session) {
        onReady = session::onReady;
        session.onReady(); // the first event may have been written already
    }

    @Override
    public boolean isReady() {
        return exchange.isDrained();
    }

    @Override
    public void send(ReadResponse response) {
        cursor.advance(response);
        Optional<LargeRecordJson> large = LargeRecordJson.of(response, base64);
        String leftOut =
                filtered ? RecordJson.leftOut(response.getSkippedRecords(), response.getUnreadableRecordsList()) : "";
        String end = "]" + leftOut + "}\n";
        if (large.isPresent()) {
            sendEvent("id: " + cursor.encode(), large.get(), end);
        } else {
            sendEvent(
                    "id: " + cursor.encode(),
                    RecordJson.START
                            .concat(RecordJson.encode(response.getRecordsList(), base64))
                            .concat(ByteString.copyFromUtf8(end)));
        }
    }

    /** Sends a keep-alive comment if the stream is idle, or times out a read that has had no response yet. */
    synchronized void keepAlive() {
        if (!started) {
            fail(ReadRoute.timedOut(call));
        } else if (exchange.isDrained()) {
            exchange.send(ByteString.copyFromUtf8(": keep-alive\n\n"));
        }
    }

    @Override
    public void onSkipped(long bytes) {
        call.recordQuota(QuotaKey.Type.CONSUMER_BYTE_RATE, bytes);
    }

    @Override
    public void complete() {
        end("event: end", Json.object(json -> {}));
    }

    @Override
    public synchronized void fail(FlotillaError error) {
        if (started) {
            end("event: error", Json.error(error));
        } else {
            exchange.fail(new HttpException(error));
        }
    }

    private synchronized void end(String field, ByteString dataLine) {
        if (!ended) {
            ended = true;
            sendEvent(field, dataLine);
            exchange.endStream();
        }
    }

    private synchronized void start() {
        if (!started) {
            started = true;
            exchange.startStream("text/event-stream; charset=utf-8", () -> onReady.run(), this::fail);
        }
    }

    private synchronized void sendEvent(String field, LargeRecordJson record, String end) {
        start();
        exchange.send(ByteString.copyFromUtf8(field + "\ndata: ").concat(RecordJson.START));
        record.sendTo(exchange);
        exchange.send(ByteString.copyFromUtf8(end + "\n"));
    }

    private synchronized void sendEvent(String field, ByteString dataLine) {
        start();
        exchange.send(
                ByteString.copyFromUtf8(field + "\ndata: ").concat(dataLine).concat(ByteString.copyFromUtf8("\n")));
    }

    @Override
    public CallMemory memory() {
        return call.memory();
    }
}
