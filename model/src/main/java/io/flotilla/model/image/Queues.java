package io.flotilla.model.image;

import io.flotilla.model.call.CallContext;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * A queue is a topic that is retained for the share group of the same name. So is its dead-letter topic. The group of a
 * bound queue also reads a source topic, which {@link BindingRules} keep retained for it.
 */
public final class Queues {
    /** On the internal listener, marks a redrive's writes, which may exceed {@code partition.max.bytes}. */
    public static final String REDRIVE_CLIENT_ID = "gateway-redrive";

    static final int RETAINING_GROUPS_MAX = 64;
    static final int RETAINING_GROUPS_MAX_BEFORE_FILTERS = 16;

    private static final String DEAD_LETTER_SUFFIX = ".dlq";

    private Queues() {}

    public static boolean isRedrive(CallContext caller) {
        return caller.listener().equals(BrokerRegistration.INTERNAL_LISTENER)
                && caller.clientId().equals(REDRIVE_CLIENT_ID);
    }

    public static boolean isQueue(TopicImage topic) {
        return !isDeadLetterName(topic.name())
                && retainingGroups(topic.configs()).contains(topic.name());
    }

    public static boolean isDeadLetterTopic(TopicImage topic) {
        return isDeadLetterName(topic.name())
                && retainingGroups(topic.configs()).contains(topic.name());
    }

    static boolean isDeadLetterName(String name) {
        return name.endsWith(DEAD_LETTER_SUFFIX);
    }

    /** The name of a queue's dead-letter topic, and of the share group that it is retained for. */
    public static String deadLetters(String queue) {
        return queue + DEAD_LETTER_SUFFIX;
    }

    /** The inverse of {@link #deadLetters}; empty for any other name. */
    public static Optional<String> ownerOfDeadLetters(String topic) {
        return isDeadLetterName(topic)
                ? Optional.of(topic.substring(0, topic.length() - DEAD_LETTER_SUFFIX.length()))
                : Optional.empty();
    }

    /** What to tell the user if a plain topic has the name of the queue's dead-letter topic. */
    public static String adoptionAdvice(String queue) {
        return "topic '" + deadLetters(queue) + "' exists, and does not belong to a queue, so its records are not"
                + " counted or redriven as dead letters; to adopt it, run flotilla queues --create --adopt --queue "
                + queue;
    }

    /** The name of the topic that the group's queue is bound to; empty if there is none. It need not exist. */
    public static String source(MetadataImage image, String group) {
        return GroupConfigKey.SHARE_SOURCE_TOPIC.valueIn(image.groupOverrides(group));
    }

    /** The share groups whose unfinished records a topic with these configs keeps. */
    public static List<String> retainingGroups(Map<String, String> configs) {
        return split(TopicConfigKey.RETENTION_SHARE_GROUPS.valueIn(configs));
    }

    static boolean isValidGroupList(String value) {
        List<String> groups = split(value);
        return groups.size() <= RETAINING_GROUPS_MAX
                && groups.stream()
                        .allMatch(group -> GroupConfigKey.validateGroup(group).isEmpty());
    }

    private static List<String> split(String value) {
        return value.isEmpty() ? List.of() : List.of(value.split(",", -1));
    }
}
