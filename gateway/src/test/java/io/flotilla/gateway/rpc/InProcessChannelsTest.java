package io.flotilla.gateway.rpc;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.request.rpc.BatchesResponse;
import io.flotilla.broker.request.rpc.BatchesResponseMarshaller;
import io.flotilla.model.wire.RegionBytes;
import io.flotilla.proto.v1.FetchRequest;
import io.flotilla.proto.v1.FetchResponse;
import io.flotilla.proto.v1.LogServiceGrpc;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerServiceDefinition;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class InProcessChannelsTest {
    private static final MethodDescriptor<FetchRequest, BatchesResponse> FETCH =
            LogServiceGrpc.getFetchMethod().toBuilder(
                            LogServiceGrpc.getFetchMethod().getRequestMarshaller(), new BatchesResponseMarshaller())
                    .build();

    private boolean regionClosed;

    @Test
    void aResponseToACancelledFetchReleasesItsSegment() {
        List<ServerCall<FetchRequest, BatchesResponse>> calls = new ArrayList<>();
        ManagedChannel channel =
                InProcessChannels.open(List.of(ServerServiceDefinition.builder(LogServiceGrpc.SERVICE_NAME)
                        .addMethod(FETCH, (call, headers) -> {
                            call.sendHeaders(new Metadata());
                            calls.add(call);
                            return new ServerCall.Listener<>() {};
                        })
                        .build()));
        channel.newCall(LogServiceGrpc.getFetchMethod(), CallOptions.DEFAULT)
                .start(new ClientCall.Listener<>() {}, new Metadata());
        channel.shutdownNow();

        calls.get(0).sendMessage(new BatchesResponse(FetchResponse.getDefaultInstance(), new Zeros()));

        assertThat(regionClosed).isTrue();
    }

    private final class Zeros implements RegionBytes {
        @Override
        public int sizeBytes() {
            return 100;
        }

        @Override
        public int read(int position, ByteBuffer target) {
            int length = target.remaining();
            target.put(new byte[length]);
            return length;
        }

        @Override
        public void close() {
            regionClosed = true;
        }
    }
}
