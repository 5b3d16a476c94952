package io.flotilla.broker.membership.controller;

import com.google.common.util.concurrent.Futures;
import com.google.common.util.concurrent.ListenableFuture;
import com.google.common.util.concurrent.MoreExecutors;
import com.google.protobuf.ByteString;
import io.flotilla.broker.membership.metadata.KnownVoters;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.Endpoint;
import io.flotilla.model.image.BrokerRegistration;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.wire.CallTimeout;
import io.flotilla.proto.internal.v1.CollectedConfig;
import io.flotilla.proto.internal.v1.IntroduceRequest;
import io.flotilla.proto.internal.v1.IntroduceResponse;
import io.flotilla.proto.internal.v1.ProbeServiceGrpc;
import io.flotilla.proto.internal.v1.QuorumServiceGrpc;
import io.flotilla.proto.internal.v1.StaticConfigReport;
import io.flotilla.proto.internal.v1.WhoAreYouRequest;
import io.flotilla.proto.internal.v1.WhoAreYouResponse;
import io.flotilla.proto.v1.DescribeQuorumResponse;
import io.flotilla.proto.v1.QuorumNode;
import io.grpc.ManagedChannel;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Asks the controller-only nodes whether they support a feature level. They have no registration for the upgrade's
 * decision to check, and the active controller may itself be too old to check anything. It also collects the nodes'
 * static configs, which the metadata does not hold below feature level 17. Thread-safe.
 *
 * @param channels opens a channel without blocking; it is shut down here
 */
public record GrpcFeatureCheck(
        String clusterId,
        KnownVoters voters,
        Supplier<MetadataImage> image,
        Function<Endpoint, ManagedChannel> channels)
        implements GrpcControllerForwarder.FeatureCheck {
    private static final long TIMEOUT_MS = 3_000;

    @Override
    public CompletionStage<List<CollectedConfig>> run(
            int requested, Supplier<CompletionStage<DescribeQuorumResponse>> quorum) {
        int level = requested == 0 ? FeatureRange.CURRENT.max() : requested;
        int current = image.get().featureLevel();
        if (level <= current || level > FeatureRange.CURRENT.max()) {
            return CompletableFuture.completedFuture(List.of()); // the controller will change nothing
        }
        return quorum.get().thenCompose(members -> {
            List<Integer> dedicated = Stream.concat(
                            members.getVotersList().stream(), members.getObserversList().stream())
                    .map(QuorumNode::getNodeId)
                    .filter(id -> image.get().brokers().broker(id).isEmpty())
                    .toList();
            return introduce(dedicated.isEmpty() ? List.of() : voters.withBootstrap())
                    .thenCompose(responses -> {
                        dedicated.forEach(id -> refusal(id, level, responses).ifPresent(why -> {
                            throw FlotillaError.notApplied(
                                            ErrorCode.FEATURE_UPDATE_FAILED,
                                            "cannot upgrade to feature level " + level + ": " + why)
                                    .exception();
                        }));
                        return current < FeatureRange.CLUSTER_SETTINGS && level >= FeatureRange.CLUSTER_SETTINGS
                                ? withBrokers(responses.stream()
                                        .filter(response -> dedicated.contains(response.getNodeId()))
                                        .toList())
                                : CompletableFuture.completedFuture(List.of());
                    });
        });
    }

    private CompletionStage<List<CollectedConfig>> withBrokers(List<IntroduceResponse> controllers) {
        var request = WhoAreYouRequest.newBuilder().setIncludeStaticConfig(true).build();
        List<Endpoint> brokers = image.get().brokers().all().stream()
                .flatMap(broker -> Stream.ofNullable(broker.listeners().get(BrokerRegistration.INTERNAL_LISTENER)))
                .toList();
        return callEach(
                        brokers,
                        channel -> CallTimeout.set(ProbeServiceGrpc.newFutureStub(channel), TIMEOUT_MS)
                                .whoAreYou(request))
                .thenApply(responses -> {
                    Map<Integer, CollectedConfig> byNode = new TreeMap<>();
                    controllers.stream()
                            .filter(IntroduceResponse::hasStaticConfig)
                            .forEach(node ->
                                    byNode.put(node.getNodeId(), collected(node.getStaticConfig(), ByteString.EMPTY)));
                    responses.stream()
                            .filter(WhoAreYouResponse::hasStaticConfig)
                            .forEach(node -> byNode.put(
                                    node.getBrokerId(), collected(node.getStaticConfig(), node.getIncarnation())));
                    return List.copyOf(byNode.values());
                });
    }

    private static CollectedConfig collected(StaticConfigReport config, ByteString incarnation) {
        return CollectedConfig.newBuilder()
                .setConfig(config)
                .setIncarnation(incarnation)
                .build();
    }

    private Optional<String> refusal(int id, int level, List<IntroduceResponse> responses) {
        int max = responses.stream()
                .filter(response -> response.getNodeId() == id)
                .mapToInt(IntroduceResponse::getFeatureLevelMax)
                .min()
                .orElse(-1);
        if (max < 0) {
            return Optional.of("controller " + id + " responds at none of " + voters.withBootstrap()
                    + "; start it, remove it from the quorum, or add it to controller.quorum.bootstrap.servers");
        }
        return max >= level
                ? Optional.empty()
                : Optional.of("controller " + id + " supports levels up to " + max + "; upgrade it first");
    }

    private CompletionStage<List<IntroduceResponse>> introduce(List<Endpoint> nodes) {
        var request = IntroduceRequest.newBuilder().setClusterId(clusterId).build();
        return callEach(
                nodes,
                channel -> CallTimeout.set(QuorumServiceGrpc.newFutureStub(channel), TIMEOUT_MS)
                        .introduce(request));
    }

    /** Omits the nodes that do not respond. */
    private <R> CompletionStage<List<R>> callEach(
            List<Endpoint> nodes, Function<ManagedChannel, ListenableFuture<R>> call) {
        List<ManagedChannel> opened = nodes.stream().map(channels).toList();
        var calls = Futures.successfulAsList(opened.stream().map(call).toList());
        var responses = new CompletableFuture<List<R>>();
        calls.addListener(
                () -> {
                    opened.forEach(ManagedChannel::shutdownNow);
                    responses.complete(Objects.requireNonNull(Futures.getUnchecked(calls)).stream()
                            .filter(Objects::nonNull)
                            .toList());
                },
                MoreExecutors.directExecutor());
        return responses;
    }
}
