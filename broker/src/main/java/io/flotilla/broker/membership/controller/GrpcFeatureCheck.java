package io.flotilla.broker.membership.controller;

import com.google.common.util.concurrent.Futures;
import com.google.common.util.concurrent.MoreExecutors;
import io.flotilla.broker.membership.metadata.KnownVoters;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.Endpoint;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.wire.CallTimeout;
import io.flotilla.proto.internal.v1.IntroduceRequest;
import io.flotilla.proto.internal.v1.IntroduceResponse;
import io.flotilla.proto.internal.v1.QuorumServiceGrpc;
import io.flotilla.proto.v1.DescribeQuorumResponse;
import io.flotilla.proto.v1.QuorumNode;
import io.grpc.ManagedChannel;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Asks the controller-only nodes whether they support a feature level. They have no registration for the upgrade's
 * decision to check, and the active controller may itself be too old to check anything. Thread-safe.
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
    public CompletionStage<Optional<FlotillaError>> run(
            int requested, Supplier<CompletionStage<DescribeQuorumResponse>> quorum) {
        int level = requested == 0 ? FeatureRange.CURRENT.max() : requested;
        if (level <= image.get().featureLevel() || level > FeatureRange.CURRENT.max()) {
            return CompletableFuture.completedFuture(Optional.empty()); // the controller will change nothing
        }
        return quorum.get().thenCompose(members -> {
            List<Integer> dedicated = Stream.concat(
                            members.getVotersList().stream(), members.getObserversList().stream())
                    .map(QuorumNode::getNodeId)
                    .filter(id -> image.get().brokers().broker(id).isEmpty())
                    .toList();
            return introduce(dedicated.isEmpty() ? List.of() : voters.withBootstrap())
                    .thenApply(responses -> dedicated.stream()
                            .flatMap(id -> refusal(id, level, responses).stream())
                            .findFirst()
                            .map(why -> FlotillaError.notApplied(
                                    ErrorCode.FEATURE_UPDATE_FAILED,
                                    "cannot upgrade to feature level " + level + ": " + why)));
        });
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
        String version = max == 0 ? " is older than 1.0.0" : " supports levels up to " + max;
        return max >= level ? Optional.empty() : Optional.of("controller " + id + version + "; upgrade it first");
    }

    /** Omits the nodes that do not respond. */
    private CompletionStage<List<IntroduceResponse>> introduce(List<Endpoint> nodes) {
        var request = IntroduceRequest.newBuilder().setClusterId(clusterId).build();
        List<ManagedChannel> opened = nodes.stream().map(channels).toList();
        var calls = Futures.successfulAsList(opened.stream()
                .map(channel -> CallTimeout.set(QuorumServiceGrpc.newFutureStub(channel), TIMEOUT_MS)
                        .introduce(request))
                .toList());
        var responses = new CompletableFuture<List<IntroduceResponse>>();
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
