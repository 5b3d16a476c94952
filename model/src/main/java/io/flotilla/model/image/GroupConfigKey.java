package io.flotilla.model.image;

import static io.flotilla.model.image.ValidValues.BOOLEAN;
import static io.flotilla.model.image.ValidValues.ints;
import static io.flotilla.model.image.ValidValues.intsFrom;
import static io.flotilla.model.image.ValidValues.oneOf;

import io.flotilla.model.filter.RecordFilter;
import io.flotilla.model.id.TopicName;
import java.nio.charset.StandardCharsets;
import java.time.DateTimeException;
import java.time.Duration;
import java.util.Arrays;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * The group configs: Flotilla's own, and Kafka 4.4's except the newer keys of streams groups. Some are stored but have
 * no effect. Controller decisions depend on the keys and ranges, so a change needs a feature level.
 */
@SuppressWarnings("ImmutableEnumChecker") // the predicates of ValidValues are stateless
public enum GroupConfigKey {
    SHARE_RECORD_LOCK_DURATION_MS(
            "share.record.lock.duration.ms",
            "30000",
            ints(1_000, ShareGroupConfig.LOCK_MS_MAX),
            "how long a consumer holds a record before it is delivered again"),
    SHARE_PARTITION_MAX_RECORD_LOCKS(
            "share.partition.max.record.locks", "2000", ints(1, 100_000), "most locked records per partition"),
    SHARE_DELIVERY_COUNT_LIMIT(
            "share.delivery.count.limit",
            "5",
            ints(1, Short.MAX_VALUE),
            "failed deliveries after which a record is dead-lettered"),
    SHARE_RENEW_ACKNOWLEDGE_ENABLE(
            "share.renew.acknowledge.enable", "true", BOOLEAN, "whether consumers may renew locks"),
    SHARE_AUTO_OFFSET_RESET(
            "share.auto.offset.reset",
            "",
            Values.OFFSET_RESETS,
            "where a new group starts; if unset, `earliest`, but `latest` for a Kafka consumer without a filter"),
    SHARE_ISOLATION_LEVEL(
            "share.isolation.level",
            "read_committed",
            oneOf("read_committed", "read_uncommitted"),
            "whether records of open and aborted transactions are delivered"),
    SHARE_RETRY_BACKOFF_MS(
            "share.retry.backoff.ms",
            "",
            Values.durationsFrom(0),
            "wait after the first failed delivery; doubles with each further one. If unset, 1 s, but 0 in a group"
                    + " without a filter that only Kafka's consumers use"),
    SHARE_RETRY_BACKOFF_MAX_MS(
            "share.retry.backoff.max.ms", "900000", Values.durationsFrom(0), "the back-off stops doubling here"),
    SHARE_DELIVERY_DELAY_MS(
            "share.delivery.delay.ms",
            "-1",
            Values.durationsFrom(-1),
            "a record is due this long after its timestamp; -1 ignores timestamps"),
    SHARE_RECORD_TTL_MS(
            "share.record.ttl.ms",
            "-1",
            Values.durationsFrom(-1),
            "age at which a record is dead-lettered instead of delivered; -1 for never"),
    SHARE_ORDERING(
            "share.ordering",
            "none",
            oneOf("none", "key"),
            "`key` delivers the records of a key one at a time, in order"),
    SHARE_FILTER(
            "share.filter",
            "",
            Values.FILTERS,
            "the group gets only the records that this [filter](filters.md) selects, and skips the others"),
    SHARE_SOURCE_TOPIC(
            "share.source.topic",
            "",
            Values.USER_TOPICS,
            "the topic that the group's queue is bound to; `flotilla queues --create --from` sets it"),
    SHARE_PAUSED("share.paused", "false", BOOLEAN, "whether delivery is paused; failures then use up no attempts"),
    ERRORS_DEADLETTERQUEUE_TOPIC_NAME(
            "errors.deadletterqueue.topic.name",
            "",
            Values.USER_TOPICS,
            "a topic with `errors.deadletterqueue.group.enable=true`; if unset, failed records wait in the group,"
                    + " or are dropped"),
    ERRORS_DEADLETTERQUEUE_COPY_RECORD_ENABLE(
            "errors.deadletterqueue.copy.record.enable",
            "true",
            BOOLEAN,
            "whether a dead letter has the record's key, value and headers"),
    SHARE_SESSION_TIMEOUT_MS(
            "share.session.timeout.ms",
            "45000",
            intsFrom(1),
            "a Kafka share consumer is removed after this long without a heartbeat"),
    SHARE_HEARTBEAT_INTERVAL_MS(
            "share.heartbeat.interval.ms",
            "5000",
            intsFrom(1),
            "time between the heartbeats of a Kafka share consumer"),
    CONSUMER_SESSION_TIMEOUT_MS(
            "consumer.session.timeout.ms",
            "45000",
            intsFrom(1),
            "a Kafka consumer with `group.protocol=consumer` is removed after this long without a heartbeat"),
    CONSUMER_HEARTBEAT_INTERVAL_MS(
            "consumer.heartbeat.interval.ms",
            "3000",
            intsFrom(1),
            "time between the heartbeats of a Kafka consumer with `group.protocol=consumer`"),
    // The following keys have no effect.
    CONSUMER_ASSIGNMENT_INTERVAL_MS(
            "consumer.assignment.interval.ms", "1000", intsFrom(0), "no effect: tunes Kafka's coordinator"),
    SHARE_ASSIGNMENT_INTERVAL_MS(
            "share.assignment.interval.ms", "1000", intsFrom(0), "no effect: every member gets all partitions"),
    CONSUMER_ASSIGNOR_OFFLOAD_ENABLE("consumer.assignor.offload.enable", "true", BOOLEAN, Values.NO_OFFLOAD),
    SHARE_ASSIGNOR_OFFLOAD_ENABLE("share.assignor.offload.enable", "true", BOOLEAN, Values.NO_OFFLOAD),
    STREAMS_SESSION_TIMEOUT_MS("streams.session.timeout.ms", "45000", intsFrom(1), Values.NO_STREAMS_GROUPS),
    STREAMS_HEARTBEAT_INTERVAL_MS("streams.heartbeat.interval.ms", "5000", intsFrom(1), Values.NO_STREAMS_GROUPS),
    STREAMS_NUM_STANDBY_REPLICAS("streams.num.standby.replicas", "0", intsFrom(0), Values.NO_STREAMS_GROUPS),
    STREAMS_INITIAL_REBALANCE_DELAY_MS(
            "streams.initial.rebalance.delay.ms", "3000", intsFrom(0), Values.NO_STREAMS_GROUPS),
    STREAMS_ASSIGNMENT_INTERVAL_MS("streams.assignment.interval.ms", "1000", intsFrom(0), Values.NO_STREAMS_GROUPS);

    /** Why a config of streams groups is refused. */
    public static final String NO_STREAMS_PROTOCOL = "Flotilla does not have Kafka Streams' own group protocol"
            + " (group.protocol=streams); Streams works with its default, group.protocol=classic";

    /** The most groups that may have configs. */
    public static final int GROUPS_MAX = 10_000;

    /** The longest group id, in UTF-8. Kept short because the id is repeated in every offset record and lag metric. */
    public static final int GROUP_BYTES_MAX = 1_024;

    private final String key;
    private final String defaultValue;
    private final ValidValues validValues;
    private final String documentation;

    GroupConfigKey(String key, String defaultValue, ValidValues validValues, String documentation) {
        this.key = key;
        this.defaultValue = defaultValue;
        this.validValues = validValues;
        this.documentation = documentation;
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

    public String documentation() {
        return documentation;
    }

    /** Whether DescribeConfigs leaves the key out unless a group sets it, as Kafka does with its internal keys. */
    public boolean isHidden() {
        return this == CONSUMER_ASSIGNOR_OFFLOAD_ENABLE || this == SHARE_ASSIGNOR_OFFLOAD_ENABLE;
    }

    /** The lowest feature level at which the key can be set. */
    public int featureLevel() {
        return switch (this) {
            case SHARE_SOURCE_TOPIC, SHARE_PAUSED -> FeatureRange.BOUND_QUEUES;
            case SHARE_FILTER -> FeatureRange.FILTERS;
            default -> isHidden() ? FeatureRange.KAFKA_CONFIGS : FeatureRange.SHARE_GROUPS;
        };
    }

    /** The value set in {@code configs}, else the default. */
    public String valueIn(Map<String, String> configs) {
        return configs.getOrDefault(key, defaultValue);
    }

    public static Optional<GroupConfigKey> named(String key) {
        return Arrays.stream(values()).filter(k -> k.key.equals(key)).findFirst();
    }

    /** The group config whose default a key of server.properties sets. As in Kafka, it has the prefix "group.". */
    public static Optional<GroupConfigKey> defaultedBy(String serverKey) {
        return Arrays.stream(values())
                .filter(k -> k != SHARE_FILTER && k != SHARE_SOURCE_TOPIC && k != SHARE_PAUSED)
                .filter(k -> serverKey.equals("group." + k.key))
                .findFirst();
    }

    /** Returns an error message if no group can have this id. */
    public static Optional<String> validateGroup(String group) {
        int bytes = group.getBytes(StandardCharsets.UTF_8).length;
        return bytes >= 1 && bytes <= GROUP_BYTES_MAX
                ? Optional.empty()
                : Optional.of("the group id has " + bytes + " bytes; 1 to " + GROUP_BYTES_MAX + " are allowed");
    }

    /** Returns an error message if the key is unknown or the value is invalid. An empty Optional deletes the key. */
    public static Optional<String> validate(String key, Optional<String> value) {
        return validateValue(FeatureRange.CURRENT.max(), key, value);
    }

    private static Optional<String> validateValue(int featureLevel, String key, Optional<String> value) {
        Optional<GroupConfigKey> known = named(key);
        if (known.isEmpty() && key.startsWith("streams.")) {
            return Optional.of("group config '" + key + "' is not supported: " + NO_STREAMS_PROTOCOL);
        }
        if (known.isEmpty()) {
            return Optional.of("unknown group config '" + key + "'; the configs that have an effect: "
                    + Arrays.stream(values())
                            .filter(other -> other.compareTo(CONSUMER_ASSIGNMENT_INTERVAL_MS) < 0)
                            .map(GroupConfigKey::key)
                            .collect(Collectors.joining(", ")));
        }
        if (known.get() == SHARE_FILTER) {
            return value.flatMap(text -> Values.validateFilter(featureLevel, text))
                    .map(problem -> key + ": " + problem);
        }
        return value.flatMap(text -> known.get().validValues.validate(key, text));
    }

    /** As {@link #validate(String, Optional)}, and checks that the feature level has the key. */
    public static Optional<String> validate(int featureLevel, String key, Optional<String> value) {
        return validateValue(featureLevel, key, value)
                .or(() -> named(key)
                        .flatMap(known -> TopicConfigKey.needsLevel(key, known.featureLevel(), featureLevel)));
    }

    /** Returns an error message if members would time out between two heartbeats. Ignores invalid values. */
    public static Optional<String> conflict(Map<String, String> configs) {
        return conflict(SHARE_SESSION_TIMEOUT_MS, SHARE_HEARTBEAT_INTERVAL_MS, configs)
                .or(() -> conflict(CONSUMER_SESSION_TIMEOUT_MS, CONSUMER_HEARTBEAT_INTERVAL_MS, configs))
                .or(() -> conflict(STREAMS_SESSION_TIMEOUT_MS, STREAMS_HEARTBEAT_INTERVAL_MS, configs));
    }

    private static Optional<String> conflict(
            GroupConfigKey timeout, GroupConfigKey interval, Map<String, String> configs) {
        String timeoutMs = timeout.valueIn(configs);
        String intervalMs = interval.valueIn(configs);
        return timeout.validValues.contains(timeoutMs)
                        && interval.validValues.contains(intervalMs)
                        && Integer.parseInt(timeoutMs) <= Integer.parseInt(intervalMs)
                ? Optional.of(
                        timeout.key + "=" + timeoutMs + " must be greater than " + interval.key + "=" + intervalMs)
                : Optional.empty();
    }

    private static final class Values {
        static final String NO_OFFLOAD = "no effect: tunes the threads of Kafka's coordinator";
        static final String NO_STREAMS_GROUPS = "no effect: Kafka Streams uses the classic protocol";
        static final ValidValues OFFSET_RESETS = new ValidValues(
                ConfigType.STRING,
                "earliest, latest, or by_duration: and an ISO-8601 duration, as in by_duration:PT1H",
                value -> value.equals("earliest") || value.equals("latest") || isByDuration(value));
        static final ValidValues USER_TOPICS = new ValidValues(
                ConfigType.STRING,
                "a legal topic name other than an internal topic's, or empty",
                value -> value.isEmpty()
                        || (TopicName.validate(value).isEmpty()
                                && !MetadataImage.isInternalTopic(value, FeatureRange.SHARE_GROUPS)));

        static final ValidValues FILTERS = new ValidValues(
                ConfigType.STRING,
                "a filter of up to " + RecordFilter.BYTES_MAX + " bytes, or empty",
                value -> validateFilter(FeatureRange.CURRENT.max(), value).isEmpty());

        private Values() {}

        static Optional<String> validateFilter(int featureLevel, String value) {
            return value.isEmpty()
                    ? Optional.empty()
                    : RecordFilter.validate(value, /* allowsKeyFields= */ featureLevel >= FeatureRange.BOUND_QUEUES);
        }

        /** Up to 10 years, so that adding the duration to a time cannot overflow. */
        static ValidValues durationsFrom(long minMs) {
            return ValidValues.between(
                    ConfigType.LONG, minMs, Duration.ofDays(3_650).toMillis());
        }

        private static boolean isByDuration(String value) {
            String prefix = "by_duration:";
            try {
                return value.startsWith(prefix)
                        && Duration.parse(value.substring(prefix.length())).toMillis() >= 0;
            } catch (DateTimeException | ArithmeticException e) {
                return false;
            }
        }
    }
}
