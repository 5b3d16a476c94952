package io.flotilla.server.http;

import com.google.protobuf.ByteString;
import io.flotilla.broker.request.network.MemoryBudget;
import io.flotilla.model.error.ErrorCode;
import io.netty.buffer.ByteBufUtil;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.LastHttpContent;
import java.util.function.Consumer;
import java.util.function.LongUnaryOperator;

/** Reads a request body once the memory budget has room for it. Event loop only, until it is passed to onRead. */
public final class RequestBody {
    private final HttpConnection connection;
    private final Exchange exchange;
    private final HttpRequest request;
    private final Consumer<RequestBody> onRead;
    private final ByteString.Output bytes = ByteString.newOutput();
    private final LongUnaryOperator overheadBytes;
    private final MemoryBudget.Reservation reservation;

    /** Set once the body has been passed to onRead, or aborted. */
    private boolean done;

    RequestBody(
            HttpConnection connection,
            Exchange exchange,
            HttpRequest request,
            MemoryBudget.Connection memory,
            LongUnaryOperator overheadBytes,
            Consumer<RequestBody> onRead) {
        this.connection = connection;
        this.exchange = exchange;
        this.request = request;
        this.overheadBytes = overheadBytes;
        this.onRead = onRead;
        long length = HttpUtil.isTransferEncodingChunked(request)
                ? HttpLimits.BODY_BYTES_MAX
                : HttpUtil.getContentLength(request, 0L);
        checkLength(length);
        this.reservation = memory.reserve(memoryFor(length), () -> connection.execute(this::read));
        long waitMs = connection.limits.idleMs();
        connection.setTimeout(
                waitMs,
                () -> fail(HttpException.overloaded("no memory for the request body within " + waitMs
                        + " ms; retry, or raise network.memory.max.bytes")));
        if (reservation.isGranted()) {
            connection.execute(this::read);
        }
    }

    private static void checkLength(long length) {
        if (length > HttpLimits.BODY_BYTES_MAX) {
            throw new HttpException(
                    413,
                    ErrorCode.MESSAGE_TOO_LARGE,
                    "the request body has at least " + length + " bytes, and the limit is " + HttpLimits.BODY_BYTES_MAX
                            + "; send fewer records per request, or use gRPC");
        }
    }

    /** May run twice, if the reservation is granted while the constructor runs. */
    private void read() {
        if (done) {
            return;
        }
        long readMs = connection.limits.idleMs();
        connection.setTimeout(
                readMs,
                () -> fail(new HttpException(
                        408,
                        ErrorCode.REQUEST_TIMED_OUT,
                        "the request body is incomplete after " + readMs + " ms and " + bytes.size()
                                + " bytes; check Content-Length, or send less")));
        exchange.awaitClient(true);
        if (HttpUtil.is100ContinueExpected(request)) {
            HttpUtil.set100ContinueExpected(request, false);
            connection.write(new DefaultFullHttpResponse(HttpVersion.HTTP_1_1, HttpResponseStatus.CONTINUE), () -> {});
            connection.flush();
        }
        connection.decoder.resume(connection.channel);
    }

    void add(HttpContent content) {
        if (done) {
            return;
        }
        byte[] chunk = ByteBufUtil.getBytes(content.content());
        checkLength((long) bytes.size() + chunk.length);
        bytes.write(chunk, 0, chunk.length);
        done = content instanceof LastHttpContent;
        exchange.awaitClient(!done);
        if (done) {
            connection.clearTimeout();
            shrink(memoryFor(bytes.size())); // the length of a chunked body is known only now
            onRead.accept(this);
        }
    }

    private int memoryFor(long length) {
        return Math.toIntExact(length + overheadBytes.applyAsLong(length));
    }

    private void fail(HttpException failure) {
        abort();
        exchange.fail(failure);
    }

    /** Stops reading and releases the memory. Has no effect once the body has been passed to onRead. */
    void abort() {
        if (!done) {
            done = true;
            release();
        }
    }

    /** Returns the body and drops this reference to it. */
    public ByteString take() {
        ByteString body = bytes.toByteString();
        bytes.reset();
        return body;
    }

    /** Returns the memory beyond {@code heldBytes} to the budget. Any thread. */
    public void shrink(long heldBytes) {
        reservation.shrink(heldBytes);
    }

    /**
     * Alternative to {@link #release}: keeps this many bytes reserved until the response is written. The response is
     * then not charged, so the budget evicts the connection only if the client stops reading. Any thread.
     */
    public void keepForResponse(long responseBytes) {
        shrink(responseBytes);
        exchange.onResponseReserved();
        exchange.onFinished(this::release);
    }

    /** Returns the memory to the budget. The receiver of the body must call it, even after a disconnect. Any thread. */
    public void release() {
        reservation.release();
    }
}
