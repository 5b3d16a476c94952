package io.flotilla.broker.request.network;

import io.netty.buffer.Unpooled;
import io.netty.handler.codec.http2.Http2Stream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;

/**
 * Frames the responses that a stream sends in one event loop task into one buffer. gRPC's framer takes a buffer and a
 * queued write for each, which costs more than serving a small request. Confined to the event loop.
 */
final class ResponseCoalescer {
    /** The stream is not ready while it holds this much, as with gRPC's framer. */
    private static final int READY_BYTES = 32 << 10;

    private static final ByteBuffer EMPTY = ByteBuffer.allocate(0);

    private final Http2Output output;
    private final Http2Stream stream;
    private final MemoryBudget.Connection memory;
    private final Runnable onReady;

    /** Outlives the stream while the socket has not taken every buffer. */
    private final MemoryBudget.Account account;

    /** A write is scheduled unless this is empty. */
    private ByteBuffer frames = EMPTY;

    private int heldBytes;
    private int unsentBuffers;
    private boolean stopped;

    ResponseCoalescer(Http2Output output, Http2Stream stream, MemoryBudget.Connection memory, Runnable onReady) {
        this.output = output;
        this.stream = stream;
        this.memory = memory;
        this.account = memory.openAccount();
        this.onReady = onReady;
    }

    boolean isReady() {
        return heldBytes < READY_BYTES && !stopped;
    }

    /** Sends and closes a message of known length. */
    void send(InputStream message) {
        try (message) {
            if (stopped || memory.isClosed()) {
                return;
            }
            if (frames.position() == 0) {
                charge(ClientConnection.WRITE_OVERHEAD_BYTES);
                output.execute(this::write); // after the task in which gRPC writes the headers
            }
            int bytes = message.available();
            ensureRoom(RequestReader.PREFIX_BYTES + bytes);
            frames.put((byte) 0).putInt(bytes);
            frames.position(frames.position() + message.readNBytes(frames.array(), frames.position(), bytes));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void ensureRoom(int bytes) {
        if (frames.remaining() < bytes) {
            int growth = Math.max(bytes, frames.capacity());
            charge(growth);
            frames = ByteBuffer.allocate(frames.capacity() + growth).put(frames.array(), 0, frames.position());
        }
    }

    private void charge(int bytes) {
        heldBytes += bytes;
        account.charge(bytes);
    }

    private void write() {
        ByteBuffer data = frames.flip();
        frames = EMPTY;
        if (unsentBuffers++ == 0) {
            account.resetStallTimer(true);
        }
        output.write(stream, Unpooled.wrappedBuffer(data))
                .addListener(done -> onWritten(data.capacity() + ClientConnection.WRITE_OVERHEAD_BYTES));
        output.flush();
    }

    private void onWritten(int bytes) {
        boolean wasReady = isReady();
        heldBytes -= bytes;
        account.release(bytes);
        account.resetStallTimer(--unsentBuffers > 0);
        closeIfDone();
        if (!wasReady && isReady()) {
            onReady.run();
        }
    }

    /** Drops later messages. */
    void stop() {
        stopped = true;
        closeIfDone();
    }

    private void closeIfDone() {
        if (stopped && heldBytes == 0) {
            account.close();
        }
    }
}
