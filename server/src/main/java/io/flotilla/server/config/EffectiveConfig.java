package io.flotilla.server.config;

import io.flotilla.model.image.BrokerConfigsImage;
import io.flotilla.model.image.ClusterSettings;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.server.config.NodeConfig.Setting;
import java.util.EnumMap;
import java.util.Map;

/**
 * The configuration that a node uses with a metadata image: its own file for the node's keys, and the
 * {@link ClusterSettings} for the cluster's. Below feature level 17, it is the file alone. Thread-safe.
 */
public final class EffectiveConfig {
    private final NodeConfig config;
    private final Map<ServerKey, String> file;
    private final Values ofFile;
    private volatile Cached cached;

    /**
     * The parts of {@link NodeConfig} that have cluster keys. An image that changes no cluster setting yields the same
     * instance.
     */
    public record Values(
            Groups groups, Transactions transactions, KvConfig kv, SchemasConfig schemas, KafkaConfig kafka) {}

    private record Cached(BrokerConfigsImage configs, Map<String, String> cluster, Values values) {}

    public EffectiveConfig(NodeConfig config) {
        this.config = config;
        this.file = given(config);
        this.ofFile = values(file);
        this.cached = new Cached(BrokerConfigsImage.EMPTY, Map.of(), values(withCluster(Map.of())));
    }

    /** Cheap unless the image's broker configs differ from those of the previous call. */
    @SuppressWarnings("ReferenceEquality") // images share their unchanged parts
    public Values at(MetadataImage image) {
        if (!ClusterSettings.isInForce(image)) {
            return ofFile;
        }
        Cached last = cached;
        if (last.configs == image.brokerConfigs()) {
            return last.values;
        }
        Map<String, String> cluster = ClusterSettings.configured(image);
        Values values = cluster.equals(last.cluster) ? last.values : values(withCluster(cluster));
        cached = new Cached(image.brokerConfigs(), cluster, values);
        return values;
    }

    /** The keys that the node sets, without its secrets. */
    static Map<ServerKey, String> given(NodeConfig config) {
        Map<ServerKey, String> given = new EnumMap<>(ServerKey.class);
        for (Setting setting : config.settings()) {
            if (setting.given()) {
                ServerKey.named(setting.key())
                        .filter(key -> !key.isSecret())
                        .ifPresent(key -> given.put(key, setting.value()));
            }
        }
        return given;
    }

    private Map<ServerKey, String> withCluster(Map<String, String> cluster) {
        Map<ServerKey, String> given = new EnumMap<>(ServerKey.class);
        given.putAll(file);
        given.keySet().removeIf(key -> key.scope() == KeyScope.CLUSTER);
        cluster.forEach((name, value) -> ServerKey.named(name).ifPresent(key -> given.put(key, value)));
        return given;
    }

    private Values values(Map<ServerKey, String> given) {
        ServerProperties properties = ServerProperties.ofValid(given);
        return new Values(
                Groups.of(properties),
                Transactions.of(properties),
                KvConfig.of(properties).fitting(config.kv()),
                SchemasConfig.of(properties),
                KafkaConfig.of(properties));
    }
}
