package io.flotilla.quorum.command.admin;

import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.PartitionState;
import io.flotilla.model.image.TopicImage;
import io.flotilla.proto.internal.v1.BalanceLeadersCommand;
import io.flotilla.proto.internal.v1.Command;
import io.flotilla.quorum.command.decision.Decision;
import io.flotilla.quorum.command.decision.Draft;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Moves leadership back to preferred leaders, a few partitions at a time, for brokers whose imbalance exceeds the
 * threshold. Source: Kafka's leader.imbalance.per.broker.percentage.
 */
public final class BalanceLeaders {
    private BalanceLeaders() {}

    /** Returns the rebalance command for this image, or empty if no leader would move. */
    public static Optional<Command.Builder> proposal(MetadataImage image, BalanceLeadersCommand limits) {
        boolean moves = decide(image, limits) instanceof Decision.Accepted accepted
                && !accepted.records().isEmpty();
        return moves ? Optional.of(Command.newBuilder().setBalanceLeaders(limits)) : Optional.empty();
    }

    public static Decision decide(MetadataImage image, BalanceLeadersCommand limits) {
        if (image.featureLevel() < FeatureRange.OPERATIONS) {
            return Decision.nothing();
        }
        Map<Integer, Share> shares = shares(image);
        Draft draft = new Draft(image);
        int[] left = {limits.getMovesMax() - movesInProgress(image)};
        draft.changePartitions((settings, state) -> {
            int preferred = ElectLeaders.preferred(state);
            Share share = shares.get(preferred);
            if (left[0] <= 0
                    || share == null
                    || !share.exceeds(limits.getImbalancePercentMax())
                    || !movable(image, state, preferred)) {
                return Optional.empty();
            }
            left[0]--;
            return Optional.of(draft.changeOf(settings, state).planNextLeader(preferred));
        });
        return draft.accept();
    }

    static boolean movable(MetadataImage image, PartitionState state, int preferred) {
        return state.hasLeader()
                && state.leader() != preferred
                && !state.plan().movesLeader()
                && state.isr().contains(preferred)
                && image.brokers().eligible(preferred);
    }

    /** Counts the partitions whose preferred leader is one broker, and how many of them another broker leads. */
    private static final class Share {
        private int preferred;
        private int elsewhere;

        boolean exceeds(int percentMax) {
            return elsewhere * 100L > (long) percentMax * preferred;
        }
    }

    private static Map<Integer, Share> shares(MetadataImage image) {
        Map<Integer, Share> shares = new TreeMap<>();
        for (TopicImage topic : image.topics().byName().values()) {
            for (PartitionState state : topic.partitions()) {
                Share share = shares.computeIfAbsent(ElectLeaders.preferred(state), id -> new Share());
                share.preferred++;
                share.elsewhere += state.hasLeader() && state.leader() != ElectLeaders.preferred(state) ? 1 : 0;
            }
        }
        return shares;
    }

    static int movesInProgress(MetadataImage image) {
        int moves = 0;
        for (TopicImage topic : image.topics().byName().values()) {
            for (PartitionState state : topic.partitions()) {
                moves += state.plan().movesLeader() ? 1 : 0;
            }
        }
        return moves;
    }
}
