package io.flotilla.server.config;

import io.flotilla.broker.coordinator.group.core.GroupSettings;
import io.flotilla.broker.coordinator.group.core.classic.ClassicSettings;
import io.flotilla.broker.request.api.InternalTopicCreator;
import io.flotilla.model.image.GroupTimeouts;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * The settings of this node's group coordinator.
 *
 * @param initialRebalanceDelayMs how long a previously empty group waits for more members
 * @param membersMax per group
 */
public record Groups(
        Offsets offsets,
        Sessions sessions,
        int initialRebalanceDelayMs,
        int membersMax,
        Quota quota,
        ClassicSettings classic) {
    private static final int DEFAULT_HEAP_DIVISOR = 16;

    /** Limits on all groups that this broker coordinates, and on the share partitions that it leads. */
    public record Quota(int groupsMax, long memberBytesMax, long offsetBytesMax, long shareBytesMax) {}

    /**
     * The storage of committed offsets.
     *
     * @param partitions of the offsets topic, at its creation
     * @param replicationFactor of the offsets topic, at its creation; 0 means min(3, brokers)
     * @param retentionMinutes how long the offsets of an empty group are kept
     * @param retentionCheckIntervalMs how often expired offsets are removed
     * @param metadataBytesMax longest metadata string of a commit, in characters
     */
    public record Offsets(
            int partitions,
            int replicationFactor,
            int retentionMinutes,
            int retentionCheckIntervalMs,
            int metadataBytesMax) {
        public InternalTopicCreator.Settings topic() {
            return new InternalTopicCreator.Settings(partitions, replicationFactor);
        }
    }

    /** The session timeouts and heartbeat interval of group members. */
    public record Sessions(int timeoutMs, int kafkaTimeoutMs, int timeoutMsMin, int timeoutMsMax, int heartbeatMs) {}

    static Groups of(ServerProperties properties) {
        return new Groups(
                new Offsets(
                        properties.number(ServerKey.OFFSETS_TOPIC_NUM_PARTITIONS),
                        properties.number(ServerKey.OFFSETS_TOPIC_REPLICATION_FACTOR),
                        properties.number(ServerKey.OFFSETS_RETENTION_MINUTES),
                        properties.number(ServerKey.OFFSETS_RETENTION_CHECK_INTERVAL_MS),
                        properties.number(ServerKey.OFFSET_METADATA_MAX_BYTES)),
                new Sessions(
                        sessionTimeoutMs(properties),
                        kafkaSessionTimeoutMs(properties),
                        properties.number(ServerKey.GROUP_CONSUMER_MIN_SESSION_TIMEOUT_MS),
                        properties.number(ServerKey.GROUP_CONSUMER_MAX_SESSION_TIMEOUT_MS),
                        properties.number(ServerKey.GROUP_CONSUMER_HEARTBEAT_INTERVAL_MS)),
                properties.number(ServerKey.GROUP_INITIAL_REBALANCE_DELAY_MS),
                properties.number(ServerKey.GROUP_CONSUMER_MAX_SIZE),
                new Quota(
                        (int) HeapDefaults.of(properties, ServerKey.GROUP_COORDINATOR_MAX_GROUPS, 8 << 10),
                        heapBytes(properties, ServerKey.GROUP_COORDINATOR_MEMBERS_MAX_BYTES),
                        heapBytes(properties, ServerKey.GROUP_COORDINATOR_OFFSETS_MAX_BYTES),
                        heapBytes(properties, ServerKey.SHARE_PARTITIONS_MAX_BYTES)),
                new ClassicSettings(
                        properties.number(ServerKey.GROUP_MIN_SESSION_TIMEOUT_MS),
                        properties.number(ServerKey.GROUP_MAX_SESSION_TIMEOUT_MS),
                        properties.number(ServerKey.GROUP_MAX_SIZE)));
    }

    /** The default rises as far as Kafka's, if the minimum or the heartbeat interval was chosen to suit that. */
    private static int sessionTimeoutMs(ServerProperties properties) {
        int timeoutMs = properties.number(ServerKey.GROUP_CONSUMER_SESSION_TIMEOUT_MS);
        long neededMs = Math.max(
                properties.number(ServerKey.GROUP_CONSUMER_MIN_SESSION_TIMEOUT_MS),
                2 * properties.longNumber(ServerKey.GROUP_CONSUMER_HEARTBEAT_INTERVAL_MS));
        return Math.max(timeoutMs, (int) Math.min(neededMs, kafkaSessionTimeoutMs(properties)));
    }

    /** The default for Kafka consumers is longer than the native one: they may take longer to find a coordinator. */
    private static int kafkaSessionTimeoutMs(ServerProperties properties) {
        return properties.isGiven(ServerKey.GROUP_CONSUMER_SESSION_TIMEOUT_MS)
                ? properties.number(ServerKey.GROUP_CONSUMER_SESSION_TIMEOUT_MS)
                : Math.min(
                        GroupSettings.KAFKA_SESSION_TIMEOUT_MS,
                        properties.number(ServerKey.GROUP_CONSUMER_MAX_SESSION_TIMEOUT_MS));
    }

    private static long heapBytes(ServerProperties properties, ServerKey key) {
        long bytes = properties.longNumber(key);
        return bytes > 0 ? bytes : Runtime.getRuntime().maxMemory() / DEFAULT_HEAP_DIVISOR;
    }

    /**
     * Resolves {@link GroupTimeouts#conflicts}, which arise when the files change one key while another is dynamic: a
     * range is widened to hold the session timeout, and heartbeats become more frequent.
     */
    public GroupSettings coordinator() {
        int timeoutMs = Math.max(2, sessions.timeoutMs());
        return new GroupSettings(
                timeoutMs,
                Math.max(timeoutMs, sessions.kafkaTimeoutMs()),
                Math.min(timeoutMs, sessions.timeoutMsMin()),
                Math.max(timeoutMs, sessions.timeoutMsMax()),
                Math.min(timeoutMs / 2, sessions.heartbeatMs()),
                initialRebalanceDelayMs,
                membersMax,
                offsets.metadataBytesMax(),
                TimeUnit.MINUTES.toMillis(offsets.retentionMinutes()),
                offsets.retentionCheckIntervalMs(),
                new ClassicSettings(
                        Math.min(classic.sessionTimeoutMsMin(), classic.sessionTimeoutMsMax()),
                        Math.max(classic.sessionTimeoutMsMin(), classic.sessionTimeoutMsMax()),
                        classic.membersMax()));
    }

    /** Adds a problem for each inconsistent combination of group settings that Kafka would refuse too. */
    static void check(ServerProperties properties, List<String> problems) {
        int timeoutMs = sessionTimeoutMs(properties);
        int heartbeatMs = properties.number(ServerKey.GROUP_CONSUMER_HEARTBEAT_INTERVAL_MS);
        problems.addAll(GroupTimeouts.conflicts(key -> ServerKey.named(key.key())
                .filter(properties::isValid)
                .map(known -> switch (known) {
                    case GROUP_CONSUMER_SESSION_TIMEOUT_MS -> Integer.toString(timeoutMs);
                    case GROUP_CONSUMER_HEARTBEAT_INTERVAL_MS -> // coordinator() shortens one above half the timeout
                        heartbeatMs < timeoutMs ? "" : properties.text(known);
                    default -> properties.text(known);
                })
                .orElse("")));
    }
}
