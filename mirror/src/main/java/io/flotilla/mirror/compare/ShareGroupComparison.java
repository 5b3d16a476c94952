package io.flotilla.mirror.compare;

import com.google.common.collect.Maps;
import io.flotilla.proto.internal.v1.CopiedOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Compares a share group in the two clusters, for the partitions that {@code groups} covers. */
public record ShareGroupComparison(GroupComparison groups) {
    /** Returns the start offsets to store. */
    public List<CopiedOffset> compare(
            String group, Map<PartitionName, Long> here, Map<PartitionName, Long> source, Findings findings) {
        List<CopiedOffset> changes = new ArrayList<>();
        Maps.filterKeys(source, groups::isCopied).forEach((partition, start) -> {
            long previous = here.getOrDefault(partition, -1L);
            long wanted = Math.min(start, groups.progress().end(partition));
            new LogComparison(groups.progress(), findings).checkUnread(group, partition, Math.max(start, previous));
            if (start < previous) {
                findings.difference(
                        Difference.JOBS.of(group),
                        "group " + group,
                        "it is further here than in the source, and skips " + LogComparison.offsets(start, previous)
                                + " of " + partition,
                        "reset it here to deliver those records again");
            } else if (wanted > previous) {
                changes.add(groups.change(partition, previous, wanted).build());
            }
        });
        return changes;
    }

    /** For a promotion: reports a group whose state in the source can still change. */
    public void checkStopped(Source.Group group, Findings findings) {
        if (group.hasMembers().orElse(true)) {
            GroupComparison.reportMembers(group.id(), findings);
        }
    }
}
