package io.flotilla.broker.peer;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.membership.metadata.Cluster;
import io.flotilla.model.delta.MetadataRecord.BrokerSet;
import io.flotilla.proto.internal.v1.TransactionCoordinationServiceGrpc;
import io.flotilla.proto.internal.v1.WriteMarkersRequest;
import io.grpc.ManagedChannel;
import io.grpc.inprocess.InProcessChannelBuilder;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Future;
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

    @Test
    void callToASilentBrokerFailsOnceItIsFenced() {
        try (var channels = new GrpcChannels(
                endpoint -> InProcessChannelBuilder.forName(endpoint.toString()).build())) {
            Future<?> own = unansweredCall(channels, 1);
            Future<?> fenced = unansweredCall(channels, 2);
            Future<?> other = unansweredCall(channels, 3);

            var change = Cluster.change(
                    Cluster.threeBrokers(),
                    new BrokerSet(Cluster.broker(1, 1).withFenced(true)),
                    new BrokerSet(Cluster.broker(2, 2).withFenced(true)));
            channels.abortCallsToFenced(
                    change.before().brokers(), change.after().brokers(), 1);

            assertThat(fenced)
                    .failsWithin(Duration.ofSeconds(30))
                    .withThrowableThat()
                    .withMessageContaining("UNAVAILABLE");
            assertThat(own).isNotDone();
            assertThat(other).isNotDone();
            assertThat(channels.to(Cluster.node(2)).isShutdown()).isFalse();
        }
    }

    private static Future<?> unansweredCall(GrpcChannels channels, int broker) {
        return TransactionCoordinationServiceGrpc.newFutureStub(channels.to(Cluster.node(broker)))
                .withWaitForReady()
                .writeMarkers(WriteMarkersRequest.getDefaultInstance());
    }
}
