package io.flotilla.broker.request.network;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2FrameSizePolicy;
import io.netty.handler.codec.http2.Http2FrameTypes;
import io.netty.handler.codec.http2.Http2RemoteFlowController;
import java.io.IOException;
import java.io.UncheckedIOException;
import org.jspecify.annotations.Nullable;

/**
 * A file region in a stream's flow-control queue. Netty's encoder takes only buffers, so this writes each DATA frame's
 * header itself, followed by a part of the region. Confined to the event loop.
 */
final class FileRegionFrames implements Http2RemoteFlowController.FlowControlled {
    private final int streamId;
    private final SliceFileRegion region;
    private final Http2FrameSizePolicy frames;
    private final ChannelPromise promise;

    private int framedBytes;

    /** Frames that the socket has not taken, plus one while this is in the queue. */
    private int pending = 1;

    private boolean queued = true;
    private @Nullable Throwable failure;

    /** @param promise completes when no part of the region is held any longer, even after a failure */
    FileRegionFrames(int streamId, SliceFileRegion region, Http2FrameSizePolicy frames, ChannelPromise promise) {
        this.streamId = streamId;
        this.region = region;
        this.frames = frames;
        this.promise = promise;
    }

    @Override
    public int size() {
        return (int) region.count() - framedBytes;
    }

    /** The flow controller passes an exception to {@link #error}, which fails this stream only. */
    @Override
    public void write(ChannelHandlerContext context, int allowedBytes) {
        try {
            region.open();
        } catch (IOException truncated) {
            throw new UncheckedIOException(truncated.getMessage(), truncated);
        }
        for (int left = Math.min(allowedBytes, size()); left > 0; ) {
            int length = Math.min(left, frames.maxFrameSize());
            ByteBuf header = context.alloc()
                    .buffer(Http2CodecUtil.FRAME_HEADER_LENGTH)
                    .writeMedium(length)
                    .writeByte(Http2FrameTypes.DATA)
                    .writeByte(0)
                    .writeInt(streamId);
            pending++;
            var unused = context.write(header);
            context.write(region.retainedSlice(framedBytes, length)).addListener(done -> onDone(done.cause()));
            framedBytes += length;
            left -= length;
        }
    }

    @Override
    public void writeComplete() {
        dequeue(null);
    }

    @Override
    public void error(ChannelHandlerContext context, Throwable cause) {
        dequeue(cause);
    }

    @Override
    public boolean merge(ChannelHandlerContext context, Http2RemoteFlowController.FlowControlled next) {
        return false;
    }

    private void dequeue(@Nullable Throwable cause) {
        if (queued) {
            queued = false;
            region.release();
            onDone(cause);
        }
    }

    private void onDone(@Nullable Throwable cause) {
        failure = failure == null ? cause : failure;
        if (--pending > 0) {
            return;
        }
        if (failure == null) {
            promise.trySuccess();
        } else {
            promise.tryFailure(failure);
        }
    }
}
