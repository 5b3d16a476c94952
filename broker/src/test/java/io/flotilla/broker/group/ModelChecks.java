package io.flotilla.broker.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.group.Decision.Accepted;
import io.flotilla.broker.group.Decision.Rejected;
import io.flotilla.broker.group.Decision.Result;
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
    private record Place(String group, PartitionId partition) implements Comparable<Place> {
        @Override
        public int compareTo(Place other) {
            int groups = group.compareTo(other.group);
            return groups != 0 ? groups : partition.compareTo(other.partition);
        }
    }

    private final ModelWorld world;
    private final Map<Place, Long> acknowledged = new TreeMap<>();
    /** By group: offsets up to this value may have been deleted with the group. */
    private final Map<String, Long> erased = new TreeMap<>();

    private final Map<String, Integer> epochs = new TreeMap<>();
    private final Map<ModelMember, Integer> told = new IdentityHashMap<>();
    /** The committing member's epoch at the coordinator, just before the commit. */
    private int epochBefore;

    private int runs;
    int commitsAccepted;
    int commitsRefused;
    int settledGroups;

    ModelChecks(ModelWorld world) {
        this.world = world;
    }

    void run() {
        Map<String, GroupDescription> described = world.described();
        described.values().forEach(group -> {
            nothingIsHeldTwice(group);
            targetsCoverEverythingOnce(group);
            epochsRise(group);
            settledGroups += group.state() == GroupState.STABLE ? 1 : 0;
        });
        whatIsReallyHeldIsKnown(described);
        whatWasAcknowledgedIsThere();
        if (++runs % 40 == 0) {
            assertThat(Story.state(world.core.snapshot())).as("live state").isEqualTo(world.shell.replayed());
        }
    }

    /** Whether every non-empty group is stable, and its clients own exactly the subscribed partitions. */
    boolean settled() {
        Map<String, GroupDescription> described = world.described();
        for (GroupDescription group : described.values()) {
            if (!group.members().isEmpty() && group.state() != GroupState.STABLE) {
                return false;
            }
            SortedSet<PartitionId> held = new TreeSet<>();
            world.living().stream()
                    .filter(member -> member.group.equals(group.group()))
                    .forEach(member -> held.addAll(member.owned));
            if (!held.equals(wanted(group))) {
                return false;
            }
        }
        return world.living().stream().allMatch(member -> member.epoch > 0);
    }

    void told(ModelMember member, Assignment assignment) {
        int before = member.epoch == 0 && member.inbox.isEmpty() ? 0 : told.getOrDefault(member, 0);
        assertThat(assignment.memberEpoch())
                .as("epoch sent to %s", member.id)
                .isGreaterThanOrEqualTo(Math.max(1, before));
        told.put(member, assignment.memberEpoch());
    }

    void committing(OffsetCommit commit) {
        GroupDescription group = world.described().get(commit.group());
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
        boolean there = offsets(commit.group()).values().stream().anyMatch(offset -> offset == world.lastOffset);
        if (commit.memberEpoch() != epochBefore) {
            assertThat(there).as("a commit with the wrong epoch was stored").isFalse();
            commitsRefused++;
        }
    }

    void committed(OffsetCommit commit, Result<List<OffsetResult>> answer) {
        if (answer instanceof Rejected) {
            return;
        }
        List<OffsetResult> results = ((Accepted<List<OffsetResult>>) answer).value();
        for (int index = 0; index < results.size(); index++) {
            OffsetCommit.Entry entry = commit.offsets().get(index);
            long offset = entry.offset().getAsLong();
            if (results.get(index).error().isEmpty() && offset > erased.getOrDefault(commit.group(), 0L)) {
                acknowledged.merge(
                        new Place(
                                commit.group(),
                                new PartitionId(entry.topic().id().orElseThrow(), entry.partition())),
                        offset,
                        Long::max);
                commitsAccepted++;
            }
        }
    }

    void erased(String group) {
        erased.put(group, world.lastOffset);
        acknowledged.keySet().removeIf(place -> place.group().equals(group));
        epochs.keySet().removeIf(member -> member.startsWith(group + " "));
    }

    /** A failover may lose uncommitted epochs, which no member has received. */
    void failedOver() {
        epochs.clear();
    }

    private void nothingIsHeldTwice(GroupDescription group) {
        SortedSet<PartitionId> seen = new TreeSet<>();
        for (GroupDescription.Member member : group.members()) {
            for (PartitionId partition : partitions(member.assigned())) {
                assertThat(seen.add(partition))
                        .as("%s has one owner in %s", partition, group.group())
                        .isTrue();
            }
        }
    }

    private void targetsCoverEverythingOnce(GroupDescription group) {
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
        assertThat(targets).as("targets of %s", group.group()).isEqualTo(wanted(group));
    }

    private void epochsRise(GroupDescription group) {
        for (GroupDescription.Member member : group.members()) {
            String key = group.group() + " " + member.memberId();
            assertThat(member.memberEpoch()).as(key).isGreaterThanOrEqualTo(epochs.getOrDefault(key, 1));
            epochs.put(key, member.memberEpoch());
        }
    }

    /** Every partition that a client owns is assigned to it at the coordinator, so no other member can get it. */
    private void whatIsReallyHeldIsKnown(Map<String, GroupDescription> described) {
        for (ModelMember client : world.members) {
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

    private void whatWasAcknowledgedIsThere() {
        acknowledged
                .keySet()
                .removeIf(place -> !world.topics.view().has(place.partition().topic()));
        Map<String, Map<PartitionId, Long>> there = new TreeMap<>();
        ModelWorld.GROUPS.forEach(group -> there.put(group, offsets(group)));
        acknowledged.forEach(
                (place, offset) -> assertThat(there.get(place.group()).getOrDefault(place.partition(), -1L))
                        .as("the offset of %s", place)
                        .isGreaterThanOrEqualTo(offset));
    }

    private Map<PartitionId, Long> offsets(String group) {
        Map<PartitionId, Long> offsets = new TreeMap<>();
        ((Accepted<List<FetchedOffset>>)
                        world.core.fetchOffsets(group, List.of()).result())
                .value()
                .forEach(fetched -> offsets.put(new PartitionId(fetched.id(), fetched.partition()), fetched.offset()));
        return offsets;
    }

    private SortedSet<PartitionId> wanted(GroupDescription group) {
        SortedSet<PartitionId> wanted = new TreeSet<>();
        for (GroupDescription.Member member : group.members()) {
            for (String name : world.topics.names()) {
                Subscription subscription = member.subscription();
                if (subscription.topics().contains(name)
                        || subscription.regex().filter(name::matches).isPresent()) {
                    TopicImage topic = world.topics.named(name).orElseThrow();
                    for (int number = 0; number < topic.partitions().size(); number++) {
                        wanted.add(new PartitionId(topic.id(), number));
                    }
                }
            }
        }
        return wanted;
    }

    private SortedSet<PartitionId> existing(SortedSet<PartitionId> partitions) {
        SortedSet<PartitionId> existing = new TreeSet<>(partitions);
        existing.removeIf(partition -> !world.topics.view().has(partition.topic()));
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
