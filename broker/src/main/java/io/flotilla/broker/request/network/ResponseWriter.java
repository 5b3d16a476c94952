package io.flotilla.broker.request.network;

import io.flotilla.broker.storage.segment.LogSlice;
import io.flotilla.model.wire.SplicedMessage;
import io.netty.buffer.ByteBuf;
import io.netty.handler.codec.http2.Http2Stream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends the file-backed responses of one stream in chunks, reading the next chunk as the client takes earlier ones.
 * gRPC's own framer buffers a whole message at once, which costs megabytes for each client that does not read; here
 * such a client costs at most {@link MemoryBudget#responseAllowance}. Large {@link FileBackedBytes} are not read at all
 * if the connection can send file regions. Thread-safe.
 */
final class ResponseWriter {
    /** How long a stalled stream may hold a deleted segment open. Kafka closes its connection after the same time. */
    static final long STALL_TIMEOUT_MS = 600_000;

    private static final Logger LOG = LoggerFactory.getLogger(ResponseWriter.class);
    private static final int CHUNK_BYTES_MAX = 256 << 10;

    /** File regions use no buffer memory, so a stream may queue a typical client's whole flow-control window. */
    private static final int UNSENT_REGION_BYTES_MAX = 8 << 20;

    private final ResponseWriters writers;
    private final Http2Output output;
    private final Http2Stream stream;
    private final MemoryBudget.Connection memory;
    private final MemoryBudget.Account account;
    private final Runnable onReady;

    /** At most one message if the service waits for {@link #isReady}. */
    private final ArrayDeque<Message> messages = new ArrayDeque<>(1);

    /** Read from the log and not yet written to the socket. */
    private int unsentBytes;

    /** The slices of the service's responses, oldest first. Some may have been closed. */
    private final ArrayDeque<LogSlice> slices = new ArrayDeque<>(1);

    private final ArrayDeque<SliceFileRegion> unsentRegions = new ArrayDeque<>(1);
    private long unsentRegionBytes;

    /** When the socket last took a chunk or region, or the first unsent one was queued. */
    private long progressNanos;

    /** A thread is in {@link #pump} or about to be; only that thread reads or closes messages. */
    private boolean pumping;

    private boolean prefixSent;
    private boolean onReadyOwed;
    private boolean stopped;
    private boolean resetAsStalled;
    private @Nullable Runnable sendTrailers;

    /** @param tail the end of the content, if it is sent as a file region; the message holds one reference */
    private record Message(SplicedMessage content, @Nullable SliceFileRegion tail) {
        int tailBytes() {
            return tail == null ? 0 : (int) tail.count();
        }
    }

    private record Chunk(Message message, int bytes, boolean first, boolean last) {}

    /** @param onReady runs on the event loop when {@link #isReady} turns true */
    ResponseWriter(
            ResponseWriters writers,
            Http2Output output,
            Http2Stream stream,
            MemoryBudget.Connection memory,
            Runnable onReady) {
        this.writers = writers;
        this.output = output;
        this.stream = stream;
        this.memory = memory;
        this.account = memory.openAccount();
        this.onReady = onReady;
        writers.add(this);
    }

    synchronized boolean isReady() {
        boolean ready = !stopped && messages.isEmpty() && room() > 0 && unsentRegionBytes < UNSENT_REGION_BYTES_MAX;
        onReadyOwed |= !ready;
        return ready;
    }

    /** See {@link CallControl#onSliceQueued}. */
    synchronized void onSliceQueued(LogSlice slice) {
        dropClosedSlices();
        slices.add(slice);
    }

    private void dropClosedSlices() {
        while (!slices.isEmpty() && !slices.element().isOpen()) {
            slices.remove();
        }
    }

    /** Sends and closes a message of known length. Reads its first chunks on the calling thread, which may block. */
    void send(SplicedMessage content) {
        SliceFileRegion tail =
                content.region() instanceof FileBackedBytes file && output.prefersFileRegion(file.sizeBytes())
                        ? file.tryOpenRegion()
                        : null;
        synchronized (this) {
            messages.add(new Message(content, tail));
            if (pumping) {
                return;
            }
            pumping = true;
        }
        pump();
    }

    /** Runs the action on the event loop after all messages have been handed to it. */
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
        unregisterIfDone();
    }

    /** Stays registered while regions are unsent: those in the channel's queue outlive the stream. */
    private void unregisterIfDone() {
        if (stopped && unsentRegionBytes == 0) {
            writers.remove(this);
        }
    }

    /**
     * Resets a stream that holds a deleted segment and whose client reads nothing. If a region still holds one at the
     * next call, closes the connection.
     */
    synchronized void resetIfStalled(long nowNanos) {
        long timeoutMs = unsentRegionBytes > 0 ? SliceFileRegion.STALL_TIMEOUT_MS : STALL_TIMEOUT_MS;
        if (isDrained()
                || nowNanos - progressNanos < TimeUnit.MILLISECONDS.toNanos(timeoutMs)
                || !holdsRemovedSegment()) {
            return;
        }
        if (!resetAsStalled) {
            resetAsStalled = true;
            writers.warnOfStall("Resetting a stream of " + output + ": it read no response for " + timeoutMs
                    + " ms, and keeps a deleted segment open");
            reset();
        } else if (unsentRegionBytes > 0) {
            output.execute(output::abort);
        }
    }

    private boolean holdsRemovedSegment() {
        return slices.stream().anyMatch(LogSlice::holdsRemovedSegment)
                || unsentRegions.stream().anyMatch(SliceFileRegion::holdsRemovedSegment);
    }

    private boolean isDrained() {
        return unsentBytes == 0 && unsentRegionBytes == 0;
    }

    private void pump() {
        try {
            for (Chunk chunk = nextChunk(); chunk != null; chunk = nextChunk()) {
                ByteBuf data = read(chunk);
                write(data, chunk.last() ? removeSentMessage() : null);
            }
        } catch (IOException | RuntimeException e) {
            // The length prefix may have been sent, so the stream cannot continue.
            LOG.warn("Resetting a stream of {}: failed to read a response: {}", output, e.getMessage());
            abortPumping();
        }
    }

    private void write(ByteBuf data, @Nullable SliceFileRegion tail) {
        int bytes = data.readableBytes();
        boolean queued = output.execute(() -> {
            output.write(stream, data).addListener(done -> onWritten(bytes));
            if (tail != null) {
                output.write(stream, tail).addListener(done -> onRegionWritten(tail, done.isSuccess()));
            }
            output.flush();
        });
        if (!queued) {
            data.release();
            if (tail != null) {
                tail.release();
            }
        }
    }

    private synchronized void abortPumping() {
        pumping = false;
        reset();
    }

    private void reset() {
        stop();
        output.reset(stream);
    }

    private synchronized @Nullable Chunk nextChunk() {
        Message message = messages.peek();
        int room = room();
        if (message == null || room == 0 || stopped || memory.isClosed()) {
            endPumping();
            return null;
        }
        int left = message.content().available() - message.tailBytes() + (prefixSent ? 0 : RequestReader.PREFIX_BYTES);
        Chunk chunk = new Chunk(message, Math.min(left, room), !prefixSent, left <= room);
        prefixSent = true;
        if (isDrained()) {
            progressNanos = writers.nowNanos();
        }
        if (unsentBytes == 0) {
            account.resetStallTimer(true);
        }
        unsentBytes += chunk.bytes() + ClientConnection.WRITE_OVERHEAD_BYTES;
        account.charge((long) chunk.bytes() + ClientConnection.WRITE_OVERHEAD_BYTES);
        return chunk;
    }

    /** The largest chunk that may be read now; never 0 when nothing is unsent. */
    private int room() {
        int allowance = writers.budget().responseAllowance();
        int chunk = Math.min(CHUNK_BYTES_MAX, Integer.highestOneBit(allowance));
        return unsentBytes + chunk <= allowance ? chunk : 0;
    }

    private ByteBuf read(Chunk chunk) throws IOException {
        SplicedMessage message = chunk.message().content();
        ByteBuf buffer = output.allocate(chunk.bytes());
        try {
            if (chunk.first()) {
                buffer.writeByte(0).writeInt(message.available());
            }
            ByteBuffer target = buffer.nioBuffer(buffer.writerIndex(), buffer.writableBytes());
            while (target.hasRemaining()) {
                message.read(target);
            }
            buffer.writerIndex(chunk.bytes());
            return buffer.retain();
        } finally {
            buffer.release();
        }
    }

    /** Returns the tail, which the caller sends. */
    private synchronized @Nullable SliceFileRegion removeSentMessage() {
        Message message = removeMessage();
        if (message.tail() != null) {
            unsentRegions.add(message.tail());
            unsentRegionBytes += message.tailBytes();
            writers.add(this); // the stream may have stopped since the chunk was taken
        }
        return message.tail();
    }

    private Message removeMessage() {
        prefixSent = false;
        Message message = messages.remove();
        message.content().close();
        dropClosedSlices();
        return message;
    }

    private void endPumping() {
        pumping = false;
        while (stopped && !messages.isEmpty()) {
            SliceFileRegion tail = removeMessage().tail();
            if (tail != null) {
                tail.release();
            }
        }
        if (!stopped && messages.isEmpty() && sendTrailers != null) {
            output.execute(sendTrailers);
            sendTrailers = null;
        }
    }

    private void onWritten(int bytes) {
        synchronized (this) {
            unsentBytes -= bytes + ClientConnection.WRITE_OVERHEAD_BYTES;
            account.release((long) bytes + ClientConnection.WRITE_OVERHEAD_BYTES);
        }
        onProgress();
    }

    private void onRegionWritten(SliceFileRegion region, boolean sent) {
        synchronized (this) {
            unsentRegions.remove(region);
            unsentRegionBytes -= region.count();
            if (!sent) {
                reset();
            }
            unregisterIfDone();
        }
        onProgress();
    }

    private void onProgress() {
        synchronized (this) {
            if (!resetAsStalled) {
                progressNanos = writers.nowNanos();
            }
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
            writers.readerOf(slices.peek()).execute(this::pump);
        } catch (RejectedExecutionException shuttingDown) {
            abortPumping();
        }
    }
}
