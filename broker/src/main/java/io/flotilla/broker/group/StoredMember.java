package io.flotilla.broker.group;

import io.flotilla.broker.group.classic.ClassicMember;
import io.flotilla.broker.group.classic.ConsumerProtocol;
import java.util.Optional;

/**
 * What is persisted of a member.
 *
 * @param config what it asked for
 * @param epoch 1 or more; never falls while it is a member
 * @param previousEpoch the one before, which a member that has not heard of the epoch may come back with; 0 for none
 * @param assigned what it is to hold
 * @param revoking what it held and has not given up yet; disjoint from assigned
 */
record StoredMember(MemberConfig config, int epoch, int previousEpoch, PartitionSet assigned, PartitionSet revoking) {
    /**
     * What a member asks for.
     *
     * @param assignor empty when it names none
     * @param classic whether it uses Kafka's classic protocol; see {@link MixedGroup}
     */
    record MemberConfig(
            Optional<String> instanceId,
            Optional<String> rack,
            String clientId,
            Subscription subscription,
            String assignor,
            int sessionTimeoutMs,
            int rebalanceTimeoutMs,
            boolean classic) {
        static MemberConfig of(JoinParams join, GroupSettings settings) {
            return new MemberConfig(
                    join.instanceId(),
                    join.rack(),
                    join.peer().clientId(),
                    join.subscription(),
                    join.assignor(),
                    join.sessionTimeoutMs() == 0 ? settings.sessionTimeoutMs() : join.sessionTimeoutMs(),
                    join.rebalanceTimeoutMs() == 0 ? GroupSettings.REBALANCE_TIMEOUT_MS : join.rebalanceTimeoutMs(),
                    false);
        }

        static MemberConfig of(ClassicMember member, ConsumerProtocol.Subscription sent) {
            return new MemberConfig(
                    member.instanceId(),
                    sent.rack(),
                    member.client().id(),
                    new Subscription(sent.topics(), Optional.empty()),
                    "",
                    member.sessionTimeoutMs(),
                    member.rebalanceTimeoutMs(),
                    true);
        }

        /** Whether a target made for these terms is one for the others too. */
        boolean assignsLike(MemberConfig other) {
            return subscription.equals(other.subscription)
                    && rack.equals(other.rack)
                    && assignor.equals(other.assignor)
                    && instanceId.equals(other.instanceId);
        }

        MemberConfig withSubscription(Subscription now) {
            return new MemberConfig(
                    instanceId, rack, clientId, now, assignor, sessionTimeoutMs, rebalanceTimeoutMs, classic);
        }
    }

    static StoredMember joining(MemberConfig terms, int epoch) {
        return new StoredMember(terms, epoch, 0, PartitionSet.EMPTY, PartitionSet.EMPTY);
    }

    boolean isStatic() {
        return config.instanceId().isPresent();
    }

    /** What nobody else may have. */
    PartitionSet held() {
        return assigned.plus(revoking);
    }

    StoredMember with(MemberConfig now) {
        return new StoredMember(now, epoch, previousEpoch, assigned, revoking);
    }

    StoredMember holding(PartitionSet nowAssigned, PartitionSet nowRevoking) {
        return new StoredMember(config, epoch, previousEpoch, nowAssigned, nowRevoking);
    }

    /** The member in an epoch, which is not lower than its own. */
    StoredMember inEpoch(int now) {
        return now == epoch ? this : new StoredMember(config, now, epoch, assigned, revoking);
    }
}
