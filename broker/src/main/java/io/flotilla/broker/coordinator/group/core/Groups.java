package io.flotilla.broker.coordinator.group.core;

import io.flotilla.broker.coordinator.group.core.classic.ClassicGroup;
import io.flotilla.model.id.PartitionId;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** The persistent state of all groups of one {@code __consumer_offsets} partition. One thread. */
final class Groups {
    private final NavigableMap<String, Group> byName = new TreeMap<>();
    /** The names of the groups that have pending offsets. */
    private final Set<String> withPending = new TreeSet<>();

    private final GroupUsage usage;

    Groups(GroupAccounts accounts) {
        this.usage = new GroupUsage(accounts);
    }

    GroupUsage usage() {
        return usage;
    }

    @Nullable
    Group named(String name) {
        return byName.get(name);
    }

    /** Ordered by name. */
    Collection<Group> all() {
        return Collections.unmodifiableCollection(byName.values());
    }

    /** The groups whose names sort after {@code name}, in order; all groups if it is null. */
    Collection<Group> after(@Nullable String name) {
        return Collections.unmodifiableCollection((name == null ? byName : byName.tailMap(name, false)).values());
    }

    Set<String> withPending() {
        return Collections.unmodifiableSet(withPending);
    }

    void apply(StateChange change) {
        int before = byName.size();
        Group group = byName.computeIfAbsent(change.group(), Group::new);
        usage.charge(group, change);
        group.apply(change);
        ClassicGroup classic = group.classic();
        if (classic != null && change instanceof StateChange.PartitionCounts) {
            usage.chargeClassic(group, classic);
        }
        if (group.pending().isEmpty()) {
            withPending.remove(group.name());
        } else {
            withPending.add(group.name());
        }
        if (group.hasNoState()) {
            byName.remove(change.group());
            usage.onDelete(change.group());
        }
        usage.count(change.group(), byName.size() - before);
    }

    /** The changes that recreate the state. Equal states give equal lists. */
    List<StateChange> snapshot() {
        List<StateChange> changes = new ArrayList<>();
        for (Group group : byName.values()) {
            String name = group.name();
            if (group.partitionCounts() != null) {
                changes.add(new StateChange.PartitionCounts(name, group.partitionCounts()));
            }
            if (group.header() != null) {
                changes.add(new StateChange.Header(name, group.header()));
            }
            if (group.storedGeneration() != null) {
                changes.add(new StateChange.Classic(name, group.storedGeneration()));
            }
            group.members().forEach((id, member) -> changes.add(new StateChange.Member(name, id, member)));
            group.targets().forEach((id, target) -> changes.add(new StateChange.Target(name, id, target)));
            group.offsets()
                    .forEach((partition, offset) -> changes.add(new StateChange.Offset(name, partition, offset)));
            for (PartitionId partition : group.pending().partitions()) {
                group.pending()
                        .of(partition)
                        .forEach((transaction, value) ->
                                changes.add(new StateChange.Pending(name, partition, transaction, value)));
            }
        }
        return changes;
    }
}
