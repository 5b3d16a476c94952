package io.flotilla.bench.load;

import java.util.List;

/** The admin operations that benchmarks need. Each call times out after a few seconds. */
public interface LoadAdmin extends AutoCloseable {
    /**
     * A topic to create.
     *
     * @param synced whether Flotilla fsyncs before it acknowledges, as it does by default; ignored by Kafka
     */
    record Topic(String name, int partitions, int replicationFactor, boolean synced) {
        String minInsyncReplicas() {
            return Integer.toString(Math.min(2, replicationFactor));
        }
    }

    /** A partition's leader, -1 if it has none, and whether all its replicas are in sync. */
    record Partition(int leader, boolean inSync) {}

    /**
     * Creates topics with as few requests as the system allows.
     *
     * @throws RuntimeException on failure, for example while the cluster is starting
     */
    void createTopics(List<Topic> topics);

    void deleteTopic(String topic);

    List<Partition> partitions(String topic);

    /** Requests the end offsets of a topic's partitions, and returns how many were found. */
    int servedPartitions(String topic, int partitions);

    /** The active controller. */
    int controller();

    @Override
    void close();
}
