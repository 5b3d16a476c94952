package io.flotilla.broker.coordinator.group.core;

import io.flotilla.broker.coordinator.group.core.classic.ClassicGroup;
import io.flotilla.broker.coordinator.group.core.classic.ConsumerProtocol;
import io.flotilla.broker.coordinator.group.core.classic.Generation;
import io.flotilla.broker.coordinator.group.core.request.GroupState;
import io.flotilla.broker.coordinator.group.core.request.Subscription;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.id.TopicId;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** The persistent state of one group, changed only by applying a {@link StateChange}. One thread. */
final class Group {
    private final String name;
    private @Nullable StoredHeader header;

    /** Set for a classic group, which has no {@link #members}. */
    private @Nullable Generation storedGeneration;

    /** The live state of a classic group, newer than the stored generation during a rebalance. Null in replay. */
    private @Nullable ClassicGroup classic;

    private final SortedMap<String, StoredMember> members = new TreeMap<>();
    private final SortedMap<String, PartitionSet> targets = new TreeMap<>();
    private final NavigableMap<PartitionId, StoredOffset> offsets = new TreeMap<>();
    /** The members that own each partition, including those still revoking it. More than one only during replay. */
    private final SortedMap<PartitionId, SortedSet<String>> owners = new TreeMap<>();

    private final PendingOffsets pending;

    /** By consumed topic, the partitions that are not new; see {@link NewPartitionOffsets}. Replaced, never changed. */
    private @Nullable SortedMap<TopicId, Integer> partitionCounts;

    /**
     * The metadata revision since which it has had stored members: 0 if it was loaded with some, and Long.MAX_VALUE
     * while it has none. Not persistent.
     */
    private long runningSinceRevision = Long.MAX_VALUE;

    Group(String name) {
        this.name = name;
        this.pending = new PendingOffsets(name);
    }

    String name() {
        return name;
    }

    @Nullable
    StoredHeader header() {
        return header;
    }

    /** 0 before the first member. */
    int epoch() {
        return header == null ? 0 : header.epoch();
    }

    int assignmentEpoch() {
        return header == null ? 0 : header.assignmentEpoch();
    }

    SortedMap<String, StoredMember> members() {
        return Collections.unmodifiableSortedMap(members);
    }

    /** The distinct subscriptions of the members. */
    List<Subscription> subscriptions() {
        return members.values().stream()
                .map(member -> member.config().subscription())
                .distinct()
                .toList();
    }

    /** The topics that the consumers of the stored classic generation subscribe to. */
    Subscription classicSubscription() {
        SortedSet<String> topics = new TreeSet<>();
        if (storedGeneration != null && storedGeneration.protocolType().equals(ConsumerProtocol.TYPE)) {
            storedGeneration
                    .members()
                    .forEach(member -> Descriptions.subscription(member).ifPresent(topics::addAll));
        }
        return new Subscription(topics, Optional.empty());
    }

    @Nullable
    SortedMap<TopicId, Integer> partitionCounts() {
        return partitionCounts;
    }

    @Nullable
    Generation storedGeneration() {
        return storedGeneration;
    }

    @Nullable
    ClassicGroup classic() {
        return classic;
    }

    void resume(ClassicGroup running) {
        classic = running;
    }

    /** Whether the group has members of any protocol, or classic clients that are about to join. */
    boolean isActive() {
        return hasMembers() || (classic != null && classic.isActive());
    }

    long runningSinceRevision() {
        return runningSinceRevision;
    }

    void updateRunningSince(long revision) {
        boolean running = hasMembers()
                || (storedGeneration != null && !storedGeneration.members().isEmpty());
        runningSinceRevision = running ? Math.min(runningSinceRevision, revision) : Long.MAX_VALUE;
    }

    int memberCount() {
        return members.size() + (classic == null ? 0 : classic.memberCount());
    }

    /** When the last member of any protocol left; Long.MIN_VALUE if it never had one. */
    long emptySinceMs() {
        return Math.max(
                header == null ? Long.MIN_VALUE : header.emptySinceMs(),
                storedGeneration == null ? Long.MIN_VALUE : storedGeneration.emptySinceMs());
    }

    /** The tombstones that delete an empty group, apart from its offsets. */
    List<StateChange> tombstones() {
        List<StateChange> tombstones = new ArrayList<>();
        if (storedGeneration != null) {
            tombstones.add(new StateChange.Classic(name, null));
        }
        if (header != null) {
            tombstones.add(new StateChange.Header(name, null));
        }
        return tombstones;
    }

    /** Whether a member has exactly its current target. */
    boolean isReconciled(String memberId) {
        StoredMember member = members.get(memberId);
        return member != null
                && member.epoch() == epoch()
                && epoch() == assignmentEpoch()
                && member.revoking().isEmpty()
                && member.assigned().equals(target(memberId));
    }

    /** Whether it is a classic group with members. */
    boolean hasClassicGeneration() {
        return classic != null && classic.memberCount() > 0;
    }

    /** Does not count the members of a classic group. */
    boolean hasMembers() {
        return !members.isEmpty();
    }

    @Nullable
    StoredMember member(String memberId) {
        return members.get(memberId);
    }

    /** The id of the static member with the instance id, or null. */
    @Nullable
    String memberOfInstance(String instanceId) {
        for (var member : members.entrySet()) {
            if (member.getValue()
                    .config()
                    .instanceId()
                    .filter(instanceId::equals)
                    .isPresent()) {
                return member.getKey();
            }
        }
        return null;
    }

    /** The target assignment by member id. Members with an empty target are omitted. */
    SortedMap<String, PartitionSet> targets() {
        return Collections.unmodifiableSortedMap(targets);
    }

    PartitionSet target(String memberId) {
        return targets.getOrDefault(memberId, PartitionSet.EMPTY);
    }

    NavigableMap<PartitionId, StoredOffset> offsets() {
        return Collections.unmodifiableNavigableMap(offsets);
    }

    SortedMap<PartitionId, StoredOffset> offsetsOf(TopicId topic) {
        return offsets().subMap(new PartitionId(topic, 0), new PartitionId(topic, Integer.MAX_VALUE));
    }

    /** Visits one offset per topic. */
    SortedSet<TopicId> topicsWithOffsets() {
        SortedSet<TopicId> topics = new TreeSet<>();
        PartitionId next = offsets.isEmpty() ? null : offsets.firstKey();
        while (next != null) {
            topics.add(next.topic());
            next = offsets.higherKey(new PartitionId(next.topic(), Integer.MAX_VALUE));
        }
        return topics;
    }

    PendingOffsets pending() {
        return pending;
    }

    boolean isOwned(PartitionId partition) {
        return owners.containsKey(partition);
    }

    /** Whether a member other than this one owns the partition. */
    boolean isOwnedByAnother(PartitionId partition, String memberId) {
        SortedSet<String> ids = owners.get(partition);
        return ids != null && !(ids.size() == 1 && ids.contains(memberId));
    }

    /** Whether every member owns exactly its target. */
    boolean isSettled() {
        return members.entrySet().stream()
                .allMatch(member -> member.getValue().revoking().isEmpty()
                        && member.getValue().assigned().equals(target(member.getKey())));
    }

    GroupState state() {
        if (classic != null) {
            return switch (classic.state()) {
                case EMPTY -> GroupState.EMPTY;
                case PREPARING_REBALANCE -> GroupState.ASSIGNING;
                case COMPLETING_REBALANCE -> GroupState.RECONCILING;
                case STABLE -> GroupState.STABLE;
            };
        }
        if (members.isEmpty()) {
            return GroupState.EMPTY;
        }
        if (epoch() != assignmentEpoch()) {
            return GroupState.ASSIGNING;
        }
        return isSettled() ? GroupState.STABLE : GroupState.RECONCILING;
    }

    /** Whether the group has no live records, and therefore does not exist. */
    boolean hasNoState() {
        return header == null
                && storedGeneration == null
                && partitionCounts == null
                && members.isEmpty()
                && targets.isEmpty()
                && offsets.isEmpty()
                && pending.isEmpty();
    }

    void apply(StateChange change) {
        if (change instanceof StateChange.Header update) {
            header = update.value();
        } else if (change instanceof StateChange.Member update) {
            apply(update);
        } else if (change instanceof StateChange.Target update) {
            put(targets, update.memberId(), update.value());
        } else if (change instanceof StateChange.Offset update) {
            put(offsets, update.partition(), update.value());
        } else if (change instanceof StateChange.Pending update) {
            pending.apply(update);
        } else if (change instanceof StateChange.PartitionCounts update) {
            partitionCounts = update.value();
        } else if (change instanceof StateChange.Classic update) {
            storedGeneration = update.value();
            classic = storedGeneration == null ? null : classic;
        }
    }

    private void apply(StateChange.Member update) {
        StoredMember before = members.get(update.memberId());
        if (before != null) {
            before.held().all().forEach(partition -> release(partition, update.memberId()));
        }
        put(members, update.memberId(), update.value());
        if (update.value() != null) {
            for (PartitionId partition : update.value().held().all()) {
                owners.computeIfAbsent(partition, none -> new TreeSet<>()).add(update.memberId());
            }
        }
    }

    private void release(PartitionId partition, String memberId) {
        owners.computeIfPresent(partition, (key, ids) -> {
            ids.remove(memberId);
            return ids.isEmpty() ? null : ids;
        });
    }

    private static <K, V> void put(SortedMap<K, V> map, K key, @Nullable V value) {
        if (value == null) {
            map.remove(key);
        } else {
            map.put(key, value);
        }
    }
}
