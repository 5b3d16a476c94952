package io.flotilla.quorum.command.admin;

import io.flotilla.model.image.BrokerConfigKey;
import io.flotilla.model.image.BrokerConfigsImage;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.quorum.command.decision.Draft;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * Marks the nodes whose files have a change that is not stored yet. When a node leaves, the marks tell a rolling edit
 * that it held back from what added nodes brought with them.
 */
enum PendingEdits {
    /** The file was edited to another value. */
    EDITED("edited."),
    /** The stored value was removed from the file, and the built-in default is as safe. Feature level 18. */
    REMOVED("removed.");

    /** Followed by a cluster key, the mark that lists the ids of those nodes. */
    private final String prefix;

    PendingEdits(String prefix) {
        this.prefix = prefix;
    }

    void set(Draft draft, BrokerConfigKey key, int nodeId, boolean marked) {
        SortedSet<Integer> nodes = nodes(draft.image(), key);
        if (marked ? nodes.add(nodeId) : nodes.remove(nodeId)) {
            write(draft, key, nodes.stream().map(String::valueOf).reduce((ids, id) -> ids + "," + id));
        }
    }

    void clear(Draft draft, BrokerConfigKey key) {
        write(draft, key, Optional.empty());
    }

    SortedSet<Integer> nodes(MetadataImage image, BrokerConfigKey key) {
        String ids = image.brokerConfigs().of(BrokerConfigsImage.MARKS).getOrDefault(prefix + key.key(), "");
        SortedSet<Integer> nodes = new TreeSet<>();
        Stream.of(ids.split(",")).filter(id -> !id.isEmpty()).forEach(id -> nodes.add(Integer.valueOf(id)));
        return nodes;
    }

    private void write(Draft draft, BrokerConfigKey key, Optional<String> ids) {
        BrokerConfigs.set(draft, BrokerConfigsImage.MARKS, prefix + key.key(), ids);
    }
}
