package io.flotilla.broker.coordinator.group.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.coordinator.group.core.Decision.Accepted;
import io.flotilla.broker.coordinator.group.core.Decision.Rejected;
import io.flotilla.broker.coordinator.group.core.Decision.Result;
import io.flotilla.broker.coordinator.group.core.request.Assignment;
import io.flotilla.broker.coordinator.group.core.request.FetchedOffset;
import io.flotilla.broker.coordinator.group.core.request.GroupDescription;
import io.flotilla.broker.coordinator.group.core.request.GroupState;
import io.flotilla.broker.coordinator.group.core.request.OffsetCommit;
import io.flotilla.broker.coordinator.group.core.request.OffsetResult;
import io.flotilla.broker.coordinator.group.core.request.Subscription;
import io.flotilla.broker.coordinator.group.core.request.TopicPartitions;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.TopicImage;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/** The invariants of groups (docs/design/groups.md), and the condition for convergence once faults stop. */
final class ModelChecks {
    private record OffsetKey(String group, PartitionId partition) implements Comparable<OffsetKey> {
        @Override
        public int compareTo(OffsetKey other) {
            int groups = group.compareTo(other.group);
            return groups != 0 ? groups : partition.compareTo(other.partition);
        }
    }

    private final ModelCluster cluster;
    private final Map<OffsetKey, Long> acknowledged = new TreeMap<>();
    /** By group: offsets up to this value may have been deleted with the group. */
    private final Map<String, Long> deletedUpTo = new TreeMap<>();

    private final Map<String, Integer> epochs = new TreeMap<>();
    private final Map<ModelMember, Integer> sentEpochs = new IdentityHashMap<>();
    /** The committing member's epoch at the coordinator, just before the commit. */
    private int epochBefore;

    private int runs;
    int commitsAccepted;
    int commitsRejected;
    int settledGroups;

    ModelChecks(ModelCluster cluster) {
        this.cluster = cluster;
    }

    void run() {
        Map<String, GroupDescription> described = cluster.described();
        described.values().forEach(group -> {
            checkOneOwnerPerPartition(group);
            checkTargetsCoverSubscriptions(group);
            checkEpochsNeverDecrease(group);
            settledGroups += group.state() == GroupState.STABLE ? 1 : 0;
        });
        checkOwnedPartitionsAreAssigned(described);
        checkAcknowledgedOffsetsAreStored();
        if (++runs % 40 == 0) {
            assertThat(GroupFixture.state(cluster.core.snapshot()))
                    .as("live state")
                    .isEqualTo(cluster.runtime.replayed());
        }
    }

    /** Whether every non-empty group is stable, and its clients own exactly the subscribed partitions. */
    boolean settled() {
        Map<String, GroupDescription> described = cluster.described();
        for (GroupDescription group : described.values()) {
            if (!group.members().isEmpty() && group.state() != GroupState.STABLE) {
                return false;
            }
            SortedSet<PartitionId> held = new TreeSet<>();
            cluster.running().stream()
                    .filter(member -> member.group.equals(group.group()))
                    .forEach(member -> held.addAll(member.owned));
            if (!held.equals(subscribed(group))) {
                return false;
            }
        }
        return cluster.running().stream().allMatch(member -> member.epoch > 0);
    }

    void onAssignment(ModelMember member, Assignment assignment) {
        int before = member.epoch == 0 && member.inbox.isEmpty() ? 0 : sentEpochs.getOrDefault(member, 0);
        assertThat(assignment.memberEpoch())
                .as("epoch sent to %s", member.id)
                .isGreaterThanOrEqualTo(Math.max(1, before));
        sentEpochs.put(member, assignment.memberEpoch());
    }

    void committing(OffsetCommit commit) {
        GroupDescription group = cluster.described().get(commit.group());
        epochBefore = group == null
                ? -1
                : group.members().stream()
                        .filter(member -> member.memberId().equals(commit.memberId()))
                        .mapToInt(GroupDescription.Member::memberEpoch)
                        .findFirst()
                        .orElse(-1);
    }

    /** Checks that a commit with the wrong member epoch stored nothing. */
    void decided(OffsetCommit commit) {
        boolean stored = offsets(commit.group()).values().stream().anyMatch(offset -> offset == cluster.lastOffset);
        if (commit.memberEpoch() != epochBefore) {
            assertThat(stored).as("a commit with the wrong epoch was stored").isFalse();
            commitsRejected++;
        }
    }

    void committed(OffsetCommit commit, Result<List<OffsetResult>> result) {
        if (result instanceof Rejected) {
            return;
        }
        List<OffsetResult> results = ((Accepted<List<OffsetResult>>) result).value();
        for (int index = 0; index < results.size(); index++) {
            OffsetCommit.Entry entry = commit.offsets().get(index);
            long offset = entry.offset().getAsLong();
            if (results.get(index).error().isEmpty() && offset > deletedUpTo.getOrDefault(commit.group(), 0L)) {
                acknowledged.merge(
                        new OffsetKey(
                                commit.group(),
                                new PartitionId(entry.topic().id().orElseThrow(), entry.partition())),
                        offset,
                        Long::max);
                commitsAccepted++;
            }
        }
    }

    /** By group, the partitions that exist now of the topics that it subscribes to. */
    Map<String, SortedSet<PartitionId>> subscribed(Map<String, GroupDescription> groups) {
        Map<String, SortedSet<PartitionId>> partitions = new TreeMap<>();
        groups.forEach((name, group) -> partitions.put(name, subscribed(group)));
        return partitions;
    }

    /** A partition that is created under a committed subscription has an offset from then on. */
    void onTopicsChanged(Map<String, SortedSet<PartitionId>> before, Map<String, SortedSet<PartitionId>> after) {
        after.forEach((group, partitions) -> partitions.stream()
                .filter(partition -> !before.get(group).contains(partition))
                .forEach(partition -> acknowledged.put(new OffsetKey(group, partition), 0L)));
    }

    void onDeleted(String group) {
        deletedUpTo.put(group, cluster.lastOffset);
        acknowledged.keySet().removeIf(key -> key.group().equals(group));
        epochs.keySet().removeIf(member -> member.startsWith(group + " "));
    }

    /** A failover may lose uncommitted epochs, which no member has received. */
    void failedOver() {
        epochs.clear();
    }

    private void checkOneOwnerPerPartition(GroupDescription group) {
        SortedSet<PartitionId> seen = new TreeSet<>();
        for (GroupDescription.Member member : group.members()) {
            for (PartitionId partition : partitions(member.assigned())) {
                assertThat(seen.add(partition))
                        .as("%s has one owner in %s", partition, group.group())
                        .isTrue();
            }
        }
    }

    private void checkTargetsCoverSubscriptions(GroupDescription group) {
        if (group.members().isEmpty() || group.state() == GroupState.ASSIGNING) {
            return;
        }
        SortedSet<PartitionId> targets = new TreeSet<>();
        for (GroupDescription.Member member : group.members()) {
            for (PartitionId partition : partitions(member.target())) {
                assertThat(targets.add(partition))
                        .as("%s is in one member's target in %s", partition, group.group())
                        .isTrue();
            }
        }
        assertThat(targets).as("targets of %s", group.group()).isEqualTo(subscribed(group));
    }

    private void checkEpochsNeverDecrease(GroupDescription group) {
        for (GroupDescription.Member member : group.members()) {
            String key = group.group() + " " + member.memberId();
            assertThat(member.memberEpoch()).as(key).isGreaterThanOrEqualTo(epochs.getOrDefault(key, 1));
            epochs.put(key, member.memberEpoch());
        }
    }

    /** Every partition that a client owns is assigned to it at the coordinator, so no other member can get it. */
    private void checkOwnedPartitionsAreAssigned(Map<String, GroupDescription> described) {
        for (ModelMember client : cluster.members) {
            GroupDescription group = described.get(client.group);
            if (group == null || client.owned.isEmpty()) {
                continue;
            }
            group.members().stream()
                    .filter(member -> member.memberId().equals(client.id))
                    .forEach(member -> assertThat(partitions(member.assigned()))
                            .as("the assignment of %s in %s", client.id, group.group())
                            .containsAll(existing(client.owned)));
        }
    }

    private void checkAcknowledgedOffsetsAreStored() {
        acknowledged
                .keySet()
                .removeIf(key -> !cluster.topics.view().has(key.partition().topic()));
        Map<String, Map<PartitionId, Long>> stored = new TreeMap<>();
        ModelCluster.GROUPS.forEach(group -> stored.put(group, offsets(group)));
        acknowledged.forEach((key, offset) -> assertThat(stored.get(key.group()).getOrDefault(key.partition(), -1L))
                .as("the offset of %s", key)
                .isGreaterThanOrEqualTo(offset));
    }

    private Map<PartitionId, Long> offsets(String group) {
        Map<PartitionId, Long> offsets = new TreeMap<>();
        ((Accepted<List<FetchedOffset>>)
                        cluster.core.fetchOffsets(group, List.of()).result())
                .value()
                .forEach(fetched -> offsets.put(new PartitionId(fetched.id(), fetched.partition()), fetched.offset()));
        return offsets;
    }

    private SortedSet<PartitionId> subscribed(GroupDescription group) {
        SortedSet<PartitionId> subscribed = new TreeSet<>();
        for (GroupDescription.Member member : group.members()) {
            for (String name : cluster.topics.names()) {
                Subscription subscription = member.subscription();
                if (subscription.topics().contains(name)
                        || subscription.regex().filter(name::matches).isPresent()) {
                    TopicImage topic = cluster.topics.named(name).orElseThrow();
                    for (int number = 0; number < topic.partitions().size(); number++) {
                        subscribed.add(new PartitionId(topic.id(), number));
                    }
                }
            }
        }
        return subscribed;
    }

    private SortedSet<PartitionId> existing(SortedSet<PartitionId> partitions) {
        SortedSet<PartitionId> existing = new TreeSet<>(partitions);
        existing.removeIf(partition -> !cluster.topics.view().has(partition.topic()));
        return existing;
    }

    private static SortedSet<PartitionId> partitions(List<TopicPartitions> topics) {
        SortedSet<PartitionId> partitions = new TreeSet<>();
        for (TopicPartitions topic : topics) {
            topic.partitions().forEach(number -> partitions.add(new PartitionId(topic.id(), number)));
        }
        return partitions;
    }
}
