package io.flotilla.sim.fault;

import io.flotilla.broker.replication.partition.context.PartitionStatus;
import io.flotilla.model.id.PartitionId;
import io.flotilla.sim.check.ReplicaView;
import io.flotilla.sim.client.TopicPlan;
import io.flotilla.sim.node.Node;
import java.util.List;

/** Deletes the oldest records of a partition, and sometimes all committed ones. */
final class DeletedRecords implements Fault {
    @Override
    public String kind() {
        return "records-deleted";
    }

    private static boolean isExempt(FaultContext context, PartitionId partition) {
        return context.image()
                .topics()
                .withId(partition.topic())
                .filter(topic -> context.image().isInternalTopic(topic.name())
                        || TopicPlan.isKeptForGroups(topic.name())
                        || topic.isMirrored())
                .isPresent();
    }

    private static boolean isTiered(FaultContext context, PartitionId partition) {
        return context.image()
                .topics()
                .withId(partition.topic())
                .orElseThrow()
                .tiering()
                .isEnabled();
    }

    @Override
    public boolean inject(FaultContext context) {
        List<PartitionId> partitions = context.partitions().stream()
                .filter(partition -> !isExempt(context, partition))
                .toList();
        if (partitions.isEmpty()) {
            return false;
        }
        PartitionId partition = partitions.get(context.random().nextInt(partitions.size()));
        long share = context.random().nextInt(4) == 0 ? 1 : 2 + context.random().nextInt(6);
        for (Node node : context.nodes()) {
            PartitionStatus status = node.replica(partition)
                    .filter(ReplicaView::leadsByController)
                    .flatMap(ReplicaView::status)
                    .orElse(null);
            if (status == null) {
                continue;
            }
            long start = isTiered(context, partition) ? 0 : status.logStart(); // the status has the local start
            if (status.highWatermark() > start) {
                long kept = (status.highWatermark() - start) * (share - 1) / share;
                return node.deleteRecords(partition, status.highWatermark() - kept, context.between(100, 10_000));
            }
        }
        return false;
    }
}
