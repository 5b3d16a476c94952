package io.flotilla.kafka.rpc;

import io.flotilla.broker.request.network.FileRegionGate;
import io.flotilla.kafka.api.KafkaSessions;
import io.flotilla.kafka.api.handler.KafkaContext;
import io.netty.channel.Channel;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.handler.timeout.IdleStateHandler;
import io.netty.util.concurrent.ImmediateEventExecutor;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/** Takes over the connections of a client listener that speak Kafka's protocol. Thread-safe. */
public final class KafkaAcceptor implements Consumer<Channel> {
    private final KafkaContext context;
    private final KafkaSessions sessions;
    private final ResponseBuffers buffers;
    private final long idleMs;
    private final long reauthMs;
    private final ChannelGroup channels = new DefaultChannelGroup(ImmediateEventExecutor.INSTANCE);
    private volatile boolean draining;

    /**
     * @param idleMs a connection without a request for this long is closed; negative for never
     * @param reauthMs the longest lifetime of a SASL session; with 0, only token expiry ends one
     */
    public KafkaAcceptor(
            KafkaContext context, KafkaSessions sessions, ResponseBuffers buffers, long idleMs, long reauthMs) {
        this.context = context;
        this.sessions = sessions;
        this.buffers = buffers;
        this.idleMs = idleMs;
        this.reauthMs = reauthMs;
    }

    /** Adds handlers at the end of the pipeline. Runs on the channel's event loop. */
    @Override
    public void accept(Channel channel) {
        if (idleMs > 0) {
            channel.pipeline().addLast(new IdleStateHandler(true, 0, 0, idleMs, TimeUnit.MILLISECONDS));
        }
        channel.pipeline().addLast(new FileRegionGate(context.data().readers()));
        channel.pipeline().addLast(new KafkaConnection(context, sessions, channel, buffers, reauthMs));
        channels.add(channel);
        if (draining) {
            var unused = channel.close();
        }
    }

    /**
     * Stops taking requests, and waits until every connection has sent its pending responses and closed.
     *
     * @return the number of connections that are still open after the timeout
     */
    public static int drain(List<KafkaAcceptor> acceptors, long timeoutMs) throws InterruptedException {
        ChannelGroup channels = new DefaultChannelGroup(ImmediateEventExecutor.INSTANCE);
        for (KafkaAcceptor acceptor : acceptors) {
            acceptor.draining = true;
            channels.addAll(acceptor.channels);
        }
        var closed = new CountDownLatch(1);
        for (Channel channel : channels) {
            KafkaConnection connection = channel.pipeline().get(KafkaConnection.class);
            if (connection != null) { // null once the channel has closed
                connection.shutDown();
            }
        }
        channels.newCloseFuture().addListener(all -> closed.countDown());
        return closed.await(timeoutMs, TimeUnit.MILLISECONDS) ? 0 : channels.size();
    }
}
