package io.flotilla.client.internal.batch;

/** Cycles through the partitions, ignoring keys. Skips leaderless partitions unless all are leaderless. */
final class RoundRobinChooser implements PartitionChooser {
    private int next;

    @Override
    public int choose(PendingRecord record, TopicPartitions partitions) {
        int count = partitions.count();
        for (int step = 0; step < count; step++) {
            int candidate = Math.floorMod(next + step, count);
            if (partitions.hasLeader(candidate)) {
                next = candidate + 1;
                return candidate;
            }
        }
        return Math.floorMod(next++, count);
    }
}
