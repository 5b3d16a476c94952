package io.flotilla.model.image;

import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * What the cluster requires of all client listeners with one name. A broker reports each listener among the values of
 * its {@link StaticConfig}, and the controller stores the cluster's values under the same names in
 * {@link BrokerConfigsImage#MARKS}. See docs/design/cluster-settings.md.
 */
public final class ListenerSettings {
    /** In a {@link StaticConfig}, present unless the phase is none. */
    public static final String MIGRATION_PHASE = "security.migration.phase";

    /** The name under which the HTTP listener is reported. */
    public static final String HTTP = "HTTP";

    /** The keys that a listener's prefix can override. */
    public static final List<BrokerConfigKey> RULES = List.of(
            BrokerConfigKey.SSL_PRINCIPAL_MAPPING_RULES, BrokerConfigKey.SASL_KERBEROS_PRINCIPAL_TO_LOCAL_RULES);

    private static final String PREFIX = "listener.name.";

    /** Reported as true or false for every client listener, and stored while the cluster requires it. */
    public enum Protection {
        ENCRYPTION,
        AUTHENTICATION;

        public String entry(String listener) {
            return ListenerSettings.entry(listener, toString());
        }

        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    private ListenerSettings() {}

    public static String entry(String listener, String key) {
        return PREFIX + listener.toLowerCase(Locale.ROOT) + "." + key;
    }

    /** The names of the node's client listeners and of its HTTP listener. */
    public static List<String> listeners(StaticConfig file) {
        String suffix = "." + Protection.ENCRYPTION;
        return file.values().keySet().stream()
                .filter(entry -> entry.startsWith(PREFIX) && entry.endsWith(suffix))
                .map(entry -> entry.substring(PREFIX.length(), entry.length() - suffix.length()))
                .map(name -> name.toUpperCase(Locale.ROOT))
                .toList();
    }

    /** The nodes that have a listener of this name. */
    public static List<StaticConfig> namesakes(List<StaticConfig> files, String listener) {
        return files.stream().filter(file -> has(file, listener)).toList();
    }

    public static boolean has(StaticConfig file, String listener) {
        return file.values().containsKey(Protection.ENCRYPTION.entry(listener));
    }

    public static boolean provides(StaticConfig file, String listener, Protection protection) {
        return Boolean.parseBoolean(file.values().get(protection.entry(listener)));
    }

    public static boolean isMigrating(StaticConfig file) {
        return file.values().containsKey(MIGRATION_PHASE);
    }

    /** The cluster's value of an {@link #entry}. */
    public static Optional<String> stored(MetadataImage image, String entry) {
        return Optional.ofNullable(
                image.brokerConfigs().of(BrokerConfigsImage.MARKS).get(entry));
    }

    /** Why this listener of the node serves no client, with the remedy; empty if it is open. */
    public static Optional<String> closedBecause(MetadataImage image, StaticConfig file, String listener) {
        List<String> lacking = Stream.of(Protection.values())
                .filter(protection -> stored(image, protection.entry(listener)).isPresent())
                .filter(protection -> !provides(file, listener, protection))
                .map(Protection::toString)
                .toList();
        return lacking.isEmpty() || isMigrating(file) || !has(file, listener)
                ? Optional.empty()
                : Optional.of("listener " + listener + " of broker " + file.nodeId() + " is closed: it lacks the "
                        + String.join(" and ", lacking) + " that the cluster requires of it; correct"
                        + " listener.security.protocol.map or ssl.client.auth, or set " + MIGRATION_PHASE
                        + "=switch to weaken it on all brokers");
    }

    /** A broker with a closed client listener must lead nothing, since that listener's clients could not reach it. */
    public static List<Integer> keptFenced(MetadataImage image) {
        return StaticConfig.allIn(image).stream()
                .filter(file -> listeners(file).stream()
                        .anyMatch(listener -> !listener.equals(HTTP)
                                && closedBecause(image, file, listener).isPresent()))
                .map(StaticConfig::nodeId)
                .toList();
    }

    /** For the restore of a checkpoint, which refuses weaker nodes unless the operator accepts them. */
    public static MetadataImage withoutProtection(MetadataImage image) {
        BrokerConfigsImage configs = image.brokerConfigs();
        BrokerConfigsImage rest = configs;
        for (String mark : configs.of(BrokerConfigsImage.MARKS).keySet()) {
            if (mark.startsWith(PREFIX) && Stream.of(Protection.values()).anyMatch(each -> mark.endsWith("." + each))) {
                rest = rest.with(BrokerConfigsImage.MARKS, mark, Optional.empty());
            }
        }
        return image.withBrokerConfigs(rest);
    }
}
