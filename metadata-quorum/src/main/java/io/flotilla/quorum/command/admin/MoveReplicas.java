package io.flotilla.quorum.command.admin;

import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.PartitionState;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.wire.Ids;
import io.flotilla.proto.internal.v1.MoveReplicasCommand;
import io.flotilla.proto.internal.v1.ReplicaMove;
import io.flotilla.quorum.command.decision.BrokerMark;
import io.flotilla.quorum.command.decision.Decision;
import io.flotilla.quorum.command.decision.Draft;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Starts the reassignments that an {@link AutoBalancer} has planned. The plan is older than the image, so each move is
 * a compare-and-set, which cannot overwrite an operator's reassignment.
 */
public final class MoveReplicas {
    private MoveReplicas() {}

    public static Decision decide(MetadataImage image, MoveReplicasCommand command) {
        if (image.featureLevel() < FeatureRange.BROKER_REMOVAL) {
            return Decision.nothing();
        }
        Draft draft = new Draft(image);
        PartitionLimit limit = new PartitionLimit(image);
        for (ReplicaMove move : command.getMovesList()) {
            PartitionState state = ifPossible(draft.image(), move).orElse(null);
            if (state == null) {
                continue;
            }
            TopicImage topic =
                    draft.image().topics().withId(Ids.topic(move.getTopicId())).orElseThrow();
            List<Integer> adding = move.getTargetList().stream()
                    .filter(id -> state.replica(id).isEmpty())
                    .toList();
            if (limit.reserve(topic.name(), List.of(adding)).isEmpty()) {
                draft.apply(
                        topic,
                        move.getPartition(),
                        draft.changeOf(topic.settings(), state).reassigns(move.getTargetList(), draft.nextRevision()));
                move.getAbsentList().stream()
                        .filter(id -> image.brokers().broker(id).isPresent())
                        .forEach(id -> BrokerMark.JOINED.set(draft, id, draft.nextRevision()));
            }
        }
        for (BrokerMark mark : List.of(BrokerMark.JOINED, BrokerMark.DRAINING, BrokerMark.REQUESTED)) {
            mark.all(image).forEach((id, revision) -> {
                if (revision <= command.getCompletedRevision() && isServed(image, mark, id)) {
                    mark.clear(draft, id);
                }
            });
        }
        return draft.accept();
    }

    private static boolean isServed(MetadataImage image, BrokerMark mark, int broker) {
        return switch (mark) {
            case JOINED -> image.brokers().eligible(broker);
            case DRAINING -> !AutoBalancer.hasReplicas(image, Set.of(broker));
            default -> true;
        };
    }

    /** The partition, if it has a leader and the planned assignment, and its new brokers can get replicas. */
    static Optional<PartitionState> ifPossible(MetadataImage image, ReplicaMove move) {
        return partition(image, move)
                .filter(state -> state.hasLeader() && state.targetReplicas().equals(move.getPlannedFromList()))
                .filter(state -> move.getTargetList().stream()
                        .allMatch(id -> move.getPlannedFromList().contains(id)
                                || (image.brokers().eligible(id)
                                        && !image.brokerConfigs().cordons(id))));
    }

    static Optional<PartitionState> partition(MetadataImage image, ReplicaMove move) {
        return image.topics().partition(new PartitionId(Ids.topic(move.getTopicId()), move.getPartition()));
    }
}
