package io.flotilla.model.image;

import java.util.Map;

/**
 * A topic's configuration with defaults filled in.
 *
 * @param durability which failures an acknowledged record survives; fixed at creation
 * @param minInsyncReplicas acks=all needs at least this many in-sync replicas; before capping by the replication factor
 * @param maxMessageBytes largest batch accepted, bytes
 * @param uncleanLeaderElection whether a replica that may lack committed records may be elected
 * @param log the topic's segment, retention and timestamp overrides
 */
public record TopicSettings(
        Durability durability,
        int minInsyncReplicas,
        int maxMessageBytes,
        boolean uncleanLeaderElection,
        LogSettings log,
        SchemaValidation schemas) {
    /** Shared by the topics that have no configs. */
    private static final TopicSettings DEFAULTS = read(Map.of(), false);

    /** Reads configs that {@link TopicConfigKey} has checked. */
    public static TopicSettings of(Map<String, String> configs) {
        return configs.isEmpty() ? DEFAULTS : read(configs, false);
    }

    static TopicSettings ofMirrored(Map<String, String> configs) {
        return read(configs, true);
    }

    private static TopicSettings read(Map<String, String> configs, boolean mirrored) {
        return new TopicSettings(
                Durability.ofConfigValue(TopicConfigKey.DURABILITY.valueIn(configs))
                        .orElseThrow(),
                Integer.parseInt(TopicConfigKey.MIN_INSYNC_REPLICAS.valueIn(configs)),
                Integer.parseInt(TopicConfigKey.MAX_MESSAGE_BYTES.valueIn(configs)),
                Boolean.parseBoolean(TopicConfigKey.UNCLEAN_LEADER_ELECTION_ENABLE.valueIn(configs)),
                LogSettings.of(configs, mirrored),
                SchemaValidation.of(configs));
    }

    /** The effective min ISR: the config, capped by the replication factor. */
    public int minInsyncReplicas(int replicationFactor) {
        return Math.min(minInsyncReplicas, replicationFactor);
    }

    /** Applies {@link MetadataImage#batchBytesMax}. */
    public TopicSettings cappedBy(MetadataImage image) {
        return new TopicSettings(
                durability,
                minInsyncReplicas,
                image.capBatchBytes(maxMessageBytes),
                uncleanLeaderElection,
                log,
                schemas);
    }

    /** A copy that allows unclean elections, for an operator's request. */
    public TopicSettings allowingUncleanElection() {
        return new TopicSettings(durability, minInsyncReplicas, maxMessageBytes, true, log, schemas);
    }
}
