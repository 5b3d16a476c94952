package io.flotilla.broker.group;

import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * Kafka's ConsumerGroupHeartbeat (KIP-848): a member without a stream joins, reports and leaves with it. An absent
 * field is unchanged.
 *
 * @param memberEpoch the last one that the member received, or one of the constants
 * @param regex an empty one removes the pattern
 */
public record ConsumerHeartbeat(
        String group,
        String memberId,
        int memberEpoch,
        Options options,
        Optional<List<String>> topics,
        Optional<String> regex,
        Optional<List<NamedPartitions>> owned) {
    public static final int JOIN = 0;
    public static final int LEAVE = -1;

    /** A static member leaves, and keeps its partitions for its session timeout. */
    public static final int LEAVE_TEMPORARILY = -2;

    /** The settings that a member sends only when it joins. */
    public record Options(
            Optional<String> instanceId,
            Optional<String> rack,
            String assignor,
            int rebalanceTimeoutMs,
            String clientId,
            String host) {}

    Subscription subscription(Subscription before) {
        return new Subscription(
                topics.<SortedSet<String>>map(TreeSet::new).orElse(before.topics()),
                regex.or(before::regex).filter(pattern -> !pattern.isEmpty()));
    }

    /** The native join that is equivalent to this heartbeat. */
    JoinParams asJoin(Optional<String> instanceId, Subscription subscription, GroupSettings settings) {
        return new JoinParams(
                group,
                memberId,
                memberEpoch,
                instanceId,
                options.rack(),
                subscription,
                options.assignor(),
                settings.kafkaSessionTimeoutMs(),
                options.rebalanceTimeoutMs(),
                owned.orElse(List.of()),
                new JoinParams.Peer(Session.POLL, options.clientId(), options.host()));
    }
}
