package io.flotilla.kafka.rpc;

import io.flotilla.broker.request.network.CallMemory;
import io.flotilla.broker.request.network.SliceFileRegion;
import io.flotilla.kafka.protocol.EncodedResponse;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelFutureListener;
import io.netty.util.ReferenceCounted;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.FetchableTopicResponse;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.message.ResponseHeaderData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.ObjectSerializationCache;
import org.apache.kafka.common.record.internal.BaseRecords;
import org.jspecify.annotations.Nullable;

/**
 * One encoded response: its fields in one buffer, interleaved with the {@link NettyRecords} of a fetch, which are not
 * copied. Confined to the event loop. {@link #writeTo} releases it.
 */
final class ResponseFrame {
    /** Estimated heap for a message in the channel's queue: the slice or region, its promise and its entry. */
    private static final int MESSAGE_BYTES = 256;

    /** Netty copies a heap buffer to direct memory whole, on the event loop. */
    private static final int SLICE_BYTES = 256 << 10;

    private final List<ReferenceCounted> messages = new ArrayList<>();
    private int bufferBytes;
    private int chargedBytes;

    /** The same for all records of a response. */
    private CallMemory recordsMemory = CallMemory.UNCOUNTED;

    private ResponseFrame() {}

    /**
     * A raw SASL token without a response header, for a client that used SaslHandshake version 0. Null sends nothing.
     */
    static ResponseFrame ofToken(ByteBufAllocator allocator, byte @Nullable [] token) {
        var frame = new ResponseFrame();
        if (token == null) {
            frame.messages.add(Unpooled.EMPTY_BUFFER);
            return frame;
        }
        frame.bufferBytes = Integer.BYTES + token.length;
        frame.messages.add(
                allocator.ioBuffer(frame.bufferBytes).writeInt(token.length).writeBytes(token));
        return frame;
    }

    /** The caller still releases the records of a fetch response. */
    static ResponseFrame of(ByteBufAllocator allocator, int correlationId, ApiMessage response, short version) {
        var header = new ResponseHeaderData().setCorrelationId(correlationId);
        short headerVersion = ApiKeys.forId(response.apiKey()).responseHeaderVersion(version);
        var cache = new ObjectSerializationCache();
        int length = header.size(cache, headerVersion) + response.size(cache, version);
        var frame = new ResponseFrame();
        frame.bufferBytes = Integer.BYTES + length - storedBytes(response);
        ByteBuf fields = allocator.ioBuffer(frame.bufferBytes).writerIndex(frame.bufferBytes);
        try {
            Output output = frame.new Output(fields);
            output.writeInt(length);
            header.write(output, cache, headerVersion);
            if (response instanceof EncodedResponse encoded) {
                output.addFields();
                frame.addSlices(encoded);
            } else {
                response.write(output, cache, version);
                output.addFields();
            }
            return frame;
        } catch (RuntimeException e) {
            frame.messages.forEach(ReferenceCounted::release);
            throw e;
        } finally {
            fields.release();
        }
    }

    private void addSlices(EncodedResponse response) {
        bufferBytes += response.sizeBytes();
        for (int at = 0; at < response.sizeBytes(); at += SLICE_BYTES) {
            messages.add(Unpooled.wrappedBuffer(
                    response.body().slice(at, Math.min(SLICE_BYTES, response.sizeBytes() - at))));
        }
    }

    /** The bytes that are not copied into the buffer of the fields. */
    private static int storedBytes(ApiMessage response) {
        int bytes = response instanceof EncodedResponse encoded ? encoded.sizeBytes() : 0;
        if (response instanceof FetchResponseData fetched) {
            for (FetchableTopicResponse topic : fetched.responses()) {
                for (PartitionData partition : topic.partitions()) {
                    bytes += partition.records() instanceof NettyRecords records ? records.sizeInBytes() : 0;
                }
            }
        }
        return bytes;
    }

    private final class Output extends ByteBufferAccessor {
        private final ByteBuf fields;

        Output(ByteBuf fields) {
            super(fields.nioBuffer());
            this.fields = fields;
        }

        @Override
        public void writeRecords(BaseRecords records) {
            if (records instanceof NettyRecords stored) {
                addFields();
                chargedBytes += stored.moveTo(messages);
                recordsMemory = stored.memory();
            } else {
                super.writeRecords(records);
            }
        }

        /** Adds the fields that were written since the last call. */
        void addFields() {
            int bytes = buffer().position() - fields.readerIndex();
            if (bytes > 0) {
                messages.add(fields.readRetainedSlice(bytes));
            }
        }
    }

    /** The memory that the response holds until it is written. */
    int memoryBytes() {
        return bufferBytes + chargedBytes + (messages.size() - 1) * MESSAGE_BYTES;
    }

    /** The part of {@link #memoryBytes} that its records have charged, and that {@link #writeTo} releases. */
    int chargedBytes() {
        return chargedBytes;
    }

    /**
     * Queues the response without flushing. A failed write closes the channel, because no response can follow a partial
     * one.
     *
     * @param onProgress runs for each region or buffer that has been sent, except the first and the last
     * @param onStalled runs before the channel is closed because the unsent response holds a deleted segment, which is
     *     checked every {@link SliceFileRegion#STALL_TIMEOUT_MS}
     * @return completes when the last byte is written or dropped
     */
    ChannelFuture writeTo(Channel channel, Runnable onProgress, Runnable onStalled) {
        ChannelFuture written = channel.newSucceededFuture();
        boolean hasRegions = false;
        for (int i = 0; i < messages.size(); i++) {
            hasRegions |= messages.get(i) instanceof SliceFileRegion;
            written = channel.write(messages.get(i)).addListener(ChannelFutureListener.CLOSE_ON_FAILURE);
            if (i > 0 && i < messages.size() - 1) {
                written.addListener(done -> onProgress.run());
            }
        }
        if (chargedBytes > 0) {
            written.addListener(done -> recordsMemory.release(chargedBytes));
        }
        if (hasRegions) {
            Runnable check = () -> {
                if (holdsRemovedSegment()) {
                    onStalled.run();
                    var unused = channel.close();
                }
            };
            long periodMs = SliceFileRegion.STALL_TIMEOUT_MS;
            Future<?> timer =
                    channel.eventLoop().scheduleWithFixedDelay(check, periodMs, periodMs, TimeUnit.MILLISECONDS);
            written.addListener(done -> timer.cancel(false));
        }
        return written;
    }

    private boolean holdsRemovedSegment() {
        return messages.stream()
                .anyMatch(message -> message instanceof SliceFileRegion region && region.holdsRemovedSegment());
    }
}
