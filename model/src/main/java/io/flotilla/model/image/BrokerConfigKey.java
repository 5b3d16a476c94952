package io.flotilla.model.image;

import java.util.Arrays;
import java.util.List;
import java.util.Optional;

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
    MESSAGE_MAX_BYTES("message.max.bytes", "1048588", Scope.ALL, ValidValues.ints(1024, 16 << 20)),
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
    AUTO_BALANCE_MAX_MOVES("auto.balance.max.moves", "20", Scope.ALL, ValidValues.ints(1, 1_000));

    /** The value of {@link #CORDONED_LOG_DIRS} that cordons a broker. */
    public static final String ALL_DIRECTORIES = "*";

    private enum Scope {
        /** Per broker only. */
        ONE,
        /** Cluster-wide only. */
        ALL,
        ANY
    }

    private final String key;
    private final String defaultValue;
    private final Scope scope;
    private final ValidValues validValues;

    BrokerConfigKey(TopicConfigKey key) {
        this(key.key(), key.defaultValue(), Scope.ALL, key.validValues());
    }

    BrokerConfigKey(String key, String defaultValue, Scope scope, ValidValues validValues) {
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
            case MAX_PARTITIONS -> FeatureRange.REGISTERED_HEAP;
            case SAVED_THROTTLED_RATE -> FeatureRange.SAVED_THROTTLE;
            case COMPRESSION_TYPE, COMPRESSION_GZIP_LEVEL, COMPRESSION_LZ4_LEVEL, COMPRESSION_ZSTD_LEVEL ->
                FeatureRange.TOPIC_COMPRESSION;
            default -> FeatureRange.OPERATIONS;
        };
    }

    /** Whether the key can be set only for the whole cluster, not per broker. */
    public boolean isClusterWide() {
        return scope == Scope.ALL;
    }

    /** The topic config that falls back to this key. */
    public Optional<TopicConfigKey> topicKey() {
        return switch (this) {
            case MIN_INSYNC_REPLICAS -> Optional.of(TopicConfigKey.MIN_INSYNC_REPLICAS);
            case MESSAGE_MAX_BYTES -> Optional.of(TopicConfigKey.MAX_MESSAGE_BYTES);
            case UNCLEAN_LEADER_ELECTION_ENABLE -> Optional.of(TopicConfigKey.UNCLEAN_LEADER_ELECTION_ENABLE);
            case COMPRESSION_TYPE, COMPRESSION_GZIP_LEVEL, COMPRESSION_LZ4_LEVEL, COMPRESSION_ZSTD_LEVEL ->
                TopicConfigKey.named(key);
            default -> Optional.empty();
        };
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
    public static Optional<String> validateValue(String key, String value) {
        return named(key).flatMap(known -> known.validValues.validate(key, value));
    }
}
