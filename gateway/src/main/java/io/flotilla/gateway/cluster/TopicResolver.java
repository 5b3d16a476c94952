package io.flotilla.gateway.cluster;

import io.flotilla.broker.request.security.Authorizer;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.id.TopicName;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.PartitionState;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.security.AclOperation;
import io.flotilla.model.security.Resource;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/** Looks up topics, including those created through another broker a moment ago. Thread-safe; never blocks. */
public final class TopicResolver {
    private final Authorizer authorizer;
    private final Supplier<MetadataImage> image;
    private final Supplier<CompletableFuture<Long>> controllerRevision;
    private final Supplier<CompletableFuture<Long>> confirmedRevision;
    private final BiFunction<Long, CallContext, CompletableFuture<MetadataImage>> awaitRevision;
    private volatile boolean lastCatchUpFailed;

    /**
     * @param controllerRevision the active controller's revision; negative if there is none
     * @param confirmedRevision the same, but never from a deposed controller
     * @param awaitRevision waits, until the caller's deadline, for an image at or above the given revision
     */
    public TopicResolver(
            Supplier<MetadataImage> image,
            Supplier<CompletableFuture<Long>> controllerRevision,
            Supplier<CompletableFuture<Long>> confirmedRevision,
            BiFunction<Long, CallContext, CompletableFuture<MetadataImage>> awaitRevision,
            Authorizer authorizer) {
        this.authorizer = authorizer;
        this.image = image;
        this.controllerRevision = controllerRevision;
        this.confirmedRevision = confirmedRevision;
        this.awaitRevision = awaitRevision;
    }

    /** The cluster's feature level, as this broker knows it. */
    public int featureLevel() {
        return image.get().featureLevel();
    }

    /**
     * Completes immediately if this broker knows the topic, and otherwise on any thread.
     *
     * @param partition a partition that the topic must have; 0 if any will do
     * @return fails with a FlotillaException whose outcome is NOT_APPLIED
     */
    public CompletableFuture<TopicImage> resolve(
            String name, int partition, AclOperation operation, CallContext caller) {
        if (name.isEmpty()) {
            return CompletableFuture.failedFuture(
                    error(ErrorCode.INVALID_REQUEST, "topic is missing; set it to the name of a topic"));
        }
        Optional<FlotillaError> denied = authorizer.check(caller, operation, Resource.topic(name));
        if (denied.isPresent()) {
            return CompletableFuture.failedFuture(denied.get().exception());
        }
        Optional<TopicImage> known = image.get().topics().named(name).filter(topic -> has(topic, partition));
        if (known.isPresent()) {
            return CompletableFuture.completedFuture(known.get());
        }
        Optional<String> defect = TopicName.validate(name);
        if (defect.isPresent()) {
            return CompletableFuture.failedFuture(error(ErrorCode.INVALID_TOPIC_EXCEPTION, defect.get()));
        }
        return controllerRevision
                .get()
                .thenCompose(revision -> awaitRevision
                        .apply(Math.max(1, revision), caller)
                        .thenApply(current -> require(current, revision >= 0, name, partition)));
    }

    /** As {@link #resolve(String, int, AclOperation, CallContext)}, by topic id. */
    public CompletableFuture<TopicImage> resolve(PartitionId id, AclOperation operation, CallContext caller) {
        Optional<TopicImage> known = image.get().topics().withId(id.topic());
        CompletableFuture<TopicImage> topic = known.map(CompletableFuture::completedFuture)
                .orElseGet(() -> controllerRevision
                        .get()
                        .thenCompose(revision -> awaitRevision
                                .apply(Math.max(1, revision), caller)
                                .thenApply(current -> current.topics()
                                        .withId(id.topic())
                                        .orElseThrow(() -> revision < 0
                                                ? error(
                                                        ErrorCode.LEADER_NOT_AVAILABLE,
                                                        "this broker does not know the topic,"
                                                                + " and cannot reach the controller; retry later")
                                                : error(
                                                        ErrorCode.UNKNOWN_TOPIC_ID,
                                                        "there is no topic with id " + id.topic()
                                                                + "; it may have been deleted")))));
        return topic.thenCompose(found -> resolve(found.name(), id.partition(), operation, caller));
    }

    /** The controller's image, which is stale if that controller has been deposed. Fails if none responds. */
    public CompletableFuture<MetadataImage> latestImage(CallContext caller) {
        return imageAt(controllerRevision.get(), caller);
    }

    /** As {@link #latestImage}, but with every change committed before this call. Costs a write to the quorum's log. */
    public CompletableFuture<MetadataImage> confirmedImage(CallContext caller) {
        return imageAt(confirmedRevision.get(), caller);
    }

    private CompletableFuture<MetadataImage> imageAt(CompletableFuture<Long> requested, CallContext caller) {
        return requested.thenCompose(revision -> {
            if (revision < 0) {
                throw error(ErrorCode.LEADER_NOT_AVAILABLE, "this broker cannot reach the controller; retry later");
            }
            return awaitRevision.apply(Math.max(1, revision), caller);
        });
    }

    /**
     * As {@link #latestImage}, but settles for this broker's image if no controller responds. Callers stop waiting for
     * it once it is known to be lost, and a request has failed.
     */
    CompletableFuture<MetadataImage> catchUp(boolean controllerLost, CallContext caller) {
        if (controllerLost && lastCatchUpFailed) {
            return CompletableFuture.completedFuture(image.get());
        }
        return controllerRevision.get().thenCompose(revision -> {
            lastCatchUpFailed = revision < 0;
            return awaitRevision.apply(Math.max(1, revision), caller);
        });
    }

    /** The partitions of a topic that have no leader, as this broker knows it. Checks no ACL. */
    public List<Integer> offlinePartitions(String name) {
        return image.get().topics().named(name).stream()
                .flatMap(topic -> IntStream.range(0, topic.partitions().size())
                        .filter(index -> topic.partitions().get(index).leader() == PartitionState.NO_LEADER)
                        .boxed())
                .toList();
    }

    /** Throws if the caller may not use the topic. */
    public void authorize(String name, AclOperation operation, CallContext caller) {
        authorizer.require(caller, operation, Resource.topic(name));
    }

    /** @param upToDate false if no controller confirmed the image, which after a restart may lack even old topics */
    private static TopicImage require(MetadataImage image, boolean upToDate, String name, int partition) {
        if (!upToDate
                && partition >= 0
                && image.topics()
                        .named(name)
                        .filter(known -> has(known, partition))
                        .isEmpty()) {
            throw error(
                    ErrorCode.LEADER_NOT_AVAILABLE,
                    "this broker does not know partition " + partition + " of topic '" + name
                            + "' and cannot reach the controller; retry later or on another broker");
        }
        TopicImage topic = image.topics()
                .named(name)
                .orElseThrow(() -> error(
                        ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
                        "topic '" + name + "' does not exist; create it with flotilla topics --create,"
                                + " or a queue with flotilla queues --create"));
        if (!has(topic, partition)) {
            throw error(
                    ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
                    "topic '" + name + "' has no partition " + partition + "; use 0 to "
                            + (topic.partitions().size() - 1));
        }
        return topic;
    }

    private static boolean has(TopicImage topic, int partition) {
        return partition >= 0 && partition < topic.partitions().size();
    }

    private static FlotillaException error(ErrorCode code, String message) {
        return FlotillaError.notApplied(code, message).exception();
    }
}
