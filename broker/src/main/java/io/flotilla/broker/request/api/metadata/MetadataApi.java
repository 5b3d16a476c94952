package io.flotilla.broker.request.api.metadata;

import static io.flotilla.model.security.AclOperation.DESCRIBE;

import com.google.common.collect.Lists;
import com.google.protobuf.ByteString;
import io.flotilla.broker.membership.controller.ControllerForwarder;
import io.flotilla.broker.membership.metadata.AppliedMetadata;
import io.flotilla.broker.peer.CompletableFutures;
import io.flotilla.broker.request.api.RevisionWaiter;
import io.flotilla.broker.request.api.TopicReference;
import io.flotilla.broker.request.network.LargeResponses;
import io.flotilla.broker.request.security.Authorizer;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.id.TopicName;
import io.flotilla.model.image.BrokerRegistration;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.security.Resource;
import io.flotilla.model.wire.ClusterViews;
import io.flotilla.proto.v1.DescribeQuorumRequest;
import io.flotilla.proto.v1.DescribeQuorumResponse;
import io.flotilla.proto.v1.MetadataServiceDescribeRequest;
import io.flotilla.proto.v1.MetadataServiceDescribeResponse;
import io.flotilla.proto.v1.Topic;
import io.flotilla.proto.v1.TopicRef;
import io.flotilla.proto.v1.WatchRequest;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;

/** Describes the cluster from this broker's copy of the metadata. Thread-safe; never blocks. */
public final class MetadataApi {
    private final AppliedMetadata metadata;
    private final RevisionWaiter revisions;
    private final WatchManager watches;
    private final ControllerForwarder controller;
    private final Authorizer authorizer;
    private final LargeResponses large;

    /** @param cluster the response without its topics */
    public record Description(MetadataServiceDescribeResponse cluster, List<TopicImage> images) {
        /** A view that converts a topic each time it is read, so that the heap never holds all of them. */
        public List<Topic> topics() {
            return Lists.transform(images, ClusterViews::topic);
        }
    }

    public MetadataApi(
            AppliedMetadata metadata,
            RevisionWaiter revisions,
            WatchManager watches,
            ControllerForwarder controller,
            Authorizer authorizer,
            LargeResponses large) {
        this.large = large;
        this.authorizer = authorizer;
        this.metadata = metadata;
        this.revisions = revisions;
        this.watches = watches;
        this.controller = controller;
    }

    public LargeResponses largeResponses() {
        return large;
    }

    /**
     * The changes after a revision, up to one that all requests already see.
     *
     * @param partitionsMax if more have changed, the result names none, and says that all may have
     */
    public PartitionChanges changesSince(long revision, int partitionsMax) {
        return watches.history.changesSince(revision, partitionsMax);
    }

    /** Waits for the request's min_revision; cancel the result to stop waiting. */
    public CompletableFuture<Description> describe(MetadataServiceDescribeRequest request, CallContext caller) {
        return describe(request, caller, description -> description);
    }

    /** As {@link #describe}, with a serialized MetadataServiceDescribeResponse as the result. */
    public CompletableFuture<ByteString> describeEncoded(MetadataServiceDescribeRequest request, CallContext caller) {
        return describe(request, caller, this::encode);
    }

    private <R> CompletableFuture<R> describe(
            MetadataServiceDescribeRequest request, CallContext caller, Function<Description, R> format) {
        for (TopicRef topic : request.getTopicsList()) {
            Optional<FlotillaError> denied = TopicName.validate(topic.getName()).isPresent()
                    ? Optional.empty()
                    : authorizer.check(caller, DESCRIBE, Resource.topic(topic.getName()));
            if (denied.isPresent()) {
                return CompletableFuture.failedFuture(denied.get().exception());
            }
        }
        return CompletableFutures.compose(
                revisions.read(request.getMinRevision(), caller, image -> partitionCount(request, image)),
                partitions ->
                        large.submit(partitions, () -> format.apply(description(request, metadata.image(), caller))));
    }

    private static int partitionCount(MetadataServiceDescribeRequest request, MetadataImage image) {
        return request.getTopicsCount() == 0
                ? image.topics().partitionCount()
                : named(request.getTopicsList(), image, name -> true, unknown -> {}).stream()
                        .mapToInt(topic -> topic.partitions().size())
                        .sum();
    }

    private ByteString encode(Description description) {
        List<ByteString> parts = new ArrayList<>(List.of(description.cluster().toByteString()));
        for (TopicImage topic : description.images()) {
            parts.add(watches.encoded.asField(MetadataServiceDescribeResponse.TOPICS_FIELD_NUMBER, topic));
        }
        return ByteString.copyFrom(parts);
    }

    /** Streams metadata changes until the client cancels. Registers the stream's handlers before it returns. */
    public void watch(WatchRequest request, CallContext caller, WatchSink stream) {
        watches.watch(
                new Watcher(
                        request, stream, caller.clientListener(), name -> authorizer.mayDescribeTopic(caller, name)),
                stream);
    }

    public CompletionStage<DescribeQuorumResponse> describeQuorum(DescribeQuorumRequest request, CallContext caller) {
        return authorizer.ifAllowed(caller, DESCRIBE, Resource.CLUSTER, () -> controller.describeQuorum(caller));
    }

    private Description description(MetadataServiceDescribeRequest request, MetadataImage image, CallContext caller) {
        Predicate<String> visible = name -> authorizer.mayDescribeTopic(caller, name);
        MetadataServiceDescribeResponse.Builder response = MetadataServiceDescribeResponse.newBuilder()
                .setClusterId(image.clusterId())
                .setRevision(image.revision())
                .setControllerId(metadata.controllerId());
        for (BrokerRegistration broker : image.brokers().all()) {
            response.addBrokers(ClusterViews.broker(broker, image.brokerConfigs(), caller.clientListener()));
        }
        List<TopicImage> topics = request.getTopicsCount() == 0
                ? image.topics().byName().values().stream()
                        .filter(topic -> visible.test(topic.name()))
                        .toList()
                : named(request.getTopicsList(), image, visible, response::addUnknownTopics);
        return new Description(response.build(), topics);
    }

    /** The distinct requested topics that exist. */
    private static List<TopicImage> named(
            List<TopicRef> requested, MetadataImage image, Predicate<String> visible, Consumer<TopicRef> unknown) {
        Map<TopicId, TopicImage> found = new LinkedHashMap<>();
        for (TopicRef ref : requested) {
            TopicReference reference = TopicReference.of(ref);
            Optional<TopicImage> topic = reference
                    .id()
                    .map(image.topics()::withId)
                    .orElseGet(() -> image.topics().named(reference.name()))
                    .filter(known -> reference.name().isEmpty() || known.name().equals(reference.name()))
                    .filter(known -> visible.test(known.name()));
            topic.ifPresentOrElse(known -> found.put(known.id(), known), () -> unknown.accept(ref));
        }
        return List.copyOf(found.values());
    }
}
