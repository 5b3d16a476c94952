package io.flotilla.client.internal.rpc;

import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.Endpoint;
import io.flotilla.proto.v1.ReceiveStreamRequest;
import io.flotilla.proto.v1.ReceiveStreamResponse;
import io.flotilla.proto.v1.StreamServiceGrpc;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Function;

/** One ReceiveStream call. The loop calls it, and runs its callbacks; none runs after {@link #close} or the end. */
public final class GrpcQueueStream {
    private final BidiCall<ReceiveStreamRequest, ReceiveStreamResponse, ReceiveStreamResponse> call;

    /** @param onEnded gets an error even if the stream has ended normally */
    public GrpcQueueStream(
            BrokerChannels channels,
            Endpoint broker,
            Executor loop,
            Consumer<ReceiveStreamResponse> onResponse,
            Consumer<FlotillaError> onEnded) {
        this.call = BidiCall.open(
                new BidiCall.Target(channels, broker, loop),
                StreamServiceGrpc.getReceiveStreamMethod(),
                Function.identity(),
                new BidiCall.Receiver<>() {
                    @Override
                    public void received(ReceiveStreamResponse response) {
                        onResponse.accept(response);
                    }

                    @Override
                    public void broken(FlotillaError error) {
                        onEnded.accept(error);
                    }
                });
    }

    public void send(ReceiveStreamRequest request) {
        call.send(request);
    }

    public void halfClose() {
        call.halfClose();
    }

    public void close() {
        call.close();
    }
}
