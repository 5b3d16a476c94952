package io.flotilla.broker.api.group;

import io.flotilla.broker.api.CallbackFuture;
import io.flotilla.broker.api.RevisionWaiter;
import io.flotilla.broker.peer.ControllerForwarder;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.InternalTopics;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.TopicConfigKey;
import io.flotilla.model.time.Clock;
import io.flotilla.model.wire.Errors;
import io.flotilla.model.wire.Ids;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.proto.v1.CreateTopicResult;
import io.flotilla.proto.v1.CreateTopicsRequest;
import io.flotilla.proto.v1.CreateTopicsResponse;
import io.flotilla.proto.v1.NewTopic;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates the offsets topic on the first coordinator lookup. Concurrent callers share one request, and the controller
 * resolves races between brokers. Thread-safe.
 */
public final class OffsetsTopicCreator {
    private static final Logger LOG = LoggerFactory.getLogger(OffsetsTopicCreator.class);
    private static final long TIMEOUT_NANOS = 10_000_000_000L;
    private static final long RETRY_MS = 500;
    private static final String SEGMENT_BYTES = Integer.toString(100 << 20);
    /** The maximum batch size: the records of one coordinator operation must fit in one batch. */
    private static final String BATCH_BYTES = Integer.toString(16 << 20);

    private final ControllerForwarder controller;
    private final RevisionWaiter revisions;
    private final Supplier<MetadataImage> image;
    private final Environment origin;
    private final Settings shape;
    private final AtomicReference<@Nullable CompletableFuture<MetadataImage>> inFlight = new AtomicReference<>();

    /**
     * Used if this broker creates the topic.
     *
     * @param partitions at least 1; cannot be changed later
     * @param replicationFactor 0 means min(3, brokers)
     */
    public record Settings(int partitions, int replicationFactor) {}

    /** The clock, and a source of unique request ids. */
    public record Environment(Clock clock, Supplier<UUID> ids) {}

    /** @param image the applied metadata */
    public OffsetsTopicCreator(
            ControllerForwarder controller,
            RevisionWaiter revisions,
            Supplier<MetadataImage> image,
            Environment origin,
            Settings shape) {
        this.controller = controller;
        this.revisions = revisions;
        this.image = image;
        this.origin = origin;
        this.shape = shape;
    }

    /** Completes with an image that has the topic; fails with COORDINATOR_NOT_AVAILABLE if it cannot be created. */
    CompletionStage<MetadataImage> ensureExists() {
        MetadataImage now = image.get();
        if (isIn(now)) {
            return CompletableFuture.completedFuture(now);
        }
        CompletableFuture<MetadataImage> mine = new CompletableFuture<>();
        CompletableFuture<MetadataImage> others = inFlight.compareAndExchange(null, mine);
        if (others != null) {
            return others;
        }
        var unused = create().whenComplete((made, failure) -> {
            inFlight.set(null);
            if (failure == null) {
                mine.complete(made);
            } else {
                mine.completeExceptionally(unavailable(failure).exception());
            }
        });
        return mine;
    }

    private static boolean isIn(MetadataImage image) {
        return image.topics().named(InternalTopics.CONSUMER_OFFSETS).isPresent();
    }

    private CompletionStage<MetadataImage> create() {
        CallContext caller =
                CallContext.internal("group-coordinator").until(origin.clock().nanos() + TIMEOUT_NANOS);
        CreateTopicsRequest request = CreateTopicsRequest.newBuilder()
                .setRequestId(Ids.bytes(new TopicId(origin.ids().get())))
                .addTopics(NewTopic.newBuilder()
                        .setName(InternalTopics.CONSUMER_OFFSETS)
                        .setPartitions(shape.partitions())
                        .setReplicationFactor(shape.replicationFactor())
                        .putAllConfigs(configs()))
                .build();
        return controller
                .createTopics(request, caller)
                .thenCompose(response -> revisions.await(revision(response), caller));
    }

    /** Compacted, retained indefinitely and synced, regardless of the cluster's defaults. */
    static Map<String, String> configs() {
        return new TreeMap<>(Map.of(
                TopicConfigKey.CLEANUP_POLICY.key(), "compact",
                TopicConfigKey.DURABILITY.key(), "synced",
                TopicConfigKey.RETENTION_MS.key(), "-1",
                TopicConfigKey.RETENTION_BYTES.key(), "-1",
                TopicConfigKey.SEGMENT_BYTES.key(), SEGMENT_BYTES,
                TopicConfigKey.MAX_MESSAGE_BYTES.key(), BATCH_BYTES));
    }

    private long revision(CreateTopicsResponse response) {
        CreateTopicResult result = response.getResults(0);
        if (result.hasError()) {
            FlotillaError error = Errors.ofMessage(result.getError());
            if (error.code() != ErrorCode.TOPIC_ALREADY_EXISTS) {
                throw new CompletionException(error.exception());
            }
        } else {
            LOG.info(
                    "Created offsets topic {} with {} partitions", InternalTopics.CONSUMER_OFFSETS, shape.partitions());
        }
        return response.getRevision();
    }

    private static FlotillaError unavailable(Throwable failure) {
        FlotillaError error = StatusErrors.ofFailure(CallbackFuture.cause(failure));
        LOG.warn("Failed to create offsets topic {}: {}", InternalTopics.CONSUMER_OFFSETS, error);
        return FlotillaError.notApplied(
                        ErrorCode.COORDINATOR_NOT_AVAILABLE,
                        "topic " + InternalTopics.CONSUMER_OFFSETS + " does not exist and cannot be created: "
                                + error.message())
                .withRetryAfterMs(RETRY_MS);
    }
}
