package io.flotilla.bench.load;

/** Learns of each record that a group's member receives. Called on that member's thread. */
@FunctionalInterface
public interface PartitionListener {
    void onRecord(int partition, long offset);
}
