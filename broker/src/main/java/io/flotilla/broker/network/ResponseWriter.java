package io.flotilla.broker.network;

import io.flotilla.model.wire.SplicedMessage;
import io.netty.buffer.ByteBuf;
import io.netty.handler.codec.http2.Http2Stream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends the file-backed responses of one stream in chunks, reading the next chunk as the client takes earlier ones.
 * gRPC's own framer buffers a whole message at once, which costs megabytes for each client that does not read; here
 * such a client costs at most {@link MemoryBudget#responseAllowance}. Thread-safe.
 */
final class ResponseWriter {
    private static final Logger LOG = LoggerFactory.getLogger(ResponseWriter.class);
    private static final int CHUNK_BYTES_MAX = 256 << 10;

    private final ClientConnection connection;
    private final Http2Stream stream;
    private final MemoryBudget.Account account;
    private final Runnable onReady;

    /** At most one message if the service waits for {@link #isReady}. */
    private final ArrayDeque<SplicedMessage> messages = new ArrayDeque<>(1);

    /** Read from the log and not yet written to the socket. */
    private int unsentBytes;

    /** A thread is in {@link #pump} or about to be; only that thread reads or closes messages. */
    private boolean pumping;

    private boolean prefixSent;
    private boolean onReadyOwed;
    private boolean stopped;
    private @Nullable Runnable sendTrailers;

    private record Chunk(SplicedMessage message, int bytes, boolean first) {}

    /** @param onReady runs on the event loop when {@link #isReady} turns true */
    ResponseWriter(ClientConnection connection, Http2Stream stream, Runnable onReady) {
        this.connection = connection;
        this.stream = stream;
        this.account = connection.memory().openAccount();
        this.onReady = onReady;
    }

    synchronized boolean isReady() {
        boolean ready = !stopped && messages.isEmpty() && room() > 0;
        onReadyOwed |= !ready;
        return ready;
    }

    /** Sends and closes a message of known length. Reads its first chunks on the calling thread, which may block. */
    void send(SplicedMessage message) {
        synchronized (this) {
            messages.add(message);
            if (pumping) {
                return;
            }
            pumping = true;
        }
        pump();
    }

    /** Runs the action on the event loop once all messages are queued there. */
    synchronized void finish(Runnable action) {
        sendTrailers = action;
        if (!pumping) {
            endPumping();
        }
    }

    /** Drops the unsent messages. */
    synchronized void stop() {
        stopped = true;
        account.close();
        if (!pumping) {
            endPumping();
        }
    }

    private void pump() {
        try {
            for (Chunk chunk = nextChunk(); chunk != null; chunk = nextChunk()) {
                int bytes = chunk.bytes();
                connection.write(stream, read(chunk), () -> onWritten(bytes));
            }
        } catch (IOException | RuntimeException e) {
            // The length prefix may have been sent, so the stream cannot continue.
            LOG.warn("Resetting a stream of client {}: failed to read a response: {}", connection, e.getMessage());
            abort();
        }
    }

    private synchronized void abort() {
        pumping = false;
        stop();
        connection.reset(stream);
    }

    private synchronized @Nullable Chunk nextChunk() {
        SplicedMessage message = messages.peek();
        int room = room();
        if (message == null || room == 0 || stopped || connection.memory().isClosed()) {
            endPumping();
            return null;
        }
        int left = message.available() + (prefixSent ? 0 : RequestReader.PREFIX_BYTES);
        Chunk chunk = new Chunk(message, Math.min(left, room), !prefixSent);
        prefixSent = true;
        if (unsentBytes == 0) {
            account.resetStallTimer(true);
        }
        unsentBytes += chunk.bytes() + ClientConnection.WRITE_OVERHEAD_BYTES;
        account.charge((long) chunk.bytes() + ClientConnection.WRITE_OVERHEAD_BYTES);
        return chunk;
    }

    /** The largest chunk that may be read now; never 0 when nothing is unsent. */
    private int room() {
        int allowance = connection.transport().budget().responseAllowance();
        int chunk = Math.min(CHUNK_BYTES_MAX, Integer.highestOneBit(allowance));
        return unsentBytes + chunk <= allowance ? chunk : 0;
    }

    private ByteBuf read(Chunk chunk) throws IOException {
        SplicedMessage message = chunk.message();
        ByteBuf buffer = connection.allocate(chunk.bytes());
        try {
            if (chunk.first()) {
                buffer.writeByte(0).writeInt(message.available());
            }
            ByteBuffer target = buffer.nioBuffer(buffer.writerIndex(), buffer.writableBytes());
            while (target.hasRemaining()) {
                message.read(target);
            }
            buffer.writerIndex(chunk.bytes());
            if (message.available() == 0) {
                removeMessage();
            }
            return buffer.retain();
        } finally {
            buffer.release();
        }
    }

    private synchronized void removeMessage() {
        prefixSent = false;
        messages.remove().close();
    }

    private void endPumping() {
        pumping = false;
        while (stopped && !messages.isEmpty()) {
            removeMessage();
        }
        if (!stopped && messages.isEmpty() && sendTrailers != null) {
            connection.execute(sendTrailers);
            sendTrailers = null;
        }
    }

    private void onWritten(int bytes) {
        synchronized (this) {
            unsentBytes -= bytes + ClientConnection.WRITE_OVERHEAD_BYTES;
            account.release((long) bytes + ClientConnection.WRITE_OVERHEAD_BYTES);
            account.resetStallTimer(unsentBytes > 0);
            if (!pumping && !messages.isEmpty() && room() > 0) {
                resumePumping();
            }
            if (!onReadyOwed || !isReady()) {
                return;
            }
            onReadyOwed = false;
        }
        onReady.run();
    }

    private void resumePumping() {
        pumping = true;
        try {
            connection.transport().readers().execute(this::pump);
        } catch (RejectedExecutionException shuttingDown) {
            abort();
        }
    }
}
