package io.flotilla.server.config;

import io.flotilla.kafka.api.handler.KafkaContext.DescribedKey;
import io.flotilla.model.image.BrokerRegistration;
import io.flotilla.model.image.ConfigType;
import io.flotilla.model.image.TopicConfigKey;
import java.util.Map;
import java.util.TreeMap;

/** The broker keys that a Kafka client's DescribeConfigs shows: the server keys, and Kafka's own that tools read. */
public final class DescribedKeys {
    private DescribedKeys() {}

    public static Map<String, DescribedKey> of(NodeConfig config) {
        Map<String, DescribedKey> keys = new TreeMap<>();
        for (ServerKey key : ServerKey.values()) {
            String derived = switch (key) {
                case NUM_NETWORK_THREADS -> Integer.toString(config.threads().network());
                case NUM_IO_THREADS -> Integer.toString(config.threads().io());
                case BACKGROUND_THREADS -> Integer.toString(config.threads().background());
                case GROUP_COORDINATOR_THREADS ->
                    Integer.toString(config.threads().groupLoops());
                case MAX_CONNECTIONS -> Integer.toString(config.network().effectiveConnectionsMax());
                default -> "";
            };
            keys.put(key.key(), new DescribedKey(key.type(), key.documentation(), derived));
        }
        keys.put(
                "broker.id",
                new DescribedKey(ConfigType.INT, "the same as node.id", Integer.toString(config.nodeId())));
        keys.put(
                "inter.broker.listener.name",
                new DescribedKey(ConfigType.STRING, "fixed", BrokerRegistration.INTERNAL_LISTENER));
        keys.put(
                "group.coordinator.rebalance.protocols",
                new DescribedKey(ConfigType.LIST, "fixed", "classic,consumer"));
        keys.put(
                "log.cleaner.enable",
                flag(
                        "whether log.cleaner.threads is above 0",
                        config.storage().cleaner().threads() > 0));
        keys.put(
                "remote.log.storage.system.enable",
                flag("whether remote.storage.uri is set", config.remote().isPresent()));
        keys.put("transaction.partition.verification.enable", flag("partitions are always verified", true));
        keys.put("transaction.two.phase.commit.enable", flag("two-phase commit is not supported", false));
        keys.put("log.flush.interval.messages", defaultOf(TopicConfigKey.FLUSH_MESSAGES));
        keys.put("log.index.interval.bytes", defaultOf(TopicConfigKey.INDEX_INTERVAL_BYTES));
        keys.put("log.index.size.max.bytes", defaultOf(TopicConfigKey.SEGMENT_INDEX_BYTES));
        keys.put("log.preallocate", defaultOf(TopicConfigKey.PREALLOCATE));
        keys.put("log.remote.copy.lag.bytes", defaultOf(TopicConfigKey.REMOTE_COPY_LAG_BYTES));
        keys.put("log.remote.copy.lag.ms", defaultOf(TopicConfigKey.REMOTE_COPY_LAG_MS));
        return keys;
    }

    private static DescribedKey flag(String documentation, boolean value) {
        return new DescribedKey(ConfigType.BOOLEAN, documentation, Boolean.toString(value));
    }

    private static DescribedKey defaultOf(TopicConfigKey key) {
        return new DescribedKey(
                key.validValues().type(),
                "no effect: the default of the topic config " + key.key(),
                key.defaultValue());
    }
}
