package io.flotilla.model.image;

import io.flotilla.model.image.ListenerSettings.Protection;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * A broker whose listeners or super users differ from the cluster's in a way that {@link ConfigDrift} does not cover.
 *
 * @param description one sentence without a full stop, as is {@code remedy}
 */
public record SecurityDrift(String key, int nodeId, String description, String remedy) {
    /** In a {@link StaticConfig}, present if its super.users came from the command line, and so apply to that node. */
    public static final String OVERRIDE = "super.users.override";

    /** By node; empty below feature level 17. */
    public static List<SecurityDrift> in(MetadataImage image) {
        List<SecurityDrift> drift = new ArrayList<>();
        List<StaticConfig> files = StaticConfig.allIn(image).stream()
                .filter(file -> !image.isRetired(file.nodeId()))
                .toList();
        for (StaticConfig file : files) {
            override(image, file).ifPresent(drift::add);
            for (String listener : ListenerSettings.listeners(file)) {
                weakness(image, files, file, listener).ifPresent(drift::add);
                for (BrokerConfigKey key : ListenerSettings.RULES) {
                    String entry = ListenerSettings.entry(listener, key.key());
                    rules(image, file, entry)
                            .or(() -> rulesInNoFile(image, files, file, entry))
                            .ifPresent(drift::add);
                }
            }
        }
        return drift;
    }

    public static boolean isOverridden(StaticConfig file, BrokerConfigKey key) {
        return key == BrokerConfigKey.SUPER_USERS && file.values().containsKey(OVERRIDE);
    }

    private static Optional<SecurityDrift> override(MetadataImage image, StaticConfig file) {
        BrokerConfigKey key = BrokerConfigKey.SUPER_USERS;
        return file.value(key)
                .filter(own -> isOverridden(file, key) && !own.equals(ClusterSettings.value(image, key)))
                .map(own -> new SecurityDrift(
                        key.key(),
                        file.nodeId(),
                        "node " + file.nodeId() + " runs with --override super.users=" + own
                                + ", who are super users there besides the cluster's",
                        "restart the node without that option"));
    }

    private static Optional<SecurityDrift> weakness(
            MetadataImage image, List<StaticConfig> files, StaticConfig file, String listener) {
        for (Protection protection : Protection.values()) {
            List<Integer> stronger = files.stream()
                    .filter(other -> ListenerSettings.provides(other, listener, protection))
                    .map(StaticConfig::nodeId)
                    .toList();
            boolean closed =
                    ListenerSettings.closedBecause(image, file, listener).isPresent();
            boolean required =
                    ListenerSettings.stored(image, protection.entry(listener)).isPresent();
            if (!stronger.contains(file.nodeId()) && (required || !stronger.isEmpty())) {
                return Optional.of(new SecurityDrift(
                        protection.entry(listener),
                        file.nodeId(),
                        "listener " + listener + " of broker " + file.nodeId() + " is "
                                + (closed ? "closed, because it lacks the " : "open without the ") + protection
                                + (stronger.isEmpty()
                                        ? " that the cluster requires"
                                        : " that it has on brokers " + stronger),
                        ListenerSettings.isMigrating(file)
                                ? "finish the migration, and remove " + ListenerSettings.MIGRATION_PHASE
                                : "correct listener.security.protocol.map or ssl.client.auth, and restart the node"));
            }
        }
        return Optional.empty();
    }

    private static Optional<SecurityDrift> rules(MetadataImage image, StaticConfig file, String entry) {
        Optional<String> stored = ListenerSettings.stored(image, entry);
        return Optional.ofNullable(file.values().get(entry))
                .filter(own -> !stored.equals(Optional.of(own)))
                .map(own -> new SecurityDrift(
                        entry,
                        file.nodeId(),
                        "the file of node " + file.nodeId() + " has " + entry + "=" + own + ", but the cluster uses "
                                + stored.orElse("the rules without a prefix"),
                        "give it one value in the files of all brokers with that listener, and restart them"));
    }

    private static Optional<SecurityDrift> rulesInNoFile(
            MetadataImage image, List<StaticConfig> files, StaticConfig file, String entry) {
        return ListenerSettings.stored(image, entry)
                .filter(any -> files.stream().noneMatch(other -> other.values().containsKey(entry)))
                .map(stored -> new SecurityDrift(
                        entry,
                        file.nodeId(),
                        "node " + file.nodeId() + " uses the cluster's " + entry + "=" + stored + ", which no file has",
                        "put it into one file and restart that node; to end it, then remove it and restart again"));
    }
}
