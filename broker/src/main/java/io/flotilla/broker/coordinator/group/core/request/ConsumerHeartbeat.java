package io.flotilla.broker.coordinator.group.core.request;

import java.util.List;
import java.util.Optional;

/**
 * Kafka's ConsumerGroupHeartbeat (KIP-848): the request with which a Kafka consumer joins, acknowledges assignments and
 * leaves. An absent field means that its value is unchanged.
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
}
