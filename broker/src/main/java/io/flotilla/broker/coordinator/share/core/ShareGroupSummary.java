package io.flotilla.broker.coordinator.share.core;

import java.util.List;

/**
 * A share group as its coordinator has stored it, which is slightly behind the partition leaders.
 *
 * @param partitions ordered by topic id and partition
 */
public record ShareGroupSummary(String group, List<SharePartitionSummary> partitions) {}
