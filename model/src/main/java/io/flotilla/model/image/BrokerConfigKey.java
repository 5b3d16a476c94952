package io.flotilla.model.image;

import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** The dynamic broker configs, with Kafka's names. */
@SuppressWarnings("ImmutableEnumChecker") // the predicates of ValidValues are stateless
public enum BrokerConfigKey {
    /** As in Kafka (KIP-1066), but only "*" or an empty list is accepted, not individual directories. */
    CORDONED_LOG_DIRS(
            "cordoned.log.dirs",
            "",
            Scope.ONE,
            new ValidValues(
                    ConfigType.LIST,
                    "* for all directories of the broker, or empty for none",
                    List.of("", "*")::contains)),
    FOLLOWER_REPLICATION_THROTTLED_RATE(
            "follower.replication.throttled.rate", Long.toString(Long.MAX_VALUE), Scope.ANY, ValidValues.longsFrom(1)),
    /** Only {@code flotilla brokers --throttle} reads it. */
    SAVED_THROTTLED_RATE(
            "follower.replication.throttled.rate.saved",
            "",
            Scope.ONE,
            new ValidValues(
                    ConfigType.STRING,
                    "TEMPORARY_RATE:EARLIER_RATE",
                    value -> value.matches("(\\d{1,19}:\\+?\\d{0,19})?"))),
    REPLICA_ALTER_LOG_DIRS_IO_MAX_BYTES_PER_SECOND(
            "replica.alter.log.dirs.io.max.bytes.per.second",
            Long.toString(Long.MAX_VALUE),
            Scope.ANY,
            ValidValues.longsFrom(1)),
    NUM_PARTITIONS("num.partitions", "1", Scope.ALL, ValidValues.ints(1, 10_000)),
    DEFAULT_REPLICATION_FACTOR("default.replication.factor", "0", Scope.ALL, ValidValues.ints(0, Short.MAX_VALUE)),
    MIN_INSYNC_REPLICAS("min.insync.replicas", "2", Scope.ALL, ValidValues.ints(1, Short.MAX_VALUE)),
    MESSAGE_MAX_BYTES("message.max.bytes", "1048588", Scope.LEADER, ValidValues.intsFrom(1024)),
    COMPRESSION_TYPE(TopicConfigKey.COMPRESSION_TYPE),
    COMPRESSION_GZIP_LEVEL(TopicConfigKey.COMPRESSION_GZIP_LEVEL),
    COMPRESSION_LZ4_LEVEL(TopicConfigKey.COMPRESSION_LZ4_LEVEL),
    COMPRESSION_ZSTD_LEVEL(TopicConfigKey.COMPRESSION_ZSTD_LEVEL),
    UNCLEAN_LEADER_ELECTION_ENABLE("unclean.leader.election.enable", "false", Scope.ALL, ValidValues.BOOLEAN),
    /** From KIP-578. Log replay depends on the default value, so changing that value needs a new feature level. */
    MAX_BROKER_PARTITIONS("max.broker.partitions", "15000", Scope.ALL, ValidValues.ints(1, Integer.MAX_VALUE)),
    /** From KIP-578, for the whole cluster. With 0, it follows the smallest heap. */
    MAX_PARTITIONS("max.partitions", "0", Scope.ALL, ValidValues.ints(0, Integer.MAX_VALUE)),
    AUTO_BALANCE_ENABLE("auto.balance.enable", "false", Scope.ALL, ValidValues.BOOLEAN),
    AUTO_BALANCE_BROKER_TIMEOUT_MS(
            "auto.balance.broker.timeout.ms", "1800000", Scope.ALL, ValidValues.ints(1_000, Integer.MAX_VALUE)),
    AUTO_BALANCE_MAX_MOVES("auto.balance.max.moves", "20", Scope.ALL, ValidValues.ints(1, 1_000)),
    LOG_SEGMENT_BYTES("log.segment.bytes", TopicConfigKey.SEGMENT_BYTES),
    LOG_ROLL_MS("log.roll.ms", TopicConfigKey.SEGMENT_MS),
    LOG_RETENTION_MS("log.retention.ms", TopicConfigKey.RETENTION_MS),
    LOG_RETENTION_BYTES("log.retention.bytes", TopicConfigKey.RETENTION_BYTES),
    LOG_LOCAL_RETENTION_MS("log.local.retention.ms", TopicConfigKey.LOCAL_RETENTION_MS),
    LOG_LOCAL_RETENTION_BYTES("log.local.retention.bytes", TopicConfigKey.LOCAL_RETENTION_BYTES),
    LOG_SEGMENT_DELETE_DELAY_MS("log.segment.delete.delay.ms", TopicConfigKey.FILE_DELETE_DELAY_MS),
    LOG_CLEANUP_POLICY("log.cleanup.policy", TopicConfigKey.CLEANUP_POLICY),
    LOG_CLEANER_MIN_CLEANABLE_RATIO("log.cleaner.min.cleanable.ratio", TopicConfigKey.MIN_CLEANABLE_DIRTY_RATIO),
    LOG_CLEANER_MIN_COMPACTION_LAG_MS("log.cleaner.min.compaction.lag.ms", TopicConfigKey.MIN_COMPACTION_LAG_MS),
    LOG_CLEANER_MAX_COMPACTION_LAG_MS("log.cleaner.max.compaction.lag.ms", TopicConfigKey.MAX_COMPACTION_LAG_MS),
    LOG_CLEANER_DELETE_RETENTION_MS("log.cleaner.delete.retention.ms", TopicConfigKey.DELETE_RETENTION_MS),
    LOG_MESSAGE_TIMESTAMP_TYPE("log.message.timestamp.type", TopicConfigKey.MESSAGE_TIMESTAMP_TYPE),
    LOG_MESSAGE_TIMESTAMP_BEFORE_MAX_MS(
            "log.message.timestamp.before.max.ms", TopicConfigKey.MESSAGE_TIMESTAMP_BEFORE_MAX_MS),
    LOG_MESSAGE_TIMESTAMP_AFTER_MAX_MS(
            "log.message.timestamp.after.max.ms", TopicConfigKey.MESSAGE_TIMESTAMP_AFTER_MAX_MS),
    LOG_MESSAGE_TIMESTAMP_DIFFERENCE_MAX_MS(
            "log.message.timestamp.difference.max.ms", TopicConfigKey.MESSAGE_TIMESTAMP_DIFFERENCE_MAX_MS),
    LOG_CLEANER_THREADS("log.cleaner.threads", ValidValues.ints(1, 64)),
    LOG_CLEANER_IO_MAX_BYTES_PER_SECOND(
            "log.cleaner.io.max.bytes.per.second",
            new ValidValues(ConfigType.DOUBLE, "a number of at least 1", value -> Double.parseDouble(value) >= 1)),
    LOG_CLEANER_DEDUPE_BUFFER_SIZE("log.cleaner.dedupe.buffer.size", ValidValues.longsFrom(1 << 20)),
    LOG_CLEANER_BACKOFF_MS("log.cleaner.backoff.ms", ValidValues.between(ConfigType.LONG, 1, Integer.MAX_VALUE)),
    PRODUCER_ID_EXPIRATION_MS("producer.id.expiration.ms", ValidValues.longsFrom(1_000)),
    BACKUP_RETENTION_MS("backup.retention.ms", ValidValues.between(ConfigType.LONG, 0, 1L << 42)),
    MAX_CONNECTIONS("max.connections", ValidValues.intsFrom(0)),
    MAX_CONNECTIONS_PER_IP("max.connections.per.ip", ValidValues.intsFrom(0)),
    MAX_CONNECTIONS_PER_IP_OVERRIDES(
            "max.connections.per.ip.overrides",
            new ValidValues(
                    ConfigType.STRING,
                    "HOST:COUNT,... as in 10.0.0.7:200",
                    value -> countsByHost(value).entrySet().stream()
                            .allMatch(entry -> entry.getKey().matches("[\\w.:%\\[\\]-]+") && entry.getValue() >= 0)));

    /** The value of {@link #CORDONED_LOG_DIRS} that cordons a broker. */
    public static final String ALL_DIRECTORIES = "*";

    public static final String NO_ADDRESS_ALLOWED =
            "max.connections.per.ip=0 rejects every client unless max.connections.per.ip.overrides is set";

    private enum Scope {
        /** Per broker only. */
        ONE,
        /** Cluster-wide only. */
        ALL,
        /** As ALL, but only partition leaders read it, so from feature level 15 a broker can have its own value. */
        LEADER,
        ANY,
        /** As ANY, and overrides the server key of the same name, which has its default. */
        SERVER
    }

    private final String key;
    private final String defaultValue;
    private final Scope scope;
    private final ValidValues validValues;
    private final @Nullable TopicConfigKey topicKey;

    BrokerConfigKey(TopicConfigKey key) {
        this(key.key(), key.defaultValue(), Scope.LEADER, key.validValues(), key);
    }

    BrokerConfigKey(String key, TopicConfigKey topicKey) {
        this(key, topicKey.defaultValue(), Scope.SERVER, topicKey.validValues(), topicKey);
    }

    BrokerConfigKey(String key, ValidValues validValues) {
        this(key, "", Scope.SERVER, validValues);
    }

    BrokerConfigKey(String key, String defaultValue, Scope scope, ValidValues validValues) {
        this(key, defaultValue, scope, validValues, null);
    }

    BrokerConfigKey(
            String key, String defaultValue, Scope scope, ValidValues validValues, @Nullable TopicConfigKey topicKey) {
        this.topicKey = topicKey;
        this.key = key;
        this.defaultValue = defaultValue;
        this.scope = scope;
        this.validValues = validValues;
    }

    public String key() {
        return key;
    }

    /** The value used if the key is not set at any level. */
    public String defaultValue() {
        return defaultValue;
    }

    public ValidValues validValues() {
        return validValues;
    }

    /** The lowest feature level at which the key can be set dynamically. */
    public int featureLevel() {
        return switch (this) {
            case MAX_BROKER_PARTITIONS -> FeatureRange.CLUSTER_DEFAULTS;
            case AUTO_BALANCE_ENABLE, AUTO_BALANCE_BROKER_TIMEOUT_MS, AUTO_BALANCE_MAX_MOVES ->
                FeatureRange.BROKER_REMOVAL;
            case BACKUP_RETENTION_MS -> FeatureRange.CHECKPOINT_PINS;
            case LOG_MESSAGE_TIMESTAMP_DIFFERENCE_MAX_MS -> FeatureRange.TIMESTAMP_DIFFERENCE;
            case MAX_PARTITIONS -> FeatureRange.REGISTERED_HEAP;
            case SAVED_THROTTLED_RATE -> FeatureRange.SAVED_THROTTLE;
            case COMPRESSION_TYPE, COMPRESSION_GZIP_LEVEL, COMPRESSION_LZ4_LEVEL, COMPRESSION_ZSTD_LEVEL ->
                FeatureRange.TOPIC_COMPRESSION;
            default -> overridesServerKey() ? FeatureRange.DYNAMIC_BROKER_KEYS : FeatureRange.OPERATIONS;
        };
    }

    /** As {@link #featureLevel()}, for this broker id or the cluster default. */
    public int featureLevel(int broker) {
        return scope == Scope.LEADER && broker >= 0 ? FeatureRange.DYNAMIC_BROKER_KEYS : featureLevel();
    }

    /** Whether each broker falls back to its own server.properties, which the metadata does not hold. */
    public boolean overridesServerKey() {
        return scope == Scope.SERVER;
    }

    /** Whether the key falls back to the active controller's server.properties. */
    public boolean isClusterWide() {
        return scope == Scope.ALL || scope == Scope.LEADER;
    }

    /** The topic config that falls back to this key. */
    public Optional<TopicConfigKey> topicKey() {
        return switch (this) {
            case MIN_INSYNC_REPLICAS -> Optional.of(TopicConfigKey.MIN_INSYNC_REPLICAS);
            case MESSAGE_MAX_BYTES -> Optional.of(TopicConfigKey.MAX_MESSAGE_BYTES);
            case UNCLEAN_LEADER_ELECTION_ENABLE -> Optional.of(TopicConfigKey.UNCLEAN_LEADER_ELECTION_ENABLE);
            default -> Optional.ofNullable(topicKey);
        };
    }

    /** Parses {@link #MAX_CONNECTIONS_PER_IP_OVERRIDES}. Throws NumberFormatException. */
    public static Map<String, Integer> countsByHost(String value) {
        Map<String, Integer> counts = new TreeMap<>();
        for (String entry : value.split(",", -1)) {
            if (!entry.isBlank()) {
                int colon = entry.lastIndexOf(':');
                counts.put(
                        entry.substring(0, Math.max(0, colon)).trim(),
                        Integer.valueOf(entry.substring(colon + 1).trim()));
            }
        }
        return counts;
    }

    public static Optional<BrokerConfigKey> named(String key) {
        return Arrays.stream(values()).filter(k -> k.key.equals(key)).findFirst();
    }

    /** Returns why the key cannot be set or deleted for this broker id or the cluster default; empty if it can. */
    public static Optional<String> validateKey(int broker, String key) {
        Optional<BrokerConfigKey> known = named(key);
        if (known.isEmpty()) {
            return Optional.of("broker config '" + key + "' cannot be updated dynamically; dynamic configs: "
                    + String.join(
                            ", ",
                            Arrays.stream(values()).map(BrokerConfigKey::key).toList())
                    + "; others are set in server.properties, with a restart");
        }
        boolean all = broker == BrokerConfigsImage.ALL;
        if (all && known.get().scope == Scope.ONE) {
            return Optional.of(key + " is a per-broker config; specify the broker");
        }
        return !all && known.get().scope == Scope.ALL
                ? Optional.of(key + " is a cluster-wide config; set the cluster default instead of a"
                        + " value for broker " + broker)
                : Optional.empty();
    }

    /** Validates the value of a known key, and returns the error message if it is invalid. */
    public static Optional<String> validateValue(int featureLevel, String key, String value) {
        return named(key)
                .flatMap(known -> known.validValues.validate(key, value))
                .or(() -> TopicConfigKey.allowsLargeBatches(key, value)
                        ? TopicConfigKey.needsLevel(key + "=" + value, FeatureRange.LARGE_BATCHES, featureLevel)
                        : Optional.empty());
    }
}
