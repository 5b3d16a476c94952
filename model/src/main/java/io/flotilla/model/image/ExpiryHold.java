package io.flotilla.model.image;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * The state of a restored cluster until it is adopted: no record, offset or checkpoint expires, so a setting that the
 * restore lacked can delete nothing. It is stored as a mark, which only a restore sets.
 *
 * @param savedDefaults the static defaults of {@link #KEYS} in the original cluster; empty if they were not saved
 */
public record ExpiryHold(Map<String, String> savedDefaults) {
    /** The topic configs that decide which records expire. */
    public static final List<TopicConfigKey> KEYS =
            List.of(TopicConfigKey.CLEANUP_POLICY, TopicConfigKey.RETENTION_BYTES, TopicConfigKey.RETENTION_MS);

    public static final String MARK = "restored.hold";

    public static boolean isIn(MetadataImage image) {
        return image.brokerConfigs().of(BrokerConfigsImage.MARKS).containsKey(MARK);
    }

    public static Optional<ExpiryHold> of(MetadataImage image) {
        return Optional.ofNullable(
                        image.brokerConfigs().of(BrokerConfigsImage.MARKS).get(MARK))
                .map(text -> {
                    Map<String, String> defaults = new TreeMap<>();
                    text.lines()
                            .map(line -> line.split("=", 2))
                            .filter(parts -> parts.length == 2)
                            .forEach(parts -> defaults.put(parts[0], parts[1]));
                    return new ExpiryHold(defaults);
                });
    }

    /** Keeps a hold that the image has: its defaults are those of the cluster that was first lost. */
    public MetadataImage addTo(MetadataImage image) {
        var text = new StringBuilder("held");
        new TreeMap<>(savedDefaults)
                .forEach((key, value) ->
                        text.append('\n').append(key).append('=').append(value));
        return isIn(image)
                ? image
                : image.withBrokerConfigs(
                        image.brokerConfigs().with(BrokerConfigsImage.MARKS, MARK, Optional.of(text.toString())));
    }

    /**
     * The topic as its logs see it: during a hold or its own restore, with neither retention nor compaction. Local
     * retention and the deletion of a queue's finished jobs lose nothing, so they continue.
     */
    public static TopicImage applyTo(TopicImage topic, MetadataImage image) {
        if (!(isIn(image) || topic.isRestoring()) || image.isInternalTopic(topic.name())) {
            return topic;
        }
        Optional<String> never = Optional.of(Long.toString(Long.MAX_VALUE));
        TopicImage held = topic.withConfig(TopicConfigKey.RETENTION_MS.key(), Optional.of("-1"))
                .withConfig(TopicConfigKey.MIN_COMPACTION_LAG_MS.key(), never)
                .withConfig(TopicConfigKey.MAX_COMPACTION_LAG_MS.key(), never);
        return Queues.retainingGroups(topic.configs()).isEmpty()
                ? held.withConfig(TopicConfigKey.RETENTION_BYTES.key(), Optional.of("-1"))
                : held;
    }
}
