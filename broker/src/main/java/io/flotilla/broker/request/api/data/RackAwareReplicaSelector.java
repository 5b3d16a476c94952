package io.flotilla.broker.request.api.data;

import io.flotilla.broker.replication.partition.request.FetchParams;
import io.flotilla.broker.request.api.metadata.IsolationDetector;
import io.flotilla.model.id.ClientListener;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.BrokerRegistration;
import io.flotilla.model.image.CleanupPolicy;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.PartitionState;
import io.flotilla.model.image.TopicConfigKey;
import io.flotilla.model.image.TopicImage;
import java.util.List;
import java.util.OptionalInt;

/**
 * Keeps a consumer on an in-sync replica in its own rack. A broker that does not hear the controller cannot know the
 * ISR, so it neither redirects consumers nor serves them as a follower. Thread-safe.
 *
 * @param redirects whether this broker redirects consumers as a leader. It serves them as a follower regardless,
 *     because their leader may be configured differently.
 */
public record RackAwareReplicaSelector(boolean redirects, IsolationDetector isolation) implements ReplicaSelector {
    @Override
    public int select(MetadataImage image, PartitionId partition, String clientRack, ClientListener listener) {
        PartitionState state = image.topics().partition(partition).orElse(null);
        if (state == null || isolation.isControllerSilent()) {
            return FetchParams.LEADER;
        }
        int self = isolation.brokerId();
        if (state.leader() != self) {
            return state.isr().contains(self) && isInRack(image, self, clientRack)
                    ? FetchParams.LOCAL_REPLICA
                    : FetchParams.LEADER;
        }
        // Below this level, a follower may run a version that rejects consumers.
        if (!redirects || image.featureLevel() < FeatureRange.BROKER_REMOVAL || isInRack(image, self, clientRack)) {
            return FetchParams.LEADER;
        }
        List<Integer> candidates = state.isr().stream()
                .filter(id -> isInRack(image, id, clientRack) && isolation.hearsFollower(id))
                .filter(id -> image.brokers()
                        .broker(id)
                        .flatMap(broker -> broker.clientEndpoint(listener))
                        .isPresent())
                .toList();
        return candidates.isEmpty() ? FetchParams.LEADER : candidates.get(partition.partition() % candidates.size());
    }

    /** Not for a compacted topic: the follower may have removed the tombstone of a record that the leader returned. */
    @Override
    public OptionalInt ownFollower(MetadataImage image, PartitionId partition) {
        int self = isolation.brokerId();
        PartitionState state = image.topics().partition(partition).orElse(null);
        boolean serves = redirects
                && state != null
                && state.leader() != self
                && state.isr().contains(self)
                && !isolation.isControllerSilent()
                && !isCompacted(
                        image.topics().withId(partition.topic()).orElseThrow().onBroker(image, self));
        return serves ? OptionalInt.of(self) : OptionalInt.empty();
    }

    private static boolean isCompacted(TopicImage topic) {
        String policy = TopicConfigKey.CLEANUP_POLICY.valueIn(topic.effectiveConfigs());
        return CleanupPolicy.ofConfigValue(policy)
                .filter(CleanupPolicy::compacts)
                .isPresent();
    }

    private static boolean isInRack(MetadataImage image, int brokerId, String rack) {
        return image.brokers()
                .broker(brokerId)
                .flatMap(BrokerRegistration::rack)
                .filter(rack::equals)
                .isPresent();
    }
}
