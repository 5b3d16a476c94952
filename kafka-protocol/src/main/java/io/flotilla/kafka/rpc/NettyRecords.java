package io.flotilla.kafka.rpc;

import com.google.common.math.IntMath;
import io.flotilla.broker.request.network.CallMemory;
import io.flotilla.broker.request.network.SliceFileRegion;
import io.flotilla.broker.storage.segment.LogSlice;
import io.flotilla.kafka.record.StoredRecords;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.util.ReferenceCountUtil;
import io.netty.util.ReferenceCounted;
import java.math.RoundingMode;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.apache.kafka.common.record.internal.BaseRecords;
import org.apache.kafka.common.record.internal.RecordsSend;
import org.jspecify.annotations.Nullable;

/**
 * Stored records as Netty file regions and buffers. Each buffer is charged to the connection before it is allocated.
 * Used by one thread at a time.
 */
final class NettyRecords implements StoredRecords {
    private final Channel channel;
    private final ResponseBuffers buffers;
    private final CallMemory memory;
    private final List<ReferenceCounted> messages = new ArrayList<>();

    /** The slice that was pinned last, and its region unless that failed. */
    private @Nullable LogSlice pinned;

    private @Nullable SliceFileRegion file;

    /** Takes the next copy. Its bytes from the reader index to {@link #filled} are not yet among the messages. */
    private ByteBuf buffer = Unpooled.EMPTY_BUFFER;

    private ByteBuffer bufferView = buffer.nioBuffer();
    private int filled;
    private int sizeBytes;
    private int chargedBytes;

    NettyRecords(Channel channel, ResponseBuffers buffers, CallMemory memory) {
        this.channel = channel;
        this.buffers = buffers;
        this.memory = memory;
    }

    @Override
    public boolean tryPin(LogSlice slice) {
        if (slice != pinned) {
            ReferenceCountUtil.release(file);
            pinned = slice;
            file = SliceFileRegion.isSupportedBy(channel) ? SliceFileRegion.tryOpen(slice) : null;
        }
        return file != null;
    }

    @Override
    public void addRegion(int position, int length) {
        endCopies();
        messages.add(Objects.requireNonNull(file).retainedSlice(position, length));
        sizeBytes += length;
    }

    @Override
    public void addCopy(ByteBuffer source, int position, int length, int expectedBytes) {
        int copied = fill(source, position, length);
        if (copied < length) {
            // One charge for the batch, by which the budget recognizes a large record.
            int capacity = Math.min(
                    Math.max(length, expectedBytes) - copied,
                    IntMath.divide(length - copied, ResponseBuffers.BUFFER_BYTES, RoundingMode.UP)
                            * ResponseBuffers.BUFFER_BYTES);
            chargedBytes += capacity;
            memory.charge(capacity);
            for (; copied < length; capacity -= buffer.capacity()) {
                nextBuffer(Math.min(capacity, ResponseBuffers.BUFFER_BYTES));
                copied += fill(source, position + copied, length - copied);
            }
        }
        sizeBytes += length;
    }

    /** Returns how many of the bytes fit the current buffer. */
    private int fill(ByteBuffer source, int position, int length) {
        int bytes = Math.min(length, bufferView.limit() - filled);
        bufferView.put(filled, source, position, bytes);
        filled += bytes;
        return bytes;
    }

    private void nextBuffer(int bytes) {
        endCopies();
        ByteBuf next = buffers.allocate(channel.alloc(), bytes).writerIndex(bytes);
        buffer.release();
        buffer = next;
        bufferView = next.nioBuffer();
        filled = 0;
    }

    private void endCopies() {
        if (filled > buffer.readerIndex()) {
            messages.add(buffer.readRetainedSlice(filled - buffer.readerIndex()));
        }
    }

    @Override
    public int memoryBytes() {
        return chargedBytes;
    }

    CallMemory memory() {
        return memory;
    }

    /** Hands over the messages to write to the channel. The caller releases them, and the charge that is returned. */
    int moveTo(List<ReferenceCounted> target) {
        endCopies();
        target.addAll(messages);
        messages.clear();
        int charged = chargedBytes;
        chargedBytes = 0;
        return charged;
    }

    @Override
    public int sizeInBytes() {
        return sizeBytes;
    }

    @Override
    public RecordsSend<? extends BaseRecords> toSend() {
        throw new UnsupportedOperationException("these records are written through Netty");
    }

    @Override
    public void close() {
        messages.forEach(ReferenceCounted::release);
        ReferenceCountUtil.release(file);
        buffer.release();
        if (chargedBytes > 0) {
            memory.release(chargedBytes);
        }
    }
}
