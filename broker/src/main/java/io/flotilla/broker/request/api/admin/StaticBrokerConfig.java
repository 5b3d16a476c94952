package io.flotilla.broker.request.api.admin;

import io.flotilla.model.image.BrokerConfigKey;
import io.flotilla.model.image.ClusterSettings;
import io.flotilla.model.image.MetadataImage;
import java.util.List;
import java.util.Optional;

/**
 * This broker's static configuration.
 *
 * @param settings the keys of its properties file
 * @param topicDefaults its topic defaults, by topic config name
 */
public record StaticBrokerConfig(int brokerId, List<Setting> settings, List<Setting> topicDefaults) {
    /** The keys that give one value in different units, highest precedence first. */
    static final List<List<String>> UNITS = List.of(
            List.of("log.retention.ms", "log.retention.minutes", "log.retention.hours"),
            List.of("log.roll.ms", "log.roll.hours"));

    public StaticBrokerConfig {
        settings = List.copyOf(settings);
        topicDefaults = List.copyOf(topicDefaults);
    }

    /** From feature level 17, the values that the cluster has stored take the place of the file's cluster keys. */
    StaticBrokerConfig at(MetadataImage image) {
        if (!ClusterSettings.isInForce(image)) {
            return this;
        }
        return new StaticBrokerConfig(
                brokerId,
                settings.stream().map(setting -> stored(setting, image)).toList(),
                topicDefaults.stream()
                        .map(setting -> storedForTopics(setting, image))
                        .toList());
    }

    private static Setting stored(Setting own, MetadataImage image) {
        var unset = new Setting(own.key(), own.defaultValue(), false, own.defaultValue());
        if (UNITS.stream().anyMatch(names -> names.indexOf(own.key()) > 0)) {
            return unset; // the cluster stores milliseconds
        }
        return BrokerConfigKey.named(own.key())
                .filter(BrokerConfigKey::isClusterKey)
                .map(key -> ClusterSettings.stored(image, key)
                        .map(value -> new Setting(own.key(), value, true, own.defaultValue()))
                        .orElse(unset))
                .orElse(own);
    }

    private static Setting storedForTopics(Setting own, MetadataImage image) {
        for (BrokerConfigKey key : ClusterSettings.KEYS) {
            if (key.topicKey()
                    .filter(topicKey -> topicKey.key().equals(own.key()))
                    .isPresent()) {
                Optional<String> value = ClusterSettings.stored(image, key);
                return new Setting(own.key(), value.orElse(key.defaultValue()), value.isPresent(), own.defaultValue());
            }
        }
        return own;
    }

    /** The value in effect on this broker. */
    String value(BrokerConfigKey key, MetadataImage image) {
        return ClusterSettings.onBroker(image, brokerId, key)
                .or(() -> settings.stream()
                        .filter(setting -> setting.key().equals(key.key()))
                        .map(Setting::value)
                        .findFirst())
                .orElse(key.defaultValue());
    }

    /**
     * One key and its value.
     *
     * @param given whether the file or the environment sets it; if not, the value is the default
     * @param defaultValue empty if the key has none
     */
    public record Setting(String key, String value, boolean given, String defaultValue) {}
}
