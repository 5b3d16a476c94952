package io.flotilla.broker.request.api.data;

import io.flotilla.broker.replication.partition.Partition;
import io.flotilla.broker.replication.partition.context.BrokerEndpoints;
import io.flotilla.broker.request.api.TopicReference;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.error.LeaderHint;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.PartitionState;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.image.TopicsImage;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;

/** Resolves partitions from the applied metadata and the local replicas. Thread-safe. */
public final class MetadataPartitionResolver implements PartitionResolver {
    private static final long RETRY_AFTER_MS = 50;

    private final int brokerId;
    private final Supplier<MetadataImage> image;
    private final Function<PartitionId, Optional<Partition>> local;
    private final BrokerEndpoints endpoints;

    /**
     * @param image the applied metadata
     * @param local looks up this broker's replicas
     * @param endpoints for leader hints
     */
    public MetadataPartitionResolver(
            int brokerId,
            Supplier<MetadataImage> image,
            Function<PartitionId, Optional<Partition>> local,
            BrokerEndpoints endpoints) {
        this.brokerId = brokerId;
        this.image = image;
        this.local = local;
        this.endpoints = endpoints;
    }

    @Override
    public Partition find(TopicReference reference, int partition) {
        return find(topic(image.get(), reference), partition);
    }

    @Override
    public Partition findToWrite(TopicReference reference, int partition) {
        TopicImage topic = topic(image.get(), reference);
        if (image.get().isInternalTopic(topic.name())) {
            throw refused(
                    ErrorCode.INVALID_TOPIC_EXCEPTION,
                    "topic " + topic.name() + " is internal; only brokers can write to it");
        }
        topic.requireWritable();
        return find(topic, partition);
    }

    private Partition find(TopicImage topic, int partition) {
        PartitionState state = topic.partition(partition)
                .orElseThrow(() -> refused(
                        ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
                        "topic " + topic.name() + " has partitions 0 to "
                                + (topic.partitions().size() - 1) + ", not " + partition));
        PartitionId id = new PartitionId(topic.id(), partition);
        return local.apply(id).orElseThrow(() -> notLeader(topic.name() + "-" + partition, state));
    }

    @Override
    public Partition find(PartitionId id) {
        Optional<Partition> here = local.apply(id);
        if (here.isPresent()) {
            return here.get();
        }
        PartitionState state = image.get()
                .topics()
                .partition(id)
                .orElseThrow(() -> retriable(
                        ErrorCode.UNKNOWN_TOPIC_ID,
                        "this broker does not know partition "
                                + image.get().topics().nameOf(id)));
        throw notLeader(image.get().topics().nameOf(id), state);
    }

    @Override
    public Optional<Partition> findLocal(PartitionId id) {
        return local.apply(id);
    }

    @Override
    public MetadataImage image() {
        return image.get();
    }

    @Override
    public Availability availability(TopicReference reference, int partition) {
        TopicsImage topics = image.get().topics();
        TopicImage topic = reference
                .id()
                .map(topics::withId)
                .orElseGet(() -> topics.named(reference.name()))
                .orElse(null);
        PartitionState state = topic == null ? null : topic.partition(partition).orElse(null);
        if (topic == null || state == null) {
            return Availability.UNKNOWN;
        }
        return state.leader() == brokerId
                        && local.apply(new PartitionId(topic.id(), partition)).isEmpty()
                ? Availability.CREATING
                : Availability.SETTLED;
    }

    /** Throws if the topic does not exist, or its name and id do not match. */
    static TopicImage topic(MetadataImage image, TopicReference reference) {
        if (reference.id().isEmpty()) {
            return image.topics()
                    .named(reference.name())
                    .orElseThrow(() -> retriable(
                            ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, "topic " + reference.name() + " does not exist"));
        }
        TopicImage topic = image.topics()
                .withId(reference.id().get())
                .orElseThrow(() -> retriable(
                        ErrorCode.UNKNOWN_TOPIC_ID,
                        "topic " + reference + " with id " + reference.id().get()
                                + " does not exist: it was deleted, or recreated with another id"));
        if (!reference.name().isEmpty() && !reference.name().equals(topic.name())) {
            throw refused(
                    ErrorCode.UNKNOWN_TOPIC_ID,
                    "topic id " + topic.id() + " belongs to topic " + topic.name() + ", not " + reference.name());
        }
        return topic;
    }

    private FlotillaException notLeader(String partition, PartitionState state) {
        if (!state.hasLeader()) {
            return retriable(ErrorCode.LEADER_NOT_AVAILABLE, "partition " + partition + " has no leader at the moment");
        }
        if (state.leader() == brokerId) {
            return retriable(
                    ErrorCode.LEADER_NOT_AVAILABLE,
                    "partition " + partition
                            + " is led by this broker, but its local log is still being created or was lost");
        }
        LeaderHint hint = endpoints.hint(state.leader(), state.leaderEpoch());
        return FlotillaException.answer(FlotillaError.notApplied(
                        ErrorCode.NOT_LEADER_OR_FOLLOWER,
                        "partition " + partition + " is led by broker " + state.leader() + " in epoch "
                                + state.leaderEpoch())
                .withLeader(hint));
    }

    private static FlotillaException refused(ErrorCode code, String message) {
        return FlotillaException.answer(FlotillaError.notApplied(code, message));
    }

    /** A retriable error: this broker's metadata may be stale. */
    private static FlotillaException retriable(ErrorCode code, String message) {
        return FlotillaException.answer(FlotillaError.notApplied(code, message).withRetryAfterMs(RETRY_AFTER_MS));
    }
}
