package io.flotilla.server.network;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.gateway.rpc.InProcessChannels;
import io.grpc.ManagedChannel;
import io.grpc.reflection.v1.ServerReflectionGrpc;
import io.grpc.reflection.v1.ServerReflectionRequest;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class GrpcReflectionTest {
    @ParameterizedTest
    @ValueSource(strings = {"google.rpc.ErrorInfo", "google.rpc.RetryInfo", ServerReflectionGrpc.SERVICE_NAME})
    void reflectionResolvesErrorDetailsAndItsOwnService(String symbol) throws Exception {
        ManagedChannel channel = InProcessChannels.open(GrpcReflection.definitions());
        try {
            var call = ServerReflectionGrpc.newBlockingV2Stub(channel).serverReflectionInfo();
            call.write(ServerReflectionRequest.newBuilder()
                    .setFileContainingSymbol(symbol)
                    .build());

            assertThat(call.read().getFileDescriptorResponse().getFileDescriptorProtoList())
                    .isNotEmpty();
        } finally {
            channel.shutdownNow();
        }
    }
}
