package io.flotilla.broker.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.ManagedChannel;
import io.grpc.inprocess.InProcessChannelBuilder;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class GrpcChannelsTest {
    @Test
    void channelsToFormerEndpointsAreClosed() {
        try (var channels = new GrpcChannels(
                endpoint -> InProcessChannelBuilder.forName(endpoint.toString()).build())) {
            ManagedChannel used = channels.to(Cluster.node(0));
            List<ManagedChannel> former = new ArrayList<>();
            for (int node = 1; node <= 100; node++) {
                former.add(channels.to(Cluster.node(node)));
                assertThat(channels.to(Cluster.node(0))).isSameAs(used);
            }

            assertThat(former.subList(0, 50)).allMatch(ManagedChannel::isShutdown);
            assertThat(used.isShutdown()).isFalse();
        }
    }
}
