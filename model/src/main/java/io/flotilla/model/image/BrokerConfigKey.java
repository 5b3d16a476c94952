package io.flotilla.model.image;

import io.flotilla.model.id.TransactionalProducerIds;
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
            "follower.replication.throttled.rate", Long.toString(Long.MAX_VALUE), Scope.ANY, ValidValues.longsFrom(0)),
    /** Stored for Kafka's tools, which set it together with the follower's rate. It has no effect. */
    LEADER_REPLICATION_THROTTLED_RATE(
            "leader.replication.throttled.rate", Long.toString(Long.MAX_VALUE), Scope.ANY, ValidValues.longsFrom(0)),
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
            ValidValues.longsFrom(0)),
    NUM_PARTITIONS("num.partitions", "1", Scope.ALL, ValidValues.ints(1, 10_000)),
    DEFAULT_REPLICATION_FACTOR("default.replication.factor", "0", Scope.ALL, ValidValues.ints(0, Short.MAX_VALUE)),
    MIN_INSYNC_REPLICAS("min.insync.replicas", "2", Scope.ALL, ValidValues.intsFrom(1)),
    MESSAGE_MAX_BYTES("message.max.bytes", "1048588", Scope.LEADER, ValidValues.intsFrom(0)),
    MAX_DECOMPRESSED_MESSAGE_BYTES("max.decompressed.message.bytes", TopicConfigKey.MAX_DECOMPRESSED_MESSAGE_BYTES),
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
    LOG_TRASH_RETENTION_MS("log.trash.retention.ms", TopicConfigKey.TRASH_RETENTION_MS),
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
    LOG_CLEANER_BACKOFF_MS("log.cleaner.backoff.ms", ValidValues.longsFrom(0)),
    PRODUCER_ID_EXPIRATION_MS("producer.id.expiration.ms", "86400000", Scope.SERVER, ValidValues.longsFrom(1)),
    BACKUP_RETENTION_MS(
            "backup.retention.ms", "86400000", Scope.SERVER, ValidValues.between(ConfigType.LONG, 0, 1L << 42)),
    MAX_CONNECTIONS("max.connections", ValidValues.intsFrom(0)),
    MAX_CONNECTIONS_PER_IP("max.connections.per.ip", ValidValues.intsFrom(0)),
    MAX_CONNECTIONS_PER_IP_OVERRIDES(
            "max.connections.per.ip.overrides",
            new ValidValues(
                    ConfigType.STRING,
                    "HOST:COUNT,... as in 10.0.0.7:200",
                    value -> countsByHost(value).entrySet().stream()
                            .allMatch(entry -> entry.getKey().matches("[\\w.:%\\[\\]-]+") && entry.getValue() >= 0))),
    LOG_DURABILITY("log.durability", "synced", Scope.CONTROLLERS, ValidValues.oneOf("synced", "replicated")),
    AUTO_LEADER_REBALANCE_ENABLE("auto.leader.rebalance.enable", "true", Scope.CONTROLLERS, ValidValues.BOOLEAN),
    LEADER_IMBALANCE_CHECK_INTERVAL_SECONDS(
            "leader.imbalance.check.interval.seconds", "300", Scope.CONTROLLERS, ValidValues.intsFrom(1)),
    LEADER_IMBALANCE_PER_BROKER_PERCENTAGE(
            "leader.imbalance.per.broker.percentage", "10", Scope.CONTROLLERS, ValidValues.ints(0, 100)),
    AUTO_CREATE_TOPICS_ENABLE("auto.create.topics.enable", "true", Scope.BROKERS, ValidValues.BOOLEAN),
    DELETE_TOPIC_ENABLE("delete.topic.enable", "true", Scope.BROKERS, ValidValues.BOOLEAN),
    AUTHORIZER_CLASS_NAME(
            "authorizer.class.name",
            "",
            Scope.BROKERS,
            ValidValues.oneOf("", BrokerConfigKey.AUTHORIZER, BrokerConfigKey.ZOOKEEPER_AUTHORIZER)),
    SUPER_USERS(
            "super.users",
            "",
            Scope.BROKERS,
            new ValidValues(
                    ConfigType.STRING,
                    "principals such as User:alice, separated by semicolons",
                    value -> value.matches("(\\s*User:[^;]+;?)*+"))),
    ALLOW_EVERYONE_IF_NO_ACL_FOUND("allow.everyone.if.no.acl.found", "false", Scope.BROKERS, ValidValues.BOOLEAN),
    /** The broker parses the rules of this key and the next before it forwards a change. */
    SSL_PRINCIPAL_MAPPING_RULES("ssl.principal.mapping.rules", "DEFAULT", Scope.BROKERS, ValidValues.NOT_BLANK),
    SASL_KERBEROS_PRINCIPAL_TO_LOCAL_RULES(
            "sasl.kerberos.principal.to.local.rules", "DEFAULT", Scope.BROKERS, ValidValues.NOT_BLANK),
    SASL_OAUTHBEARER_SUB_CLAIM_NAME("sasl.oauthbearer.sub.claim.name", "sub", Scope.BROKERS, ValidValues.NOT_BLANK),
    OFFSETS_TOPIC_NUM_PARTITIONS("offsets.topic.num.partitions", 50, 1, 10_000),
    OFFSETS_TOPIC_REPLICATION_FACTOR("offsets.topic.replication.factor", 0, 0, Short.MAX_VALUE),
    OFFSETS_RETENTION_MINUTES("offsets.retention.minutes", 10_080, 1, Integer.MAX_VALUE),
    OFFSET_METADATA_MAX_BYTES("offset.metadata.max.bytes", 4_096, 0, 65_536),
    GROUP_INITIAL_REBALANCE_DELAY_MS("group.initial.rebalance.delay.ms", 200, 0, Integer.MAX_VALUE),
    GROUP_CONSUMER_SESSION_TIMEOUT_MS("group.consumer.session.timeout.ms", 10_000, 1, Integer.MAX_VALUE),
    GROUP_CONSUMER_MIN_SESSION_TIMEOUT_MS("group.consumer.min.session.timeout.ms", 6_000, 1, Integer.MAX_VALUE),
    GROUP_CONSUMER_MAX_SESSION_TIMEOUT_MS("group.consumer.max.session.timeout.ms", 60_000, 1, Integer.MAX_VALUE),
    GROUP_CONSUMER_HEARTBEAT_INTERVAL_MS("group.consumer.heartbeat.interval.ms", 3_000, 1, Integer.MAX_VALUE),
    GROUP_CONSUMER_MAX_SIZE("group.consumer.max.size", Integer.MAX_VALUE, 1, Integer.MAX_VALUE),
    GROUP_MIN_SESSION_TIMEOUT_MS("group.min.session.timeout.ms", 6_000, 0, Integer.MAX_VALUE),
    GROUP_MAX_SESSION_TIMEOUT_MS("group.max.session.timeout.ms", 1_800_000, 0, Integer.MAX_VALUE),
    GROUP_MAX_SIZE("group.max.size", Integer.MAX_VALUE, 1, Integer.MAX_VALUE),
    GROUP_SHARE_RECORD_LOCK_DURATION_MS(GroupConfigKey.SHARE_RECORD_LOCK_DURATION_MS),
    GROUP_SHARE_PARTITION_MAX_RECORD_LOCKS(GroupConfigKey.SHARE_PARTITION_MAX_RECORD_LOCKS),
    GROUP_SHARE_DELIVERY_COUNT_LIMIT(GroupConfigKey.SHARE_DELIVERY_COUNT_LIMIT),
    GROUP_SHARE_SESSION_TIMEOUT_MS(GroupConfigKey.SHARE_SESSION_TIMEOUT_MS),
    GROUP_SHARE_HEARTBEAT_INTERVAL_MS(GroupConfigKey.SHARE_HEARTBEAT_INTERVAL_MS),
    ERRORS_DEADLETTERQUEUE_AUTO_CREATE_TOPICS_ENABLE(
            "errors.deadletterqueue.auto.create.topics.enable", "false", Scope.BROKERS, ValidValues.BOOLEAN),
    /** Kafka's default is "dlq.", which the dead-letter topics of queues do not have. */
    ERRORS_DEADLETTERQUEUE_TOPIC_NAME_PREFIX(
            "errors.deadletterqueue.topic.name.prefix", "", Scope.BROKERS, ValidValues.ANY_TEXT),
    TRANSACTION_STATE_LOG_NUM_PARTITIONS(
            "transaction.state.log.num.partitions", 50, 1, TransactionalProducerIds.PARTITIONS_MAX),
    TRANSACTION_STATE_LOG_REPLICATION_FACTOR("transaction.state.log.replication.factor", 0, 0, Short.MAX_VALUE),
    TRANSACTION_MAX_TIMEOUT_MS("transaction.max.timeout.ms", 3_600_000, 1, Integer.MAX_VALUE),
    TRANSACTIONAL_ID_EXPIRATION_MS("transactional.id.expiration.ms", 604_800_000, 1, Integer.MAX_VALUE),
    KV_MAX_BYTES("kv.max.bytes", 32 << 20, 1 << 16, 1 << 30),
    KV_REPLICATION_FACTOR("kv.replication.factor", 0, 0, Short.MAX_VALUE),
    SCHEMAS_MAX_BYTES("schemas.max.bytes", 32 << 20, 1 << 16, 1 << 30),
    SCHEMAS_REPLICATION_FACTOR("schemas.replication.factor", 0, 0, Short.MAX_VALUE);

    /** The values of {@link #AUTHORIZER_CLASS_NAME} that enforce ACLs. */
    public static final String AUTHORIZER = "org.apache.kafka.metadata.authorizer.StandardAuthorizer";

    public static final String ZOOKEEPER_AUTHORIZER = "kafka.security.authorizer.AclAuthorizer";

    private static final Map<String, BrokerConfigKey> BY_NAME = new TreeMap<>();

    static {
        Arrays.stream(values()).forEach(key -> BY_NAME.put(key.key, key));
    }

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
        SERVER,
        /** Cluster-wide only, and dynamic from feature level 17. Below it, each broker reads its own file. */
        BROKERS,
        /** As BROKERS, but below feature level 17 the active controller reads its own file. */
        CONTROLLERS
    }

    /** Whose server.properties set the stored value of a key; see {@link ClusterSettings}. */
    public enum Owner {
        /** No value is stored: the key concerns one node. */
        NODE,
        BROKERS,
        CONTROLLERS,
        /** The brokers, or else the controllers if no broker's file has another value. */
        EITHER
    }

    private final String key;
    private final String defaultValue;
    private final Scope scope;
    private final ValidValues validValues;
    private final @Nullable TopicConfigKey topicKey;

    BrokerConfigKey(TopicConfigKey key) {
        this(key.key(), key.defaultValue(), Scope.LEADER, key.validValues(), key);
    }

    BrokerConfigKey(GroupConfigKey key) {
        this("group." + key.key(), key.defaultValue(), Scope.BROKERS, key.validValues());
    }

    BrokerConfigKey(String key, int defaultValue, int min, int max) {
        this(key, Integer.toString(defaultValue), Scope.BROKERS, ValidValues.ints(min, max));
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
        if (scope == Scope.BROKERS || scope == Scope.CONTROLLERS) {
            return FeatureRange.CLUSTER_SETTINGS;
        }
        return switch (this) {
            case MAX_BROKER_PARTITIONS -> FeatureRange.CLUSTER_DEFAULTS;
            case AUTO_BALANCE_ENABLE, AUTO_BALANCE_BROKER_TIMEOUT_MS, AUTO_BALANCE_MAX_MOVES ->
                FeatureRange.BROKER_REMOVAL;
            case BACKUP_RETENTION_MS -> FeatureRange.CHECKPOINT_PINS;
            case LOG_MESSAGE_TIMESTAMP_DIFFERENCE_MAX_MS -> FeatureRange.TIMESTAMP_DIFFERENCE;
            case LOG_TRASH_RETENTION_MS -> FeatureRange.TRASH;
            case LEADER_REPLICATION_THROTTLED_RATE, MAX_DECOMPRESSED_MESSAGE_BYTES -> FeatureRange.KAFKA_CONFIGS;
            case MAX_PARTITIONS -> FeatureRange.REGISTERED_HEAP;
            case SAVED_THROTTLED_RATE -> FeatureRange.SAVED_THROTTLE;
            case COMPRESSION_TYPE, COMPRESSION_GZIP_LEVEL, COMPRESSION_LZ4_LEVEL, COMPRESSION_ZSTD_LEVEL ->
                FeatureRange.TOPIC_COMPRESSION;
            default -> scope == Scope.SERVER ? FeatureRange.DYNAMIC_BROKER_KEYS : FeatureRange.OPERATIONS;
        };
    }

    /** As {@link #featureLevel()}, for this broker id or the cluster default. */
    public int featureLevel(int broker) {
        return scope == Scope.LEADER && broker >= 0 ? FeatureRange.DYNAMIC_BROKER_KEYS : featureLevel();
    }

    /** Whether a dynamic value overrides the server key of the same name, which documents it. */
    public boolean overridesServerKey() {
        return scope == Scope.SERVER || scope == Scope.BROKERS || scope == Scope.CONTROLLERS;
    }

    /** Log replay depends on it, so a change needs a feature level. */
    public Owner owner() {
        return switch (scope) {
            case ONE, ANY -> Owner.NODE;
            case ALL, CONTROLLERS -> Owner.CONTROLLERS;
            case LEADER -> Owner.EITHER;
            case BROKERS -> Owner.BROKERS;
            case SERVER -> concernsOneNode() ? Owner.NODE : Owner.BROKERS;
        };
    }

    private boolean concernsOneNode() {
        return switch (this) {
            case LOG_LOCAL_RETENTION_MS,
                    LOG_LOCAL_RETENTION_BYTES,
                    LOG_SEGMENT_DELETE_DELAY_MS,
                    LOG_CLEANER_THREADS,
                    LOG_CLEANER_IO_MAX_BYTES_PER_SECOND,
                    LOG_CLEANER_DEDUPE_BUFFER_SIZE,
                    LOG_CLEANER_BACKOFF_MS,
                    MAX_CONNECTIONS,
                    MAX_CONNECTIONS_PER_IP,
                    MAX_CONNECTIONS_PER_IP_OVERRIDES -> true;
            default -> false;
        };
    }

    /** Whether the metadata stores one value of the key for the cluster, from feature level 17. */
    public boolean isClusterKey() {
        return owner() != Owner.NODE;
    }

    /** Whether the key limits the rate at which replicas are copied. */
    public boolean isThrottle() {
        return scope == Scope.ANY;
    }

    /** Whether the key decides who a client is, or what it may do. */
    public boolean isSecurityKey() {
        return switch (this) {
            case AUTHORIZER_CLASS_NAME,
                    SUPER_USERS,
                    ALLOW_EVERYONE_IF_NO_ACL_FOUND,
                    SSL_PRINCIPAL_MAPPING_RULES,
                    SASL_KERBEROS_PRINCIPAL_TO_LOCAL_RULES,
                    SASL_OAUTHBEARER_SUB_CLAIM_NAME -> true;
            default -> false;
        };
    }

    /** Whether the key has an effect only with an authorizer. */
    public boolean needsAuthorizer() {
        return this == SUPER_USERS || this == ALLOW_EVERYONE_IF_NO_ACL_FOUND;
    }

    /** Whether the key falls back to the active controller's server.properties below feature level 17. */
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
        return Optional.ofNullable(BY_NAME.get(key));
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
        return !all && List.of(Scope.ALL, Scope.BROKERS, Scope.CONTROLLERS).contains(known.get().scope)
                ? Optional.of(key + " is a cluster-wide config; set the cluster default instead of a"
                        + " value for broker " + broker)
                : Optional.empty();
    }

    /** Validates the value of a known key, and returns the error message if it is invalid. */
    public static Optional<String> validateValue(int featureLevel, String key, String value) {
        return named(key)
                .flatMap(known -> known.validValues
                        .validate(key, value)
                        .or(() -> TopicConfigKey.needsLevel(key + "=" + value, known.levelOf(value), featureLevel)));
    }

    /** Older voters reject a valid value below this level, and commands in old logs must replay unchanged. */
    private int levelOf(String value) {
        if (TopicConfigKey.allowsLargeBatches(key, value)) {
            return FeatureRange.LARGE_BATCHES;
        }
        ValidValues before = switch (this) {
            case FOLLOWER_REPLICATION_THROTTLED_RATE, REPLICA_ALTER_LOG_DIRS_IO_MAX_BYTES_PER_SECOND ->
                ValidValues.longsFrom(1);
            case MIN_INSYNC_REPLICAS -> ValidValues.ints(1, Short.MAX_VALUE);
            case MESSAGE_MAX_BYTES -> ValidValues.intsFrom(1_024);
            case LOG_CLEANER_BACKOFF_MS -> ValidValues.intsFrom(1);
            case PRODUCER_ID_EXPIRATION_MS -> ValidValues.longsFrom(1_000);
            default -> validValues;
        };
        return before.contains(value) ? 0 : FeatureRange.KAFKA_CONFIGS;
    }
}
