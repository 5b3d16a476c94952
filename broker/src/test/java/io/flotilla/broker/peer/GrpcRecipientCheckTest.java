package io.flotilla.broker.peer;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.membership.metadata.Cluster;
import io.flotilla.model.id.Endpoint;
import io.flotilla.proto.internal.v1.ListLogDirsRequest;
import io.flotilla.proto.internal.v1.ReplicationServiceGrpc;
import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.StatusRuntimeException;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import java.io.IOException;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class GrpcRecipientCheckTest {
    @Test
    void onlyAChannelThatReachedAnotherBrokerIsReplaced() throws IOException {
        String name = InProcessServerBuilder.generateName();
        Server third = InProcessServerBuilder.forName(name)
                .addService(new ReplicationServiceGrpc.ReplicationServiceImplBase() {})
                .intercept(new GrpcRecipientCheck(
                        3, Cluster.node(3).toString(), () -> Optional.of(Cluster.threeBrokers())))
                .build()
                .start();
        try (var channels = new GrpcChannels(endpoint -> InProcessChannelBuilder.forName(name)
                .overrideAuthority(endpoint.toString())
                .build())) {
            assertThat(survivesACall(channels, Cluster.node(2))).isFalse();
            assertThat(survivesACall(channels, Cluster.node(3))).isTrue();
            assertThat(survivesACall(channels, new Endpoint("alias", 9093))).isTrue();
        } finally {
            third.shutdownNow();
        }
    }

    private static boolean survivesACall(GrpcChannels channels, Endpoint endpoint) {
        ManagedChannel channel = channels.to(endpoint);
        try {
            var unused = ReplicationServiceGrpc.newBlockingStub(channel)
                    .listLogDirs(ListLogDirsRequest.getDefaultInstance());
        } catch (StatusRuntimeException e) {
            channels.failed(endpoint, channel, e);
        }
        return !channel.isShutdown();
    }
}
