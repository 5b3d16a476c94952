package io.flotilla.client.internal.batch;

/** Chooses the partition of one topic's records that specify none. Owned by the producer's loop. */
public interface PartitionChooser {
    /**
     * Returns a partition from 0 to {@code partitions.count() - 1}. Any other value, or an exception, fails the record
     * before it is sent.
     */
    int choose(PendingRecord record, TopicPartitions partitions);

    /** The current state of the topic's partitions. */
    interface TopicPartitions {
        /** At least 1. */
        int count();

        /** Whether the partition has a leader. */
        boolean hasLeader(int partition);

        /** The number of its batches that are queued or in flight. */
        int queuedBatches(int partition);
    }

    /** Creates a producer's choosers, one per topic id. */
    interface Factory {
        PartitionChooser forTopic(String topic);
    }
}
