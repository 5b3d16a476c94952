package io.flotilla.broker.replication.replica;

import io.flotilla.broker.replication.partition.Partition;
import io.flotilla.broker.replication.partition.context.PartitionStatus;
import io.flotilla.model.id.PartitionId;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;

/** The partitions running on this broker. Any thread may look them up; only the metadata loop adds and removes them. */
public final class ReplicaRegistry {
    private final Map<PartitionId, Partition> partitions = new ConcurrentHashMap<>();

    /** May also hold removed partitions, until the next heartbeat. */
    private final Set<Partition> offline = ConcurrentHashMap.newKeySet();

    private final Consumer<Partition> onOffline = offline::add;

    public Optional<Partition> find(PartitionId id) {
        return Optional.ofNullable(partitions.get(id));
    }

    /** An unordered snapshot. */
    public Collection<Partition> all() {
        return List.copyOf(partitions.values());
    }

    /** Partitions that are offline because their log failed. Called for every heartbeat. */
    List<PartitionId> offline() {
        offline.removeIf(partition -> partitions.get(partition.id()) != partition);
        return offline.stream().map(Partition::id).toList();
    }

    boolean isOffline(PartitionId id) {
        Partition partition = partitions.get(id);
        return partition != null && isOffline(partition);
    }

    private static boolean isOffline(Partition partition) {
        return partition.status().role() == PartitionStatus.Role.OFFLINE;
    }

    void add(Partition partition) {
        partitions.put(partition.id(), partition);
        partition.onOffline(onOffline);
        if (isOffline(partition)) {
            offline.add(partition);
        }
    }

    void remove(PartitionId id) {
        partitions.remove(id);
    }
}
