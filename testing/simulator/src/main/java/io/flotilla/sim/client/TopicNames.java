package io.flotilla.sim.client;

import io.flotilla.client.internal.routing.ClusterView;
import io.flotilla.client.internal.routing.PartitionName;
import io.flotilla.client.internal.routing.PartitionView;
import io.flotilla.client.internal.routing.TopicView;
import io.flotilla.model.id.PartitionId;
import java.util.Optional;

/** Resolves topic names to ids with the metadata of a client's last loop iteration. A recreated topic has a new id. */
final class TopicNames {
    private ClusterView view = ClusterView.EMPTY;

    void update(ClusterView now) {
        view = now;
    }

    Optional<PartitionId> id(PartitionName name) {
        return Optional.ofNullable(view.topic(name.topic()))
                .map(TopicView::id)
                .map(id -> new PartitionId(id, name.partition()));
    }

    /** The leader as known to the client, or -1. */
    int leader(PartitionName name) {
        return id(name).map(id -> view.partition(id.topic(), id.partition()))
                .map(PartitionView::leader)
                .orElse(-1);
    }
}
