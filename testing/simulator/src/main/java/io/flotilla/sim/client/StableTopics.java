package io.flotilla.sim.client;

import io.flotilla.client.internal.routing.PartitionName;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.TopicImage;
import io.flotilla.sim.check.ClusterView;
import io.flotilla.sim.check.PartitionHistory;
import java.util.List;
import java.util.Optional;
import java.util.function.IntFunction;

/**
 * Maps topic names to IDs, to check clients that use the StreamService gRPC stub. That API exposes no topic IDs, so a
 * response can be attributed to a partition only until the operator starts to recreate its topic.
 */
public record StableTopics(ClusterView cluster, Operator operator) {
    public Optional<PartitionId> id(PartitionName name) {
        return cluster.controller()
                .image()
                .topics()
                .named(name.topic())
                .filter(this::isStable)
                .map(topic -> new PartitionId(topic.id(), name.partition()));
    }

    public boolean contains(PartitionId partition) {
        return cluster.controller()
                .image()
                .topics()
                .withId(partition.topic())
                .filter(this::isStable)
                .isPresent();
    }

    private boolean isStable(TopicImage topic) {
        return operator.recreated(topic.name()) == 0;
    }

    /** Maps partition numbers to ids; empty if the topic was recreated or may have lost records since this call. */
    public IntFunction<Optional<PartitionId>> intactFromNow(String topic) {
        List<PartitionHistory> histories = List.copyOf(cluster.histories().all().values());
        return number -> id(new PartitionName(topic, number))
                .filter(id -> cluster.losses().mustKeep(id)
                        && histories.contains(cluster.histories().of(id)));
    }
}
