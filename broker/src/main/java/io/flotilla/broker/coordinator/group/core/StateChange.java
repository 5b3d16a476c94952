package io.flotilla.broker.coordinator.group.core;

import io.flotilla.broker.coordinator.group.core.classic.Generation;
import io.flotilla.broker.coordinator.group.core.request.TransactionRef;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.id.TopicId;
import java.util.SortedMap;
import org.jspecify.annotations.Nullable;

/** A decoded record of the offsets topic: the new value of a key, or a tombstone if the value is null. */
sealed interface StateChange {
    String group();

    record Header(String group, @Nullable StoredHeader value) implements StateChange {}

    record Classic(String group, @Nullable Generation value) implements StateChange {}

    record Member(String group, String memberId, @Nullable StoredMember value) implements StateChange {}

    record Target(String group, String memberId, @Nullable PartitionSet value) implements StateChange {}

    record PartitionCounts(String group, @Nullable SortedMap<TopicId, Integer> value) implements StateChange {}

    record Pending(
            String group, PartitionId partition, TransactionRef transaction, PendingOffsets.@Nullable Value value)
            implements StateChange {}

    record Offset(
            String group, PartitionId partition, @Nullable StoredOffset value) implements StateChange {}
}
