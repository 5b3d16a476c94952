package io.flotilla.broker.request.network;

import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaException;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2Stream;
import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.util.ArrayDeque;
import java.util.Objects;
import java.util.function.LongUnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Admits the requests of one HTTP/2 stream. It reads each message's length prefix and passes the body to gRPC only when
 * the service has asked for a message and the memory is reserved. Until then the stream's flow-control window is not
 * replenished, so the rest of the message waits in the client. Confined to the event loop.
 */
final class RequestReader implements CallMemory {
    /** The window of a stream that is new or sends little. */
    static final int INITIAL_WINDOW_BYTES = 16 << 10;

    /** gRPC's message prefix: a compression flag and a big-endian length. */
    static final int PREFIX_BYTES = 5;

    private static final byte COMPRESSED_FLAG = 1;

    /** Smaller fragments are copied together: gRPC would keep the whole socket buffer behind each one alive. */
    private static final int FRAGMENT_BYTES_MIN = 4 << 10;

    /** The objects that represent a queued request, however small it is on the wire. */
    private static final int REQUEST_OVERHEAD_BYTES = 512;

    /** A client that sends less than this of a message per stall timeout counts as stalled. */
    private static final int PROGRESS_BYTES = 256 << 10;

    /** The half-life of a stream's count of recently received bytes, which caps its read-ahead. */
    private static final long HALF_LIFE_NANOS = 250_000_000L;

    private final ClientConnection connection;
    private final Http2Stream stream;
    private final MemoryBudget.ReadAhead readAhead;
    private final MemoryBudget.Account account;

    /** Received and not yet admitted; at most the stream's window. */
    private final ArrayDeque<ByteBuf> backlog = new ArrayDeque<>(1);

    private ByteBuf prefix = heapBuffer(PREFIX_BYTES);
    private MemoryBudget.@Nullable Reservation reservation;
    private LongUnaryOperator overheadForLength = length -> 0;

    /** The two parts of {@link #reservation}. */
    private int requestBytes;

    private long reservedOverheadBytes;

    /** The current message, if it is compressed. It holds the reservation, and the prefix stays full. */
    private @Nullable CompressedRequest compressed;

    /** All of {@link #compressed} has arrived. */
    private boolean decompressing;

    /** Decompressed or joined requests, while gRPC delivers the empty message that stands for them. */
    private @Nullable InputStream substitute;

    /** Null until a service takes the stream, and after its call has ended; data is then discarded. */
    private @Nullable BudgetedCall call;

    /** Messages that the service has asked for and that are not yet admitted. */
    private long demand;

    /** Bytes of the admitted message that gRPC has yet to get; 0 between messages. */
    private int remaining;

    private int readAheadBytes;
    private long recentBytes;
    private long recentNanos;
    private boolean joining;
    private boolean reading;
    private boolean stallTimerRunning;
    private boolean endOfStreamPending;

    RequestReader(ClientConnection connection, Http2Stream stream, MemoryBudget.Account account) {
        this.connection = connection;
        this.stream = stream;
        this.readAhead = connection.transport().budget().newReadAhead();
        this.account = account;
        this.recentNanos = connection.transport().clock().nanos();
    }

    void start(BudgetedCall started) {
        call = started;
    }

    void joinRequests() {
        joining = true;
    }

    /** Any thread. */
    void request(int messages) {
        if (!connection.inEventLoop()) {
            connection.execute(() -> request(messages));
            return;
        }
        demand += messages;
        if (!reading && !prefix.isWritable()) {
            // Resume later: inside another callback, gRPC would defer onMessage until the reservation is released.
            resume();
        }
    }

    private void resume() {
        connection.execute(() -> {
            onData(Unpooled.EMPTY_BUFFER, false);
            connection.flush();
        });
    }

    /** Handles a DATA frame. The caller keeps ownership of the buffer. */
    void onData(ByteBuf data, boolean endOfStream) {
        endOfStreamPending |= endOfStream;
        reading = true;
        try {
            if (backlog.isEmpty()) {
                read(data);
            }
            hold(data);
            readBacklog();
            boolean awaitingAdmission = !prefix.isWritable();
            if (isOpen() && endOfStreamPending && backlog.isEmpty() && !awaitingAdmission) {
                endOfStreamPending = false;
                connection.deliver(stream, Unpooled.EMPTY_BUFFER, true);
            } else if (call != null && compressed != null && endOfStreamPending && remaining > 0) {
                call.refuse(ErrorCode.INVALID_REQUEST, "the call ended " + remaining + " bytes before its request did");
            }
        } catch (Http2Exception e) {
            stop();
            connection.fail(e);
        } finally {
            reading = false;
        }
    }

    private void readBacklog() throws Http2Exception {
        for (ByteBuf head = backlog.peek(); head != null; head = backlog.peek()) {
            read(head);
            if (head.isReadable() || !isOpen()) {
                return;
            }
            account.release(backlog.remove().capacity());
        }
    }

    private void read(ByteBuf data) throws Http2Exception {
        while (isOpen()) {
            if (decompressing) {
                if (!deliverDecompressed()) {
                    return;
                }
                continue;
            }
            if (remaining == 0) {
                if (joining && !prefix.isReadable() && deliverJoined(data)) {
                    continue;
                }
                prefix.writeBytes(data, Math.min(prefix.writableBytes(), data.readableBytes()));
                if (prefix.isWritable() || !admit(data.readableBytes())) {
                    return;
                }
                continue;
            }
            int bytes = Math.min(remaining, data.readableBytes());
            boolean mayGrow = backlog.size() <= 1 && !endOfStreamPending;
            if (bytes == 0 || (mayGrow && bytes < Math.min(remaining, FRAGMENT_BYTES_MIN))) {
                return;
            }
            int before = remaining;
            remaining -= bytes;
            if (remaining == 0 || remaining / PROGRESS_BYTES != before / PROGRESS_BYTES) {
                resetStallTimer(remaining > 0);
            }
            deliver(data.readSlice(bytes));
        }
    }

    /** Returns false if the next message has to be admitted alone. Joined requests never wait for memory. */
    private boolean deliverJoined(ByteBuf data) throws Http2Exception {
        JoinedRequests joined = demand == 0 ? null : JoinedRequests.find(data);
        if (joined == null) {
            return false;
        }
        requestBytes = joined.available() + joined.count() * REQUEST_OVERHEAD_BYTES;
        reservedOverheadBytes = 0;
        reservation = connection.memory().tryReserve(requestBytes);
        if (reservation == null) {
            return false;
        }
        demand--;
        joined.readFrom(data);
        connection.consume(stream, joined.wireBytes() - PREFIX_BYTES);
        updateReadAhead(joined.available());
        Objects.requireNonNull(call).admitOne();
        substitute = joined;
        deliver(heapBuffer(PREFIX_BYTES).writerIndex(PREFIX_BYTES));
        return true;
    }

    private boolean admit(int receivedBytes) throws Http2Exception {
        BudgetedCall target = call;
        if (demand == 0 || target == null) {
            return false;
        }
        long length = prefix.getUnsignedInt(1);
        if (length > connection.transport().messageBytesMax()) {
            target.refuse(
                    ErrorCode.MESSAGE_TOO_LARGE,
                    "the request has " + length + " bytes, the limit is "
                            + connection.transport().messageBytesMax()
                            + "; send smaller batches, or fewer per request. The limit follows max.message.bytes and"
                            + " the brokers' memory (see limits.md)");
            return false;
        }
        if (!reserve(target, (int) length)) {
            return false;
        }
        demand--;
        remaining = (int) length;
        if (receivedBytes < remaining) {
            resetStallTimer(true);
        }
        if (target.getMethodDescriptor().getType().clientSendsOneMessage()) {
            connection.initialWindow().onUnaryRequest(PREFIX_BYTES + length);
        }
        updateReadAhead(length);
        target.admitOne();
        deliver(compressed == null ? takePrefix() : Unpooled.EMPTY_BUFFER);
        return true;
    }

    private ByteBuf takePrefix() {
        ByteBuf complete = prefix;
        prefix = heapBuffer(PREFIX_BYTES);
        return complete;
    }

    /** Returns whether the memory for the next message is granted. */
    private boolean reserve(BudgetedCall target, int length) {
        if (prefix.getByte(0) != COMPRESSED_FLAG) {
            if (reservation == null) {
                reservation = connection.memory().reserve(planReservation(length), this::resume);
            }
            return reservation.isGranted();
        }
        MessageEncoding encoding = target.encoding();
        if (encoding == null) {
            target.refuse(ErrorCode.INVALID_REQUEST, "the request is compressed; set grpc-encoding to gzip or deflate");
            return false;
        }
        if (compressed == null) {
            compressed =
                    new CompressedRequest(connection, account, encoding, length, this::planReservation, this::resume);
        }
        return compressed.reservation().isGranted();
    }

    /** Sets the two parts of the reservation for an uncompressed length, and returns their sum. */
    private int planReservation(int length) {
        requestBytes = length + REQUEST_OVERHEAD_BYTES;
        // A small request reserves no overhead, so that it stays within GUARANTEED_BYTES. The service charges it.
        reservedOverheadBytes =
                requestBytes <= MemoryBudget.GUARANTEED_BYTES ? 0 : overheadForLength.applyAsLong(length);
        return Math.toIntExact(requestBytes + reservedOverheadBytes);
    }

    /** gRPC returns every byte that it reads to the window, so it gets only the prefix, as an empty message. */
    private boolean deliverDecompressed() throws Http2Exception {
        CompressedRequest request = Objects.requireNonNull(compressed);
        ByteArrayInputStream content;
        try {
            content = request.poll();
        } catch (FlotillaException e) {
            Objects.requireNonNull(call).refuse(e.error().code(), e.error().message());
            return false;
        }
        if (content == null) {
            return false;
        }
        compressed = null;
        decompressing = false;
        reservation = request.reservation();
        reservation.shrink(planReservation(content.available()));
        substitute = content;
        deliver(takePrefix().setZero(0, PREFIX_BYTES));
        return true;
    }

    /** The request for a message that gRPC delivers. */
    InputStream contentOf(InputStream delivered) {
        InputStream content = Objects.requireNonNullElse(substitute, delivered);
        substitute = null;
        return content;
    }

    /** With the last bytes of a message, this runs the service's {@code onMessage}. */
    private void deliver(ByteBuf bytes) throws Http2Exception {
        updateWindow();
        if (compressed != null) {
            compressed.append(bytes);
            decompressing = remaining == 0;
            connection.consume(stream, bytes.readableBytes());
            return;
        }
        connection.deliver(stream, bytes, false);
        if (remaining == 0) {
            releaseReservation();
        }
    }

    void updateWindow() throws Http2Exception {
        connection.setWindow(stream, INITIAL_WINDOW_BYTES + remaining + readAheadBytes);
    }

    private void updateReadAhead(long admittedBytes) {
        long nowNanos = connection.transport().clock().nanos();
        long halvings = (nowNanos - recentNanos) / HALF_LIFE_NANOS;
        recentNanos += halvings * HALF_LIFE_NANOS;
        recentBytes = (recentBytes >> Math.min(halvings, Long.SIZE - 1)) + admittedBytes;
        int unused = connection.credit(stream) - remaining - INITIAL_WINDOW_BYTES;
        readAheadBytes = readAhead.resize(Math.max(0, recentBytes - INITIAL_WINDOW_BYTES), unused);
    }

    private void hold(ByteBuf data) {
        while (isOpen() && data.isReadable()) {
            ByteBuf tail = backlog.peekLast();
            if (tail == null || !tail.isWritable()) {
                tail = heapBuffer(Math.max(FRAGMENT_BYTES_MIN, data.readableBytes()));
                backlog.add(tail);
                account.charge(tail.capacity());
            }
            tail.writeBytes(data, Math.min(tail.writableBytes(), data.readableBytes()));
        }
    }

    /** Left to the garbage collector, so it needs no release. */
    private static ByteBuf heapBuffer(int capacity) {
        return Unpooled.wrappedBuffer(new byte[capacity]).clear();
    }

    private boolean isOpen() {
        return call != null && !connection.memory().isClosed();
    }

    /** Drops what is buffered and ignores further data. */
    void stop() {
        call = null;
        if (compressed != null) {
            compressed.abort();
            compressed = null;
        }
        backlog.forEach(buffer -> account.release(buffer.capacity()));
        backlog.clear();
        resetStallTimer(false);
        releaseReservation();
        readAheadBytes = readAhead.resize(0, 0);
    }

    /** Spares a request that arrives whole the budget's lock. */
    private void resetStallTimer(boolean running) {
        if (running || stallTimerRunning) {
            stallTimerRunning = running;
            account.resetStallTimer(running);
        }
    }

    private void releaseReservation() {
        if (reservation != null) {
            reservation.release();
            reservation = null;
        }
    }

    @Override
    public Runnable retainRequest() {
        MemoryBudget.Reservation retained = Objects.requireNonNull(reservation, "no request is being delivered");
        reservation = null;
        return retained::release;
    }

    @Override
    public void reserveOverhead(LongUnaryOperator overheadBytes) {
        overheadForLength = overheadBytes;
    }

    @Override
    public long shrinkOverhead(long overheadBytes) {
        Objects.requireNonNull(reservation, "no request is being delivered").shrink(requestBytes + overheadBytes);
        return Math.max(0, overheadBytes - reservedOverheadBytes);
    }

    /** Whether the service has taken over the reservation of the request being delivered. */
    boolean isRequestRetained() {
        return reservation == null;
    }

    @Override
    public int responseAllowance() {
        return connection.transport().budget().responseAllowance();
    }

    @Override
    public void charge(long bytes) {
        account.charge(bytes);
    }

    @Override
    public void release(long bytes) {
        account.release(bytes);
    }
}
