package io.flotilla.mirror.admin;

import com.google.protobuf.Message;
import io.flotilla.broker.membership.metadata.MetadataChange;
import io.flotilla.broker.membership.metadata.MetadataListener;
import io.flotilla.broker.peer.CompletableFutures;
import io.flotilla.broker.request.api.data.ControllerRevision;
import io.flotilla.broker.request.network.MemoryPool;
import io.flotilla.mirror.source.Sources;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.Endpoint;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.Mirror;
import io.flotilla.model.image.MirrorRules;
import io.flotilla.model.security.AclOperation;
import io.flotilla.model.security.Resource;
import io.flotilla.model.time.Clock;
import io.flotilla.model.wire.MirrorMessages;
import io.flotilla.proto.internal.v1.MirrorOperation;
import io.flotilla.proto.internal.v1.MirrorProgressRequest;
import io.flotilla.proto.internal.v1.MirrorProgressResponse;
import io.flotilla.proto.v1.AlterMirrorRequest;
import io.flotilla.proto.v1.AlterMirrorResponse;
import io.flotilla.proto.v1.CheckMirrorRequest;
import io.flotilla.proto.v1.CheckMirrorResponse;
import io.flotilla.proto.v1.CreateMirrorRequest;
import io.flotilla.proto.v1.CreateMirrorResponse;
import io.flotilla.proto.v1.DeleteMirrorRequest;
import io.flotilla.proto.v1.DeleteMirrorResponse;
import io.flotilla.proto.v1.DescribeMirrorsRequest;
import io.flotilla.proto.v1.DescribeMirrorsResponse;
import io.flotilla.proto.v1.MirrorDescription;
import io.flotilla.proto.v1.MirrorSettings;
import io.flotilla.proto.v1.MirrorTopic;
import io.flotilla.proto.v1.PromoteMirrorRequest;
import io.flotilla.proto.v1.PromoteMirrorResponse;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;

/**
 * Authorizes, audits and runs the requests of mirror.proto. Futures fail with a FlotillaException. Thread-safe; never
 * blocks. The broker stops it.
 */
public final class MirrorApi implements MetadataListener {
    private static final int REQUESTS_MAX = 8;

    private final TargetCluster local;
    private final Function<String, Admin> sources;
    private final Executor threads;
    private final Function<String, CompletableFuture<List<MirrorTopic>>> fetchProgress;
    private final ControllerRevision controllerRevision;
    private final MirrorSync sync;

    // Separate, so that neither a dead source nor a monitor can hold up a forced promotion.
    private final Semaphore sourceRequests = new Semaphore(REQUESTS_MAX);
    private final Semaphore localRequests = new Semaphore(REQUESTS_MAX);
    private final Semaphore describeRequests = new Semaphore(REQUESTS_MAX);

    /**
     * @param memory for the sources' responses
     * @param threads starts each task at once; this class bounds their number
     * @param fetchProgress reports a mirror's partitions that this broker leads
     */
    public MirrorApi(
            TargetCluster local,
            Sources sources,
            MemoryPool memory,
            Executor threads,
            Function<String, CompletableFuture<List<MirrorTopic>>> fetchProgress) {
        this.local = local;
        this.sources = address -> sources.admin(address, memory);
        this.threads = threads;
        this.fetchProgress = fetchProgress;
        this.controllerRevision =
                new ControllerRevision(local.controller(), local.peers().clock());
        this.sync = new MirrorSync(local, this.sources, threads);
    }

    public CompletableFuture<CheckMirrorResponse> check(CheckMirrorRequest request, CallContext caller) {
        return audited(request, request.getSettings(), caller, sourceRequests, task -> {
            Mirror.Settings settings = validated(Mirror.Settings.DEFAULT, request.getSettings());
            try (var source = new SourceCluster(sources, settings, task)) {
                otherClusterId(source, settings);
                return new MirrorCheck(task, local, source, settings, new Findings()).run();
            }
        });
    }

    public CompletableFuture<CreateMirrorResponse> create(CreateMirrorRequest request, CallContext caller) {
        return audited(request, request.getSettings(), caller, sourceRequests, task -> {
            Mirror.Settings settings = validated(Mirror.Settings.DEFAULT, request.getSettings());
            TargetCluster.reject(MirrorRules.validateCreation(local.image(), request.getName(), settings));
            requireAuthorizer(request.getSettings());
            try (var source = new SourceCluster(sources, settings, task)) {
                var mirror = new Mirror(request.getName(), otherClusterId(source, settings), settings, false);
                if (settings.copyAcls()) {
                    source.acls(); // fails now if they cannot be read
                }
                boolean created = local.change(
                                task, mirror, MirrorOperation.newBuilder().setCreate(request.getSettings()))
                        .getCreated();
                var findings = new Findings();
                findings.attempt(
                        "mirror " + mirror.name(),
                        () -> new TopicCopier(task, local, source, mirror, findings).copy(name -> true));
                MirrorDescription description = task.await(Progress.collect(local, local.mirror(mirror.name())))
                        .describe(Set.of());
                return CreateMirrorResponse.newBuilder()
                        .setCreated(created)
                        .setMirror(description.toBuilder().clearFindings().addAllFindings(findings.list()))
                        .build();
            }
        });
    }

    public CompletableFuture<DescribeMirrorsResponse> describe(DescribeMirrorsRequest request, CallContext caller) {
        return local.authorizer()
                .ifAllowed(
                        caller,
                        AclOperation.DESCRIBE,
                        Resource.CLUSTER,
                        () -> submit(caller, describeRequests, task -> {
                            Collection<Mirror> mirrors = request.getName().isEmpty()
                                    ? local.image().mirrors().values()
                                    : List.of(local.mirror(request.getName()));
                            Set<String> detailed = Set.copyOf(request.getTopicsList());
                            var response = DescribeMirrorsResponse.newBuilder();
                            task.await(CompletableFutures.allAsList(mirrors.stream()
                                            .map(mirror -> Progress.collect(local, mirror))
                                            .toList()))
                                    .forEach(progress -> response.addMirrors(progress.describe(detailed)));
                            return response.build();
                        }));
    }

    public CompletableFuture<AlterMirrorResponse> alter(AlterMirrorRequest request, CallContext caller) {
        MirrorSettings changes = request.getSettings();
        return audited(
                request,
                changes,
                caller,
                changes.hasSourceBootstrapServers() ? sourceRequests : localRequests,
                task -> {
                    Mirror mirror = local.mirror(request.getName());
                    Mirror.Settings settings = validated(mirror.settings(), changes);
                    requireAuthorizer(changes);
                    if (changes.hasSourceBootstrapServers()) {
                        try (var source = new SourceCluster(sources, settings, task)) {
                            source.requireSourceOf(mirror);
                        }
                    }
                    changeOnAllBrokers(
                            task, mirror, MirrorOperation.newBuilder().setAlter(changes));
                    return AlterMirrorResponse.getDefaultInstance();
                });
    }

    public CompletableFuture<PromoteMirrorResponse> promote(PromoteMirrorRequest request, CallContext caller) {
        return audited(
                request,
                MirrorSettings.getDefaultInstance(),
                caller,
                request.getForce() ? localRequests : sourceRequests,
                task -> {
                    var promotion = new Promotion(task, local, request, caller);
                    return request.getForce() ? promotion.force() : promotion.run(sources);
                });
    }

    public CompletableFuture<DeleteMirrorResponse> delete(DeleteMirrorRequest request, CallContext caller) {
        return audited(request, MirrorSettings.getDefaultInstance(), caller, localRequests, task -> {
            changeOnAllBrokers(
                    task,
                    local.mirror(request.getName()),
                    MirrorOperation.newBuilder().setDelete(request));
            return DeleteMirrorResponse.getDefaultInstance();
        });
    }

    /** For other brokers; checks no ACL. */
    public CompletableFuture<MirrorProgressResponse> progress(MirrorProgressRequest request, CallContext caller) {
        return local.revisions()
                .await(request.getMinRevision(), caller)
                .thenCompose(image -> fetchProgress.apply(request.getMirror()))
                .thenApply(topics -> MirrorProgressResponse.newBuilder()
                        .addAllTopics(topics)
                        .addAllFindings(sync.findings(request.getMirror()))
                        .build());
    }

    /** The number of blocking findings of each mirror whose metadata this broker copies. */
    public Map<String, Integer> blockedResources() {
        return sync.blockedResources();
    }

    @Override
    public void onChange(MetadataChange change) {
        sync.startAssigned();
    }

    /** Cancels all work, without waiting for it. */
    public void stop() {
        sync.stop();
    }

    private void changeOnAllBrokers(Task task, Mirror mirror, MirrorOperation.Builder change) {
        local.change(task, mirror, change);
        task.await(Progress.collect(local, mirror));
    }

    private static Mirror.Settings validated(Mirror.Settings base, MirrorSettings changes) {
        Mirror.Settings settings = MirrorMessages.settings(base, changes);
        Selection.of(settings);
        return settings;
    }

    private void requireAuthorizer(MirrorSettings settings) {
        if (settings.getCopyAcls() && !local.authorizer().isEnabled()) {
            throw FlotillaError.notApplied(
                            ErrorCode.SECURITY_DISABLED,
                            "this broker would not enforce the copied ACLs; set authorizer.class.name")
                    .exception();
        }
    }

    /** Two clusters may have the same id, for example from a copied config file. */
    private String otherClusterId(SourceCluster source, Mirror.Settings settings) {
        String id = source.clusterId();
        Set<Endpoint> own = local.image().brokers().all().stream()
                .flatMap(broker -> broker.listeners().values().stream())
                .collect(Collectors.toSet());
        if (id.equals(local.image().clusterId())
                && source.get(source.admin().describeCluster().nodes()).stream()
                        .anyMatch(node -> own.contains(new Endpoint(node.host(), node.port())))) {
            throw FlotillaError.notApplied(
                            ErrorCode.INVALID_REQUEST,
                            "source " + settings.sourceBootstrapServers()
                                    + " is this cluster; give the address of the cluster to copy from")
                    .exception();
        }
        return id;
    }

    /** An address with '@' is rejected, and is not logged because it may hold a password. */
    private <R> CompletableFuture<R> audited(
            Message request, MirrorSettings settings, CallContext caller, Semaphore slots, Function<Task, R> work) {
        Message logged =
                settings.getSourceBootstrapServers().contains("@") ? request.getDefaultInstanceForType() : request;
        return local.authorizer()
                .ifAllowed(
                        caller,
                        AclOperation.ALTER,
                        Resource.CLUSTER,
                        () -> local.authorizer().audit().change(caller, logged, submit(caller, slots, work)));
    }

    private <R> CompletableFuture<R> submit(CallContext caller, Semaphore slots, Function<Task, R> work) {
        if (!slots.tryAcquire()) {
            return CompletableFuture.failedFuture(FlotillaError.notApplied(
                            ErrorCode.OVERLOADED,
                            "this broker already runs " + REQUESTS_MAX + " such mirror requests; retry")
                    .exception());
        }
        Clock clock = local.peers().clock();
        var task = new Task(clock, () -> sync.isStopped() || caller.expired(clock.nanos()));
        return CompletableFuture.supplyAsync(
                () -> {
                    try {
                        long revision = Math.max(1, task.await(controllerRevision.get()));
                        int level = task.await(local.revisions().await(revision, task.caller()))
                                .featureLevel();
                        TargetCluster.reject(FeatureRange.check("mirrors need", FeatureRange.MIRRORS, level));
                        return work.apply(task);
                    } finally {
                        slots.release();
                    }
                },
                threads);
    }
}
