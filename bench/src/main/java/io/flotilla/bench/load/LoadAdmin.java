package io.flotilla.bench.load;

import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** The admin operations that benchmarks need. Each call times out after a few seconds. */
public interface LoadAdmin extends AutoCloseable {
    /**
     * A topic to create.
     *
     * @param synced whether brokers fsync before they acknowledge
     */
    record Topic(String name, int partitions, int replicationFactor, boolean synced, Map<String, String> overrides) {
        public Topic(String name, int partitions, int replicationFactor, boolean synced) {
            this(name, partitions, replicationFactor, synced, Map.of());
        }

        /** A mutable copy of the configs that both systems get. */
        Map<String, String> configs() {
            Map<String, String> configs = new HashMap<>(overrides);
            configs.put("min.insync.replicas", Integer.toString(Math.min(2, replicationFactor)));
            return configs;
        }
    }

    /**
     * Creates topics with as few requests as the system allows.
     *
     * @throws RuntimeException on failure, for example while the cluster is starting
     */
    void createTopics(List<Topic> topics);

    void deleteTopic(String topic);

    /** The leader of each partition; -1 if it has none. */
    List<Integer> leaders(String topic);

    /** The end offsets of the partitions whose leaders responded, in any order. */
    List<Long> endOffsets(String topic, int partitions);

    /** The number of brokers that are not fenced. */
    int activeBrokers();

    /** The active controller. */
    int controller();

    @Override
    void close();
}
