package io.flotilla.broker.request.api.group;

import io.flotilla.broker.request.api.group.PartitionLagClient.PartitionOffset;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.wire.Ids;
import io.flotilla.proto.internal.v1.LagResult;
import io.flotilla.proto.v1.CommittedOffset;
import io.flotilla.proto.v1.GroupDescription;
import io.flotilla.proto.v1.GroupPartitions;
import io.flotilla.proto.v1.MemberDescription;
import io.flotilla.proto.v1.TopicRef;
import io.flotilla.proto.v1.UncommittedPartition;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;

/** Adds to descriptions of groups the lag of their committed offsets, and of their other assigned partitions. */
final class DescribedLag {
    private DescribedLag() {}

    static CompletableFuture<List<GroupDescription>> add(List<GroupDescription> groups, PartitionLagClient leaders) {
        List<GroupDescription> listed =
                groups.stream().map(DescribedLag::withUncommitted).toList();
        List<PartitionOffset> offsets = new ArrayList<>();
        for (GroupDescription group : listed) {
            group.getOffsetsList().forEach(offset -> offsets.add(at(offset)));
            group.getUncommittedList().forEach(partition -> offsets.add(startOf(partition)));
        }
        return leaders.measure(offsets)
                .thenApply(found ->
                        listed.stream().map(group -> withLag(group, found)).toList());
    }

    private static GroupDescription withUncommitted(GroupDescription group) {
        Set<PartitionId> listed = new TreeSet<>();
        group.getOffsetsList().forEach(offset -> listed.add(at(offset).partition()));
        GroupDescription.Builder described = group.toBuilder();
        for (MemberDescription member : group.getMembersList()) {
            for (GroupPartitions assigned : member.getAssignedList()) {
                for (int partition : assigned.getPartitionsList()) {
                    if (listed.add(id(assigned.getTopic(), partition))) {
                        described
                                .addUncommittedBuilder()
                                .setTopic(assigned.getTopic())
                                .setPartition(partition);
                    }
                }
            }
        }
        return described.build();
    }

    private static GroupDescription withLag(GroupDescription group, Map<PartitionOffset, LagResult> found) {
        GroupDescription.Builder described = group.toBuilder();
        for (CommittedOffset.Builder offset : described.getOffsetsBuilderList()) {
            LagResult result = found.get(at(offset.build()));
            if (result != null) {
                offset.setLag(PartitionLagClient.lag(result, offset.getOffset()));
            }
        }
        for (UncommittedPartition.Builder partition : described.getUncommittedBuilderList()) {
            LagResult result = found.get(startOf(partition.build()));
            if (result != null) {
                partition.setLag(PartitionLagClient.lag(result, result.getLogStartOffset()));
            }
        }
        return described.build();
    }

    private static PartitionOffset at(CommittedOffset offset) {
        return new PartitionOffset(id(offset.getTopic(), offset.getPartition()), offset.getOffset());
    }

    /** The leader reports its log start offset if that is higher. */
    private static PartitionOffset startOf(UncommittedPartition partition) {
        return new PartitionOffset(id(partition.getTopic(), partition.getPartition()), 0);
    }

    private static PartitionId id(TopicRef topic, int partition) {
        return new PartitionId(Ids.topic(topic.getId()), partition);
    }
}
