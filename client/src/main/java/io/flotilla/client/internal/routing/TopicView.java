package io.flotilla.client.internal.routing;

import io.flotilla.model.id.TopicId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * A topic in the client's metadata.
 *
 * @param partitions indexed by partition number
 * @param configs the configs set for the topic
 */
public record TopicView(String name, TopicId id, List<PartitionView> partitions, Map<String, String> configs) {
    public TopicView {
        partitions = List.copyOf(partitions);
        configs = Map.copyOf(configs);
    }

    TopicView withPartition(int number, PartitionView partition) {
        List<PartitionView> changed = new ArrayList<>(partitions);
        changed.set(number, partition);
        return new TopicView(name, id, changed, configs);
    }

    /** Replaces partitions, except those that a leader hint has made newer. */
    TopicView withPartitions(Map<Integer, PartitionView> updates) {
        List<PartitionView> merged = new ArrayList<>(partitions);
        updates.forEach((number, update) -> {
            if (number < merged.size() && !merged.get(number).newerThan(update)) {
                merged.set(number, update);
            }
        });
        return new TopicView(name, id, merged, configs);
    }

    /**
     * Merges in the partitions for which {@code known}, if it has the same topic id, is newer. This keeps a lagging
     * broker from reverting what another has reported.
     */
    TopicView notOlderThan(TopicView known) {
        if (!id.equals(known.id)) {
            return this;
        }
        List<PartitionView> merged = new ArrayList<>(partitions);
        int both = Math.min(merged.size(), known.partitions.size());
        for (int number = 0; number < both; number++) {
            if (known.partitions.get(number).newerThan(merged.get(number))) {
                merged.set(number, known.partitions.get(number));
            }
        }
        return new TopicView(name, id, merged, configs);
    }
}
