package io.flotilla.mirror;

import com.google.common.collect.Sets;
import com.google.protobuf.Message;
import io.flotilla.broker.peer.CompletableFutures;
import io.flotilla.broker.request.api.data.ControllerRevision;
import io.flotilla.mirror.admin.AsyncTask;
import io.flotilla.mirror.admin.MirrorSync;
import io.flotilla.mirror.admin.Pass;
import io.flotilla.mirror.admin.Promotion;
import io.flotilla.mirror.admin.Scheduler;
import io.flotilla.mirror.admin.SourceOpener;
import io.flotilla.mirror.admin.TargetCluster;
import io.flotilla.mirror.admin.TopicCopier;
import io.flotilla.mirror.check.ClusterCheck;
import io.flotilla.mirror.check.MirrorCheck;
import io.flotilla.mirror.compare.Findings;
import io.flotilla.mirror.compare.LogComparison;
import io.flotilla.mirror.compare.NamePatterns;
import io.flotilla.mirror.compare.Progress;
import io.flotilla.mirror.compare.Selection;
import io.flotilla.mirror.compare.Source;
import io.flotilla.mirror.fetch.MirrorFetchers;
import io.flotilla.mirror.registry.SubjectCopy;
import io.flotilla.mirror.source.SourceAdmin;
import io.flotilla.mirror.source.SourceErrors;
import io.flotilla.mirror.source.SourceRegistry;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.delta.MetadataChange;
import io.flotilla.model.delta.MetadataListener;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.Endpoint;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.Mirror;
import io.flotilla.model.image.MirrorRules;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.security.AclOperation;
import io.flotilla.model.security.Resource;
import io.flotilla.model.wire.Errors;
import io.flotilla.model.wire.MirrorMessages;
import io.flotilla.model.wire.StatusErrors;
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
import io.flotilla.proto.v1.MirrorFinding;
import io.flotilla.proto.v1.MirrorSettings;
import io.flotilla.proto.v1.PromoteMirrorRequest;
import io.flotilla.proto.v1.PromoteMirrorResponse;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Authorizes, audits and runs the requests of mirror.proto. Futures fail with a FlotillaException. Thread-safe; never
 * blocks. The broker stops it.
 */
public final class MirrorApi implements MetadataListener {
    private static final int REQUESTS_MAX = 8;
    private static final long SELECTION_TIMEOUT_MS = 5_000;

    private final TargetCluster local;
    private final SourceOpener sources;
    private final Scheduler scheduler;
    private final MirrorFetchers fetchers;
    private final ControllerRevision controllerRevision;
    private final MirrorSync sync;

    // Separate, so that neither a dead source nor a monitor can hold up a forced promotion.
    private final Semaphore sourceRequests = new Semaphore(REQUESTS_MAX);
    private final Semaphore localRequests = new Semaphore(REQUESTS_MAX);
    private final Semaphore describeRequests = new Semaphore(REQUESTS_MAX);

    public MirrorApi(TargetCluster local, SourceOpener sources, Scheduler scheduler, MirrorFetchers fetchers) {
        this.local = local;
        this.sources = sources;
        this.scheduler = scheduler;
        this.fetchers = fetchers;
        this.controllerRevision = new ControllerRevision(local.controller(), scheduler.clock());
        this.sync = new MirrorSync(local, sources, scheduler);
    }

    public CompletableFuture<CheckMirrorResponse> check(CheckMirrorRequest request, CallContext caller) {
        return audited(request, request.getSettings(), caller, sourceRequests, task -> {
            Mirror.Settings settings = validated(Mirror.Settings.DEFAULT, request.getSettings());
            var findings = new Findings();
            return checkRegistry(task, settings, findings)
                    .exceptionally(failure -> {
                        findings.blocking(
                                "--source-registry",
                                StatusErrors.ofFailure(failure).message(),
                                "correct the URL or the credentials");
                        return null;
                    })
                    .thenCompose(done -> sources.useBlocking(
                            task,
                            settings,
                            source -> new MirrorCheck(task, local, sources, source, settings, findings)
                                    .run(requireOther(source.cluster(), settings))));
        });
    }

    /** Fails if the registry cannot be read. */
    private CompletableFuture<Void> checkRegistry(AsyncTask task, Mirror.Settings settings, Findings findings) {
        return settings.sourceRegistry().isEmpty()
                ? AsyncTask.done()
                : sources.useRegistry(task, settings, SourceRegistry::subjects).handle((subjects, failure) -> {
                    if (failure != null) {
                        throw SourceErrors.exception("the source's registry: "
                                + StatusErrors.ofFailure(failure).message());
                    }
                    subjects.forEach(subject -> SubjectCopy.checkName(subject, findings));
                    return null;
                });
    }

    public CompletableFuture<CreateMirrorResponse> create(CreateMirrorRequest request, CallContext caller) {
        return audited(request, request.getSettings(), caller, sourceRequests, task -> {
            Mirror.Settings settings = validated(Mirror.Settings.DEFAULT, request.getSettings());
            TargetCluster.reject(MirrorRules.validateCreation(local.image(), request.getName(), settings));
            requireAuthorizer(request.getSettings());
            var create = MirrorOperation.newBuilder().setCreate(request.getSettings());
            return sources.use(
                    task,
                    settings,
                    source -> source.cluster()
                            .thenApply(cluster -> new Mirror(
                                    request.getName(),
                                    requireOther(cluster, settings).id(),
                                    settings,
                                    false))
                            .thenCompose(mirror -> (settings.copyAcls() ? source.acls() : AsyncTask.done())
                                    .thenCompose(readable -> checkRegistry(task, settings, new Findings()))
                                    .thenCompose(readable -> local.change(task, mirror, create)))
                            .thenCompose(result -> copyTopics(task, source, local.mirror(request.getName()))
                                    .thenApply(mirror -> CreateMirrorResponse.newBuilder()
                                            .setCreated(result.getCreated())
                                            .setMirror(mirror)
                                            .build())));
        });
    }

    private CompletableFuture<MirrorDescription> copyTopics(AsyncTask task, SourceAdmin source, Mirror mirror) {
        var pass = new Pass(task, local, source, mirror, NamePatterns.ALL, Pass.Mode.SYNC, new Findings());
        return pass.attempt("", "mirror " + mirror.name(), new TopicCopier().copy(pass))
                .thenCompose(done -> local.progress(task, mirror, false))
                .thenApply(progress -> progress.describe(Set.of()).toBuilder()
                        .clearFindings()
                        .addAllFindings(pass.findings().list())
                        .build());
    }

    public CompletableFuture<DescribeMirrorsResponse> describe(DescribeMirrorsRequest request, CallContext caller) {
        return local.authorizer()
                .ifAllowed(
                        caller,
                        AclOperation.DESCRIBE,
                        Resource.CLUSTER,
                        () -> submit(caller, describeRequests, task -> describe(task, request)));
    }

    private CompletableFuture<DescribeMirrorsResponse> describe(AsyncTask task, DescribeMirrorsRequest request) {
        Collection<Mirror> mirrors = request.getName().isEmpty()
                ? local.image().mirrors().values()
                : List.of(local.mirror(request.getName()));
        Set<String> detailed = Set.copyOf(request.getTopicsList());
        return CompletableFutures.allAsList(mirrors.stream()
                        .map(mirror ->
                                local.progress(task, mirror, false).thenApply(progress -> progress.describe(detailed)))
                        .toList())
                .thenApply(all ->
                        DescribeMirrorsResponse.newBuilder().addAllMirrors(all).build());
    }

    public CompletableFuture<AlterMirrorResponse> alter(AlterMirrorRequest request, CallContext caller) {
        MirrorSettings changes = request.getSettings();
        boolean moved = changes.hasSourceBootstrapServers();
        boolean reselected = changes.hasTopics() || changes.hasExcludeTopics();
        boolean newRegistry = !changes.getSourceRegistry().isEmpty();
        return audited(
                request, changes, caller, moved || reselected || newRegistry ? sourceRequests : localRequests, task -> {
                    Mirror mirror = local.mirror(request.getName());
                    Mirror.Settings settings = validated(mirror.settings(), changes);
                    requireAuthorizer(changes);
                    if (mirror.promoted() && reselected) {
                        TargetCluster.reject(FeatureRange.check(
                                "altering the topics of a promoted mirror needs",
                                FeatureRange.MIRROR_HISTORY,
                                local.image().featureLevel()));
                    }
                    CompletableFuture<Void> checked = moved
                            ? sources.use(task, settings, SourceAdmin::cluster)
                                    .thenAccept(cluster ->
                                            cluster.requireSourceOf(mirror, settings.sourceBootstrapServers()))
                            : AsyncTask.done();
                    return checked.thenCompose(done ->
                                    newRegistry ? checkRegistry(task, settings, new Findings()) : AsyncTask.done())
                            .thenCompose(done -> changeOnAllBrokers(
                                    task, mirror, MirrorOperation.newBuilder().setAlter(changes)))
                            .thenCompose(done -> reselected && !settings.paused()
                                    ? checkSelection(task, local.mirror(mirror.name()))
                                    : CompletableFuture.completedFuture(List.of()))
                            .thenApply(findings -> AlterMirrorResponse.newBuilder()
                                    .addAllFindings(findings)
                                    .build());
                });
    }

    /** The change is already applied, so an unreachable source only gets a note. */
    private CompletableFuture<List<MirrorFinding>> checkSelection(AsyncTask task, Mirror mirror) {
        return task.call(sources.use(task, mirror.settings(), SourceAdmin::topicNames), SELECTION_TIMEOUT_MS)
                .handle((names, failure) -> {
                    var findings = new Findings();
                    if (failure == null) {
                        Set<String> copied = Sets.union(local.topics(mirror).keySet(), mirror.deletedTopics());
                        Selection.of(mirror.settings()).checkTopics(names, copied, findings);
                    } else {
                        findings.note(
                                "--topics",
                                "not checked: "
                                        + StatusErrors.ofFailure(failure).message(),
                                "run --describe once the source responds");
                    }
                    return findings.list();
                });
    }

    public CompletableFuture<PromoteMirrorResponse> promote(PromoteMirrorRequest request, CallContext caller) {
        var refusal = new CompletableFuture<PromoteMirrorResponse>();
        Semaphore slots = request.getForce() ? localRequests : sourceRequests;
        return audited(request, MirrorSettings.getDefaultInstance(), caller, slots, task -> {
                    var promotion = new Promotion(task, local, request, caller);
                    var result = request.getForce()
                            ? promotion.force()
                            : promotion.run(
                                    sources,
                                    clusterNotes(
                                            task,
                                            local.mirror(request.getName()).settings()));
                    return result.thenApply(response -> {
                        if (response.hasError()) { // thrown in any case, for the audit log
                            refusal.complete(response);
                            throw Errors.ofMessage(response.getError()).exception();
                        }
                        return response;
                    });
                })
                .exceptionallyCompose(failure -> refusal.isDone() && request.getListDifferences()
                        ? refusal
                        : CompletableFuture.failedFuture(failure));
    }

    private CompletableFuture<Findings> clusterNotes(AsyncTask task, Mirror.Settings settings) {
        return sources.useBlocking(task, settings, source -> {
            var notes = new Findings();
            new ClusterCheck(task.blocking(), local, source, notes).run(settings);
            return notes;
        });
    }

    public CompletableFuture<DeleteMirrorResponse> delete(DeleteMirrorRequest request, CallContext caller) {
        var delete = MirrorOperation.newBuilder().setDelete(request);
        return audited(request, MirrorSettings.getDefaultInstance(), caller, localRequests, task -> {
            Mirror mirror = local.mirror(request.getName());
            return local.progress(task, mirror, true).thenCompose(progress -> {
                var findings = new Findings();
                for (TopicImage topic : progress.topics().values()) {
                    progress.requirePromotable(topic, local.image().featureLevel());
                    new LogComparison(progress, findings).noteUnverified(topic);
                }
                return changeOnAllBrokers(task, mirror, delete)
                        .thenApply(done -> DeleteMirrorResponse.newBuilder()
                                .addAllFindings(findings.list())
                                .setOmittedFindings(findings.omitted())
                                .build());
            });
        });
    }

    /** For other brokers; checks no ACL. */
    public CompletableFuture<MirrorProgressResponse> progress(MirrorProgressRequest request, CallContext caller) {
        var response = MirrorProgressResponse.newBuilder();
        return local.revisions()
                .await(request.getMinRevision(), caller)
                .thenCompose(image -> fetchers.progress(request.getMirror()))
                .thenAccept(response::addAllTopics)
                .thenCompose(done -> request.getWithLogs()
                        ? fetchers.logs(request.getMirror()).thenAccept(response::addAllLogs)
                        : AsyncTask.done())
                .thenApply(done -> {
                    sync.report(request.getMirror(), response);
                    return response.build();
                });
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
        scheduler.stop();
    }

    private CompletableFuture<Progress> changeOnAllBrokers(
            AsyncTask task, Mirror mirror, MirrorOperation.Builder change) {
        return local.change(task, mirror, change).thenCompose(result -> local.progress(task, mirror, false));
    }

    private Mirror.Settings validated(Mirror.Settings base, MirrorSettings changes) {
        Mirror.Settings settings = MirrorMessages.settings(base, changes);
        Selection.of(settings);
        TargetCluster.reject(MirrorRules.validateLevel(local.image(), settings));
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
    private Source.Cluster requireOther(Source.Cluster source, Mirror.Settings settings) {
        Set<Endpoint> own = local.image().brokers().all().stream()
                .flatMap(broker -> broker.listeners().values().stream())
                .collect(Collectors.toSet());
        if (source.id().equals(local.image().clusterId())
                && source.brokers().stream().anyMatch(own::contains)) {
            throw FlotillaError.notApplied(
                            ErrorCode.INVALID_REQUEST,
                            "source " + settings.sourceBootstrapServers()
                                    + " is this cluster; give the address of the cluster to copy from")
                    .exception();
        }
        return source;
    }

    /** An address with '@' is rejected, and is not logged because it may hold a password. */
    private <R> CompletableFuture<R> audited(
            Message request,
            MirrorSettings settings,
            CallContext caller,
            Semaphore slots,
            Function<AsyncTask, CompletableFuture<R>> work) {
        Message logged = settings.getSourceBootstrapServers().contains("@")
                        || MirrorRules.mayHaveCredentials(settings.getSourceRegistry())
                ? request.getDefaultInstanceForType()
                : request;
        return local.authorizer()
                .ifAllowed(
                        caller,
                        AclOperation.ALTER,
                        Resource.CLUSTER,
                        () -> local.authorizer().audit().change(caller, logged, submit(caller, slots, work)));
    }

    private <R> CompletableFuture<R> submit(
            CallContext caller, Semaphore slots, Function<AsyncTask, CompletableFuture<R>> work) {
        if (!slots.tryAcquire()) {
            return CompletableFuture.failedFuture(FlotillaError.notApplied(
                            ErrorCode.OVERLOADED,
                            "this broker already runs " + REQUESTS_MAX + " such mirror requests; retry")
                    .exception());
        }
        var finished = new AtomicBoolean();
        var task = new AsyncTask(
                scheduler,
                () -> finished.get() || caller.expired(scheduler.clock().nanos()));
        return task.call(controllerRevision.get())
                .thenCompose(revision -> task.call(local.revisions().await(Math.max(1, revision), task.caller())))
                .thenComposeAsync(
                        image -> {
                            TargetCluster.reject(
                                    FeatureRange.check("mirrors need", FeatureRange.MIRRORS, image.featureLevel()));
                            return work.apply(task);
                        },
                        scheduler.threads())
                .whenComplete((result, failure) -> {
                    finished.set(true);
                    slots.release();
                });
    }
}
