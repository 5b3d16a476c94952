package io.flotilla.broker.request.rpc;

import io.flotilla.model.record.BatchLayout;
import io.grpc.Codec;
import io.grpc.DecompressorRegistry;
import io.grpc.ServerServiceDefinition;
import io.grpc.netty.NettyServerBuilder;
import io.netty.channel.ChannelOption;
import io.netty.channel.WriteBufferWaterMark;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** Options for a broker's gRPC listeners. */
public final class ListenerOptions {
    /** The inbound message size limit: a batch plus its surrounding fields. */
    public static final int MESSAGE_BYTES_MAX = BatchLayout.BASE_ENTRY_BYTES + (64 << 10);

    /** The same between brokers, which take every batch that another has accepted. */
    static final int PEER_MESSAGE_BYTES_MAX = BatchLayout.MAX_ENTRY_BYTES + (64 << 10);

    /** The HTTP/2 flow control window, also for leaders' responses to followers. */
    public static final int WINDOW_BYTES = 8 << 20;

    /** On-ready threshold of streams that carry batches: keeps the connection busy between drains. */
    public static final int BATCHES_READY_BYTES = 2 << 20;

    private static final int HEADER_BYTES_MAX = 16 << 10;
    private static final int CALLS_PER_CONNECTION_MAX = 1_024;

    /** Lets a stub notice a frozen broker as soon as the controller does. A ping costs less than any request. */
    private static final int KEEPALIVE_MS_MIN = 250;

    /** Raised because Netty's HTTP/2 encoder writes only up to the high water mark at a time, by default 64 KiB. */
    private static final WriteBufferWaterMark PEER_WATER_MARK = new WriteBufferWaterMark(256 << 10, 512 << 10);

    private ListenerOptions() {}

    /** Like {@link #configure}, without a limit of streams: a peer's gateway multiplexes all its clients. */
    public static NettyServerBuilder configureInternal(
            NettyServerBuilder builder, List<ServerServiceDefinition> services) {
        return configure(builder, services)
                .withChildOption(ChannelOption.WRITE_BUFFER_WATER_MARK, PEER_WATER_MARK)
                .maxInboundMessageSize(PEER_MESSAGE_BYTES_MAX)
                .maxConcurrentCallsPerConnection(Integer.MAX_VALUE);
    }

    /**
     * Adds the services and the data path's settings. Calls run on the event loops: a service that may block must not
     * be on this listener without an executor of its own.
     */
    public static NettyServerBuilder configure(NettyServerBuilder builder, List<ServerServiceDefinition> services) {
        services.forEach(builder::addService);
        return builder.directExecutor()
                .flowControlWindow(WINDOW_BYTES)
                .maxInboundMessageSize(MESSAGE_BYTES_MAX)
                .maxInboundMetadataSize(HEADER_BYTES_MAX)
                .maxConcurrentCallsPerConnection(CALLS_PER_CONNECTION_MAX)
                .permitKeepAliveTime(KEEPALIVE_MS_MIN, TimeUnit.MILLISECONDS)
                .permitKeepAliveWithoutCalls(true)
                // gRPC would decompress on the event loop, outside the memory budget; see CompressedRequest.
                .decompressorRegistry(DecompressorRegistry.emptyInstance().with(Codec.Identity.NONE, false));
    }
}
