package io.flotilla.model.image;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.pcollections.PMap;
import org.pcollections.TreePMap;

/**
 * Reads the values that the metadata holds for the cluster keys of server.properties, from feature level 17. A key has
 * its dynamic cluster default, else its stored value, else its built-in default; no node's own file applies. See
 * docs/design/cluster-settings.md.
 */
public final class ClusterSettings {
    public static final List<BrokerConfigKey> KEYS = Stream.of(BrokerConfigKey.values())
            .filter(BrokerConfigKey::isClusterKey)
            .toList();

    /** By topic config name. */
    static final PMap<String, String> BUILT_IN_LOG_DEFAULTS = builtInLogDefaults();

    private ClusterSettings() {}

    private static PMap<String, String> builtInLogDefaults() {
        Map<String, String> defaults = new TreeMap<>();
        KEYS.stream()
                .filter(key -> key.owner() == BrokerConfigKey.Owner.BROKERS)
                .forEach(key -> key.topicKey().ifPresent(ofTopic -> defaults.put(ofTopic.key(), key.defaultValue())));
        return TreePMap.from(defaults);
    }

    /** False below feature level 17, and before the first node has registered its static config. */
    public static boolean isInForce(MetadataImage image) {
        return !image.brokerConfigs().of(BrokerConfigsImage.FILES).isEmpty();
    }

    /** The value on which the nodes' files last agreed. */
    public static Optional<String> stored(MetadataImage image, BrokerConfigKey key) {
        return Optional.ofNullable(
                image.brokerConfigs().of(BrokerConfigsImage.STATIC_CONTROLLER).get(key.key()));
    }

    /** The value without a dynamic default: the stored one, or else the built-in default. */
    public static String agreed(MetadataImage image, BrokerConfigKey key) {
        return stored(image, key).orElseGet(() -> builtIn(image, key));
    }

    /**
     * The files that must agree on an edit of the key. A file without an authorizer cannot have the other ACL keys, so
     * from feature level 18 it holds back no edit of them. Its node would otherwise keep granting a removed permission.
     */
    public static List<StaticConfig> deciding(MetadataImage image, List<StaticConfig> files, BrokerConfigKey key) {
        return image.featureLevel() >= FeatureRange.SETTING_ORDER
                        && key.needsAuthorizer()
                        && !agreed(image, BrokerConfigKey.AUTHORIZER_CLASS_NAME).isEmpty()
                ? files.stream().filter(StaticConfig::hasAuthorizer).toList()
                : files;
    }

    public static String builtIn(MetadataImage image, BrokerConfigKey key) {
        return image.brokerConfigs().builtIn(key);
    }

    /** The dynamic cluster default, or else the stored value. */
    public static Optional<String> configured(MetadataImage image, BrokerConfigKey key) {
        return Optional.ofNullable(
                        image.brokerConfigs().of(BrokerConfigsImage.ALL).get(key.key()))
                .or(() -> stored(image, key));
    }

    public static String value(MetadataImage image, BrokerConfigKey key) {
        return configured(image, key).orElseGet(() -> image.brokerConfigs().builtIn(key));
    }

    /** The value for one broker, which may have a dynamic one of its own. Empty if that broker's file decides. */
    public static Optional<String> onBroker(MetadataImage image, int broker, BrokerConfigKey key) {
        return image.brokerConfigs()
                .configured(broker, key)
                .or(() -> key.isClusterKey() && isInForce(image)
                        ? Optional.of(image.brokerConfigs().builtIn(key))
                        : Optional.empty());
    }

    /** The keys that have a {@link #configured} value, by name. */
    public static SortedMap<String, String> configured(MetadataImage image) {
        SortedMap<String, String> values = new TreeMap<>();
        KEYS.forEach(key -> configured(image, key).ifPresent(value -> values.put(key.key(), value)));
        return values;
    }

    /**
     * The stored values that are in effect although most of their owners' files omit them, each with the nodes whose
     * files have it. That is legal, but is also how a forgotten value, or one mistaken file of a new cluster, looks.
     */
    public static SortedMap<BrokerConfigKey, List<Integer>> inFewFiles(MetadataImage image) {
        SortedMap<BrokerConfigKey, List<Integer>> few = new TreeMap<>();
        List<StaticConfig> files = StaticConfig.allIn(image);
        for (BrokerConfigKey key : KEYS) {
            Optional<String> stored = stored(image, key)
                    .filter(value -> value.equals(value(image, key)))
                    .filter(value -> !value.equals(image.brokerConfigs().builtIn(key)));
            List<Integer> giving = files.stream()
                    .filter(file -> file.value(key).equals(stored))
                    .map(StaticConfig::nodeId)
                    .toList();
            long omitting = files.stream()
                    .filter(file ->
                            key.owner() == BrokerConfigKey.Owner.CONTROLLERS ? file.controller() : file.broker())
                    .filter(file -> file.value(key).isEmpty())
                    .count();
            if (stored.isPresent() && omitting > giving.size()) {
                few.put(key, giving);
            }
        }
        return few;
    }

    /**
     * Forgets what the nodes' files set, and keeps the stored values. A restore needs this: the restored nodes have new
     * files, and a key that these omit was not removed by the operator.
     */
    public static MetadataImage withoutFileValues(MetadataImage image) {
        BrokerConfigsImage configs = image.brokerConfigs();
        for (StaticConfig file : StaticConfig.allIn(image)) {
            Map<String, String> kept = file.withoutValues().entries();
            for (String entry : file.entries().keySet()) {
                configs = configs.with(BrokerConfigsImage.FILES, entry, Optional.ofNullable(kept.get(entry)));
            }
        }
        return image.withBrokerConfigs(configs);
    }
}
