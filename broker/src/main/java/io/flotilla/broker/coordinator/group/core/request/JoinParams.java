package io.flotilla.broker.coordinator.group.core.request;

import java.util.List;
import java.util.Optional;

/**
 * The parameters of a member that joins, or rejoins after its stream broke.
 *
 * @param group 1 to 1,024 bytes of UTF-8
 * @param memberId 1 to 32,767 bytes of UTF-8
 * @param memberEpoch 0 to join; otherwise the last epoch that the member received
 * @param instanceId makes the member static; 1 to 32,767 bytes of UTF-8
 * @param assignor empty for the default
 * @param sessionTimeoutMs 0 for the default
 * @param rebalanceTimeoutMs 0 for the default
 * @param owned the partitions it owns; deleted topics are ignored
 * @param peer the client's connection
 */
public record JoinParams(
        String group,
        String memberId,
        int memberEpoch,
        Optional<String> instanceId,
        Optional<String> rack,
        Subscription subscription,
        String assignor,
        int sessionTimeoutMs,
        int rebalanceTimeoutMs,
        List<NamedPartitions> owned,
        Peer peer) {
    public JoinParams {
        owned = List.copyOf(owned);
    }

    /**
     * The client side of a member's stream.
     *
     * @param connection an id that is unique to this stream on this broker
     * @param clientId may be empty
     * @param host the client's address
     */
    public record Peer(long connection, String clientId, String host) {}
}
