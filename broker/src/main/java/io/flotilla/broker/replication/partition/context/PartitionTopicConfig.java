package io.flotilla.broker.replication.partition.context;

import io.flotilla.model.image.Durability;
import io.flotilla.model.image.LogSettings;

/**
 * The part of a topic's configuration that its partitions apply.
 *
 * @param durability fixed at creation
 * @param maxMessageBytes the largest batch accepted
 * @param log segment and retention settings
 */
public record PartitionTopicConfig(Durability durability, int maxMessageBytes, LogSettings log) {
    /** For a topic that uses the broker's log settings. */
    public PartitionTopicConfig(Durability durability, int maxMessageBytes) {
        this(durability, maxMessageBytes, LogSettings.NONE);
    }
}
