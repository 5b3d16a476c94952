package io.flotilla.broker.request.api.group;

import io.flotilla.broker.coordinator.group.GroupCoordinatorService;
import io.flotilla.broker.coordinator.group.core.request.FetchedOffset;
import io.flotilla.broker.coordinator.group.core.request.GroupOffsets;
import io.flotilla.broker.request.api.CallbackFuture;
import io.flotilla.model.id.PartitionId;
import io.flotilla.proto.v1.PartitionLag;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;

/** Measures, on demand, the lag of the groups that this broker coordinates. Thread-safe. */
public final class GroupLagCollector {
    private final GroupCoordinatorService coordinator;
    private final PartitionLagClient leaders;

    public GroupLagCollector(GroupCoordinatorService coordinator, PartitionLagClient leaders) {
        this.coordinator = coordinator;
        this.leaders = leaders;
    }

    /**
     * Queries the leader of every partition with a committed offset. If a leader does not respond within 3 s, the
     * group's whole topic is omitted, because a partial sum would understate the lag. Ordered by shard, group, topic id
     * and partition.
     *
     * @return fails with a {@link io.flotilla.model.error.FlotillaException} if the coordinator is overloaded
     */
    public CompletableFuture<List<GroupLag>> measure() {
        CallbackFuture<List<GroupOffsets>> committed = new CallbackFuture<>();
        coordinator.offsets(committed);
        return committed
                .future()
                .thenCompose(groups -> leaders.of(groups.stream()
                                .flatMap(group -> group.offsets().stream())
                                .map(GroupLagCollector::partitionOffset)
                                .toList())
                        .thenApply(found -> lags(groups, found)));
    }

    private List<GroupLag> lags(
            List<GroupOffsets> groups, Map<PartitionLagClient.PartitionOffset, PartitionLag> found) {
        List<GroupLag> lags = new ArrayList<>();
        for (GroupOffsets group : groups) {
            Set<String> unmeasured = group.offsets().stream()
                    .filter(offset -> !found.containsKey(partitionOffset(offset))
                            && leaders.partitionExists(partitionOffset(offset)))
                    .map(FetchedOffset::topic)
                    .collect(Collectors.toSet());
            for (FetchedOffset offset : group.offsets()) {
                PartitionLag lag = found.get(partitionOffset(offset));
                if (lag != null && !unmeasured.contains(offset.topic())) {
                    lags.add(new GroupLag(
                            group.group(), offset.topic(), offset.partition(), lag.getRecords(), lag.getAgeMs()));
                }
            }
        }
        return lags;
    }

    private static PartitionLagClient.PartitionOffset partitionOffset(FetchedOffset offset) {
        return new PartitionLagClient.PartitionOffset(
                new PartitionId(offset.id(), offset.partition()), offset.offset());
    }
}
