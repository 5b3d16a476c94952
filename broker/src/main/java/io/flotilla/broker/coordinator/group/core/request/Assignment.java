package io.flotilla.broker.coordinator.group.core.request;

import java.util.List;
import java.util.Optional;

/**
 * The partitions assigned to a member. The member first revokes those that are not listed and reports that, then starts
 * consuming the new ones.
 *
 * @param memberEpoch the epoch to send with offset commits; at least 1
 * @param topics ordered by topic id; deleted topics are omitted
 * @param heartbeatIntervalMs the maximum interval between the member's heartbeats
 * @param sessionTimeoutMs the member is removed after this long without a heartbeat
 * @param pending whether the assignment is empty only because the rebalance is incomplete; another one follows
 * @param confirmed what a KIP-848 member has reported as owned; absent unless an earlier response had these topics
 */
public record Assignment(
        int memberEpoch,
        List<TopicPartitions> topics,
        int heartbeatIntervalMs,
        int sessionTimeoutMs,
        boolean pending,
        Optional<List<TopicPartitions>> confirmed) {
    public Assignment(
            int memberEpoch,
            List<TopicPartitions> topics,
            int heartbeatIntervalMs,
            int sessionTimeoutMs,
            boolean pending) {
        this(memberEpoch, topics, heartbeatIntervalMs, sessionTimeoutMs, pending, Optional.empty());
    }

    /** Whether the member has received these topics, and owns exactly them. */
    public boolean isConfirmed() {
        return confirmed.filter(topics::equals).isPresent();
    }

    public Assignment {
        topics = List.copyOf(topics);
    }
}
