package io.flotilla.server.diagnostics;

import com.google.common.base.Throwables;
import io.flotilla.broker.membership.controller.ControllerForwarder;
import io.flotilla.broker.membership.metadata.KnownVoters;
import io.flotilla.broker.peer.CompletableFutures;
import io.flotilla.broker.request.api.RevisionWaiter;
import io.flotilla.broker.request.rpc.ServiceBuilder;
import io.flotilla.broker.request.security.Authorizer;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.Endpoint;
import io.flotilla.model.image.BrokerRegistration;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.security.AclOperation;
import io.flotilla.model.security.Resource;
import io.flotilla.model.time.Clock;
import io.flotilla.proto.internal.v1.NodeReportServiceGrpc;
import io.flotilla.proto.internal.v1.ReportNodeRequest;
import io.flotilla.proto.internal.v1.ReportNodeResponse;
import io.flotilla.proto.v1.ClusterHealthServiceGrpc;
import io.flotilla.proto.v1.DescribeHealthResponse;
import io.flotilla.proto.v1.DescribeNodeRequest;
import io.flotilla.proto.v1.DescribeNodeResponse;
import io.flotilla.proto.v1.DescribeQuorumResponse;
import io.flotilla.proto.v1.HealthFinding;
import io.flotilla.server.config.NodeConfig;
import io.flotilla.server.security.NodeSecurity;
import io.grpc.Context;
import io.grpc.ManagedChannel;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Surveys the cluster for ClusterHealthService and the HTTP API. Thread-safe; never blocks. */
public final class ClusterHealthApi {
    /** Longer than a node takes to give up on its disks. */
    private static final long TIMEOUT_MS = NodeReporter.TIMEOUT_MS + 500;

    private static final long METADATA_TIMEOUT_MS = 1_000;
    private static final long FILES_TIMEOUT_MS = 2 * TIMEOUT_MS;
    private static final int RESPONSE_BYTES_MAX = 16 << 20;

    private final NodeConfig config;
    private final Ports ports;
    private final NodeReporter self;
    private final Executor worker;
    private final SharedTask<DescribeHealthResponse> survey;

    /** The parts of the broker that a survey uses. */
    public record Ports(
            Clock clock,
            NodeSecurity security,
            Supplier<MetadataImage> image,
            RevisionWaiter revisions,
            ControllerForwarder controller,
            KnownVoters voters) {}

    /** @param endpoint empty for this node */
    private record Reply(Optional<Endpoint> endpoint, Optional<ReportNodeResponse> report, String failure) {}

    /** @param worker opens channels and scans the partitions */
    public ClusterHealthApi(NodeConfig config, Ports ports, NodeReporter self, Executor worker) {
        this.config = config;
        this.ports = ports;
        this.self = self;
        // Callers share a survey, so none may cancel its calls.
        this.worker = Context.ROOT.fixedContextExecutor(worker);
        this.survey = new SharedTask<>(
                () -> CompletableFuture.completedFuture(this).thenComposeAsync(ClusterHealthApi::survey, this.worker));
    }

    /** For the client listeners. */
    public ServerServiceDefinition definition() {
        return new ServiceBuilder(
                        ClusterHealthServiceGrpc.getServiceDescriptor(),
                        BrokerRegistration.CLIENT_LISTENER,
                        ports.clock())
                .unary(ClusterHealthServiceGrpc.getDescribeHealthMethod(), (request, caller) -> describe(caller))
                .unary(ClusterHealthServiceGrpc.getDescribeNodeMethod(), this::describeNode)
                .build();
    }

    public CompletableFuture<DescribeHealthResponse> describe(CallContext caller) {
        Authorizer authorizer = ports.security().authorizer();
        return authorizer
                .ifAllowed(caller, AclOperation.DESCRIBE, Resource.CLUSTER, survey::run)
                .thenApply(health -> authorizer.allows(caller, AclOperation.DESCRIBE_CONFIGS, Resource.CLUSTER)
                        ? health
                        : withoutConfigValues(health));
    }

    static DescribeHealthResponse withoutConfigValues(DescribeHealthResponse health) {
        DescribeHealthResponse.Builder hidden = health.toBuilder();
        for (HealthFinding.Builder finding : hidden.getFindingsBuilderList()) {
            if (finding.getCheck().equals(Problem.Check.DRIFT.label())) {
                finding.clearDetails().addDetails("seeing the keys and values needs DescribeConfigs on the cluster");
            }
        }
        return hidden.build();
    }

    private CompletableFuture<DescribeNodeResponse> describeNode(DescribeNodeRequest request, CallContext caller) {
        ports.security().authorizer().require(caller, AclOperation.DESCRIBE, Resource.CLUSTER);
        ports.security().authorizer().require(caller, AclOperation.DESCRIBE_CONFIGS, Resource.CLUSTER);
        int id = request.getNodeId();
        Optional<Endpoint> known = knownNodes(ports.image().get()).getOrDefault(id, Optional.empty());
        List<Endpoint> endpoints =
                id == config.nodeId() ? List.of() : known.map(List::of).orElseGet(ports.voters()::candidates);
        return ask(endpoints, request().setFilesOf(id).build(), FILES_TIMEOUT_MS)
                .thenApply(replies -> {
                    ReportNodeResponse report = reportOf(id, known, replies);
                    if (report.getFilesCount() == 0) {
                        throw FlotillaError.notApplied(
                                        ErrorCode.NETWORK_EXCEPTION, "node " + id + " " + report.getIncomplete())
                                .exception();
                    }
                    return DescribeNodeResponse.newBuilder()
                            .putAllFiles(report.getFilesMap())
                            .putFiles(
                                    "cluster-settings.txt",
                                    NodeFiles.clusterSettings(ports.image().get(), id))
                            .build();
                });
    }

    private ReportNodeRequest.Builder request() {
        return ReportNodeRequest.newBuilder().setClusterId(config.clusterId());
    }

    private CompletableFuture<DescribeHealthResponse> survey() {
        // A controller whose address the quorum does not know is among the candidates, and reports its id.
        List<Endpoint> endpoints = Stream.concat(
                        knownNodes(ports.image().get()).values().stream().flatMap(Optional::stream),
                        ports.voters().candidates().stream())
                .distinct()
                .toList();
        return ask(endpoints, request().build(), TIMEOUT_MS).thenCombineAsync(quorum(), this::verdict, worker);
    }

    private DescribeHealthResponse verdict(List<Reply> replies, Optional<DescribeQuorumResponse> quorum) {
        MetadataImage image = ports.image().get();
        Map<Integer, Optional<Endpoint>> expected = knownNodes(image);
        quorum.ifPresent(state ->
                state.getVotersList().forEach(voter -> expected.putIfAbsent(voter.getNodeId(), Optional.empty())));
        SortedMap<Integer, ReportNodeResponse> nodes = new TreeMap<>();
        expected.forEach((id, endpoint) -> nodes.put(id, reportOf(id, endpoint, replies)));
        return new ClusterSurvey(config.clusterId(), image, quorum, nodes).verdict();
    }

    /** This node, the brokers and the voters, with their internal listeners where known. */
    private Map<Integer, Optional<Endpoint>> knownNodes(MetadataImage image) {
        Map<Integer, Optional<Endpoint>> nodes = new TreeMap<>(ports.voters().voters());
        image.brokers()
                .byId()
                .keySet()
                .forEach(id -> nodes.put(id, image.brokers().internalEndpoint(id)));
        nodes.put(config.nodeId(), Optional.empty());
        return nodes;
    }

    private static ReportNodeResponse reportOf(int id, Optional<Endpoint> endpoint, List<Reply> replies) {
        return replies.stream()
                .flatMap(reply -> reply.report().stream())
                .filter(report -> report.getNodeId() == id)
                .findFirst()
                .orElseGet(() -> ReportNodeResponse.newBuilder()
                        .setIncomplete(replies.stream()
                                .filter(reply -> endpoint.isPresent() && endpoint.equals(reply.endpoint()))
                                .map(Reply::failure)
                                .filter(failure -> !failure.isEmpty())
                                .findFirst()
                                .orElse("did not respond at any known address"))
                        .build());
    }

    /** Also waits briefly until this broker has applied the controller's revision. */
    private CompletableFuture<Optional<DescribeQuorumResponse>> quorum() {
        return ports.controller()
                .describeQuorum(callerWithin(TIMEOUT_MS))
                .thenCompose(quorum -> ports.revisions()
                        .await(quorum.getMetadataRevision(), callerWithin(METADATA_TIMEOUT_MS))
                        .handle((image, behind) -> Optional.of(quorum)))
                .exceptionally(failure -> Optional.empty())
                .toCompletableFuture()
                .completeOnTimeout(Optional.empty(), TIMEOUT_MS + METADATA_TIMEOUT_MS, TimeUnit.MILLISECONDS);
    }

    private CallContext callerWithin(long timeoutMs) {
        return CallContext.internal("cluster-health")
                .until(ports.clock().nanos() + TimeUnit.MILLISECONDS.toNanos(timeoutMs));
    }

    /** Asks this node directly, since it may be unable to connect to itself, and the others in parallel. */
    private CompletableFuture<List<Reply>> ask(
            Collection<Endpoint> endpoints, ReportNodeRequest request, long timeoutMs) {
        Endpoint own = config.listeners().advertised().get(BrokerRegistration.INTERNAL_LISTENER);
        List<CompletableFuture<Reply>> replies = new ArrayList<>();
        replies.add(self.report(request)
                .handle((report, failure) -> new Reply(Optional.empty(), Optional.ofNullable(report), "")));
        for (Endpoint endpoint : endpoints) {
            if (!endpoint.equals(own)) {
                replies.add(call(endpoint, request, timeoutMs)
                        .handle((report, failure) -> new Reply(
                                Optional.of(endpoint),
                                Optional.ofNullable(report),
                                failure == null ? "" : reason(endpoint, failure))));
            }
        }
        return CompletableFutures.allAsList(replies);
    }

    /** On a new connection: an old one would hide that the node now fails handshakes. */
    private CompletableFuture<ReportNodeResponse> call(Endpoint endpoint, ReportNodeRequest request, long timeoutMs) {
        ManagedChannel channel = ports.security().openChannel(endpoint);
        var response = new CompletableFuture<ReportNodeResponse>();
        NodeReportServiceGrpc.newStub(channel)
                .withDeadlineAfter(timeoutMs, TimeUnit.MILLISECONDS)
                .withMaxInboundMessageSize(RESPONSE_BYTES_MAX)
                .reportNode(request, new StreamObserver<>() {
                    @Override
                    public void onNext(ReportNodeResponse report) {
                        response.complete(report);
                    }

                    @Override
                    public void onError(Throwable failure) {
                        channel.shutdownNow();
                        response.completeExceptionally(failure);
                    }

                    @Override
                    public void onCompleted() {
                        channel.shutdownNow();
                    }
                });
        return response;
    }

    private static String reason(Endpoint endpoint, Throwable failure) {
        if (Status.fromThrowable(failure).getCode() == Status.Code.DEADLINE_EXCEEDED) {
            return "did not respond at " + endpoint + " in time";
        }
        return "did not respond at " + endpoint + ": "
                + Throwables.getRootCause(failure).getMessage();
    }
}
