package io.flotilla.gateway.rpc;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.request.rpc.ServiceBuilder;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.time.SystemClock;
import io.flotilla.proto.v1.InitProducerRequest;
import io.flotilla.proto.v1.InitProducerResponse;
import io.flotilla.proto.v1.LogServiceGrpc;
import io.grpc.ManagedChannel;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServiceDescriptor;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class ForwardingInterceptorTest {
    private static final CallContext CALLER =
            new CallContext("Zoë", "billing", "192.0.2.7", "CLIENT", Long.MAX_VALUE, "trace");

    private final List<CallContext> seen = new ArrayList<>();

    @Test
    void theInternalListenerSeesTheOriginalCaller() {
        forward(CALLER, "INTERNAL");

        assertThat(seen)
                .containsExactly(new CallContext("Zoë", "billing", "192.0.2.7", "INTERNAL", Long.MAX_VALUE, "trace"));
    }

    @Test
    void theClientListenerIgnoresAForwardedIdentity() {
        forward(CALLER, "CLIENT");

        assertThat(seen.get(0).principal()).isEqualTo(CallContext.ANONYMOUS);
        assertThat(seen.get(0).host()).isNotEqualTo(CALLER.host());
    }

    @Test
    void aClientIdKeepsItsCharactersAndIsTruncated() {
        forward(new CallContext("a", "é\r\n" + "x".repeat(20_000), "", "CLIENT", Long.MAX_VALUE, ""), "INTERNAL");

        assertThat(seen.get(0).clientId()).isEqualTo("é\r\n" + "x".repeat(1_021));
    }

    private ServerServiceDefinition service(String listener) {
        var method = LogServiceGrpc.getInitProducerMethod();
        return new ServiceBuilder(
                        new ServiceDescriptor(LogServiceGrpc.SERVICE_NAME, method), listener, new SystemClock())
                .unary(method, (request, caller) -> {
                    seen.add(caller);
                    return CompletableFuture.completedFuture(InitProducerResponse.getDefaultInstance());
                })
                .build();
    }

    private void forward(CallContext caller, String listener) {
        ManagedChannel channel = InProcessChannels.open(List.of(service(listener)));
        try {
            LogServiceGrpc.newBlockingStub(channel)
                    .withInterceptors(new ForwardingInterceptor(caller))
                    .initProducer(InitProducerRequest.getDefaultInstance());
        } finally {
            channel.shutdownNow();
        }
    }
}
