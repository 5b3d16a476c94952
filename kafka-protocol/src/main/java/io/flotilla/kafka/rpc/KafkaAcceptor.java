package io.flotilla.kafka.rpc;

import io.flotilla.kafka.api.KafkaContext;
import io.netty.channel.Channel;
import io.netty.handler.timeout.IdleStateHandler;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/** Takes over the connections of the client listener that speak Kafka's protocol. Thread-safe. */
public final class KafkaAcceptor implements Consumer<Channel> {
    private final KafkaContext context;
    private final long idleMs;

    /** @param idleMs a connection without a request for this long is closed; negative for never */
    public KafkaAcceptor(KafkaContext context, long idleMs) {
        this.context = context;
        this.idleMs = idleMs;
    }

    /** Adds handlers at the end of the pipeline. Runs on the channel's event loop. */
    @Override
    public void accept(Channel channel) {
        if (idleMs > 0) {
            channel.pipeline().addLast(new IdleStateHandler(true, 0, 0, idleMs, TimeUnit.MILLISECONDS));
        }
        channel.pipeline().addLast(new KafkaConnection(context, channel));
    }
}
