package io.flotilla.broker.coordinator.runtime;

import io.flotilla.broker.replication.partition.context.BrokerEndpoints;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.coordinator.QuotaUsage;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.LeaderHint;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.InternalTopic;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.PartitionState;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.security.Acl;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Supplier;

/** Finds a key's coordinator: the leader of the internal topic's partition that stores the key. Thread-safe. */
public final class CoordinatorLocator {
    private static final long RETRY_AFTER_MS = 100;
    private static final int SHOWN_CHARS_MAX = 1_024;

    private final InternalTopic topic;
    private final Supplier<MetadataImage> image;
    private final BrokerEndpoints endpoints;

    /** The partition that stores a key. */
    public record Location(PartitionId id, PartitionState state) {
        public int partition() {
            return id.partition();
        }
    }

    /** @param image the applied metadata */
    public CoordinatorLocator(InternalTopic topic, Supplier<MetadataImage> image, BrokerEndpoints endpoints) {
        this.topic = topic;
        this.image = image;
        this.endpoints = endpoints;
    }

    /** The latest that this broker has applied. */
    public MetadataImage image() {
        return image.get();
    }

    public InternalTopic internalTopic() {
        return topic;
    }

    /** Empty until the first coordinator lookup creates the topic. */
    public Optional<TopicImage> topic() {
        return topic.in(image.get());
    }

    /** The feature level, which decides what records the topic may hold; 0 before any metadata. */
    public int featureLevel() {
        MetadataImage now = image.get();
        return now.revision() > 0 ? now.featureLevel() : 0;
    }

    /** The owner to store with a principal's state: a fingerprint, so that its size is fixed. */
    public long ownerOf(String principal) {
        return principal.startsWith(Acl.USER) && featureLevel() >= FeatureRange.STATE_OWNERS
                ? UUID.nameUUIDFromBytes(principal.getBytes(StandardCharsets.UTF_8))
                        .getLeastSignificantBits()
                : QuotaUsage.NO_OWNER;
    }

    /** Empty while the topic does not exist. */
    public Optional<Location> locate(String key) {
        return topic().flatMap(found ->
                locate(found, InternalTopic.partitionOf(key, found.partitions().size())));
    }

    /** Empty if the topic has no such partition. */
    public Optional<Location> locatePartition(int number) {
        return topic().flatMap(found -> locate(found, number));
    }

    private static Optional<Location> locate(TopicImage topic, int number) {
        return topic.partition(number).map(state -> new Location(new PartitionId(topic.id(), number), state));
    }

    /** The address at which the caller reaches a coordinator; empty if that broker lacks the caller's listener. */
    public String clientEndpoint(int brokerId, CallContext caller) {
        return endpoints.clientEndpoint(brokerId, caller.clientListener());
    }

    /** The error for a key that this broker does not coordinate. It names the coordinator if there is one. */
    public FlotillaError notCoordinator(String key) {
        String subject = topic.keyType() + " '"
                + (key.length() <= SHOWN_CHARS_MAX ? key : key.substring(0, SHOWN_CHARS_MAX) + "...") + "'";
        return locate(key)
                .map(location -> notCoordinator(subject, location))
                .orElseGet(() -> FlotillaError.notApplied(
                                ErrorCode.COORDINATOR_NOT_AVAILABLE,
                                subject + " has no coordinator yet: call FindCoordinators first")
                        .withRetryAfterMs(RETRY_AFTER_MS));
    }

    /** The error for all keys of a partition that this broker does not lead. */
    public FlotillaError notCoordinatorOf(int partition) {
        return notCoordinatorOf(partition, image.get());
    }

    /** The error for all keys of a partition that this broker does not lead in the given image. */
    FlotillaError notCoordinatorOf(int partition, MetadataImage now) {
        return topic.in(now)
                .flatMap(found -> locate(found, partition))
                .map(location -> notCoordinator("the requested " + topic.keyType() + "s", location))
                .orElseGet(() -> FlotillaError.notApplied(
                        ErrorCode.NOT_COORDINATOR,
                        "partition " + topic.name() + "-" + partition + " no longer exists"));
    }

    private FlotillaError notCoordinator(String subject, Location location) {
        PartitionState state = location.state();
        String partition = topic.name() + "-" + location.partition();
        if (!state.hasLeader()) {
            return FlotillaError.notApplied(
                            ErrorCode.COORDINATOR_NOT_AVAILABLE,
                            "partition " + partition + ", which coordinates " + subject
                                    + ", has no leader at the moment")
                    .withRetryAfterMs(RETRY_AFTER_MS);
        }
        LeaderHint hint = endpoints.hint(state.leader(), state.leaderEpoch());
        return FlotillaError.notApplied(
                        ErrorCode.NOT_COORDINATOR,
                        "the coordinator of " + subject + " is broker " + state.leader() + ", which leads " + partition
                                + " in epoch " + state.leaderEpoch())
                .withLeader(hint)
                .withRetryAfterMs(RETRY_AFTER_MS);
    }
}
