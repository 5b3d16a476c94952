package io.flotilla.sim.rpc;

import io.flotilla.client.internal.rpc.BrokerChannels;
import io.flotilla.model.id.Endpoint;
import io.grpc.Channel;
import io.grpc.ClientInterceptor;
import io.grpc.ClientInterceptors;

/** Channels that make the Java client act as another kind of client. */
public record InterceptedChannels(BrokerChannels channels, ClientInterceptor interceptor) implements BrokerChannels {
    public static BrokerChannels kafkaProduces(BrokerChannels channels) {
        return new InterceptedChannels(channels, KafkaProduceService.REDIRECT);
    }

    public static BrokerChannels protobufFetches(BrokerChannels channels) {
        return new InterceptedChannels(channels, new ProtobufOnlyFetches());
    }

    @Override
    public Channel to(Endpoint broker) {
        return ClientInterceptors.intercept(channels.to(broker), interceptor);
    }

    @Override
    public void discardUnlessReady(Endpoint broker) {
        channels.discardUnlessReady(broker);
    }
}
