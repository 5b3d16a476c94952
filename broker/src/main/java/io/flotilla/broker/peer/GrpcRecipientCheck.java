package io.flotilla.broker.peer;

import io.flotilla.model.image.BrokerRegistration;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.proto.internal.v1.ProbeServiceGrpc;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Rejects calls that were dialled to another live broker, whose former IP address this node may have. The status has no
 * details, so the caller's {@link GrpcChannels} resolves the name again. Probes pass: their callers compare identities.
 *
 * @param endpoint "host:port" that this node advertises for its internal listener
 * @param image empty while the metadata may predate this process
 */
public record GrpcRecipientCheck(int nodeId, String endpoint, Supplier<Optional<MetadataImage>> image)
        implements ServerInterceptor {
    @Override
    public <Q, R> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
        String dialled = String.valueOf(call.getAuthority());
        if (dialled.equals(endpoint)
                || ProbeServiceGrpc.SERVICE_NAME.equals(
                        call.getMethodDescriptor().getServiceName())
                || !isAnotherBroker(dialled)) {
            return next.startCall(call, headers);
        }
        call.close(Status.UNAVAILABLE.withDescription("a call to " + dialled + " reached " + endpoint), new Metadata());
        return new ServerCall.Listener<>() {};
    }

    private boolean isAnotherBroker(String dialled) {
        return image.get().orElse(MetadataImage.EMPTY).brokers().all().stream()
                .filter(broker -> broker.brokerId() != nodeId && !broker.fenced())
                .flatMap(broker -> broker.listener(BrokerRegistration.INTERNAL_LISTENER).stream())
                .anyMatch(other -> other.toString().equals(dialled));
    }
}
