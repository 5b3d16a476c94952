package io.flotilla.model.image;

import io.flotilla.model.image.BrokerConfigKey.Owner;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * A cluster key on which the nodes' files disagree below feature level 17, where each of them has an effect.
 *
 * @param nodesByValue a node whose file omits the key counts with the value that it uses instead
 */
public record ConfigDifference(BrokerConfigKey key, Map<String, List<Integer>> nodesByValue) {
    public static List<ConfigDifference> among(List<StaticConfig> files) {
        List<ConfigDifference> differences = new ArrayList<>();
        for (BrokerConfigKey key : ClusterSettings.KEYS) {
            Map<String, List<Integer>> nodes = new LinkedHashMap<>();
            files.stream()
                    .sorted(Comparator.comparingInt(StaticConfig::nodeId))
                    .forEach(file -> usedBy(file, key, files)
                            .ifPresent(value -> nodes.computeIfAbsent(value, same -> new ArrayList<>())
                                    .add(file.nodeId())));
            if (nodes.size() > 1) {
                differences.add(new ConfigDifference(key, nodes));
            }
        }
        return differences;
    }

    /** The value to store for a key without a difference; empty if every file that has an effect omits it. */
    public static Optional<String> agreed(List<StaticConfig> files, BrokerConfigKey key) {
        return files.stream()
                .filter(file ->
                        file.value(key).isPresent() && usedBy(file, key, files).isPresent())
                .findFirst()
                .flatMap(file -> file.value(key));
    }

    /** Empty if the node's file has no effect on the key. */
    private static Optional<String> usedBy(StaticConfig file, BrokerConfigKey key, List<StaticConfig> files) {
        if (key.owner() != Owner.EITHER) {
            boolean reads = key.owner() == Owner.BROKERS ? file.broker() : file.controller();
            return reads ? Optional.of(file.value(key).orElse(key.defaultValue())) : Optional.empty();
        }
        // A broker that omits the key inherits the value of whichever controller is active.
        boolean inherited = files.stream()
                .anyMatch(other -> other.broker() && other.value(key).isEmpty());
        if (file.controller() && inherited) {
            return Optional.of(file.value(key).orElse(key.defaultValue()));
        }
        return file.broker() ? file.value(key) : Optional.empty();
    }

    /** As in "log.retention.ms is -1 on nodes [1], 604800000 on nodes [2, 3]". */
    public String description() {
        return key.key() + " is "
                + nodesByValue.entrySet().stream()
                        .map(entry ->
                                (entry.getKey().isEmpty() ? "empty" : entry.getKey()) + " on nodes " + entry.getValue())
                        .collect(Collectors.joining(", "));
    }
}
