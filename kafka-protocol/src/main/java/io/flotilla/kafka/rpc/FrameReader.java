package io.flotilla.kafka.rpc;

import io.flotilla.broker.request.network.MemoryBudget;
import io.flotilla.broker.request.rpc.ListenerOptions;
import io.flotilla.kafka.protocol.InvalidFrameException;
import io.flotilla.kafka.protocol.KafkaRequest;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import java.util.ArrayDeque;
import java.util.Queue;
import org.apache.kafka.common.protocol.ApiKeys;
import org.jspecify.annotations.Nullable;

/**
 * Assembles length-prefixed frames from socket reads. A frame's memory is reserved before it is allocated. Confined to
 * the connection's event loop.
 */
final class FrameReader {
    private static final int TLS_HANDSHAKE = 0x1603;
    private static final int UNAUTHENTICATED_BYTES_MAX = 64 << 10;

    /** Kafka's default socket.request.max.bytes. */
    private static final int PRODUCE_BYTES_MAX = 100 << 20;

    /** Above the largest batch, because only a request that has been read can get MESSAGE_TOO_LARGE. */
    private final int produceBytesMax;

    private final ByteBufAllocator allocator;
    private final MemoryBudget.Connection memory;
    private final MemoryBudget.Account account;
    private final Runnable onGranted;
    private final Queue<ByteBuf> backlog = new ArrayDeque<>();
    private final ByteBuf prefix = Unpooled.buffer(Integer.BYTES, Integer.BYTES);

    /** Set once the length of the current frame is known. */
    private MemoryBudget.@Nullable Reservation reservation;

    /** Set once the reservation is granted. */
    private @Nullable ByteBuf body;

    /** The caller of {@link #next} must release both the body and the reservation. */
    record Frame(ByteBuf body, MemoryBudget.Reservation reservation) {
        void release() {
            body.release();
            reservation.release();
        }
    }

    /** @param onGranted runs on any thread when {@link #next} can continue with a frame that had to wait for memory */
    FrameReader(ByteBufAllocator allocator, MemoryBudget.Connection memory, long budgetBytes, Runnable onGranted) {
        this.produceBytesMax =
                (int) Math.max(ListenerOptions.MESSAGE_BYTES_MAX, Math.min(PRODUCE_BYTES_MAX, budgetBytes * 2 / 5));
        this.allocator = allocator;
        this.memory = memory;
        this.account = memory.openAccount();
        this.onGranted = onGranted;
    }

    void add(ByteBuf read) {
        backlog.add(read);
        account.charge(read.capacity());
    }

    /** Whether received bytes are still waiting to be framed. The connection stops reading while they are. */
    boolean hasBacklog() {
        return !backlog.isEmpty();
    }

    /**
     * The next frame, or null until more bytes or memory are available. Throws {@link InvalidFrameException}.
     *
     * @param rawToken whether it is a SASL token without a request header, which may be empty
     */
    @Nullable
    Frame next(boolean authenticated, boolean rawToken) {
        if (reservation == null) {
            if (!fill(prefix)) {
                return null;
            }
            reservation = memory.reserve(checkedLength(authenticated, rawToken), onGranted);
        }
        if (!reservation.isGranted()) {
            return null;
        }
        if (body == null) {
            body = allocator.heapBuffer(prefix.getInt(0), prefix.getInt(0));
        }
        int before = body.writerIndex();
        boolean complete = fill(body);
        if (body.isReadable(Short.BYTES) && body.getShort(0) != ApiKeys.PRODUCE.id) {
            checkLength(prefix.getInt(0), 0, ListenerOptions.MESSAGE_BYTES_MAX);
        }
        if (!complete) {
            if (before == 0 || body.writerIndex() > before) {
                account.resetStallTimer(true);
            }
            return null;
        }
        account.resetStallTimer(false);
        var frame = new Frame(body, reservation);
        body = null;
        reservation = null;
        prefix.clear();
        return frame;
    }

    private int checkedLength(boolean authenticated, boolean rawToken) {
        int length = prefix.getInt(0);
        if (length >>> Short.SIZE == TLS_HANDSHAKE) {
            throw new InvalidFrameException("it began a TLS handshake; set security.protocol=PLAINTEXT");
        }
        if (!authenticated && length > UNAUTHENTICATED_BYTES_MAX) {
            throw new InvalidFrameException("a request before authentication has " + length + " bytes; the limit is "
                    + UNAUTHENTICATED_BYTES_MAX);
        }
        checkLength(length, rawToken ? 0 : KafkaRequest.FRAME_BYTES_MIN, produceBytesMax);
        return length;
    }

    private static void checkLength(int length, int min, int max) {
        if (length < min || length > max) {
            throw new InvalidFrameException("a request has " + length + " bytes; the limits are "
                    + KafkaRequest.FRAME_BYTES_MIN + " and " + max + " (see the client's max.request.size)");
        }
    }

    private boolean fill(ByteBuf target) {
        while (target.maxWritableBytes() > 0 && !backlog.isEmpty()) {
            ByteBuf read = backlog.element();
            target.writeBytes(read, Math.min(read.readableBytes(), target.maxWritableBytes()));
            if (!read.isReadable()) {
                account.release(read.capacity());
                backlog.remove().release();
            }
        }
        return target.maxWritableBytes() == 0;
    }

    void close() {
        backlog.forEach(ByteBuf::release);
        backlog.clear();
        if (body != null) {
            body.release();
            body = null;
        }
        if (reservation != null) {
            reservation.release();
        }
    }
}
