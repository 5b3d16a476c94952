package io.flotilla.kafka.api;

import io.flotilla.proto.v1.ConfigResourceType;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Configs that Kafka's tools set, or that mirrored topics bring, and that only tune how a Kafka broker stores or copies
 * records. They are accepted with a warning, and not stored.
 */
final class IgnoredConfigs {
    private static final Set<String> TOPIC = Set.of(
            "compression.type",
            "compression.gzip.level",
            "compression.lz4.level",
            "compression.zstd.level",
            "follower.replication.throttled.replicas",
            "leader.replication.throttled.replicas",
            "index.interval.bytes",
            "message.downconversion.enable",
            "message.format.version",
            "preallocate",
            "segment.index.bytes",
            "segment.jitter.ms");

    private static final Set<String> BROKER = Set.of("leader.replication.throttled.rate");

    private IgnoredConfigs() {}

    /** @param configs a null value deletes its key */
    static void remove(
            Map<String, ? extends @Nullable String> configs,
            ConfigResourceType type,
            String name,
            KafkaContext context) {
        Set<String> ignored = type == ConfigResourceType.CONFIG_RESOURCE_TYPE_TOPIC ? TOPIC : BROKER;
        List<String> set = ignored.stream()
                .filter(key -> configs.remove(key) != null)
                .sorted()
                .toList();
        if (!set.isEmpty()) {
            context.warn("Ignoring the configs " + set + " of '" + name + "': they have no effect in Flotilla");
        }
    }
}
