package io.flotilla.cli.plan;

import io.flotilla.model.image.BrokerConfigKey;
import io.flotilla.server.config.KeyScope;
import io.flotilla.server.config.ServerKey;
import java.io.IOException;
import java.io.StringReader;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.SortedMap;
import java.util.TreeMap;

/** What a new node's file has besides its identity: the lines of --set, and settings from the existing nodes. */
final class Settings {
    private final SortedMap<String, String> given = new TreeMap<>();
    private final FoundCluster found;

    /** @param lines those of --set, in the syntax of a properties file */
    Settings(List<String> lines, FoundCluster found) throws IOException, Refusal {
        this.found = found;
        for (String line : lines) {
            Properties parsed = new Properties();
            try {
                parsed.load(new StringReader(line));
            } catch (IllegalArgumentException e) {
                throw new Refusal("--set " + line.split("=", 2)[0]
                        + ": \\u must be followed by four hex digits; write a backslash as \\\\");
            }
            parsed.stringPropertyNames().forEach(key -> given.put(key, parsed.getProperty(key)));
        }
    }

    /** The value of --set, or empty. */
    String get(String key) {
        return given.getOrDefault(key, "");
    }

    boolean has(String key) {
        return given.containsKey(key);
    }

    static boolean isClusterKey(String key) {
        return ServerKey.named(key)
                .filter(known -> known.scope() == KeyScope.CLUSTER)
                .isPresent();
    }

    private static boolean isPermission(String key) {
        return BrokerConfigKey.named(key)
                .filter(BrokerConfigKey::needsAuthorizer)
                .isPresent();
    }

    /** Every node also needs the same remote storage. */
    private static boolean isCopied(String key) {
        return isClusterKey(key) || key.startsWith("remote.") || key.startsWith("backup.");
    }

    /**
     * Adds the settings to the file of a new node, where they replace the script's defaults. Once the cluster has run,
     * the quorum holds its settings. They are then not copied, because a second file with a mistaken value could make
     * all files agree on it. The permissions are, because a file with an authorizer grants only those that it states.
     */
    void applyTo(Map<String, String> file, Roles roles) {
        boolean stored = found.hasRun();
        SortedMap<String, String> settings = copied(roles);
        settings.keySet().removeIf(key -> stored && isClusterKey(key) && !file.containsKey(key) && !isPermission(key));
        settings.putAll(given);
        if (!found.nodes.isEmpty()) {
            file.keySet().removeIf(Settings::isClusterKey);
        }
        file.keySet().removeAll(settings.keySet());
        file.putAll(settings);
    }

    /** From the first controller and the first broker, as far as the new node has their roles. */
    private SortedMap<String, String> copied(Roles roles) {
        List<FoundNode> models = new ArrayList<>();
        found.first(node -> roles.controller() && node.roles().controller()).ifPresent(models::add);
        found.first(node -> roles.broker() && node.roles().broker()).ifPresent(models::add);
        if (models.isEmpty()) {
            found.first(node -> true).ifPresent(models::add);
        }
        SortedMap<String, String> settings = new TreeMap<>();
        found.nodes
                .values()
                .forEach(node -> node.file().forEach((key, value) -> {
                    if (isCopied(key) && !isClusterKey(key)) {
                        settings.putIfAbsent(key, value);
                    }
                }));
        models.forEach(model -> settings.putAll(model.file()));
        settings.keySet().removeIf(key -> !isCopied(key));
        return settings;
    }

    /** Whether the file of a node with these roles has a say in the key. */
    private static boolean reads(Roles roles, String key) {
        boolean ofControllers = BrokerConfigKey.named(key)
                .filter(known -> known.owner() == BrokerConfigKey.Owner.CONTROLLERS)
                .isPresent();
        return !isClusterKey(key) || (ofControllers ? roles.controller() : roles.broker());
    }

    /** Says which lines of --set the existing nodes lack. Values are left out, since some are passwords. */
    void warn(ShellOutput out) {
        given.forEach((key, value) -> {
            List<Integer> lacking = found.nodes.values().stream()
                    .filter(node -> reads(node.roles(), key))
                    .filter(node -> !Optional.ofNullable(node.file().get(key))
                            .map(String::strip)
                            .equals(Optional.of(value.strip())))
                    .map(FoundNode::id)
                    .toList();
            if (lacking.isEmpty()) {
                return;
            }
            String warning = "warning: --set " + key + " does not change existing nodes; edit their server.properties";
            if (isClusterKey(key)) {
                warning += ". The cluster takes the new value only once the file of node "
                        + ShellOutput.join(", ", lacking) + " has it too, after a restart. To change it at once, see"
                        + " docs/operate/cluster-settings.md";
            }
            out.warn(warning);
        });
    }
}
