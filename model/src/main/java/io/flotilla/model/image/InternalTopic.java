package io.flotilla.model.image;

import io.flotilla.model.id.InternalTopics;
import io.flotilla.model.id.TransactionalProducerIds;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.pcollections.TreePMap;

/**
 * A topic in which one kind of coordinator stores its state, and which only brokers write. {@link #ALL} is the table of
 * them. Controller decisions depend on it, so a new entry, partition limit or fixed config needs a feature level.
 *
 * @param featureLevel below this level, a topic of this name belongs to a user
 * @param fixedConfigs the configs that the topic must be created with and must keep
 * @param initialConfigs further configs to create it with, which an operator may change
 * @param superUsersOnly whether only super users may read it, because its records would bypass other ACLs
 */
public record InternalTopic(
        String name,
        int featureLevel,
        int partitionsMax,
        Map<String, String> fixedConfigs,
        Map<String, String> initialConfigs,
        boolean superUsersOnly,
        Terms terms) {

    /** The maximum batch size. The records of one operation should fit in one batch. */
    public static final int BATCH_BYTES_MAX = 16 << 20;

    /** Small, because the active segment is never compacted, and a new coordinator replays all of it. */
    private static final int SEGMENT_BYTES = 2 << 20;

    /** The segment.bytes that releases before 0.4.0 stored in the topics that they created. */
    private static final int LEGACY_SEGMENT_BYTES = 100 << 20;

    /** Synced and retained indefinitely, whatever the cluster's defaults. */
    private static final TreePMap<String, String> DURABLE = TreePMap.singleton("cleanup.policy", "compact")
            .plus("durability", "synced")
            .plus("max.message.bytes", Integer.toString(BATCH_BYTES_MAX))
            .plus("retention.bytes", "-1")
            .plus("retention.ms", "-1");

    private static final TreePMap<String, String> LOSSLESS = DURABLE.plus("unclean.leader.election.enable", "false");

    public static final InternalTopic OFFSETS = new InternalTopic(
            InternalTopics.CONSUMER_OFFSETS,
            /* featureLevel= */ 0,
            /* partitionsMax= */ Integer.MAX_VALUE,
            Map.of(),
            Map.of(),
            /* superUsersOnly= */ false,
            new Terms("group", "groups", "consumer group", "committed offsets"));

    public static final InternalTopic TRANSACTION_STATE = new InternalTopic(
            InternalTopics.TRANSACTION_STATE,
            FeatureRange.TRANSACTIONS,
            TransactionalProducerIds.PARTITIONS_MAX,
            LOSSLESS,
            Map.of(),
            /* superUsersOnly= */ false,
            new Terms("transaction", "transactions", "transactional producer", "the outcome of a transaction"));

    /** Its leader deletes the records that it no longer needs. That frees only whole segments, so they are small. */
    public static final InternalTopic KV = new InternalTopic(
            InternalTopics.KV,
            FeatureRange.KV,
            /* partitionsMax= */ 1,
            LOSSLESS.plus("cleanup.policy", "delete").plus("min.insync.replicas", "2"),
            TreePMap.singleton("segment.bytes", Integer.toString(16 << 20)).plus("file.delete.delay.ms", "0"),
            /* superUsersOnly= */ true,
            new Terms("key", "the key-value store", "client of the key-value store", "keys or locks"));

    public static final InternalTopic REMOTE = new InternalTopic(
            InternalTopics.REMOTE,
            FeatureRange.REMOTE_STORAGE,
            /* partitionsMax= */ 1_000,
            LOSSLESS,
            Map.of(),
            /* superUsersOnly= */ true,
            new Terms("manifest", "remote storage", "broker with remote storage", "tiered records"));

    public static final InternalTopic SCHEMAS = new InternalTopic(
            InternalTopics.SCHEMAS,
            FeatureRange.SCHEMAS,
            /* partitionsMax= */ 1,
            LOSSLESS.plus("min.insync.replicas", "2"),
            Map.of(),
            /* superUsersOnly= */ true,
            new Terms("schema", "the schema registry", "client of the schema registry", "schemas"));

    /** In the order of their feature levels. */
    public static final List<InternalTopic> ALL = List.of(OFFSETS, TRANSACTION_STATE, KV, REMOTE, SCHEMAS);

    /**
     * The words for log and error messages.
     *
     * @param keyType the kind of coordinator key
     * @param client whose first request creates the topic
     * @param contents what a change of a fixed config could lose
     */
    public record Terms(String keyType, String feature, String client, String contents) {}

    /** The internal topic that has this name at the latest feature level. */
    public static Optional<InternalTopic> named(String name) {
        return named(name, Integer.MAX_VALUE);
    }

    public static Optional<InternalTopic> named(String name, int featureLevel) {
        for (InternalTopic topic : ALL) {
            if (topic.name.equals(name) && featureLevel >= topic.featureLevel) {
                return Optional.of(topic);
            }
        }
        return Optional.empty();
    }

    /**
     * The partition that stores a key. Stored data depends on it, so it must never change. It clears the sign bit where
     * Kafka takes the absolute value, so a key with a negative hash code may have another partition than in Kafka.
     */
    public static int partitionOf(String key, int partitions) {
        return (key.hashCode() & Integer.MAX_VALUE) % partitions;
    }

    /** The size at which the segments of a compacted internal topic roll, given its segment.bytes. */
    public static int segmentBytes(int configured) {
        return configured == LEGACY_SEGMENT_BYTES ? SEGMENT_BYTES : configured;
    }

    public String keyType() {
        return terms.keyType();
    }

    /** The client id with which brokers create and write the topic. */
    public String clientId() {
        return keyType() + "-coordinator";
    }

    /** All configs to create the topic with. */
    public Map<String, String> configs() {
        return DURABLE.plus("segment.bytes", Integer.toString(SEGMENT_BYTES))
                .plusAll(initialConfigs)
                .plusAll(fixedConfigs);
    }

    /** Empty until the first coordinator lookup creates the topic. */
    public Optional<TopicImage> in(MetadataImage image) {
        return image.featureLevel() < featureLevel
                ? Optional.empty()
                : image.topics().named(name);
    }

    /** The error message for a client that tries to create the topic. */
    public String creationRefusal() {
        return "topic " + name + " is internal; brokers create it when a " + terms.client() + " first needs it";
    }
}
