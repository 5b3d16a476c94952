package io.flotilla.bench.load;

import java.util.List;

/** The admin operations that benchmarks need. Each call times out after a few seconds. */
public interface LoadAdmin extends AutoCloseable {
    /**
     * A topic to create. Its min.insync.replicas is 2, or 1 for a single replica.
     *
     * @param synced whether Flotilla fsyncs before it acknowledges, as it does by default; ignored by Kafka
     */
    record Topic(String name, int partitions, int replicationFactor, boolean synced) {}

    /**
     * Creates topics with as few requests as the system allows.
     *
     * @throws RuntimeException on failure, for example while the cluster is starting
     */
    void createTopics(List<Topic> topics);

    void deleteTopic(String topic);

    /** The leader of each partition; -1 if it has none. */
    List<Integer> leaders(String topic);

    /** Whether every replica of a topic is in sync. */
    boolean isWhole(String topic);

    /** Requests the end offsets of a topic's partitions, and returns how many were found. */
    int servedPartitions(String topic, int partitions);

    /** The active controller. */
    int controller();

    @Override
    void close();
}
