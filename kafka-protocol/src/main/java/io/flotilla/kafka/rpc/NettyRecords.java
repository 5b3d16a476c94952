package io.flotilla.kafka.rpc;

import io.flotilla.broker.request.network.SliceFileRegion;
import io.flotilla.broker.storage.segment.LogSlice;
import io.flotilla.kafka.record.StoredRecords;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.util.ReferenceCounted;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.record.internal.BaseRecords;
import org.apache.kafka.common.record.internal.RecordsSend;
import org.jspecify.annotations.Nullable;

/** Stored records as slices of a Netty file region or buffer. Used by one thread at a time. */
final class NettyRecords implements StoredRecords {
    /** A {@link SliceFileRegion} or a {@link ByteBuf}. */
    private final ReferenceCounted source;

    private final List<Range> ranges = new ArrayList<>();
    private int sizeBytes;

    private record Range(int position, int length) {}

    private NettyRecords(ReferenceCounted source) {
        this.source = source;
    }

    static Factory factory(Channel channel) {
        return new Factory() {
            @Override
            public boolean supportsFiles() {
                return SliceFileRegion.isSupportedBy(channel);
            }

            @Override
            public @Nullable StoredRecords inFile(LogSlice slice) {
                SliceFileRegion region = SliceFileRegion.tryOpen(slice);
                return region == null ? null : new NettyRecords(region);
            }

            @Override
            public StoredRecords inBuffer(int bytes) {
                return new NettyRecords(
                        channel.alloc().directBuffer(bytes, bytes).writerIndex(bytes));
            }
        };
    }

    @Override
    public ByteBuffer buffer() {
        return ((ByteBuf) source).nioBuffer();
    }

    @Override
    public void add(int position, int length) {
        if (length > 0) {
            ranges.add(new Range(position, length));
            sizeBytes += length;
        }
    }

    boolean isInFile() {
        return source instanceof SliceFileRegion;
    }

    /** The memory that is held until the last of the {@link #retainedMessages} is released. */
    int memoryBytes() {
        return source instanceof ByteBuf buffer ? buffer.capacity() : 0;
    }

    /** Adds the messages to write to the channel. They stay valid after {@link #close}. */
    void retainedMessages(List<ReferenceCounted> messages) {
        for (Range range : ranges) {
            messages.add(
                    source instanceof SliceFileRegion file
                            ? file.retainedSlice(range.position, range.length)
                            : ((ByteBuf) source).retainedSlice(range.position, range.length));
        }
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
        source.release();
    }
}
