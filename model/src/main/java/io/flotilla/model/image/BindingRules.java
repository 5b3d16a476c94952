package io.flotilla.model.image;

import io.flotilla.model.id.TopicName;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * The controller's rules for {@code share.source.topic}. A topic lists the queues that are bound to it in
 * {@code retention.share.groups}. The controller adds and removes each one in the revision that changes its group, so
 * that concurrent requests cannot overwrite each other. The checks return an error message if their rule is broken.
 */
public final class BindingRules {
    private static final String SOURCE = GroupConfigKey.SHARE_SOURCE_TOPIC.key();
    private static final String RETAINED_FOR = TopicConfigKey.RETENTION_SHARE_GROUPS.key();

    /** The longest list that a request can set, as a mirror or a restore must. */
    private static final int LIST_CHARS_MAX = 8_192;

    private BindingRules() {}

    /** @param configs those that the group would have */
    public static Optional<String> validateGroup(MetadataImage image, String group, Map<String, String> configs) {
        String before = Queues.source(image, group);
        String after = GroupConfigKey.SHARE_SOURCE_TOPIC.valueIn(configs);
        if (after.equals(before)) {
            return Optional.empty();
        } else if (!before.isEmpty()
                && image.topics()
                        .named(group)
                        .filter(topic -> Queues.isQueue(topic) && !topic.isMirrored()) // a copy follows its original
                        .isPresent()) {
            return Optional.of("queue '" + group + "' would lose its unfinished jobs of topic '" + before + "' with"
                    + " another " + SOURCE + "; delete the queue with flotilla queues --delete");
        } else if (after.isEmpty()) {
            return Optional.empty();
        } else if (TopicName.validate(Queues.deadLetters(group)).isPresent() || Queues.isDeadLetterName(group)) {
            return Optional.of("only a queue's group can have " + SOURCE + ", and no queue can have the name '" + group
                    + "'; use flotilla queues --create --from");
        } else if (after.equals(group) || after.equals(Queues.deadLetters(group))) {
            return Optional.of("queue '" + group + "' cannot be bound to its own topic '" + after
                    + "'; give the queue another name");
        }
        Map<String, String> ofSource = image.topics()
                .named(after)
                .<Map<String, String>>map(TopicImage::configs)
                .orElse(Map.of());
        Set<String> retained = retainingGroups(image, after, ofSource);
        retained.add(group);
        return retained.size() > Queues.RETAINING_GROUPS_MAX
                        || String.join(",", retained).length() > LIST_CHARS_MAX
                ? Optional.of("topic '" + after + "' keeps its records for at most " + Queues.RETAINING_GROUPS_MAX
                        + " queues or groups, whose names have " + LIST_CHARS_MAX + " characters in all; delete one,"
                        + " or bind the queue to another topic")
                : Optional.empty();
    }

    /** @param list the {@code retention.share.groups} that a user gives the topic */
    public static Optional<String> validateList(MetadataImage image, TopicImage topic, String list) {
        List<String> after = Queues.retainingGroups(Map.of(RETAINED_FOR, list));
        return Queues.retainingGroups(topic.configs()).stream()
                .filter(group ->
                        !after.contains(group) && Queues.source(image, group).equals(topic.name()))
                .findFirst()
                .map(queue -> RETAINED_FOR + " must include queue '" + queue + "', which is bound to topic '"
                        + topic.name() + "'; add it to the list, or delete it with flotilla queues --delete");
    }

    /** A modifiable copy of the groups that these configs list, followed by the other queues bound to the topic. */
    public static Set<String> retainingGroups(MetadataImage image, String topic, Map<String, String> configs) {
        Set<String> groups = new LinkedHashSet<>(Queues.retainingGroups(configs));
        image.groupConfigs().forEach((group, ofGroup) -> {
            if (topic.equals(ofGroup.get(SOURCE))) {
                groups.add(group);
            }
        });
        return groups;
    }
}
