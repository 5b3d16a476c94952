package io.flotilla.model.image;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The cluster keys that one node's server.properties sets.
 *
 * @param values normalized, and in the finest unit: log.retention.hours appears as log.retention.ms
 */
public record StaticConfig(int nodeId, boolean broker, boolean controller, Map<String, String> values) {
    /** In {@link BrokerConfigsImage#FILES}, "7.roles" holds the roles of node 7, and "7.KEY" its value of KEY. */
    private static final String ROLES = "roles";

    public StaticConfig {
        values = Collections.unmodifiableSortedMap(new TreeMap<>(values));
    }

    public Optional<String> value(BrokerConfigKey key) {
        return Optional.ofNullable(values.get(key.key()));
    }

    /** As {@link #value}, but a file with an authorizer asks for the defaults of the ACL keys that it omits. */
    public Optional<String> stated(BrokerConfigKey key) {
        return value(key)
                .or(() -> Optional.of(key.defaultValue()).filter(any -> key.needsAuthorizer() && hasAuthorizer()));
    }

    public boolean hasAuthorizer() {
        return !value(BrokerConfigKey.AUTHORIZER_CLASS_NAME).orElse("").isEmpty();
    }

    /** The same node with a file that sets no cluster key. */
    public StaticConfig withoutValues() {
        return new StaticConfig(nodeId, broker, controller, Map.of());
    }

    /** Its entries in {@link BrokerConfigsImage#FILES}. */
    public SortedMap<String, String> entries() {
        SortedMap<String, String> entries = new TreeMap<>();
        entries.put(
                nodeId + "." + ROLES, broker && controller ? "broker,controller" : broker ? "broker" : "controller");
        values.forEach((key, value) -> entries.put(nodeId + "." + key, value));
        return entries;
    }

    /** The registered configs, in the order of their node ids. */
    public static List<StaticConfig> allIn(MetadataImage image) {
        Map<Integer, Map<String, String>> byNode = new TreeMap<>();
        image.brokerConfigs().of(BrokerConfigsImage.FILES).forEach((entry, value) -> {
            int dot = entry.indexOf('.');
            byNode.computeIfAbsent(Integer.valueOf(entry.substring(0, dot)), id -> new TreeMap<>())
                    .put(entry.substring(dot + 1), value);
        });
        return byNode.entrySet().stream()
                .map(node -> parse(node.getKey(), node.getValue()))
                .toList();
    }

    public static Optional<StaticConfig> of(MetadataImage image, int nodeId) {
        return allIn(image).stream().filter(config -> config.nodeId == nodeId).findFirst();
    }

    private static StaticConfig parse(int nodeId, Map<String, String> entries) {
        String roles = String.valueOf(entries.remove(ROLES));
        return new StaticConfig(nodeId, roles.contains("broker"), roles.contains("controller"), entries);
    }
}
