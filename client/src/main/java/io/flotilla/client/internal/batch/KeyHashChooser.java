package io.flotilla.client.internal.batch;

/** Hashes keys to the same partitions as Kafka's clients. Delegates records without a key. */
final class KeyHashChooser implements PartitionChooser {
    private final PartitionChooser keyless;

    KeyHashChooser(PartitionChooser keyless) {
        this.keyless = keyless;
    }

    @Override
    public int choose(PendingRecord record, TopicPartitions partitions) {
        byte[] key = record.key();
        return key == null ? keyless.choose(record, partitions) : Murmur2.partition(key, partitions.count());
    }
}
