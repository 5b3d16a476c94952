package io.flotilla.model.image;

/**
 * Copies topics from another cluster. Each of its topics has a {@link TopicMirror}.
 *
 * @param sourceClusterId pinned at creation, so that another cluster at the same address is not copied
 * @param promoted all its topics were promoted, and it copies nothing more
 */
public record Mirror(String name, String sourceClusterId, Settings settings, boolean promoted) {
    /** See MirrorSettings in mirror.proto. */
    public record Settings(
            String sourceBootstrapServers,
            String topics,
            String excludeTopics,
            String groups,
            boolean copyAcls,
            long throttleBytesPerSecond,
            boolean paused) {
        public static final Settings DEFAULT = new Settings("", ".*", "", ".*", false, 0, false);
    }
}
