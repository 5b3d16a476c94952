package io.flotilla.conformance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.proto.v1.MetadataServiceDescribeRequest;
import io.flotilla.proto.v1.MetadataServiceGrpc;
import io.flotilla.system.support.InProcessCluster;
import io.flotilla.system.support.KafkaSocket;
import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** gRPC can carry an error for a connection beyond a limit. Kafka's protocol cannot. */
class ConnectionLimitsTest {
    private static final int LIMIT = 8;

    @RegisterExtension
    static final InProcessCluster TOTAL = InProcessCluster.ofNodes(1, Map.of("max.connections", "" + LIMIT));

    @RegisterExtension
    static final InProcessCluster PER_IP = InProcessCluster.ofNodes(1, Map.of("max.connections.per.ip", "" + LIMIT));

    private final List<ManagedChannel> channels = new ArrayList<>();

    @AfterEach
    void disconnect() {
        channels.forEach(ManagedChannel::shutdownNow);
    }

    @Test
    void atMaxConnectionsAGrpcCallNamesTheLimitAndAKafkaClientWaits() throws IOException {
        for (int i = 0; i < 70; i++) { // more than may wait at once
            assertThatThrownBy(() -> exceedLimit(TOTAL)).hasMessageContaining("max.connections=8");
        }
        try (var kafka = new KafkaSocket(TOTAL.address(1))) {
            kafka.send(new ApiVersionsRequestData(), 0);
            assertThatThrownBy(() -> exceedLimit(TOTAL)).hasMessageContaining("max.connections=8");
            assertThat(kafka.hasInput()).isFalse();
            disconnect();
            assertThat(kafka.receive(ApiVersionsResponseData.class).errorCode()).isZero();
        }
    }

    @Test
    void atTheLimitOfAnAddressAGrpcCallNamesItAndAKafkaClientIsDisconnected() throws IOException {
        assertThatThrownBy(() -> exceedLimit(PER_IP)).hasMessageContaining("max.connections.per.ip=8");
        try (var kafka = new KafkaSocket(PER_IP.address(1))) {
            kafka.send(new ApiVersionsRequestData(), 0);
            assertThat(kafka.awaitClosed()).isZero();
        }
    }

    private void exceedLimit(InProcessCluster node) {
        for (int i = 0; i <= LIMIT; i++) {
            ManagedChannel channel = ManagedChannelBuilder.forTarget(node.address(1))
                    .usePlaintext()
                    .build();
            channels.add(channel);
            var unused = MetadataServiceGrpc.newBlockingStub(channel)
                    .withDeadlineAfter(20, TimeUnit.SECONDS)
                    .describe(MetadataServiceDescribeRequest.getDefaultInstance());
        }
    }
}
