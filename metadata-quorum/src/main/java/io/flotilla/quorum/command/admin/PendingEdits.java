package io.flotilla.quorum.command.admin;

import io.flotilla.model.image.BrokerConfigKey;
import io.flotilla.model.image.BrokerConfigsImage;
import io.flotilla.model.image.ClusterSettings;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.StaticConfig;
import io.flotilla.quorum.command.decision.Draft;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * Marks the nodes whose files were edited to a value that is not stored yet. When a node leaves, the marks tell a
 * rolling edit that it held back from a value that added nodes brought with them.
 */
final class PendingEdits {
    /** Followed by a cluster key, the mark that lists the ids of those nodes. */
    static final String MARK = "edited.";

    /** One edited file can be a mistake, and its node the last of a shrinking cluster. */
    private static final int EDITED_FILES_MIN = 2;

    private static final List<BrokerConfigKey> RETENTIONS = List.of(
            BrokerConfigKey.LOG_RETENTION_MS,
            BrokerConfigKey.LOG_RETENTION_BYTES,
            BrokerConfigKey.OFFSETS_RETENTION_MINUTES);

    private PendingEdits() {}

    static void set(Draft draft, BrokerConfigKey key, int nodeId, boolean edited) {
        SortedSet<Integer> nodes = editedNodes(draft.image(), key);
        if (edited ? nodes.add(nodeId) : nodes.remove(nodeId)) {
            write(draft, key, nodes.stream().map(String::valueOf).reduce((ids, id) -> ids + "," + id));
        }
    }

    static void clear(Draft draft, BrokerConfigKey key) {
        write(draft, key, Optional.empty());
    }

    /** Whether a value on which these files agree only because a node has left was intended, or deletes less. */
    static boolean mayApply(MetadataImage image, List<StaticConfig> files, BrokerConfigKey key, String value) {
        SortedSet<Integer> nodes = editedNodes(image, key);
        long edited = files.stream()
                .filter(file -> nodes.contains(file.nodeId()) && file.value(key).equals(Optional.of(value)))
                .count();
        String stored = ClusterSettings.stored(image, key).orElse(key.defaultValue());
        return edited >= EDITED_FILES_MIN || (RETENTIONS.contains(key) && limit(value) > limit(stored));
    }

    /** A negative retention is unlimited. */
    private static long limit(String retention) {
        long value = Long.parseLong(retention);
        return value < 0 ? Long.MAX_VALUE : value;
    }

    private static SortedSet<Integer> editedNodes(MetadataImage image, BrokerConfigKey key) {
        String ids = image.brokerConfigs().of(BrokerConfigsImage.MARKS).getOrDefault(MARK + key.key(), "");
        SortedSet<Integer> nodes = new TreeSet<>();
        Stream.of(ids.split(",")).filter(id -> !id.isEmpty()).forEach(id -> nodes.add(Integer.valueOf(id)));
        return nodes;
    }

    private static void write(Draft draft, BrokerConfigKey key, Optional<String> ids) {
        BrokerConfigs.set(draft, BrokerConfigsImage.MARKS, MARK + key.key(), ids);
    }
}
