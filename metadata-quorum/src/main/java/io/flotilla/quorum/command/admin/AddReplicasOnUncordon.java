package io.flotilla.quorum.command.admin;

import io.flotilla.model.delta.MetadataRecord.TopicConfigSet;
import io.flotilla.model.image.BrokerRegistration;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.PartitionState;
import io.flotilla.model.image.TopicConfigKey;
import io.flotilla.model.image.TopicImage;
import io.flotilla.quorum.command.decision.Draft;
import io.flotilla.quorum.placement.ReplicaPlacement;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * When a broker is uncordoned, starts reassignments that raise topics created during the cordon to the default
 * replication factor. A topic keeps add.replicas.on.uncordon as long as another cordon, a running reassignment or a
 * limit prevents that for any partition.
 */
final class AddReplicasOnUncordon {
    private static final TopicConfigKey KEY = TopicConfigKey.ADD_REPLICAS_ON_UNCORDON;

    private final Draft draft;
    private final MetadataImage image;
    private final PartitionLimit limit;
    private int started;

    private AddReplicasOnUncordon(Draft draft) {
        this.draft = draft;
        this.image = draft.image();
        this.limit = new PartitionLimit(image);
    }

    static void apply(Draft draft) {
        var decision = new AddReplicasOnUncordon(draft);
        for (TopicImage topic : draft.image().topics().byName().values()) {
            if (Boolean.parseBoolean(KEY.valueIn(topic.configs()))) {
                decision.grow(topic);
            }
        }
    }

    private void grow(TopicImage topic) {
        boolean complete = !image.cordonLowersDefaultReplicationFactor();
        for (int number = 0; number < topic.partitions().size(); number++) {
            complete &= grow(topic, number);
        }
        if (complete) {
            draft.add(new TopicConfigSet(topic.id(), KEY.key(), Optional.empty()));
        }
    }

    /** Returns false if the partition stays below the default replication factor. */
    private boolean grow(TopicImage topic, int number) {
        PartitionState state = topic.partitions().get(number);
        int missing = image.defaultReplicationFactor() - state.replicationFactor();
        if (missing <= 0) {
            return true;
        }
        if (state.plan().reassigns() || started == NewTopic.PARTITIONS_PER_REQUEST_MAX) {
            return false;
        }
        // A broker that is down is used if necessary; its reassignment completes when it returns.
        List<BrokerRegistration> candidates =
                new ArrayList<>(image.replicasToAdd(state) == missing ? image.placeable() : image.uncordoned());
        List<BrokerRegistration> present = state.replicaIds().stream()
                .flatMap(id -> image.brokers().broker(id).stream())
                .toList();
        candidates.removeAll(present);
        List<Integer> added = ReplicaPlacement.extend(present, candidates, missing, number).stream()
                .map(BrokerRegistration::brokerId)
                .toList();
        if (limit.reserve(topic.name(), List.of(added)).isPresent()) {
            return false;
        }
        List<Integer> target = new ArrayList<>(state.replicaIds());
        target.addAll(added);
        draft.apply(topic, number, draft.changeOf(topic.settings(), state).reassigns(target, draft.nextRevision()));
        started++;
        return true;
    }
}
