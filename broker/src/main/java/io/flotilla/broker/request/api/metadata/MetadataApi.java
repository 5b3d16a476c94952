package io.flotilla.broker.request.api.metadata;

import static io.flotilla.model.security.AclOperation.DESCRIBE;

import io.flotilla.broker.membership.metadata.AppliedMetadata;
import io.flotilla.broker.peer.controller.ControllerForwarder;
import io.flotilla.broker.request.api.RevisionWaiter;
import io.flotilla.broker.request.api.TopicReference;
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
import io.flotilla.proto.v1.TopicRef;
import io.flotilla.proto.v1.WatchRequest;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;

/** Describes the cluster from this broker's copy of the metadata. Thread-safe; never blocks. */
public final class MetadataApi {
    private final AppliedMetadata metadata;
    private final RevisionWaiter revisions;
    private final WatchManager watches;
    private final ControllerForwarder controller;
    private final Authorizer authorizer;

    public MetadataApi(
            AppliedMetadata metadata,
            RevisionWaiter revisions,
            WatchManager watches,
            ControllerForwarder controller,
            Authorizer authorizer) {
        this.authorizer = authorizer;
        this.metadata = metadata;
        this.revisions = revisions;
        this.watches = watches;
        this.controller = controller;
    }

    /** Waits for the request's min_revision; cancel the result to stop waiting. */
    public CompletableFuture<MetadataServiceDescribeResponse> describe(
            MetadataServiceDescribeRequest request, CallContext caller) {
        for (TopicRef topic : request.getTopicsList()) {
            Optional<FlotillaError> denied = TopicName.validate(topic.getName()).isPresent()
                    ? Optional.empty()
                    : authorizer.check(caller, DESCRIBE, Resource.topic(topic.getName()));
            if (denied.isPresent()) {
                return CompletableFuture.failedFuture(denied.get().exception());
            }
        }
        return revisions.read(request.getMinRevision(), caller, image -> description(request, image, caller));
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

    private MetadataServiceDescribeResponse description(
            MetadataServiceDescribeRequest request, MetadataImage image, CallContext caller) {
        Predicate<String> visible = name -> authorizer.mayDescribeTopic(caller, name);
        MetadataServiceDescribeResponse.Builder response = MetadataServiceDescribeResponse.newBuilder()
                .setClusterId(image.clusterId())
                .setRevision(image.revision())
                .setControllerId(metadata.controllerId());
        for (BrokerRegistration broker : image.brokers().all()) {
            response.addBrokers(ClusterViews.broker(broker, image.brokerConfigs(), caller.clientListener()));
        }
        if (request.getTopicsCount() == 0) {
            image.topics().byName().values().stream()
                    .filter(topic -> visible.test(topic.name()))
                    .forEach(topic -> response.addTopics(ClusterViews.topic(topic)));
            return response.build();
        }
        named(request.getTopicsList(), image, visible, response)
                .values()
                .forEach(topic -> response.addTopics(ClusterViews.topic(topic)));
        return response.build();
    }

    /** The distinct requested topics that exist; the others are added to the response as unknown. */
    private static Map<TopicId, TopicImage> named(
            List<TopicRef> requested,
            MetadataImage image,
            Predicate<String> visible,
            MetadataServiceDescribeResponse.Builder response) {
        Map<TopicId, TopicImage> found = new LinkedHashMap<>();
        for (TopicRef ref : requested) {
            TopicReference reference = TopicReference.of(ref);
            Optional<TopicImage> topic = reference
                    .id()
                    .map(image.topics()::withId)
                    .orElseGet(() -> image.topics().named(reference.name()))
                    .filter(known -> reference.name().isEmpty() || known.name().equals(reference.name()))
                    .filter(known -> visible.test(known.name()));
            topic.ifPresentOrElse(known -> found.put(known.id(), known), () -> response.addUnknownTopics(ref));
        }
        return found;
    }
}
