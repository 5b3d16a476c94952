package io.flotilla.broker.request.network;

import io.grpc.netty.InternalWriteBufferingAndExceptionHandlerUtils;
import io.grpc.netty.ProtocolNegotiationEvent;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Gives a new connection to gRPC or to the Kafka protocol, by its first byte. Until then it withholds the event that
 * starts gRPC's negotiation, so gRPC writes nothing.
 */
final class ProtocolSniffer extends ChannelInboundHandlerAdapter {
    private final Function<ByteBuf, Optional<ChannelHandler>> grpc;
    private final Consumer<Channel> kafka;
    private @Nullable ProtocolNegotiationEvent negotiation;

    /** @param grpc the handler for a connection with this first read; empty if it speaks Kafka's protocol */
    ProtocolSniffer(Function<ByteBuf, Optional<ChannelHandler>> grpc, Consumer<Channel> kafka) {
        this.grpc = grpc;
        this.kafka = kafka;
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext context, Object event) {
        if (event instanceof ProtocolNegotiationEvent first) {
            negotiation = first;
        } else {
            context.fireUserEventTriggered(event);
        }
    }

    /** HTTP starts with a letter. A Kafka request cannot: its length prefix would exceed 1 GiB. */
    static boolean beginsHttp(ByteBuf read) {
        return Character.isLetter(read.getByte(read.readerIndex()));
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        ByteBuf read = (ByteBuf) message;
        if (!read.isReadable()) {
            read.release();
            return;
        }
        Optional<ChannelHandler> handler = grpc.apply(read);
        if (handler.isPresent()) {
            context.channel().config().setMessageSizeEstimator(Http2Output.COUNTING_REGIONS);
            context.pipeline().addAfter(context.name(), null, handler.get());
            context.fireUserEventTriggered(negotiation);
        } else {
            kafka.accept(context.channel());
            InternalWriteBufferingAndExceptionHandlerUtils.writeBufferingAndRemove(context.channel());
        }
        context.fireChannelRead(read);
        context.pipeline().remove(this);
    }
}
