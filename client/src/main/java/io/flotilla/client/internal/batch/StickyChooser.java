package io.flotilla.client.internal.batch;

import java.util.random.RandomGenerator;

/**
 * Fills a batch for one partition, then picks another at random. Partitions with long queues are picked less often, so
 * that a slow leader does not limit throughput. Leaderless partitions are skipped unless all are leaderless. The
 * weights are those of KIP-794.
 */
final class StickyChooser implements PartitionChooser {
    private static final int NONE = -1;

    private final int batchBytes;
    private final boolean adaptive;
    private final RandomGenerator random;
    private int sticky = NONE;
    private long stickyBytes;

    /**
     * @param batchBytes the bytes sent to a partition before switching
     * @param adaptive whether to weight partitions by queue length
     */
    StickyChooser(int batchBytes, boolean adaptive, RandomGenerator random) {
        this.batchBytes = batchBytes;
        this.adaptive = adaptive;
        this.random = random;
    }

    @Override
    public int choose(PendingRecord record, TopicPartitions partitions) {
        if (sticky == NONE || stickyBytes >= batchBytes) {
            sticky = draw(partitions);
            stickyBytes = 0;
        }
        stickyBytes += record.sizeBytes();
        return sticky;
    }

    private int draw(TopicPartitions partitions) {
        boolean anyHasLeader = false;
        int longest = 0;
        for (int number = 0; number < partitions.count(); number++) {
            anyHasLeader |= partitions.hasLeader(number);
            longest = Math.max(longest, partitions.queuedBatches(number));
        }
        long total = 0;
        for (int number = 0; number < partitions.count(); number++) {
            total += weight(partitions, number, anyHasLeader, longest);
        }
        long drawn = random.nextLong(total);
        int number = 0;
        while (drawn >= weight(partitions, number, anyHasLeader, longest)) {
            drawn -= weight(partitions, number, anyHasLeader, longest);
            number++;
        }
        return number;
    }

    /** 0 for a partition that is skipped; otherwise at least 1, and higher for a shorter queue. */
    private long weight(TopicPartitions partitions, int number, boolean anyHasLeader, int longest) {
        if (anyHasLeader && !partitions.hasLeader(number)) {
            return 0;
        }
        return adaptive ? 1L + longest - partitions.queuedBatches(number) : 1;
    }
}
