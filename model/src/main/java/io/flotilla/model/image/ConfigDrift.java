package io.flotilla.model.image;

import io.flotilla.model.image.BrokerConfigKey.Owner;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * A node whose value of a cluster key differs from the cluster's.
 *
 * @param inFile true if the value is in the node's server.properties, and so has no effect; false if it is a dynamic
 *     config of that broker, which does delete records
 * @param waitingFor the nodes whose files lack this value; it takes effect once they have it too
 */
public record ConfigDrift(
        BrokerConfigKey key,
        int nodeId,
        String nodeValue,
        String clusterValue,
        boolean inFile,
        List<Integer> waitingFor) {
    private static final List<BrokerConfigKey> DELETING = List.of(
            BrokerConfigKey.LOG_RETENTION_MS,
            BrokerConfigKey.LOG_RETENTION_BYTES,
            BrokerConfigKey.LOG_CLEANUP_POLICY,
            BrokerConfigKey.LOG_CLEANER_MIN_COMPACTION_LAG_MS,
            BrokerConfigKey.LOG_CLEANER_DELETE_RETENTION_MS);

    /**
     * By node and key; empty below feature level 17. A file that omits a key, or has its stored or its dynamic value,
     * has no drift.
     */
    public static List<ConfigDrift> in(MetadataImage image) {
        List<ConfigDrift> drift = new ArrayList<>();
        List<StaticConfig> files = StaticConfig.allIn(image).stream()
                .filter(file -> !image.isRetired(file.nodeId()))
                .toList();
        for (StaticConfig file : files) {
            for (BrokerConfigKey key : ClusterSettings.KEYS) {
                String effective = ClusterSettings.value(image, key);
                String stored = ClusterSettings.stored(image, key)
                        .orElse(image.brokerConfigs().builtIn(key));
                file.value(key)
                        .filter(value -> !SecurityDrift.isOverridden(file, key))
                        .filter(value -> !value.equals(stored) && !value.equals(effective))
                        .ifPresent(value -> drift.add(new ConfigDrift(
                                key, file.nodeId(), value, effective, true, lacking(files, key, value))));
                Optional.ofNullable(image.brokerConfigs().of(file.nodeId()).get(key.key()))
                        .filter(value -> DELETING.contains(key) && !value.equals(effective))
                        .ifPresent(value ->
                                drift.add(new ConfigDrift(key, file.nodeId(), value, effective, false, List.of())));
            }
        }
        return drift;
    }

    private static List<Integer> lacking(List<StaticConfig> files, BrokerConfigKey key, String value) {
        return files.stream()
                .filter(file -> key.owner() == Owner.CONTROLLERS ? file.controller() : file.broker())
                .filter(file -> !file.value(key).equals(Optional.of(value)))
                .map(StaticConfig::nodeId)
                .toList();
    }

    /** One sentence, without a full stop. */
    public String description() {
        String own = key.key() + "=" + nodeValue;
        return (inFile ? "the file of node " + nodeId + " has " + own : "broker " + nodeId + " has its own " + own)
                + ", but the cluster uses " + (clusterValue.isEmpty() ? "an empty value" : clusterValue);
    }

    /** One sentence, without a full stop. */
    public String remedy() {
        String configs = "flotilla configs --alter --entity-type brokers ";
        if (!inFile) {
            return "remove it with '" + configs + "--entity-name " + nodeId + " --delete-config " + key.key() + "'";
        }
        String dynamic = "use '" + configs + "--entity-default --add-config'";
        return waitingFor.isEmpty()
                ? "every file has this value, but only since a node left. To apply it, " + dynamic
                        + ", or restart one node without the key and again with it; otherwise correct the files"
                : "correct the file and restart the node; or, to change the cluster, restart nodes " + waitingFor
                        + " with the same value, or " + dynamic;
    }
}
