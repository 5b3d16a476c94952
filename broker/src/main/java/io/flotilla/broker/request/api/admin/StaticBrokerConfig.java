package io.flotilla.broker.request.api.admin;

import java.util.List;

/**
 * This broker's static configuration.
 *
 * @param settings the keys of its properties file
 * @param topicDefaults its topic defaults, by topic config name
 */
public record StaticBrokerConfig(int brokerId, List<Setting> settings, List<Setting> topicDefaults) {
    public StaticBrokerConfig {
        settings = List.copyOf(settings);
        topicDefaults = List.copyOf(topicDefaults);
    }

    /**
     * One key and its value.
     *
     * @param given whether the file or the environment sets it; if not, the value is the default
     * @param defaultValue empty if the key has none
     */
    public record Setting(String key, String value, boolean given, String defaultValue) {}
}
