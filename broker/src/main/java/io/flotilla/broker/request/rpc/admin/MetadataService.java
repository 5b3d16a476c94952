package io.flotilla.broker.request.rpc.admin;

import com.google.protobuf.ByteString;
import io.flotilla.broker.request.api.metadata.MetadataApi;
import io.flotilla.broker.request.api.metadata.WatchSink;
import io.flotilla.broker.request.rpc.ServiceBuilder;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.time.Clock;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.proto.v1.MetadataServiceGrpc;
import io.grpc.ServerServiceDefinition;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.ServerCalls;

/** Serves {@link MetadataApi} over gRPC. */
public final class MetadataService {
    private MetadataService() {}

    public static ServerServiceDefinition definition(MetadataApi api, String listener, Clock clock) {
        return new ServiceBuilder(MetadataServiceGrpc.getServiceDescriptor(), listener, clock)
                .unary(MetadataServiceGrpc.getDescribeQuorumMethod(), api::describeQuorum)
                .cancellable(SerializedResponses.of(MetadataServiceGrpc.getDescribeMethod()), api::describeEncoded)
                .add(
                        SerializedResponses.of(MetadataServiceGrpc.getWatchMethod()),
                        caller -> ServerCalls.asyncServerStreamingCall((request, stream) ->
                                api.watch(request, caller, new Sink((ServerCallStreamObserver<ByteString>) stream))))
                .build();
    }

    private record Sink(ServerCallStreamObserver<ByteString> stream) implements WatchSink {
        @Override
        public void setHandlers(Runnable onReady, Runnable onCancel) {
            stream.setOnReadyHandler(onReady);
            stream.setOnCancelHandler(onCancel);
        }

        @Override
        public boolean isReady() {
            return stream.isReady();
        }

        @Override
        public boolean isCancelled() {
            return stream.isCancelled();
        }

        @Override
        public void send(ByteString response) {
            stream.onNext(response);
        }

        @Override
        public void fail(FlotillaError error) {
            stream.onError(StatusErrors.toStatus(error));
        }
    }
}
