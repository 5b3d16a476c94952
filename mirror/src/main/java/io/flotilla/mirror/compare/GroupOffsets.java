package io.flotilla.mirror.compare;

import io.flotilla.proto.v1.GroupDescription;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * A consumer group in either cluster.
 *
 * @param assigned the partitions of its members
 * @param pending the partitions for which an open transaction has committed another offset
 */
public record GroupOffsets(
        Map<PartitionName, Offset> offsets,
        boolean hasMembers,
        Set<PartitionName> assigned,
        Set<PartitionName> pending) {
    /** @param copied whether a mirror stored it, and no client has committed since */
    public record Offset(long offset, String metadata, boolean copied) {}

    public static GroupOffsets of(GroupDescription group) {
        Map<PartitionName, Offset> offsets = new TreeMap<>();
        group.getOffsetsList()
                .forEach(each -> offsets.put(
                        new PartitionName(each.getTopic().getName(), each.getPartition()),
                        new Offset(each.getOffset(), each.getMetadata(), each.getCopied())));
        Set<PartitionName> assigned = new TreeSet<>();
        group.getMembersList().stream()
                .flatMap(member -> member.getAssignedList().stream())
                .forEach(topic -> topic.getPartitionsList()
                        .forEach(number ->
                                assigned.add(new PartitionName(topic.getTopic().getName(), number))));
        return new GroupOffsets(offsets, group.getMembersCount() > 0, assigned, Set.of());
    }
}
