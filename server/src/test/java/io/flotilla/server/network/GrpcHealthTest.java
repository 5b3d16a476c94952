package io.flotilla.server.network;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.gateway.rpc.InProcessChannels;
import io.flotilla.proto.v1.StreamServiceGrpc;
import io.grpc.ManagedChannel;
import io.grpc.ServerServiceDefinition;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthCheckResponse.ServingStatus;
import io.grpc.health.v1.HealthGrpc;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class GrpcHealthTest {
    @ParameterizedTest
    @ValueSource(strings = {"", StreamServiceGrpc.SERVICE_NAME})
    void aHealthWatchReportsEachReadinessChange(String service) {
        AtomicBoolean ready = new AtomicBoolean();
        GrpcHealth health = new GrpcHealth(
                List.of(ServerServiceDefinition.builder(StreamServiceGrpc.SERVICE_NAME)
                        .build()),
                ready::get);
        ManagedChannel channel = InProcessChannels.open(List.of(health.definition()));
        try {
            var statuses = HealthGrpc.newBlockingStub(channel)
                    .watch(HealthCheckRequest.newBuilder().setService(service).build());
            assertThat(statuses.next().getStatus()).isEqualTo(ServingStatus.NOT_SERVING);

            ready.set(true);
            health.refresh();
            assertThat(statuses.next().getStatus()).isEqualTo(ServingStatus.SERVING);

            ready.set(false);
            health.refresh();
            assertThat(statuses.next().getStatus()).isEqualTo(ServingStatus.NOT_SERVING);
        } finally {
            channel.shutdownNow();
        }
    }
}
