package io.flotilla.broker.coordinator.runtime;

import io.flotilla.model.call.CallContext;
import io.flotilla.model.id.InternalTopics;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.TopicConfigKey;
import io.flotilla.model.image.TopicImage;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * The topic in which one kind of coordinator stores its state.
 *
 * @param keyType the kind of coordinator key, such as "group"; used in log and error messages
 * @param featureLevel below this level, a topic of this name belongs to a user
 */
public record InternalTopic(String name, String keyType, int featureLevel) {
    /** The maximum batch size. The records of one operation should fit in one batch. */
    static final int BATCH_BYTES_MAX = 16 << 20;

    private static final int SEGMENT_BYTES = 100 << 20;

    /** Smaller, because advancing the log start offset frees only whole segments. */
    private static final int TRIMMED_SEGMENT_BYTES = 16 << 20;

    /** The partition that stores a key, by the same hash as Kafka's coordinators. */
    public static int partitionOf(String key, int partitions) {
        return (key.hashCode() & Integer.MAX_VALUE) % partitions;
    }

    /** The configs to create the topic with: synced and retained indefinitely, whatever the defaults. */
    public Map<String, String> configs() {
        Map<String, String> configs = new TreeMap<>(Map.of(
                TopicConfigKey.CLEANUP_POLICY.key(), "compact",
                TopicConfigKey.DURABILITY.key(), "synced",
                TopicConfigKey.RETENTION_MS.key(), "-1",
                TopicConfigKey.RETENTION_BYTES.key(), "-1",
                TopicConfigKey.SEGMENT_BYTES.key(), Integer.toString(SEGMENT_BYTES),
                TopicConfigKey.MAX_MESSAGE_BYTES.key(), Integer.toString(BATCH_BYTES_MAX)));
        if (name.equals(InternalTopics.KV)) {
            configs.put(TopicConfigKey.SEGMENT_BYTES.key(), Integer.toString(TRIMMED_SEGMENT_BYTES));
            configs.put(TopicConfigKey.FILE_DELETE_DELAY_MS.key(), "0");
        }
        configs.putAll(InternalTopics.fixedConfigs(name));
        return configs;
    }

    /** Empty until the first coordinator lookup creates the topic. */
    public Optional<TopicImage> in(MetadataImage image) {
        return image.featureLevel() < featureLevel
                ? Optional.empty()
                : image.topics().named(name);
    }

    /** The identity with which the broker creates and writes the topic. */
    public CallContext caller() {
        return CallContext.internal(keyType + "-coordinator");
    }
}
