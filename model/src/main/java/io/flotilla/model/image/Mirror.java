package io.flotilla.model.image;

import org.pcollections.PSortedSet;
import org.pcollections.TreePSet;

/**
 * Copies topics from another cluster. Each of its topics has a {@link TopicMirror}.
 *
 * @param sourceClusterId pinned at creation, so that another cluster at the same address is not copied
 * @param promoted all its topics were promoted, and it copies nothing more until its selection is altered
 * @param deletedTopics the promoted topics that were deleted here, which it never copies again; see
 *     {@link MirrorRules#DELETED_TOPICS_MAX}
 */
public record Mirror(
        String name, String sourceClusterId, Settings settings, boolean promoted, PSortedSet<String> deletedTopics) {
    public Mirror(String name, String sourceClusterId, Settings settings, boolean promoted) {
        this(name, sourceClusterId, settings, promoted, TreePSet.empty());
    }

    public Mirror withDeletedTopics(PSortedSet<String> names) {
        return new Mirror(name, sourceClusterId, settings, promoted, names);
    }

    public boolean copiesSchemas() {
        return !promoted && !settings.sourceRegistry().isEmpty();
    }

    /** What its subjects are marked with. A later mirror of the same name does not own those of another source. */
    public String mark() {
        return name + "@" + sourceClusterId;
    }

    /** See MirrorSettings in mirror.proto. */
    public record Settings(
            String sourceBootstrapServers,
            String topics,
            String excludeTopics,
            String groups,
            boolean copyAcls,
            long throttleBytesPerSecond,
            boolean paused,
            String sourceRegistry) {
        public static final Settings DEFAULT = new Settings("", ".*", "", ".*", false, 0, false, "");
    }
}
