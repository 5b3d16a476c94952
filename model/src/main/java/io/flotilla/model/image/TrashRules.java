package io.flotilla.model.image;

import io.flotilla.model.id.TopicId;
import java.util.Map;

/** Which topics keep their removed records in the trash, and for how long. */
public final class TrashRules {
    /** The mark of a cluster that was created at feature level 17 or later, where the trash is on by default. */
    public static final String MARK = "trash.default";

    /** The default of {@code log.trash.retention.ms} in such a cluster: a day. */
    public static final String NEW_CLUSTER_RETENTION_MS = "86400000";

    /** Begins the {@link TopicRestore#checkpoint} of a topic that comes from the trash. */
    public static final String SOURCE_PREFIX = "trash-";

    /** The same, if the trash gives up the records that the topic has committed. */
    public static final String MOVE_PREFIX = SOURCE_PREFIX + "move-";

    private TrashRules() {}

    /** An incomplete restore has no record that its source lacks, unless it moves them. */
    public static boolean covers(TopicImage topic) {
        return InternalTopic.named(topic.name()).isEmpty() && (!topic.isRestoring() || isMoving(topic));
    }

    /** Whether the topic's restore from the trash is incomplete. */
    public static boolean isRestoring(TopicImage topic) {
        return topic.isRestoring() && isFromTrash(topic);
    }

    public static boolean isFromTrash(TopicImage topic) {
        return topic.restore()
                .filter(restore -> restore.checkpoint().startsWith(SOURCE_PREFIX))
                .isPresent();
    }

    public static boolean isMoving(TopicImage topic) {
        return topic.isRestoring() && topic.restore().orElseThrow().checkpoint().startsWith(MOVE_PREFIX);
    }

    /** @param lastConfigs the topic's own configs, in case it no longer exists */
    public static long retentionMs(MetadataImage image, int brokerId, TopicId topic, Map<String, String> lastConfigs) {
        String own = image.topics()
                .withId(topic)
                .<Map<String, String>>map(TopicImage::configs)
                .orElse(lastConfigs)
                .get(TopicConfigKey.TRASH_RETENTION_MS.key());
        return Long.parseLong(
                own != null ? own : image.brokerConfigs().value(brokerId, BrokerConfigKey.LOG_TRASH_RETENTION_MS));
    }
}
