package io.flotilla.model.image;

import io.flotilla.model.filter.RecordFilter;
import java.util.Map;
import java.util.Optional;

/**
 * The controller's rules for {@code share.filter}. A queue's own group can have one only for a source: no worker would
 * take the queue's other jobs, and retention would delete them. Each method returns an error message if its rule is
 * broken.
 */
public final class FilterRules {
    private FilterRules() {}

    /** @param configs those that the group would have */
    public static Optional<String> validateGroup(MetadataImage image, String group, Map<String, String> configs) {
        return image.topics().named(group).flatMap(topic -> validate(group, topic.configs(), configs));
    }

    /** @param configs those that the topic would have */
    public static Optional<String> validateTopic(MetadataImage image, String topic, Map<String, String> configs) {
        return validate(topic, configs, image.groupOverrides(topic));
    }

    /** The feature level from which the controller stores this filter, if it is well-formed. */
    public static int featureLevel(String filter) {
        return RecordFilter.validate(filter).isEmpty()
                        && RecordFilter.parse(filter).namesKeyFields()
                ? FeatureRange.BOUND_QUEUES
                : FeatureRange.FILTERS;
    }

    public static String refusalForQueue(String queue) {
        return "share group '" + queue + "' cannot both have " + GroupConfigKey.SHARE_FILTER.key()
                + " and be the group of queue '" + queue + "', because the other jobs would be lost; bind another"
                + " queue to the topic, with flotilla queues --create --from";
    }

    private static Optional<String> validate(
            String name, Map<String, String> topicConfigs, Map<String, String> groupConfigs) {
        return !GroupConfigKey.SHARE_FILTER.valueIn(groupConfigs).isEmpty()
                        && GroupConfigKey.SHARE_SOURCE_TOPIC
                                .valueIn(groupConfigs)
                                .isEmpty()
                        && Queues.retainingGroups(topicConfigs).contains(name)
                ? Optional.of(refusalForQueue(name))
                : Optional.empty();
    }
}
