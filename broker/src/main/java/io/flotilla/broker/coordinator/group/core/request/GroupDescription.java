package io.flotilla.broker.coordinator.group.core.request;

import java.util.List;
import java.util.Optional;

/**
 * The result of describing a group.
 *
 * @param epoch increases with every change of members, subscriptions or topics that may change the target assignment
 * @param assignmentEpoch the group epoch that the target assignment was computed for
 * @param assignor the name of the assignor that computed it; empty before the first assignment
 * @param members ordered by member id
 * @param offsets ordered by topic id and partition
 * @param classic absent if its last members were native or KIP-848 consumers
 */
public record GroupDescription(
        String group,
        GroupState state,
        int epoch,
        int assignmentEpoch,
        String assignor,
        List<Member> members,
        List<FetchedOffset> offsets,
        Optional<ClassicView> classic) {
    public GroupDescription {
        members = List.copyOf(members);
        offsets = List.copyOf(offsets);
    }

    /**
     * @param host the client's address; empty while the member is disconnected
     * @param assigned the partitions that it owns, including those it is still revoking
     * @param target its target assignment
     */
    public record Member(
            String memberId,
            Optional<String> instanceId,
            Optional<String> rack,
            String clientId,
            String host,
            int memberEpoch,
            Subscription subscription,
            List<TopicPartitions> assigned,
            List<TopicPartitions> target,
            boolean connected,
            boolean classic) {
        public Member {
            assigned = List.copyOf(assigned);
            target = List.copyOf(target);
        }
    }
}
