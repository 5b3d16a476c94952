package io.flotilla.model.image;

import java.util.Map;
import java.util.Optional;

/** The rules for {@code backup.enable}. Changing one needs a feature level. */
public final class BackupRules {
    private BackupRules() {}

    /** Whether checkpoints save the records of a topic with these overrides. */
    public static boolean isEnabled(Map<String, String> configs) {
        return Boolean.parseBoolean(TopicConfigKey.BACKUP_ENABLE.valueIn(configs));
    }

    /** Why a new or existing topic cannot have these overrides, each of which is valid alone; empty if it can. */
    public static Optional<String> validate(MetadataImage image, String topic, Map<String, String> overrides) {
        return !isEnabled(overrides) && image.isInternalTopic(topic)
                ? Optional.of("topic " + topic + " is internal, and every restore needs it, so it cannot have"
                        + " backup.enable=false; backup.interval.ms=0 turns off the whole backup")
                : Optional.empty();
    }
}
