package io.flotilla.broker.coordinator.group.core;

import io.flotilla.broker.coordinator.group.core.request.TransactionRef;
import io.flotilla.model.id.PartitionId;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;

/**
 * The offsets that open transactions have committed for one group. As in Kafka, the offset that was written last wins:
 * committing an offset discards the partition's pending offsets that were written before it. One thread.
 */
final class PendingOffsets {
    /** @param order ascends in the order in which a partition's pending offsets were written */
    record Value(StoredOffset offset, long order) {}

    private final String group;
    private final NavigableMap<PartitionId, NavigableMap<TransactionRef, Value>> byPartition = new TreeMap<>();
    private final NavigableMap<TransactionRef, Set<PartitionId>> byTransaction = new TreeMap<>();

    PendingOffsets(String group) {
        this.group = group;
    }

    boolean isEmpty() {
        return byPartition.isEmpty();
    }

    Set<PartitionId> partitions() {
        return Collections.unmodifiableSet(byPartition.keySet());
    }

    Set<TransactionRef> transactions() {
        return Collections.unmodifiableSet(byTransaction.keySet());
    }

    Map<TransactionRef, Value> of(PartitionId partition) {
        return Collections.unmodifiableMap(byPartition.getOrDefault(partition, Collections.emptyNavigableMap()));
    }

    void apply(StateChange.Pending change) {
        var values = byPartition.computeIfAbsent(change.partition(), partition -> new TreeMap<>());
        var partitions = byTransaction.computeIfAbsent(change.transaction(), transaction -> new TreeSet<>());
        if (change.value() != null) {
            values.put(change.transaction(), change.value());
            partitions.add(change.partition());
        } else {
            values.remove(change.transaction());
            partitions.remove(change.partition());
        }
        if (values.isEmpty()) {
            byPartition.remove(change.partition());
        }
        if (partitions.isEmpty()) {
            byTransaction.remove(change.transaction());
        }
    }

    /** The order for the partition's next pending offset. */
    long nextOrder(PartitionId partition) {
        return 1 + of(partition).values().stream().mapToLong(Value::order).max().orElse(0);
    }

    /** Commits or discards a transaction's offsets. */
    void end(TransactionRef transaction, boolean commit, DecisionBuilder builder) {
        for (PartitionId partition : List.copyOf(byTransaction.getOrDefault(transaction, Set.of()))) {
            Value value = Objects.requireNonNull(of(partition).get(transaction));
            if (commit) {
                builder.add(new StateChange.Offset(group, partition, value.offset()));
                discard(partition, value.order(), builder);
            } else {
                builder.add(new StateChange.Pending(group, partition, transaction, null));
            }
        }
    }

    /** Discards the partition's pending offsets up to the given order. */
    void discard(PartitionId partition, long orderMax, DecisionBuilder builder) {
        if (byPartition.containsKey(partition)) {
            new TreeMap<>(of(partition)).forEach((transaction, value) -> {
                if (value.order() <= orderMax) {
                    builder.add(new StateChange.Pending(group, partition, transaction, null));
                }
            });
        }
    }

    /** Discards all pending offsets of the selected partitions. */
    void discardIf(Predicate<PartitionId> selected, DecisionBuilder builder) {
        partitions().stream()
                .filter(selected)
                .toList()
                .forEach(partition -> discard(partition, Long.MAX_VALUE, builder));
    }
}
