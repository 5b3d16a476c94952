package io.flotilla.mirror.admin;

import com.google.common.base.Ascii;
import com.google.common.collect.Iterables;
import com.google.common.collect.Lists;
import com.google.common.collect.Maps;
import com.google.common.collect.Sets;
import io.flotilla.mirror.compare.Difference;
import io.flotilla.mirror.compare.Findings;
import io.flotilla.mirror.compare.GroupComparison;
import io.flotilla.mirror.compare.LogComparison;
import io.flotilla.mirror.compare.NamePatterns;
import io.flotilla.mirror.compare.Progress;
import io.flotilla.mirror.compare.Selection;
import io.flotilla.mirror.compare.TopicComparison;
import io.flotilla.mirror.source.SourceAdmin;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.Mirror;
import io.flotilla.model.image.MirrorRules;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.wire.Errors;
import io.flotilla.model.wire.Ids;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.proto.internal.v1.MirrorOperation;
import io.flotilla.proto.internal.v1.PromoteMirrorTopics;
import io.flotilla.proto.v1.MirrorFinding;
import io.flotilla.proto.v1.PromoteMirrorRequest;
import io.flotilla.proto.v1.PromoteMirrorResponse;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.function.Supplier;

/** One PromoteMirror request. The source's clients cannot be fenced, so it checks the source before and afterwards. */
public final class Promotion {
    private static final long CATCH_UP_MS = 10_000;

    /** How long a promotion waits for what it only reports. */
    private static final long REPORT_MS = 5_000;

    private final AsyncTask task;
    private final TargetCluster local;
    private final PromoteMirrorRequest request;
    private final CallContext caller;
    private final Mirror mirror;
    private final NamePatterns scope;
    private final Predicate<String> accepted;
    private final Findings findings;

    /** Whether every topic in scope is writable. */
    private boolean promoted;

    public Promotion(AsyncTask task, TargetCluster local, PromoteMirrorRequest request, CallContext caller) {
        this.task = task;
        this.local = local;
        this.request = request;
        this.caller = caller;
        this.mirror = local.mirror(request.getName());
        this.scope = request.getTopics().isEmpty() ? NamePatterns.ALL : NamePatterns.of(request.getTopics());
        this.accepted = Difference.accepted(request.getAcceptList()).or(any -> request.getForce());
        this.findings = new Findings(accepted);
        this.promoted = mirror.promoted();
    }

    /** @param notes about the source as a whole */
    public CompletableFuture<PromoteMirrorResponse> run(SourceOpener sources, CompletableFuture<Findings> notes) {
        if (mirror.settings().paused() && !scope.isAll()) {
            var named = Maps.filterKeys(local.topics(mirror), scope::matches).values();
            promoted |= !named.isEmpty() && named.stream().noneMatch(TopicImage::isMirrored);
        }
        requireCopying(mirror);
        var schemas = new SchemaCopier(task, local, sources);
        return sources.use(
                        task,
                        mirror.settings(),
                        source -> promoted ? verify(source, schemas) : checkAndPromote(source, schemas))
                .exceptionally(failure -> {
                    throw explain(StatusErrors.ofFailure(failure)).exception();
                })
                .thenCompose(progress ->
                        report("the source's users and settings", notes).thenApply(done -> respond(progress)));
    }

    private CompletableFuture<Progress> checkAndPromote(SourceAdmin source, SchemaCopier schemas) {
        return check(source, schemas, Pass.Mode.PROMOTE).thenCompose(result -> {
            if (!findings.isBlocked()) {
                return promote(result.progress(), result.topics()).thenCompose(done -> verify(source, schemas));
            }
            promoted = !topics(result.progress()).isEmpty()
                    && mirrored(result.progress()).isEmpty();
            return CompletableFuture.completedFuture(result.progress());
        });
    }

    private CompletableFuture<Progress> verify(SourceAdmin source, SchemaCopier schemas) {
        return check(source, schemas, Pass.Mode.VERIFY).thenApply(result -> {
            requireMatch(result.progress());
            mirrored(result.progress())
                    .keySet()
                    .forEach(name -> findings.blocking(
                            "topic " + name,
                            "it was added during the promotion, and is still read-only",
                            "repeat the promotion"));
            return result.progress();
        });
    }

    private CompletableFuture<PromotionCheck.Result> check(SourceAdmin source, SchemaCopier schemas, Pass.Mode mode) {
        Supplier<Pass> passes = () -> new Pass(
                task, local, source, requireCopying(local.mirror(mirror.name())), scope, mode, new Findings(accepted));
        return new PromotionCheck(task, passes, schemas, waitMs(CATCH_UP_MS))
                .run()
                .thenApply(result -> {
                    findings.addAll(result.findings());
                    return result;
                });
    }

    private Mirror requireCopying(Mirror current) {
        if (!promoted && current.settings().paused()) {
            throw refused("the mirror is paused; resume it, or use --force").exception();
        }
        return current;
    }

    /** Promotes without the source, and reports the differences that this cluster knows of. */
    public CompletableFuture<PromoteMirrorResponse> force() {
        return local.progress(task, mirror, true)
                .thenCompose(progress -> {
                    var logs = new LogComparison(progress, findings);
                    topics(progress).values().forEach(logs::checkCopy);
                    mirrored(progress).values().forEach(logs::compareLastKnown);
                    new TopicComparison(mirror, local.image())
                            .checkQueues(topics(progress).keySet(), findings);
                    progress.findings().stream()
                            .filter(finding -> !finding.getDifference().isEmpty())
                            .forEach(findings::add);
                    findings.note(
                            "the source",
                            "it was not checked, and may have later records, topics"
                                    + (mirror.copiesSchemas() ? ", schemas" : "") + " and offsets"
                                    + (progress.syncTimeMs() > 0
                                            ? "; its groups were last copied at "
                                                    + Instant.ofEpochMilli(progress.syncTimeMs())
                                            : ""),
                            "if it returns, repeat --promote without --force to list what was left there");
                    return report("this cluster's groups", checkGroups(progress))
                            .thenCompose(
                                    done -> promote(progress, topics(progress).keySet()));
                })
                .thenCompose(
                        done -> local.progress(task, mirror, false)) // each broker rejects writes until it responds
                .thenApply(this::respond);
    }

    private CompletableFuture<Findings> checkGroups(Progress progress) {
        var comparison = new GroupComparison(progress, topics(progress).keySet(), Map.of());
        var found = new Findings();
        return local.groupIds(task, found)
                .thenCompose(ids -> AsyncTask.forEach(
                        Iterables.partition(
                                Sets.filter(ids, Selection.of(mirror.settings())::group), OffsetCopier.GROUPS_PER_CALL),
                        batch -> local.offsets(task, batch, found)
                                .thenAccept(groups ->
                                        groups.forEach((id, group) -> comparison.checkCopy(id, group, found)))))
                .thenApply(done -> found);
    }

    /** Adds findings that neither fail the promotion nor delay it for long. */
    private CompletableFuture<Void> report(String resource, CompletableFuture<Findings> result) {
        return task.call(result, waitMs(REPORT_MS)).handle((found, failure) -> {
            if (failure == null) {
                found.list()
                        .forEach(each -> findings.add(each.toBuilder()
                                .setBlocking(false)
                                .setDifference(request.getForce() ? each.getDifference() : "")
                                .build()));
            } else {
                findings.note(
                        resource,
                        "not checked: " + StatusErrors.ofFailure(failure).message(),
                        "check them by hand");
            }
            return null;
        });
    }

    /** Ends early enough for the response to reach the caller. */
    private long waitMs(long msMax) {
        return Math.min(msMax, local.peers().remainingMs(caller) / 2);
    }

    private CompletableFuture<Void> promote(Progress progress, Set<String> names) {
        requireMatch(progress);
        if (local.image().featureLevel() < FeatureRange.DISTINCT_IDS) {
            findings.note(
                    "running clients",
                    "below feature level " + FeatureRange.DISTINCT_IDS
                            + ", their producer ids and leader epochs can match this cluster's, which loses records",
                    "restart every client when you move it here");
        }
        List<PromoteMirrorTopics.Builder> commands = new ArrayList<>(List.of(PromoteMirrorTopics.newBuilder()));
        Set<String> differences = Set.copyOf(Lists.transform(findings.differences(), MirrorFinding::getDifference));
        int partitions = 0;
        for (TopicImage topic :
                Maps.filterKeys(mirrored(progress), names::contains).values()) {
            progress.requirePromotable(topic, local.image().featureLevel());
            if (partitions >= MirrorRules.PROMOTED_TOPICS_MAX) {
                commands.add(PromoteMirrorTopics.newBuilder());
                partitions = 0;
            }
            List<Long> ends = Lists.transform(LogComparison.partitions(topic), progress::end);
            boolean verified = !request.getForce()
                    && topic.mirror().orElseThrow().stopped().isEmpty()
                    && !differences.contains(Difference.STOPPED.of(topic.name()))
                    && !ends.contains(-1L);
            commands.get(commands.size() - 1)
                    .addTopicsBuilder()
                    .setTopicId(Ids.bytes(topic.id()))
                    .addAllEndOffsets(ends)
                    .setEndOffsetSum(
                            verified ? ends.stream().mapToLong(Long::longValue).sum() : -1);
            partitions += ends.size();
        }
        commands.get(commands.size() - 1).setAll(request.getTopics().isEmpty());
        return AsyncTask.forEach(
                        commands,
                        command -> local.change(
                                        task,
                                        mirror,
                                        MirrorOperation.newBuilder().setPromote(command))
                                .thenAccept(result -> {}))
                .thenRun(() -> promoted = true);
    }

    private void requireMatch(Progress progress) {
        Set<String> names = Sets.union(progress.topics().keySet(), mirror.deletedTopics());
        List<String> unmatched =
                names.stream().anyMatch(scope::matches) ? scope.unmatched(names) : List.of(scope.toString());
        if (!unmatched.isEmpty()) {
            throw refused(
                            scope.isAll()
                                    ? "mirror '" + mirror.name()
                                            + "' has no topics; select some with --alter --topics, or delete it"
                                    : "no topic of mirror '" + mirror.name() + "' matches '"
                                            + Ascii.truncate(String.join(",", unmatched), 300, "...")
                                            + "'; a pattern must match whole names")
                    .exception();
        }
    }

    private Map<String, TopicImage> topics(Progress progress) {
        return Maps.filterKeys(progress.topics(), scope::matches);
    }

    private Map<String, TopicImage> mirrored(Progress progress) {
        return Maps.filterValues(topics(progress), TopicImage::isMirrored);
    }

    private PromoteMirrorResponse respond(Progress progress) {
        if (promoted
                && !mirror.promoted()
                && !request.getTopics().isEmpty()
                && progress.topics().values().stream().noneMatch(TopicImage::isMirrored)) {
            findings.note(
                    "mirror " + mirror.name(),
                    "it still copies new topics, and keeps clients from creating them automatically",
                    "promote without --topics to end it");
        }
        var response = PromoteMirrorResponse.newBuilder()
                .addAllFindings(findings.list())
                .setOmittedFindings(findings.omitted());
        topics(progress).values().forEach(topic -> response.addTopics(progress.topic(topic, false)));
        if (findings.isBlocked()) {
            response.setError(Errors.toMessage(
                    promoted ? promotedBut("the source differs: " + findings.summary()) : refused(findings.summary())));
        }
        return response.build();
    }

    /** The source's errors have the code INVALID_CONFIG. The caller may retry those of this cluster. */
    private FlotillaError explain(FlotillaError error) {
        if (promoted && error.code() != ErrorCode.POLICY_VIOLATION) {
            return promotedBut("the source could not be checked again: " + error.message());
        }
        return error.code() == ErrorCode.INVALID_CONFIG
                ? refused(error.message() + "; retry, or use --force if the source is lost")
                : error;
    }

    private static FlotillaError refused(String reason) {
        return FlotillaError.notApplied(ErrorCode.POLICY_VIOLATION, "not promoted: " + reason);
    }

    private static FlotillaError promotedBut(String problem) {
        return FlotillaError.unknown(
                ErrorCode.POLICY_VIOLATION, "the topics are promoted and writable, but " + problem);
    }
}
