package io.flotilla.model.image;

import static io.flotilla.model.image.ValidValues.BOOLEAN;
import static io.flotilla.model.image.ValidValues.ints;
import static io.flotilla.model.image.ValidValues.intsFrom;
import static io.flotilla.model.image.ValidValues.longsFrom;
import static io.flotilla.model.image.ValidValues.oneOf;

import io.flotilla.model.record.BatchLayout;
import java.util.Arrays;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * The topic configs: Flotilla's own, such as {@code durability}, Confluent's for schema validation, and all of Kafka
 * 4.4's. Some of those are stored but have no effect.
 */
@SuppressWarnings("ImmutableEnumChecker") // the predicates of ValidValues are stateless
public enum TopicConfigKey {
    DURABILITY("durability", Durability.SYNCED.configValue(), oneOf("synced", "replicated")),
    MIN_INSYNC_REPLICAS("min.insync.replicas", "2", intsFrom(1)),
    MAX_MESSAGE_BYTES("max.message.bytes", "1048588", intsFrom(0)),
    UNCLEAN_LEADER_ELECTION_ENABLE("unclean.leader.election.enable", "false", BOOLEAN),
    MESSAGE_TIMESTAMP_TYPE("message.timestamp.type", "CreateTime", oneOf("CreateTime", "LogAppendTime")),
    SEGMENT_BYTES("segment.bytes", "134217728", intsFrom(1 << 20)),
    SEGMENT_MS("segment.ms", "604800000", longsFrom(1)),
    RETENTION_MS("retention.ms", "604800000", longsFrom(-1)),
    RETENTION_BYTES("retention.bytes", "-1", longsFrom(Long.MIN_VALUE)),
    FILE_DELETE_DELAY_MS("file.delete.delay.ms", "60000", longsFrom(0)),
    CLEANUP_POLICY("cleanup.policy", "delete", Values.POLICIES),
    MIN_CLEANABLE_DIRTY_RATIO("min.cleanable.dirty.ratio", "0.5", Values.RATIO),
    MIN_COMPACTION_LAG_MS("min.compaction.lag.ms", "0", longsFrom(0)),
    MAX_COMPACTION_LAG_MS("max.compaction.lag.ms", Values.UNLIMITED, longsFrom(1)),
    DELETE_RETENTION_MS("delete.retention.ms", "86400000", longsFrom(0)),
    MESSAGE_TIMESTAMP_BEFORE_MAX_MS(
            "message.timestamp.before.max.ms", Values.UNLIMITED, longsFrom(0), FeatureRange.CLUSTER_DEFAULTS),
    MESSAGE_TIMESTAMP_AFTER_MAX_MS(
            "message.timestamp.after.max.ms", Values.UNLIMITED, longsFrom(0), FeatureRange.CLUSTER_DEFAULTS),
    /** Kafka 4.0 removed it. */
    MESSAGE_TIMESTAMP_DIFFERENCE_MAX_MS(
            "message.timestamp.difference.max.ms", Values.UNLIMITED, longsFrom(0), FeatureRange.TIMESTAMP_DIFFERENCE),
    ADD_REPLICAS_ON_UNCORDON("add.replicas.on.uncordon", "false", BOOLEAN, FeatureRange.KAFKA_PARITY),
    BACKUP_ENABLE("backup.enable", "true", BOOLEAN, FeatureRange.INCREMENTAL_CHECKPOINTS),
    TRASH_RETENTION_MS(
            "trash.retention.ms", "0", ValidValues.between(ConfigType.LONG, 0, 1L << 42), FeatureRange.TRASH),

    ERRORS_DEADLETTERQUEUE_GROUP_ENABLE(
            "errors.deadletterqueue.group.enable", "false", BOOLEAN, FeatureRange.SHARE_GROUPS),
    RETENTION_SHARE_GROUPS("retention.share.groups", "", Values.GROUPS, FeatureRange.QUEUES),
    PARTITION_MAX_BYTES("partition.max.bytes", "-1", longsFrom(-1), FeatureRange.QUEUES),
    COMPRESSION_TYPE("compression.type", "producer", Values.CODECS, FeatureRange.KAFKA_PARITY),
    COMPRESSION_GZIP_LEVEL("compression.gzip.level", "-1", Values.GZIP_LEVELS, FeatureRange.KAFKA_PARITY),
    COMPRESSION_LZ4_LEVEL("compression.lz4.level", "9", ints(1, 17), FeatureRange.KAFKA_PARITY),
    COMPRESSION_ZSTD_LEVEL("compression.zstd.level", "3", ints(-131_072, 22), FeatureRange.KAFKA_PARITY),
    MAX_DECOMPRESSED_MESSAGE_BYTES(
            "max.decompressed.message.bytes",
            Integer.toString(LogSettings.RECORD_BYTES_UNLIMITED),
            ints(1, LogSettings.RECORD_BYTES_UNLIMITED),
            FeatureRange.KAFKA_CONFIGS),
    INTERNAL_SEGMENT_BYTES("internal.segment.bytes", "", intsFrom(Integer.MIN_VALUE), FeatureRange.KAFKA_CONFIGS),
    KEY_SCHEMA_VALIDATION("confluent.key.schema.validation", "false", BOOLEAN, FeatureRange.SCHEMAS),
    VALUE_SCHEMA_VALIDATION("confluent.value.schema.validation", "false", BOOLEAN, FeatureRange.SCHEMAS),
    KEY_SUBJECT_NAME_STRATEGY(
            "confluent.key.subject.name.strategy",
            SubjectNameStrategy.TOPIC_NAME.className(),
            Values.STRATEGIES,
            FeatureRange.SCHEMAS),
    VALUE_SUBJECT_NAME_STRATEGY(
            "confluent.value.subject.name.strategy",
            SubjectNameStrategy.TOPIC_NAME.className(),
            Values.STRATEGIES,
            FeatureRange.SCHEMAS),
    // The following keys have no effect.
    FLUSH_MESSAGES("flush.messages", Values.UNLIMITED, longsFrom(1), FeatureRange.KAFKA_PARITY),
    FLUSH_MS("flush.ms", Values.UNLIMITED, longsFrom(0), FeatureRange.KAFKA_PARITY),
    INDEX_INTERVAL_BYTES("index.interval.bytes", "4096", intsFrom(0), FeatureRange.KAFKA_PARITY),
    SEGMENT_INDEX_BYTES("segment.index.bytes", "10485760", intsFrom(4), FeatureRange.KAFKA_PARITY),
    SEGMENT_JITTER_MS("segment.jitter.ms", "0", longsFrom(0), FeatureRange.KAFKA_PARITY),
    PREALLOCATE("preallocate", "false", BOOLEAN, FeatureRange.KAFKA_PARITY),
    LEADER_REPLICATION_THROTTLED_REPLICAS(
            "leader.replication.throttled.replicas", "", Values.REPLICAS, FeatureRange.KAFKA_PARITY),
    FOLLOWER_REPLICATION_THROTTLED_REPLICAS(
            "follower.replication.throttled.replicas", "", Values.REPLICAS, FeatureRange.KAFKA_PARITY),
    REMOTE_COPY_LAG_MS("remote.copy.lag.ms", "0", longsFrom(-1), FeatureRange.KAFKA_CONFIGS),
    REMOTE_COPY_LAG_BYTES("remote.copy.lag.bytes", "-1", longsFrom(-1), FeatureRange.KAFKA_CONFIGS),
    /** Kafka 4.0 removed this key and the next, but older definitions of topics have them. */
    MESSAGE_FORMAT_VERSION("message.format.version", "", ValidValues.ANY_TEXT, FeatureRange.KAFKA_CONFIGS),
    MESSAGE_DOWNCONVERSION_ENABLE("message.downconversion.enable", "", BOOLEAN, FeatureRange.KAFKA_CONFIGS),
    // The keys of tiering.
    REMOTE_STORAGE_ENABLE("remote.storage.enable", "false", BOOLEAN, FeatureRange.KAFKA_PARITY),
    REMOTE_LOG_COPY_DISABLE("remote.log.copy.disable", "false", BOOLEAN, FeatureRange.KAFKA_PARITY),
    REMOTE_LOG_DELETE_ON_DISABLE("remote.log.delete.on.disable", "false", BOOLEAN, FeatureRange.KAFKA_PARITY),
    LOCAL_RETENTION_MS("local.retention.ms", "-2", longsFrom(-2), FeatureRange.KAFKA_PARITY),
    LOCAL_RETENTION_BYTES("local.retention.bytes", "-2", longsFrom(-2), FeatureRange.KAFKA_PARITY);

    private final String key;
    private final String defaultValue;
    private final ValidValues validValues;
    private final int featureLevel;

    TopicConfigKey(String key, String defaultValue, ValidValues validValues) {
        this(key, defaultValue, validValues, 0);
    }

    TopicConfigKey(String key, String defaultValue, ValidValues validValues, int featureLevel) {
        this.key = key;
        this.defaultValue = defaultValue;
        this.validValues = validValues;
        this.featureLevel = featureLevel;
    }

    public String key() {
        return key;
    }

    public String defaultValue() {
        return defaultValue;
    }

    public ValidValues validValues() {
        return validValues;
    }

    /** The lowest feature level at which the key can be set. */
    public int featureLevel() {
        return featureLevel;
    }

    /** False for a key that is stored and returned by DescribeConfigs, but otherwise ignored. */
    public boolean hasEffect() {
        return compareTo(FLUSH_MESSAGES) < 0 || isTiering();
    }

    /** Whether DescribeConfigs leaves the key out unless a topic sets it, as Kafka does with its internal keys. */
    public boolean isHidden() {
        return this == INTERNAL_SEGMENT_BYTES
                || this == MESSAGE_FORMAT_VERSION
                || this == MESSAGE_DOWNCONVERSION_ENABLE
                || isSubjectNameStrategy();
    }

    /** For a key of schema validation, the key that chooses its subject. */
    public Optional<TopicConfigKey> subjectNameStrategy() {
        return switch (this) {
            case KEY_SCHEMA_VALIDATION -> Optional.of(KEY_SUBJECT_NAME_STRATEGY);
            case VALUE_SCHEMA_VALIDATION -> Optional.of(VALUE_SUBJECT_NAME_STRATEGY);
            default -> Optional.empty();
        };
    }

    boolean isSubjectNameStrategy() {
        return this == KEY_SUBJECT_NAME_STRATEGY || this == VALUE_SUBJECT_NAME_STRATEGY;
    }

    /** Whether the value is a strategy that names subjects after records. */
    public boolean choosesRecordNames(String value) {
        return isSubjectNameStrategy()
                && SubjectNameStrategy.named(value)
                        .filter(strategy -> strategy != SubjectNameStrategy.TOPIC_NAME)
                        .isPresent();
    }

    /** Whether this is {@code remote.storage.enable}, or has an effect only with it. */
    public boolean isTiering() {
        return compareTo(REMOTE_STORAGE_ENABLE) >= 0;
    }

    /** Whether this is {@code compression.type} or a level, which can be stored at levels where it has no effect. */
    public boolean isCompression() {
        return key.startsWith("compression.");
    }

    /** The value set in {@code configs}, else the default. */
    public String valueIn(Map<String, String> configs) {
        return configs.getOrDefault(key, defaultValue);
    }

    public static Optional<TopicConfigKey> named(String key) {
        return Arrays.stream(values()).filter(k -> k.key.equals(key)).findFirst();
    }

    /** Returns an error message if the key is unknown, or needs a higher feature level to be set or deleted. */
    public static Optional<String> validateKey(int featureLevel, String key) {
        Optional<TopicConfigKey> known = named(key);
        if (known.isEmpty()) {
            return Optional.of("unknown topic config '" + key + "'; the configs that have an effect: "
                    + Arrays.stream(values())
                            .filter(other -> other.hasEffect() && !other.isHidden())
                            .map(TopicConfigKey::key)
                            .collect(Collectors.joining(", ")));
        }
        return needsLevel(key, known.get().featureLevel, featureLevel);
    }

    /**
     * Why a topic cannot have this config; empty if it can.
     *
     * @param configs the topic's other configs
     */
    public static Optional<String> validate(int featureLevel, String key, String value, Map<String, String> configs) {
        return validateKey(featureLevel, key)
                .or(() -> named(key).flatMap(known -> known.validateValue(featureLevel, value, configs)));
    }

    private Optional<String> validateValue(int level, String value, Map<String, String> configs) {
        Optional<String> invalid = validValues.validate(key, value);
        if (invalid.isPresent()) {
            return isSubjectNameStrategy()
                    ? Optional.of(invalid.get() + ". Producers can use any strategy on a topic without schema"
                            + " validation; leave out this config and "
                            + key.replace("subject.name.strategy", "schema.validation"))
                    : invalid;
        }
        if (choosesRecordNames(value)) {
            return needsLevel(key + "=" + value, FeatureRange.RECORD_NAME_STRATEGIES, level);
        }
        if (requestsFsync(value) && !DURABILITY.valueIn(configs).equals(Durability.SYNCED.configValue())) {
            return Optional.of(key + "=" + value + " is not supported with durability=replicated; create the topic"
                    + " with durability=synced, which fsyncs every batch");
        }
        if (TieringRules.isEnabled(Map.of(key, value))) {
            return needsLevel(key + "=" + value, FeatureRange.REMOTE_STORAGE, level);
        }
        if (Queues.retainingGroups(Map.of(key, value)).size() > Queues.RETAINING_GROUPS_MAX_BEFORE_FILTERS) {
            return needsLevel(
                    key + " with over " + Queues.RETAINING_GROUPS_MAX_BEFORE_FILTERS + " groups",
                    FeatureRange.FILTERS,
                    level);
        }
        if (allowsLargeBatches(key, value)) {
            return needsLevel(key + "=" + value, FeatureRange.LARGE_BATCHES, level);
        }
        return wasValidBeforeKafkaParity(value)
                ? Optional.empty()
                : needsLevel(key + "=" + value, FeatureRange.KAFKA_PARITY, level);
    }

    /** Whether a valid topic or broker config raises the batch limit above 16 MiB. */
    public static boolean allowsLargeBatches(String key, String value) {
        return (key.equals(MAX_MESSAGE_BYTES.key) || key.equals("message.max.bytes"))
                && Long.parseLong(value) > BatchLayout.BASE_ENTRY_BYTES;
    }

    /** Whether the value limits how long records may stay without an fsync. */
    public boolean requestsFsync(String value) {
        return (this == FLUSH_MS || this == FLUSH_MESSAGES) && !value.equals(defaultValue);
    }

    /** Older voters reject values outside these ranges, and commands in old logs must replay unchanged. */
    private boolean wasValidBeforeKafkaParity(String value) {
        return switch (this) {
            case MIN_INSYNC_REPLICAS -> Long.parseLong(value) <= Short.MAX_VALUE;
            case MAX_MESSAGE_BYTES -> Long.parseLong(value) >= 1024;
            case SEGMENT_BYTES -> Long.parseLong(value) <= 1 << 30;
            case RETENTION_BYTES -> Long.parseLong(value) >= -1;
            case FILE_DELETE_DELAY_MS -> Long.parseLong(value) <= Integer.MAX_VALUE;
            case CLEANUP_POLICY -> !value.isEmpty();
            default -> true;
        };
    }

    static Optional<String> needsLevel(String subject, int needed, int current) {
        return current >= needed
                ? Optional.empty()
                : Optional.of(subject + " needs feature level " + needed + ", the cluster is at " + current
                        + "; upgrade all nodes, then raise the level");
    }

    private static final class Values {
        static final String UNLIMITED = "9223372036854775807";
        static final ValidValues GROUPS = new ValidValues(
                ConfigType.LIST,
                "a list of up to " + Queues.RETAINING_GROUPS_MAX + " group ids",
                Queues::isValidGroupList);
        static final ValidValues CODECS = oneOf("producer", "uncompressed", "gzip", "snappy", "lz4", "zstd");
        static final ValidValues STRATEGIES = oneOf(Arrays.stream(SubjectNameStrategy.values())
                .flatMap(SubjectNameStrategy::names)
                .toArray(String[]::new));
        static final ValidValues GZIP_LEVELS = new ValidValues(
                ConfigType.INT,
                "between 1 and 9, or -1",
                Pattern.compile("-1|[1-9]").asMatchPredicate());
        static final ValidValues POLICIES = new ValidValues(
                ConfigType.LIST,
                "delete, compact, both separated by a comma, or empty",
                value -> CleanupPolicy.ofConfigValue(value).isPresent());
        static final ValidValues RATIO = new ValidValues(ConfigType.DOUBLE, "a number between 0 and 1", value -> {
            double ratio = Double.parseDouble(value);
            return ratio >= 0 && ratio <= 1;
        });
        static final ValidValues REPLICAS = new ValidValues(
                ConfigType.LIST,
                "a list of PARTITION:BROKER, or *",
                Pattern.compile("\\*|(\\d+:\\d+)?+(,(\\d+:\\d+)?+)*+").asMatchPredicate());

        private Values() {}
    }
}
