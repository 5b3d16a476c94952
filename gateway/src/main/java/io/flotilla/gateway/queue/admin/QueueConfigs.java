package io.flotilla.gateway.queue.admin;

import com.google.common.collect.Maps;
import com.google.common.primitives.Ints;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.TopicName;
import io.flotilla.model.image.FilterRules;
import io.flotilla.model.image.GroupConfigKey;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.Queues;
import io.flotilla.model.image.TopicConfigKey;
import io.flotilla.model.record.BatchLayout;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/** A queue's default configs, and which of its parts each config belongs to. Checks throw a FlotillaException. */
public final class QueueConfigs {
    static final String DEAD_LETTER_TOPIC = GroupConfigKey.ERRORS_DEADLETTERQUEUE_TOPIC_NAME.key();

    static final String SOURCE = GroupConfigKey.SHARE_SOURCE_TOPIC.key();
    static final String FILTER = GroupConfigKey.SHARE_FILTER.key();
    private static final String OPT_IN = TopicConfigKey.ERRORS_DEADLETTERQUEUE_GROUP_ENABLE.key();
    private static final String RETAINED_FOR = TopicConfigKey.RETENTION_SHARE_GROUPS.key();
    /** Another value would lose jobs. */
    private static final Set<String> FIXED = Set.of(
            DEAD_LETTER_TOPIC,
            GroupConfigKey.ERRORS_DEADLETTERQUEUE_COPY_RECORD_ENABLE.key(),
            GroupConfigKey.SHARE_AUTO_OFFSET_RESET.key());

    private static final Set<String> OF_BOTH_TOPICS = Set.of(
            TopicConfigKey.DURABILITY.key(),
            TopicConfigKey.MIN_INSYNC_REPLICAS.key(),
            TopicConfigKey.PARTITION_MAX_BYTES.key());

    private QueueConfigs() {}

    static void checkName(String queue) {
        String suffix = Queues.deadLetters("");
        int lengthMax = TopicName.LENGTH_MAX - suffix.length();
        Optional<String> defect = TopicName.validate(queue);
        if (queue.length() > lengthMax) {
            defect = Optional.of("the queue's name has " + queue.length() + " characters; use at most " + lengthMax);
        } else if (queue.endsWith(suffix)) {
            defect = Optional.of("'" + queue + "' names a dead-letter topic; use a name without " + suffix);
        }
        if (defect.isPresent()) {
            throw FlotillaError.notApplied(ErrorCode.INVALID_TOPIC_EXCEPTION, defect.get())
                    .exception();
        }
    }

    /**
     * Rejects a config that would take the queue apart. The controller validates the rest.
     *
     * @param source empty unless the queue is bound
     */
    public static void check(String queue, String source, String key, String value) {
        if (key.equals(SOURCE) && !value.equals(source)) {
            throw FlotillaError.notApplied(
                            ErrorCode.INVALID_CONFIG,
                            "a queue gets its source when it is created, with --from (source in the API); omit " + key)
                    .exception();
        } else if (FIXED.contains(key) && !value.equals(defaults(queue).get(key))) {
            throw FlotillaError.notApplied(
                            ErrorCode.INVALID_CONFIG,
                            "queue '" + queue + "' needs " + key + "="
                                    + defaults(queue).get(key) + "; omit that config")
                    .exception();
        } else if (key.equals(TopicConfigKey.CLEANUP_POLICY.key()) && !value.contains("delete")) {
            throw FlotillaError.notApplied(
                            ErrorCode.INVALID_CONFIG,
                            "queue '" + queue + "' needs " + key + "=delete or compact,delete to free its space")
                    .exception();
        } else if (key.equals(FILTER) && !value.isEmpty() && source.isEmpty()) {
            throw FlotillaError.notApplied(ErrorCode.INVALID_CONFIG, FilterRules.refusalForQueue(queue))
                    .exception();
        } else if (key.equals(RETAINED_FOR)
                && !Queues.retainingGroups(Map.of(key, value)).contains(queue)) {
            throw FlotillaError.notApplied(
                            ErrorCode.INVALID_CONFIG, key + " must include the queue's group, '" + queue + "'")
                    .exception();
        }
    }

    /** Of the topic and the group. A failing job is retried for about 8.5 minutes. */
    public static Map<String, String> defaults(String queue) {
        Map<String, String> configs = retained(queue);
        configs.put(DEAD_LETTER_TOPIC, Queues.deadLetters(queue));
        configs.put(GroupConfigKey.ERRORS_DEADLETTERQUEUE_COPY_RECORD_ENABLE.key(), "true");
        configs.put(GroupConfigKey.SHARE_AUTO_OFFSET_RESET.key(), "earliest");
        configs.put(GroupConfigKey.SHARE_RETRY_BACKOFF_MS.key(), "1000");
        configs.put(GroupConfigKey.SHARE_DELIVERY_COUNT_LIMIT.key(), "10");
        return configs;
    }

    static Map<String, String> ofDeadLetterTopic(String queue, Map<String, String> ofQueue, MetadataImage image) {
        Map<String, String> configs = retained(Queues.deadLetters(queue));
        configs.putAll(Maps.filterKeys(ofQueue, QueueConfigs::isOfBothTopics));
        configs.put(OPT_IN, "true");
        // A dead letter is larger than its job: it has more headers, and is not compressed.
        TopicConfigKey limit = TopicConfigKey.MAX_MESSAGE_BYTES;
        Integer jobBytesMax = Ints.tryParse(
                ofQueue.getOrDefault(limit.key(), limit.valueIn(image.topics().defaults()))
                        .trim());
        int largest =
                image.brokerConfigs().perBrokerMessageBytes().reduce(jobBytesMax == null ? 0 : jobBytesMax, Math::max);
        configs.put(limit.key(), Integer.toString(BatchLayout.entryLimit(largest)));
        return configs;
    }

    /** Finished records stay for an hour, because a retried publish is checked against the log. */
    private static Map<String, String> retained(String group) {
        Map<String, String> configs = new TreeMap<>();
        configs.put(RETAINED_FOR, group);
        configs.put(TopicConfigKey.CLEANUP_POLICY.key(), "delete");
        configs.put(TopicConfigKey.PARTITION_MAX_BYTES.key(), Integer.toString(1 << 30));
        configs.put(TopicConfigKey.RETENTION_MS.key(), "3600000");
        configs.put(TopicConfigKey.RETENTION_BYTES.key(), "-1");
        return configs;
    }

    /** Includes misspelt share.* keys, so that their error lists the group configs. */
    public static boolean isOfGroup(String key) {
        return key.startsWith("share.") || GroupConfigKey.named(key).isPresent();
    }

    static boolean isFixed(String key) {
        return FIXED.contains(key);
    }

    /** Without these, a topic would reject dead letters. */
    static boolean isNeededByDeadLetters(String key) {
        return key.equals(OPT_IN) || key.equals(TopicConfigKey.MAX_MESSAGE_BYTES.key());
    }

    static boolean isOfBothTopics(String key) {
        return OF_BOTH_TOPICS.contains(key);
    }
}
