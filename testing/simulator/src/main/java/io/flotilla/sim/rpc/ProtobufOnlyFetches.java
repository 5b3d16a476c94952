package io.flotilla.sim.rpc;

import io.flotilla.proto.v1.FetchRequest;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.MethodDescriptor;

/** Clears accept_kafka_encoding in a consumer's fetches, so that the broker converts Kafka-encoded batches. */
public final class ProtobufOnlyFetches implements ClientInterceptor {
    @Override
    public <Q, R> ClientCall<Q, R> interceptCall(MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
        return new SimpleForwardingClientCall<>(next.newCall(method, options)) {
            @Override
            @SuppressWarnings("unchecked") // Q is FetchRequest in that branch
            public void sendMessage(Q message) {
                super.sendMessage(
                        message instanceof FetchRequest fetch
                                ? (Q) fetch.toBuilder()
                                        .clearAcceptKafkaEncoding()
                                        .build()
                                : message);
            }
        };
    }
}
