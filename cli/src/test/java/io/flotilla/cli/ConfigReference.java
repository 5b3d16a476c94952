package io.flotilla.cli;

import static io.flotilla.server.config.ServerKey.LOG_CLEANER_DELETE_RETENTION_MS;
import static io.flotilla.server.config.ServerKey.LOG_MESSAGE_TIMESTAMP_TYPE;
import static io.flotilla.server.config.ServerKey.LOG_RETENTION_MS;
import static io.flotilla.server.config.ServerKey.LOG_SEGMENT_BYTES;
import static io.flotilla.server.config.ServerKey.MIN_INSYNC_REPLICAS;

import io.flotilla.client.AdminConfig;
import io.flotilla.client.ConsumerConfig;
import io.flotilla.client.ProducerConfig;
import io.flotilla.model.image.BrokerConfigKey;
import io.flotilla.model.image.BrokerConfigsImage;
import io.flotilla.model.image.GroupConfigKey;
import io.flotilla.model.image.TopicConfigKey;
import io.flotilla.model.image.ValidValues;
import io.flotilla.server.config.ServerKey;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Generates docs/reference/configuration.md. It fails for a key that has no description. */
final class ConfigReference {
    private static final String PAGE = """
            # Configuration reference

            ```sh
            flotilla config check server.properties
            ```

            ## Server keys

            A node reads these from [server.properties](input-files.md#properties) at startup. An environment variable
            such as `FLOTILLA_LOG_DIRS` overrides its key, here `log.dirs`.

            A `node` key applies to the node that reads it. A `cluster` key has one value for the whole cluster, which
            [the quorum holds](../operate/cluster-settings.md).

            | Key | Default | Scope | Description |
            |---|---|---|---|
            %s
            ## Dynamic broker keys

            [Change these](../operate/operations.md#changing-configs) with `flotilla configs`, without a restart.

            | Key | Default | Set for | Description |
            |---|---|---|---|
            %s
            Every `cluster` key can also be set for all brokers. These server keys can be set for one broker or all:
            %s.

            ## Topic keys

            | Key | Default | Valid values | Server key for the default | Description |
            |---|---|---|---|---|
            %s
            ## Group keys

            [Change these](../operate/operations.md#changing-configs) with `flotilla configs --entity-type groups`.

            | Key | Default | Valid values | Description |
            |---|---|---|---|
            %s
            ## Client keys

            The keys have Kafka's meanings, with [few differences](../start/differences-from-kafka.md#java-client).
            Each column gives a client's default; a blank cell means that it rejects the key.
            `bootstrap.servers` is required.

            | Key | Producer | Consumer | Admin |
            |---|---|---|---|
            %s""";

    private ConfigReference() {}

    static String render() {
        return PAGE.formatted(
                rows(Stream.of(ServerKey.values()).map(ConfigReference::serverRow)),
                rows(Stream.of(BrokerConfigKey.values())
                        .filter(key -> !key.overridesServerKey())
                        .map(ConfigReference::brokerRow)),
                Stream.of(BrokerConfigKey.values())
                        .filter(BrokerConfigKey::overridesServerKey)
                        .filter(key -> BrokerConfigKey.validateKey(0, key.key()).isEmpty())
                        .map(key -> code(key.key()))
                        .collect(Collectors.joining(",\n")),
                rows(Stream.of(TopicConfigKey.values()).map(ConfigReference::topicRow)),
                rows(Stream.of(GroupConfigKey.values()).map(ConfigReference::groupRow)),
                rows(clientRows()));
    }

    private static List<String> serverRow(ServerKey key) {
        return List.of(
                code(key.key()),
                key.defaultValue().map(value -> brokerDefault(key.key(), value)).orElse("required"),
                key.scope().name().toLowerCase(Locale.ROOT),
                key.documentation());
    }

    private static List<String> brokerRow(BrokerConfigKey key) {
        boolean perBrokerOnly =
                BrokerConfigKey.validateKey(BrokerConfigsImage.ALL, key.key()).isPresent();
        String scope = BrokerConfigKey.validateKey(0, key.key()).isPresent()
                ? "all brokers"
                : perBrokerOnly ? "one broker" : "one or all";
        String description = switch (key) {
            case CORDONED_LOG_DIRS -> "`*` keeps new replicas off the broker";
            case SAVED_THROTTLED_RATE -> "set by `flotilla brokers --throttle`, to restore the earlier rate";
            case FOLLOWER_REPLICATION_THROTTLED_RATE -> "bytes/s that a broker fetches for all reassignments";
            case REPLICA_ALTER_LOG_DIRS_IO_MAX_BYTES_PER_SECOND -> "bytes/s that a broker copies between directories";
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
            case MAX_BROKER_PARTITIONS -> "replicas per broker; checked when partitions are created, added or moved";
            default -> throw new IllegalArgumentException(key + " has no description");
        };
        return List.of(code(key.key()), brokerDefault(key.key(), key.defaultValue()), scope, description);
    }

    private static String brokerDefault(String key, String value) {
        return key.equals(BrokerConfigKey.MAX_BROKER_PARTITIONS.key())
                ? "[follows the heap](limits.md#stored-state), at least " + code(value)
                : code(value);
    }

    private static List<String> groupRow(GroupConfigKey key) {
        return List.of(code(key.key()), code(key.defaultValue()), describe(key.validValues()), key.documentation());
    }

    private static String describe(ValidValues values) {
        return values.description().replaceFirst("^a (whole )?number ", "");
    }

    private static List<String> topicRow(TopicConfigKey key) {
        String valid = describe(key.validValues());
        TopicDoc doc = describe(key);
        return List.of(code(key.key()), code(key.defaultValue()), valid, doc.serverKey(), doc.description());
    }

    private static TopicDoc describe(TopicConfigKey key) {
        return switch (key) {
            case DURABILITY ->
                new TopicDoc(ServerKey.LOG_DURABILITY, "whether `acks=all` waits for fsync; fixed at creation");
            case MIN_INSYNC_REPLICAS ->
                new TopicDoc(MIN_INSYNC_REPLICAS, "smallest ISR for `acks=all`; capped by the replication factor");
            case MAX_MESSAGE_BYTES -> new TopicDoc(ServerKey.MESSAGE_MAX_BYTES, "largest batch");
            case UNCLEAN_LEADER_ELECTION_ENABLE ->
                new TopicDoc(ServerKey.UNCLEAN_LEADER_ELECTION_ENABLE, "elect an incomplete replica as a last resort");
            case MESSAGE_TIMESTAMP_TYPE ->
                new TopicDoc(LOG_MESSAGE_TIMESTAMP_TYPE, "whether records carry the producer's or the leader's time");
            case SEGMENT_BYTES ->
                new TopicDoc(LOG_SEGMENT_BYTES, "a segment rolls before it exceeds this size, or 1 GiB");
            case SEGMENT_MS -> new TopicDoc(ServerKey.LOG_ROLL_MS, "a segment rolls before its records span more time");
            case RETENTION_MS -> new TopicDoc(LOG_RETENTION_MS, "age at which a segment is deleted; -1 for never");
            case RETENTION_BYTES ->
                new TopicDoc(ServerKey.LOG_RETENTION_BYTES, "size that deletion leaves; negative for no limit");
            case FILE_DELETE_DELAY_MS ->
                new TopicDoc(ServerKey.LOG_SEGMENT_DELETE_DELAY_MS, "how long deleted files stay, up to 24 days");
            case CLEANUP_POLICY -> new TopicDoc(ServerKey.LOG_CLEANUP_POLICY, "retention, compaction, both or neither");
            case MIN_CLEANABLE_DIRTY_RATIO ->
                new TopicDoc(ServerKey.LOG_CLEANER_MIN_CLEANABLE_RATIO, "uncompacted share that triggers compaction");
            case MIN_COMPACTION_LAG_MS ->
                new TopicDoc(
                        ServerKey.LOG_CLEANER_MIN_COMPACTION_LAG_MS,
                        "how long a record is safe from compaction; at most `max.compaction.lag.ms`");
            case MAX_COMPACTION_LAG_MS ->
                new TopicDoc(
                        ServerKey.LOG_CLEANER_MAX_COMPACTION_LAG_MS,
                        "age that forces compaction, also of an idle partition");
            case DELETE_RETENTION_MS ->
                new TopicDoc(LOG_CLEANER_DELETE_RETENTION_MS, "how long a tombstone stays after its first compaction");
            case MESSAGE_TIMESTAMP_BEFORE_MAX_MS -> timestampBound(key, "in the past");
            case MESSAGE_TIMESTAMP_AFTER_MAX_MS -> timestampBound(key, "in the future");
            case MESSAGE_TIMESTAMP_DIFFERENCE_MAX_MS -> timestampBound(key, "off, where those two are unlimited");
            case ADD_REPLICAS_ON_UNCORDON -> new TopicDoc("", "set if a cordon lowered the default replication factor");
            case TRASH_RETENTION_MS -> new TopicDoc(ServerKey.LOG_TRASH_RETENTION_MS, "time in the trash; 0 for none");
            case BACKUP_ENABLE -> new TopicDoc("", "whether checkpoints save the topic's records");
            case RETENTION_SHARE_GROUPS -> new TopicDoc("", "share groups whose unfinished records are kept");
            case PARTITION_MAX_BYTES -> new TopicDoc("", "size at which writes are rejected; -1 for no limit");
            case ERRORS_DEADLETTERQUEUE_GROUP_ENABLE ->
                new TopicDoc("", "whether share groups may write dead letters to the topic");
            case FLUSH_MESSAGES, FLUSH_MS ->
                new TopicDoc("", "no effect: a `synced` topic fsyncs every batch; refused on a `replicated` topic");
            case COMPRESSION_TYPE ->
                new TopicDoc(ServerKey.COMPRESSION_TYPE, "[codec of stored batches](records.md#compression)");
            case COMPRESSION_GZIP_LEVEL, COMPRESSION_LZ4_LEVEL, COMPRESSION_ZSTD_LEVEL ->
                new TopicDoc(ServerKey.valueOf(key.name()), "level for recompression");
            case INDEX_INTERVAL_BYTES, SEGMENT_INDEX_BYTES, SEGMENT_JITTER_MS, PREALLOCATE ->
                new TopicDoc("", "no effect: tunes Kafka's storage format");
            case LEADER_REPLICATION_THROTTLED_REPLICAS, FOLLOWER_REPLICATION_THROTTLED_REPLICAS ->
                new TopicDoc("", "no effect: the follower's throttle applies to every reassignment");
            case REMOTE_STORAGE_ENABLE -> new TopicDoc("", "tiers the topic, which must not be compacted");
            case REMOTE_LOG_COPY_DISABLE -> new TopicDoc("", "stops uploads, and keeps the remote records");
            case REMOTE_LOG_DELETE_ON_DISABLE -> new TopicDoc("", "must be true to disable tiering");
            case LOCAL_RETENTION_MS -> localRetention(ServerKey.LOG_LOCAL_RETENTION_MS, "retention.ms");
            case LOCAL_RETENTION_BYTES -> localRetention(ServerKey.LOG_LOCAL_RETENTION_BYTES, "retention.bytes");
        };
    }

    private static TopicDoc timestampBound(TopicConfigKey key, String where) {
        return new TopicDoc(ServerKey.valueOf("LOG_" + key.name()), "how far a timestamp may be " + where);
    }

    private static TopicDoc localRetention(ServerKey serverKey, String fallback) {
        return new TopicDoc(serverKey, "retention of uploaded records on disk; -2 for " + code(fallback));
    }

    private static Stream<List<String>> clientRows() {
        List<Map<String, String>> clients =
                List.of(ProducerConfig.defaults(), ConsumerConfig.defaults(), AdminConfig.defaults());
        return clients.stream()
                .flatMap(defaults -> defaults.keySet().stream())
                .distinct()
                .sorted()
                .map(key -> {
                    Stream<String> cells =
                            clients.stream().map(client -> client.containsKey(key) ? code(client.get(key)) : "");
                    return Stream.concat(Stream.of(code(key)), cells).toList();
                });
    }

    private static String rows(Stream<List<String>> rows) {
        return rows.map(cells -> "| " + String.join(" | ", cells) + " |\n").collect(Collectors.joining());
    }

    private static String code(String value) {
        return value.isEmpty() ? "unset" : "`" + value + "`";
    }

    private record TopicDoc(String serverKey, String description) {
        TopicDoc(ServerKey serverKey, String description) {
            this(code(serverKey.key()), description);
        }
    }
}
