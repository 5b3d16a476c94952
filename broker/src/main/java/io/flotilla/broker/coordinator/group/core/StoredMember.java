package io.flotilla.broker.coordinator.group.core;

import io.flotilla.broker.coordinator.group.core.classic.ClassicMember;
import io.flotilla.broker.coordinator.group.core.classic.ConsumerProtocol;
import io.flotilla.broker.coordinator.group.core.request.JoinParams;
import io.flotilla.broker.coordinator.group.core.request.MemberLease;
import io.flotilla.broker.coordinator.group.core.request.Subscription;
import java.util.Optional;

/**
 * The persistent state of a member.
 *
 * @param epoch at least 1; never decreases
 * @param previousEpoch accepted from a rejoining member that missed the last epoch bump; 0 if there is none
 * @param assigned the partitions that it may consume
 * @param revoking the partitions that it has yet to revoke; disjoint from {@code assigned}
 */
record StoredMember(MemberConfig config, int epoch, int previousEpoch, PartitionSet assigned, PartitionSet revoking) {
    /**
     * The settings that a member joined with.
     *
     * @param assignor empty if the member has no preference
     * @param classic whether it uses Kafka's classic protocol; see {@link MixedGroup}
     * @param lease the latest one, if the member runs in a broker; a join does not change it
     */
    record MemberConfig(
            Optional<String> instanceId,
            Optional<String> rack,
            String clientId,
            Subscription subscription,
            String assignor,
            int sessionTimeoutMs,
            int rebalanceTimeoutMs,
            boolean classic,
            Optional<MemberLease> lease) {
        static MemberConfig of(JoinParams join, GroupSettings settings) {
            return new MemberConfig(
                    join.instanceId(),
                    join.rack(),
                    join.peer().clientId(),
                    join.subscription(),
                    join.assignor(),
                    join.sessionTimeoutMs() == 0 ? settings.sessionTimeoutMs() : join.sessionTimeoutMs(),
                    join.rebalanceTimeoutMs() == 0 ? GroupSettings.REBALANCE_TIMEOUT_MS : join.rebalanceTimeoutMs(),
                    false,
                    Optional.empty());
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
                    true,
                    Optional.empty());
        }

        /** Whether the two configs agree in everything that affects the target assignment. */
        boolean assignsLike(MemberConfig other) {
            return subscription.equals(other.subscription)
                    && rack.equals(other.rack)
                    && assignor.equals(other.assignor)
                    && instanceId.equals(other.instanceId);
        }

        MemberConfig withSessionTimeoutMs(int timeoutMs) {
            return new MemberConfig(
                    instanceId, rack, clientId, subscription, assignor, timeoutMs, rebalanceTimeoutMs, classic, lease);
        }

        MemberConfig withSubscription(Subscription now) {
            return new MemberConfig(
                    instanceId, rack, clientId, now, assignor, sessionTimeoutMs, rebalanceTimeoutMs, classic, lease);
        }

        MemberConfig withLease(Optional<MemberLease> now) {
            return new MemberConfig(
                    instanceId,
                    rack,
                    clientId,
                    subscription,
                    assignor,
                    sessionTimeoutMs,
                    rebalanceTimeoutMs,
                    classic,
                    now);
        }
    }

    static StoredMember joining(MemberConfig config, int epoch) {
        return new StoredMember(config, epoch, 0, PartitionSet.EMPTY, PartitionSet.EMPTY);
    }

    boolean isStatic() {
        return config.instanceId().isPresent();
    }

    /** The partitions that must not be assigned to another member. */
    PartitionSet held() {
        return assigned.plus(revoking);
    }

    StoredMember with(MemberConfig now) {
        return new StoredMember(now, epoch, previousEpoch, assigned, revoking);
    }

    StoredMember holding(PartitionSet nowAssigned, PartitionSet nowRevoking) {
        return new StoredMember(config, epoch, previousEpoch, nowAssigned, nowRevoking);
    }

    /** The new epoch must not be lower than the current one. */
    StoredMember inEpoch(int now) {
        return now == epoch ? this : new StoredMember(config, now, epoch, assigned, revoking);
    }
}
