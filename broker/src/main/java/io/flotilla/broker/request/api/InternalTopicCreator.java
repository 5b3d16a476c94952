package io.flotilla.broker.request.api;

import io.flotilla.broker.membership.controller.ControllerForwarder;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.InternalTopic;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.time.Clock;
import io.flotilla.model.wire.Errors;
import io.flotilla.model.wire.Ids;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.proto.v1.CreateTopicResult;
import io.flotilla.proto.v1.CreateTopicsRequest;
import io.flotilla.proto.v1.CreateTopicsResponse;
import io.flotilla.proto.v1.NewTopic;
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
 * Creates a coordinator's internal topic on the first coordinator lookup. Concurrent callers share one request, and the
 * controller resolves races between brokers. Thread-safe.
 */
public final class InternalTopicCreator {
    private static final Logger LOG = LoggerFactory.getLogger(InternalTopicCreator.class);
    private static final long TIMEOUT_NANOS = 10_000_000_000L;
    private static final long RETRY_MS = 500;

    private final InternalTopic topic;
    private final ControllerForwarder controller;
    private final RevisionWaiter revisions;
    private final Supplier<MetadataImage> image;
    private final Environment environment;
    private final Supplier<Settings> size;
    private final AtomicReference<@Nullable CompletableFuture<MetadataImage>> inFlight = new AtomicReference<>();

    /**
     * The size of the topic; ignored if the topic already exists.
     *
     * @param partitions at least 1; cannot be changed later
     * @param replicationFactor 0 means min(3, brokers)
     */
    public record Settings(int partitions, int replicationFactor) {}

    /** The clock, and a source of unique request ids. */
    public record Environment(Clock clock, Supplier<UUID> ids) {}

    /** @param image the applied metadata */
    public InternalTopicCreator(
            InternalTopic topic,
            ControllerForwarder controller,
            RevisionWaiter revisions,
            Supplier<MetadataImage> image,
            Environment environment,
            Supplier<Settings> size) {
        this.topic = topic;
        this.controller = controller;
        this.revisions = revisions;
        this.image = image;
        this.environment = environment;
        this.size = size;
    }

    /** Completes with an image that has the topic; fails with COORDINATOR_NOT_AVAILABLE if it cannot be created. */
    public CompletionStage<MetadataImage> ensureExists() {
        MetadataImage now = image.get();
        if (topic.in(now).isPresent()) {
            return CompletableFuture.completedFuture(now);
        }
        CompletableFuture<MetadataImage> creation = new CompletableFuture<>();
        CompletableFuture<MetadataImage> running = inFlight.compareAndExchange(null, creation);
        if (running != null) {
            return running;
        }
        var unused = create().whenComplete((created, failure) -> {
            inFlight.set(null);
            if (failure == null) {
                creation.complete(created);
            } else {
                creation.completeExceptionally(unavailable(failure).exception());
            }
        });
        return creation;
    }

    private CompletionStage<MetadataImage> create() {
        Settings settings = size.get();
        CallContext caller =
                CallContext.internal(topic.clientId()).until(environment.clock().nanos() + TIMEOUT_NANOS);
        CreateTopicsRequest request = CreateTopicsRequest.newBuilder()
                .setRequestId(Ids.bytes(new TopicId(environment.ids().get())))
                .addTopics(NewTopic.newBuilder()
                        .setName(topic.name())
                        .setPartitions(settings.partitions())
                        .setReplicationFactor(settings.replicationFactor())
                        .putAllConfigs(topic.configs()))
                .build();
        return controller
                .createTopics(request, caller)
                .thenCompose(response -> revisions.await(revision(response, settings), caller));
    }

    private long revision(CreateTopicsResponse response, Settings settings) {
        CreateTopicResult result = response.getResults(0);
        if (result.hasError()) {
            FlotillaError error = Errors.ofMessage(result.getError());
            if (error.code() != ErrorCode.TOPIC_ALREADY_EXISTS) {
                throw new CompletionException(error.exception());
            }
        } else {
            LOG.info("Created internal topic {} with {} partitions", topic.name(), settings.partitions());
        }
        return response.getRevision();
    }

    private FlotillaError unavailable(Throwable failure) {
        FlotillaError error = StatusErrors.ofFailure(failure);
        LOG.warn("Failed to create internal topic {}: {}", topic.name(), error);
        return FlotillaError.notApplied(
                        ErrorCode.COORDINATOR_NOT_AVAILABLE,
                        "topic " + topic.name() + " does not exist and cannot be created: " + error.message())
                .withRetryAfterMs(RETRY_MS);
    }
}
