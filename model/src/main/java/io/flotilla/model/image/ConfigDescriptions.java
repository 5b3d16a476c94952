package io.flotilla.model.image;

import java.util.Optional;

/** One line of Markdown on each topic config and dynamic broker config, for the manual and DescribeConfigs. */
public final class ConfigDescriptions {
    private ConfigDescriptions() {}

    public static String of(TopicConfigKey key) {
        return switch (key) {
            case DURABILITY -> "whether `acks=all` waits for fsync; fixed at creation";
            case MIN_INSYNC_REPLICAS -> "smallest ISR for `acks=all`; capped by the replication factor";
            case MAX_MESSAGE_BYTES -> "largest batch";
            case MAX_DECOMPRESSED_MESSAGE_BYTES -> "largest record that a producer may send in a compressed batch";
            case UNCLEAN_LEADER_ELECTION_ENABLE -> "elect an incomplete replica as a last resort";
            case MESSAGE_TIMESTAMP_TYPE -> "whether records carry the producer's or the leader's time";
            case SEGMENT_BYTES -> "a segment rolls before it exceeds this size, or 1 GiB";
            case INTERNAL_SEGMENT_BYTES -> "for tests: replaces `segment.bytes`, and counts as at least 1 KiB";
            case SEGMENT_MS -> "a segment rolls before its records span more time";
            case RETENTION_MS -> "age at which a segment is deleted; -1 for never";
            case RETENTION_BYTES -> "size that deletion leaves; negative for no limit";
            case FILE_DELETE_DELAY_MS -> "how long deleted files stay, up to 24 days";
            case CLEANUP_POLICY -> "retention, compaction, both or neither";
            case MIN_CLEANABLE_DIRTY_RATIO -> "uncompacted share that triggers compaction";
            case MIN_COMPACTION_LAG_MS -> "how long a record is safe from compaction; at most `max.compaction.lag.ms`";
            case MAX_COMPACTION_LAG_MS -> "age that forces compaction, also of an idle partition";
            case DELETE_RETENTION_MS -> "how long a tombstone stays after its first compaction";
            case MESSAGE_TIMESTAMP_BEFORE_MAX_MS -> "how far a timestamp may be in the past";
            case MESSAGE_TIMESTAMP_AFTER_MAX_MS -> "how far a timestamp may be in the future";
            case MESSAGE_TIMESTAMP_DIFFERENCE_MAX_MS -> "how far a timestamp may be off, where those two are unlimited";
            case ADD_REPLICAS_ON_UNCORDON -> "set if a cordon lowered the default replication factor";
            case TRASH_RETENTION_MS -> "time in the trash; 0 for none";
            case BACKUP_ENABLE -> "whether checkpoints save the topic's records";
            case KEY_SCHEMA_VALIDATION -> "whether keys need a schema id of the topic's subjects";
            case VALUE_SCHEMA_VALIDATION -> "whether values need a schema id of the topic's subjects";
            case KEY_SUBJECT_NAME_STRATEGY, VALUE_SUBJECT_NAME_STRATEGY -> "how validation names the topic's subjects";
            case RETENTION_SHARE_GROUPS -> "share groups whose unfinished records are kept";
            case PARTITION_MAX_BYTES -> "size at which writes are rejected; -1 for no limit";
            case ERRORS_DEADLETTERQUEUE_GROUP_ENABLE -> "whether share groups may write dead letters to the topic";
            case FLUSH_MESSAGES, FLUSH_MS ->
                "no effect: a `synced` topic fsyncs every batch; refused on a `replicated` topic";
            case COMPRESSION_TYPE -> "[codec of stored batches](records.md#compression)";
            case COMPRESSION_GZIP_LEVEL, COMPRESSION_LZ4_LEVEL, COMPRESSION_ZSTD_LEVEL -> "level for recompression";
            case INDEX_INTERVAL_BYTES, SEGMENT_INDEX_BYTES, SEGMENT_JITTER_MS, PREALLOCATE ->
                "no effect: tunes Kafka's storage format";
            case LEADER_REPLICATION_THROTTLED_REPLICAS, FOLLOWER_REPLICATION_THROTTLED_REPLICAS ->
                "no effect: the follower's throttle applies to every reassignment";
            case REMOTE_COPY_LAG_MS, REMOTE_COPY_LAG_BYTES ->
                "no effect: uploads follow `remote.storage.object.bytes` and local retention";
            case MESSAGE_FORMAT_VERSION, MESSAGE_DOWNCONVERSION_ENABLE -> "no effect: Kafka 4.0 removed it";
            case REMOTE_STORAGE_ENABLE -> "tiers the topic, which must not be compacted";
            case REMOTE_LOG_COPY_DISABLE -> "stops uploads, and keeps the remote records";
            case REMOTE_LOG_DELETE_ON_DISABLE -> "must be true to disable tiering";
            case LOCAL_RETENTION_MS -> "retention of uploaded records on disk; -2 for `retention.ms`";
            case LOCAL_RETENTION_BYTES -> "retention of uploaded records on disk; -2 for `retention.bytes`";
        };
    }

    /** Empty for a key that {@link BrokerConfigKey#overridesServerKey overrides a server key}. */
    public static Optional<String> of(BrokerConfigKey key) {
        return Optional.ofNullable(
                switch (key) {
                    case CORDONED_LOG_DIRS -> "`*` keeps new replicas off the broker";
                    case SAVED_THROTTLED_RATE -> "set by `flotilla brokers --throttle`, to restore the earlier rate";
                    case FOLLOWER_REPLICATION_THROTTLED_RATE -> "bytes/s that a broker fetches for all reassignments";
                    case LEADER_REPLICATION_THROTTLED_RATE -> "no effect: use `follower.replication.throttled.rate`";
                    case REPLICA_ALTER_LOG_DIRS_IO_MAX_BYTES_PER_SECOND ->
                        "bytes/s that a broker copies between directories";
                    case NUM_PARTITIONS, DEFAULT_REPLICATION_FACTOR -> "used when a topic is created without it";
                    case MIN_INSYNC_REPLICAS,
                            MESSAGE_MAX_BYTES,
                            COMPRESSION_TYPE,
                            COMPRESSION_GZIP_LEVEL,
                            COMPRESSION_LZ4_LEVEL,
                            COMPRESSION_ZSTD_LEVEL,
                            UNCLEAN_LEADER_ELECTION_ENABLE -> "inherited by every topic without an override";
                    case AUTO_BALANCE_ENABLE, AUTO_BALANCE_BROKER_TIMEOUT_MS, AUTO_BALANCE_MAX_MOVES ->
                        "see [automatic balancing](../operate/scaling.md#automatic-balancing)";
                    case MAX_PARTITIONS -> "partitions in the cluster";
                    case MAX_BROKER_PARTITIONS ->
                        "replicas per broker; checked when partitions are created, added or moved";
                    default -> null;
                });
    }
}
