package io.flotilla.broker.replication.partition.context;

import io.flotilla.model.image.Durability;
import io.flotilla.model.image.LogSettings;
import io.flotilla.model.image.SchemaValidation;
import io.flotilla.model.record.compress.CodecLevel;
import org.jspecify.annotations.Nullable;

/**
 * The part of a topic's configuration that its partitions apply.
 *
 * @param durability fixed at creation
 * @param maxMessageBytes the largest batch accepted
 * @param log segment and retention settings
 * @param compression what the leader recompresses batches to; null if they keep their producer's codec
 * @param mirrored whether only a mirror or a restore may append
 * @param tiering null unless the topic is tiered
 */
public record PartitionTopicConfig(
        Durability durability,
        int maxMessageBytes,
        LogSettings log,
        @Nullable CodecLevel compression,
        boolean mirrored,
        @Nullable TieringConfig tiering,
        SchemaValidation schemas) {
    public PartitionTopicConfig(
            Durability durability,
            int maxMessageBytes,
            LogSettings log,
            @Nullable CodecLevel compression,
            boolean mirrored,
            @Nullable TieringConfig tiering) {
        this(durability, maxMessageBytes, log, compression, mirrored, tiering, SchemaValidation.NONE);
    }

    public PartitionTopicConfig(
            Durability durability, int maxMessageBytes, LogSettings log, @Nullable CodecLevel compression) {
        this(durability, maxMessageBytes, log, compression, false, null);
    }

    public PartitionTopicConfig(Durability durability, int maxMessageBytes, LogSettings log) {
        this(durability, maxMessageBytes, log, null);
    }

    /** For a topic that uses the broker's log settings. */
    public PartitionTopicConfig(Durability durability, int maxMessageBytes) {
        this(durability, maxMessageBytes, LogSettings.NONE);
    }
}
