package io.flotilla.quorum.command.admin;

import io.flotilla.model.image.BrokerRegistration;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.InternalTopic;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.PartitionState;
import io.flotilla.model.image.TopicImage;
import io.flotilla.proto.internal.v1.AdministrativeResult;
import io.flotilla.proto.internal.v1.GrowOffsetsTopicOperation;
import io.flotilla.proto.internal.v1.GrowOffsetsTopicResult;
import io.flotilla.quorum.command.decision.Draft;
import io.flotilla.quorum.placement.ReplicaPlacement;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Starts reassignments that raise an internal topic to the default replication factor. Like the topic's creation, it is
 * exempt from max.broker.partitions.
 */
final class GrowInternalTopic {
    private GrowInternalTopic() {}

    static Administration.Result decide(Draft draft, GrowOffsetsTopicOperation operation) {
        int started = requested(operation, draft.image().featureLevel())
                .flatMap(topic -> topic.in(draft.image()))
                .map(topic -> grow(draft, topic))
                .orElse(0);
        return new Administration.Result(
                AdministrativeResult.newBuilder()
                        .setGrowOffsetsTopic(GrowOffsetsTopicResult.newBuilder().setPartitions(started)),
                1);
    }

    /** Ignores a field below its feature level, as older voters do. */
    private static Optional<InternalTopic> requested(GrowOffsetsTopicOperation operation, int level) {
        if (!operation.getTopic().isEmpty() && level >= FeatureRange.QUEUES) {
            return InternalTopic.named(operation.getTopic(), level);
        }
        if (operation.getTransactionState() && level >= FeatureRange.TRANSACTIONS) {
            return Optional.of(InternalTopic.TRANSACTION_STATE);
        }
        return Optional.of(operation.getKv() && level >= FeatureRange.KV ? InternalTopic.KV : InternalTopic.OFFSETS);
    }

    private static int grow(Draft draft, TopicImage topic) {
        Map<Integer, Integer> preferredLeaders = new TreeMap<>();
        int started = 0;
        for (int number = 0; number < topic.partitions().size(); number++) {
            PartitionState state = topic.partitions().get(number);
            if (draft.image().replicasToAdd(state) == 0) {
                continue;
            }
            List<Integer> target = target(draft.image(), state, number);
            // Spreads the preferred leaders; otherwise the first broker would stay the only coordinator.
            int leader = Collections.min(target, Comparator.comparingInt(id -> preferredLeaders.getOrDefault(id, 0)));
            preferredLeaders.merge(leader, 1, Integer::sum);
            Collections.rotate(target, -target.indexOf(leader));
            draft.apply(topic, number, draft.changeOf(topic.settings(), state).reassigns(target, draft.nextRevision()));
            started++;
        }
        return started;
    }

    private static List<Integer> target(MetadataImage image, PartitionState state, int number) {
        List<BrokerRegistration> present = state.replicaIds().stream()
                .flatMap(id -> image.brokers().broker(id).stream())
                .toList();
        List<BrokerRegistration> candidates = new ArrayList<>(image.placeable());
        candidates.removeAll(present);
        List<Integer> target = new ArrayList<>(state.replicaIds());
        ReplicaPlacement.extend(present, candidates, image.replicasToAdd(state), number)
                .forEach(broker -> target.add(broker.brokerId()));
        return target;
    }
}
