package io.flotilla.model.image;

import io.flotilla.model.image.BrokerConfigKey.Owner;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * A node whose value of a cluster key differs from the cluster's.
 *
 * @param waitingFor the nodes whose files hold this node's value back
 */
public record ConfigDrift(
        BrokerConfigKey key, int nodeId, String nodeValue, String clusterValue, Cause cause, List<Integer> waitingFor) {
    private static final String CONFIGS = "flotilla configs --alter --entity-type brokers ";

    /** Why the values differ. */
    public enum Cause {
        /** The node's file has another value than the stored one. */
        FILE,
        /** The node's file omits the key, whose stored value is less safe than the built-in default. */
        OMITTED,
        /** A dynamic default overrides the node's file. */
        DYNAMIC_DEFAULT,
        /** The node's value is a dynamic config of that broker, and so it is the one in force there. */
        BROKER_CONFIG
    }

    /** By node and key; empty below feature level 17. */
    public static List<ConfigDrift> in(MetadataImage image) {
        List<ConfigDrift> drift = new ArrayList<>();
        List<StaticConfig> files = StaticConfig.allIn(image).stream()
                .filter(file -> !image.isRetired(file.nodeId()))
                .toList();
        for (StaticConfig file : files) {
            for (BrokerConfigKey key : ClusterSettings.KEYS) {
                if (!SecurityDrift.isOverridden(file, key)) {
                    ofFile(image, files, file, key).ifPresent(drift::add);
                }
                ofBroker(image, file, key).ifPresent(drift::add);
            }
        }
        return drift;
    }

    private static Optional<ConfigDrift> ofFile(
            MetadataImage image, List<StaticConfig> files, StaticConfig file, BrokerConfigKey key) {
        String effective = ClusterSettings.value(image, key);
        boolean dynamic = image.brokerConfigs().of(BrokerConfigsImage.ALL).containsKey(key.key());
        Optional<String> given = file.value(key);
        if (given.isPresent() && !given.get().equals(ClusterSettings.agreed(image, key))) {
            List<Integer> lacking = owners(
                    ClusterSettings.deciding(image, files, key),
                    key,
                    other -> !other.value(key).equals(given));
            return given.filter(value -> !value.equals(effective))
                    .map(value -> new ConfigDrift(key, file.nodeId(), value, effective, Cause.FILE, lacking));
        } else if (dynamic || given.isPresent()) {
            return file.stated(key)
                    .filter(value -> !value.equals(effective))
                    .map(value ->
                            new ConfigDrift(key, file.nodeId(), value, effective, Cause.DYNAMIC_DEFAULT, List.of()));
        }
        String builtIn = ClusterSettings.builtIn(image, key);
        boolean unused = key.needsAuthorizer()
                && ClusterSettings.value(image, BrokerConfigKey.AUTHORIZER_CLASS_NAME)
                        .isEmpty();
        if (unused || !isOwner(file, key) || !SettingOrder.isLessSafe(key, effective, builtIn)) {
            return Optional.empty();
        }
        List<Integer> giving = owners(files, key, other -> other.value(key).isPresent());
        return giving.isEmpty() || file.stated(key).isPresent()
                ? Optional.of(new ConfigDrift(key, file.nodeId(), builtIn, effective, Cause.OMITTED, giving))
                : Optional.empty();
    }

    private static Optional<ConfigDrift> ofBroker(MetadataImage image, StaticConfig file, BrokerConfigKey key) {
        String effective = ClusterSettings.value(image, key);
        return Optional.ofNullable(image.brokerConfigs().of(file.nodeId()).get(key.key()))
                .filter(own -> !own.equals(effective))
                .filter(own -> SettingOrder.of(key).isPresent()
                        || !file.value(key).orElse(own).equals(own))
                .map(own -> new ConfigDrift(key, file.nodeId(), own, effective, Cause.BROKER_CONFIG, List.of()));
    }

    private static List<Integer> owners(List<StaticConfig> files, BrokerConfigKey key, Predicate<StaticConfig> which) {
        return files.stream()
                .filter(file -> isOwner(file, key) && which.test(file))
                .map(StaticConfig::nodeId)
                .toList();
    }

    private static boolean isOwner(StaticConfig file, BrokerConfigKey key) {
        return key.owner() == Owner.CONTROLLERS ? file.controller() : file.broker();
    }

    /** Whether the value in force may grant or delete more than the one that it overrides. */
    public boolean isUnsafe() {
        return cause == Cause.BROKER_CONFIG
                ? SettingOrder.isLessSafe(key, nodeValue, clusterValue)
                : SettingOrder.isLessSafe(key, clusterValue, nodeValue);
    }

    /** Whether an administrator has overridden the file in a way that needs no attention. */
    public boolean isHarmless() {
        return switch (cause) {
            case FILE, OMITTED -> false;
            case DYNAMIC_DEFAULT -> !isUnsafe();
            case BROKER_CONFIG -> SettingOrder.of(key).isEmpty();
        };
    }

    /** One sentence, without a full stop. */
    public String description() {
        String file = "the file of node " + nodeId;
        String own = key.key() + "=" + nodeValue;
        String cluster = clusterValue.isEmpty() ? "an empty value" : clusterValue;
        return switch (cause) {
            case FILE -> file + " has " + own + ", but the cluster uses " + cluster;
            case OMITTED ->
                waitingFor.isEmpty()
                        ? "the cluster uses " + key.key() + "=" + clusterValue + ", which no file has"
                        : file + " has an authorizer and omits " + key.key() + ", but the cluster uses " + cluster;
            case DYNAMIC_DEFAULT -> file + " asks for " + own + ", but a dynamic default sets " + cluster;
            case BROKER_CONFIG -> "broker " + nodeId + " has its own " + own + ", but the cluster uses " + cluster;
        };
    }

    /** One sentence, without a full stop. */
    public String remedy() {
        String dynamic = "use '" + CONFIGS + "--entity-default --add-config'";
        return switch (cause) {
            case FILE ->
                waitingFor.isEmpty()
                        ? "every file has this value, but only since a node left. To apply it, " + dynamic
                                + ", or restart one node without the key and again with it; otherwise correct the files"
                        : "correct the file and restart the node; or, to change the cluster, restart nodes "
                                + waitingFor + " with the same value, or " + dynamic;
            case OMITTED ->
                waitingFor.isEmpty()
                        ? "put that value, or the default " + key.key() + "=" + nodeValue
                                + ", into every file and restart the nodes, or " + dynamic
                        : "add it to the file and restart the node; or, to change the cluster, restart nodes "
                                + waitingFor + " without it, or " + dynamic;
            case DYNAMIC_DEFAULT ->
                "put that value into every file and restart the nodes, or remove it with '" + CONFIGS
                        + "--entity-default --delete-config " + key.key() + "'";
            case BROKER_CONFIG ->
                "remove it with '" + CONFIGS + "--entity-name " + nodeId + " --delete-config " + key.key() + "'";
        };
    }
}
