package io.flotilla.quorum.command.broker;

import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.wire.Ids;
import io.flotilla.proto.internal.v1.LeaderReplacement;
import io.flotilla.proto.internal.v1.ReplaceLeadersCommand;
import io.flotilla.quorum.command.decision.Decision;
import io.flotilla.quorum.command.decision.Draft;

/**
 * Replaces partition leaders that are alive but cannot commit writes (R21). The election is always clean, and needs no
 * help from the old leader, which leaves the ISR. A replacement that no longer applies is skipped.
 */
public final class ReplaceLeaders {
    private ReplaceLeaders() {}

    public static Decision decide(MetadataImage image, ReplaceLeadersCommand command) {
        if (image.featureLevel() < FeatureRange.LEADER_FAILOVER) {
            return Decision.reject(
                    ErrorCode.INVALID_REQUEST,
                    "replacing a live leader needs feature level " + FeatureRange.LEADER_FAILOVER);
        }
        Draft draft = new Draft(image);
        for (LeaderReplacement replacement : command.getReplacementsList()) {
            draft.image()
                    .topics()
                    .withId(Ids.topic(replacement.getTopicId()))
                    .ifPresent(topic -> replace(draft, topic, replacement));
        }
        return draft.accept();
    }

    private static void replace(Draft draft, TopicImage topic, LeaderReplacement replacement) {
        int successor = replacement.getSuccessor();
        topic.partition(replacement.getPartition())
                .filter(state -> state.hasLeader() && state.leaderEpoch() == replacement.getLeaderEpoch())
                .filter(state -> state.cleanSuccessorsOf(state.leader()).contains(successor)
                        && draft.brokers().eligible(successor))
                .map(state -> draft.changeOf(topic.settings(), state)
                        .removeFromIsr(state.leader())
                        .planNextLeader(successor))
                .ifPresent(change -> draft.apply(topic, replacement.getPartition(), change));
    }
}
