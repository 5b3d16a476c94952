package io.flotilla.broker.request.network;

import io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelConfig;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOption;
import io.netty.channel.ChannelPromise;
import io.netty.channel.DefaultMessageSizeEstimator;
import io.netty.channel.FileRegion;
import io.netty.channel.MessageSizeEstimator;
import io.netty.channel.WriteBufferWaterMark;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameSizePolicy;
import io.netty.handler.codec.http2.Http2Stream;
import java.util.concurrent.RejectedExecutionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Writes DATA frames to one HTTP/2 connection, bypassing gRPC's framer. Event loop only, unless stated. */
final class Http2Output {
    /** Below this size, a system call for the frame header and one for the region cost more than a copy. */
    static final int REGION_BYTES_MIN = 64 << 10;

    /**
     * Counts file regions by their size. Netty's default counts them as 0 bytes, so one stream could queue its whole
     * window ahead of other streams and pings. Must be set before a channel's first write.
     */
    static final MessageSizeEstimator COUNTING_REGIONS = () -> {
        MessageSizeEstimator.Handle others = DefaultMessageSizeEstimator.DEFAULT.newHandle();
        return message -> message instanceof FileRegion region ? (int) region.count() : others.size(message);
    };

    private static final Logger LOG = LoggerFactory.getLogger(Http2Output.class);

    /** Raised because the flow controller shortens frames to fit below the high water mark, by default 64 KiB. */
    private static final WriteBufferWaterMark REGION_WATER_MARK = new WriteBufferWaterMark(512 << 10, 1_088 << 10);

    /** Netty writes about the low mark per system call, by default 32 KiB. Pings queue behind up to the high mark. */
    private static final WriteBufferWaterMark BUFFER_WATER_MARK = new WriteBufferWaterMark(256 << 10, 512 << 10);

    private final GrpcHttp2ConnectionHandler grpc;
    private final ChannelHandlerContext context;
    private volatile boolean sendsFileRegions;

    Http2Output(GrpcHttp2ConnectionHandler grpc, ChannelHandlerContext context) {
        this.grpc = grpc;
        this.context = context;
        onSettings();
    }

    /** Called when the peer's settings have changed. */
    void onSettings() {
        sendsFileRegions =
                frameSize().maxFrameSize() >= REGION_BYTES_MIN && SliceFileRegion.isSupportedBy(context.channel());
    }

    private Http2FrameSizePolicy frameSize() {
        return grpc.encoder().configuration().frameSizePolicy();
    }

    /** Whether this many bytes of a file should be sent as a region. Any thread. */
    boolean prefersFileRegion(int bytes) {
        return sendsFileRegions && bytes >= REGION_BYTES_MIN;
    }

    /** Any thread. */
    ByteBuf allocate(int bytes) {
        return context.alloc().buffer(bytes, bytes);
    }

    /** Queues and releases the data. The result completes when the socket has it or the stream has failed. */
    ChannelFuture write(Http2Stream stream, ByteBuf data) {
        return grpc.encoder().writeData(context, stream.id(), data, 0, false, context.newPromise());
    }

    /** The same for a file region. */
    ChannelFuture write(Http2Stream stream, SliceFileRegion region) {
        ChannelPromise promise = context.newPromise();
        FileRegionFrames frames = new FileRegionFrames(stream.id(), region, frameSize(), promise);
        if (stream.state().localSideOpen() && !stream.isResetSent()) {
            context.channel().config().setWriteBufferWaterMark(REGION_WATER_MARK);
            grpc.encoder().flowController().addFlowControlled(stream, frames);
        } else {
            frames.error(context, Http2Exception.streamError(stream.id(), Http2Error.STREAM_CLOSED, "stream closed"));
        }
        return promise;
    }

    /**
     * Lets the socket take a large response in few system calls. TLS holds an encrypted copy of the queued bytes
     * outside the memory budget, so it at most doubles what the budget counts for them.
     */
    void onFramed(int bytes) {
        ChannelConfig config = context.channel().config();
        if (Math.min(bytes, BUFFER_WATER_MARK.high()) > config.getWriteBufferHighWaterMark()) {
            config.setWriteBufferWaterMark(BUFFER_WATER_MARK);
        }
    }

    void flush() {
        grpc.flush(context);
    }

    /** Any thread. */
    void reset(Http2Stream stream) {
        execute(() -> {
            if (stream.state() == Http2Stream.State.CLOSED) {
                return;
            }
            try {
                long code = Http2Error.CANCEL.code();
                grpc.decoder().frameListener().onRstStreamRead(context, stream.id(), code); // cancels gRPC's call
                var unused = grpc.resetStream(context, stream.id(), code, context.newPromise());
                flush();
            } catch (Http2Exception e) {
                grpc.onError(context, false, e);
            }
        });
    }

    /** Bypasses gRPC's graceful close, which would wait for the peer, and frees the kernel's buffers too. */
    void abort() {
        if (context.channel().isOpen()) {
            context.channel().config().setOption(ChannelOption.SO_LINGER, 0);
            var unused = context.close();
        }
    }

    /** Returns false if the listener has stopped and the task will not run. Any thread. */
    boolean execute(Runnable task) {
        try {
            context.executor().execute(task);
            return true;
        } catch (RejectedExecutionException e) {
            LOG.debug("Dropped a task for {}: the listener has stopped", this);
            return false;
        }
    }

    @Override
    public String toString() {
        return String.valueOf(context.channel().remoteAddress());
    }
}
