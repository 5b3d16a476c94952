package io.flotilla.broker.request.api.metadata;

import io.flotilla.broker.replication.isr.Isolation;
import io.flotilla.broker.replication.isr.LastContactTimes;
import io.flotilla.model.image.InternalTopic;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.PartitionState;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.time.Clock;

/**
 * Detects that this broker has lost contact with the cluster and may no longer lead its partitions (R13). Thread-safe;
 * does not wait for the partition loops.
 *
 * @param sessionNanos broker.session.timeout.ms
 */
public record IsolationDetector(int brokerId, long sessionNanos, LastContactTimes contacts, Clock clock) {
    /** Whether the controller has been silent for a session timeout. If not, all other checks return false. */
    public boolean isControllerSilent() {
        return isOlder(contacts.controllerHeardAtNanos(), sessionNanos);
    }

    /** Whether the controller has been silent for longer than its failover takes. */
    public boolean isControllerLost() {
        return isOlder(contacts.controllerHeardAtNanos(), 2 * sessionNanos);
    }

    /** See {@link Isolation#isFailoverWindow}. */
    public boolean isFailoverWindow() {
        long heardAtNanos = contacts.controllerHeardAtNanos();
        return heardAtNanos != Long.MIN_VALUE && Isolation.isFailoverWindow(clock.nanos() - heardAtNanos, sessionNanos);
    }

    /** Whether the metadata names this broker as the partition's leader, but it may have been replaced. */
    public boolean isIsolatedLeader(MetadataImage image, String topicName, int partitionNumber) {
        TopicImage topic = image.topics().named(topicName).orElse(null);
        PartitionState partition =
                topic == null ? null : topic.partition(partitionNumber).orElse(null);
        if (topic == null || partition == null || partition.leader() != brokerId || !isControllerSilent()) {
            return false;
        }
        return Isolation.hearsTooFewFollowers(
                partition.isr().stream().filter(this::hearsFollower).count(),
                partition.isr().size(),
                topic.settings().minInsyncReplicas(partition.replicationFactor()),
                isFailoverWindow());
    }

    /** {@link #isIsolatedLeader} for the key's partition of an internal topic. */
    public boolean isIsolatedCoordinator(MetadataImage image, String internalTopic, String key) {
        return image.topics()
                .named(internalTopic)
                .filter(topic -> isIsolatedLeader(
                        image,
                        topic.name(),
                        InternalTopic.partitionOf(key, topic.partitions().size())))
                .isPresent();
    }

    /** In the failover window, whether all followers are silent, and the controller too for two session timeouts. */
    public boolean hearsNoNode(MetadataImage image) {
        return isFailoverWindow()
                && isControllerLost()
                && image.brokers().all().stream().noneMatch(broker -> hearsFollower(broker.brokerId()));
    }

    /** Whether another broker is probably unreachable: neither it nor the controller has been heard. */
    public boolean isCutOffFrom(int id) {
        return id != brokerId && isControllerSilent() && !hearsFollower(id);
    }

    /** Whether the broker has an open replica stream to this one, and used it within a session timeout. */
    public boolean hearsFollower(int id) {
        return id != brokerId && !isOlder(contacts.replicaHeardAtNanos(id), sessionNanos);
    }

    private boolean isOlder(long atNanos, long ageNanos) {
        return atNanos == Long.MIN_VALUE || clock.nanos() - atNanos >= ageNanos;
    }
}
