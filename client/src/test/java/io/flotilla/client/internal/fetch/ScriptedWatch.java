package io.flotilla.client.internal.fetch;

import io.flotilla.client.internal.routing.BrokerNode;
import io.flotilla.client.internal.routing.MetadataUpdate;
import io.flotilla.client.internal.routing.MetadataUpdate.Point;
import io.flotilla.client.internal.routing.PartitionView;
import io.flotilla.client.internal.routing.TopicView;
import io.flotilla.client.internal.routing.WatchTransport;
import io.flotilla.model.id.Endpoint;
import io.flotilla.model.id.TopicId;
import java.util.Collections;
import java.util.List;
import java.util.Map;

/** The metadata watch of a cluster with one leader and one follower, driven by the test. */
final class ScriptedWatch implements WatchTransport {
    static final Endpoint BROKER = new Endpoint("one", 1);
    static final Endpoint FOLLOWER = new Endpoint("two", 2);

    private Listener listener;
    private int probes;
    private int opened;

    @Override
    public Watch open(Endpoint broker, Request request, Listener received) {
        listener = received;
        opened++;
        return () -> {};
    }

    @Override
    public void probe(Endpoint broker, long timeoutMs, ProbeListener received) {
        probes++;
        received.alive();
    }

    int opened() {
        return opened;
    }

    int probes() {
        return probes;
    }

    /** Publishes a snapshot in which the broker leads all partitions of the topic. */
    void publish(String topic, TopicId id, int partitions, int leaderEpoch) {
        PartitionView led = new PartitionView(1, leaderEpoch, leaderEpoch, List.of(1, 2), List.of(1, 2), List.of());
        listener.updated(new MetadataUpdate(
                new Point("history", 5 + leaderEpoch),
                true,
                true,
                new MetadataUpdate.Brokers(
                        List.of(new BrokerNode(1, BROKER, "", false), new BrokerNode(2, FOLLOWER, "", false)),
                        List.of()),
                new MetadataUpdate.Topics(
                        List.of(new TopicView(topic, id, Collections.nCopies(partitions, led), Map.of())), List.of())));
    }
}
