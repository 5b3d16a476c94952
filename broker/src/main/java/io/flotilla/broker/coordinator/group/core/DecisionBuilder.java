package io.flotilla.broker.coordinator.group.core;

import io.flotilla.broker.coordinator.group.core.Decision.Nothing;
import io.flotilla.broker.coordinator.group.core.request.MemberNotification;
import io.flotilla.model.coordinator.CoordinatorRecord;
import io.flotilla.model.error.FlotillaError;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Builds a {@link Decision}. Each added change is applied to the state immediately and becomes one of its records. */
final class DecisionBuilder {
    private final GroupContext context;
    private final Groups groups;
    private final List<CoordinatorRecord> records = new ArrayList<>();
    private final List<MemberNotification> notifications = new ArrayList<>();
    /** The groups that lost offsets or all their state, with the number of offsets. */
    private final Map<String, Integer> deletedOffsets = new TreeMap<>();

    /** The groups that may consume other topics than before this decision. */
    private final Set<String> withChangedTopics = new TreeSet<>();

    /** Null unless the decision has added a subscription. */
    private @Nullable EventTime subscribedAt;

    DecisionBuilder(GroupContext context) {
        this.context = context;
        this.groups = context.groups();
    }

    void add(StateChange change) {
        if (NewPartitionOffsets.mayChangeTopics(change, groups.named(change.group()))) {
            withChangedTopics.add(change.group());
        }
        groups.apply(change);
        records.add(GroupRecordSerde.encode(change));
        if (change instanceof StateChange.Offset offset && offset.value() == null) {
            deletedOffsets.merge(change.group(), 1, Integer::sum);
        } else if (groups.named(change.group()) == null && !(change instanceof StateChange.Pending)) {
            deletedOffsets.putIfAbsent(change.group(), 0);
        }
    }

    /** Adds a member or a classic generation that may subscribe to further topics. */
    void addSubscription(StateChange change, EventTime now) {
        subscribedAt = now;
        add(change);
    }

    /** Puts the record before all others of the decision, none of which may have the same key. */
    void addFirst(StateChange change) {
        groups.apply(change);
        records.addFirst(GroupRecordSerde.encode(change));
    }

    void addNotification(MemberNotification notification) {
        notifications.add(notification);
    }

    /** The number of records added so far. */
    int size() {
        return records.size();
    }

    <R> Decision<R> build(R value) {
        for (String name : withChangedTopics) {
            Group group = groups.named(name);
            if (group != null) {
                NewPartitionOffsets.onConsumedTopicsChanged(group, context, this, subscribedAt);
            }
        }
        List<Decision.Deletion> deletions = new ArrayList<>();
        deletedOffsets.forEach(
                (group, count) -> deletions.add(new Decision.Deletion(group, count, groups.named(group) == null)));
        return new Decision<>(records, new Decision.Accepted<>(value), notifications, deletions);
    }

    Decision<Nothing> done() {
        return build(Nothing.NOTHING);
    }

    static <R> Decision<R> reject(FlotillaError error) {
        return new Decision<>(List.of(), new Decision.Rejected<>(error), List.of(), List.of());
    }

    /** A decision without records. */
    static <R> Decision<R> readOnly(R value) {
        return new Decision<>(List.of(), new Decision.Accepted<>(value), List.of(), List.of());
    }
}
