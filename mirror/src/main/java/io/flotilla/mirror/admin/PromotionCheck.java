package io.flotilla.mirror.admin;

import com.google.common.collect.Maps;
import com.google.common.collect.Sets;
import io.flotilla.mirror.compare.Findings;
import io.flotilla.mirror.compare.GroupComparison;
import io.flotilla.mirror.compare.LogComparison;
import io.flotilla.mirror.compare.PartitionName;
import io.flotilla.mirror.compare.Progress;
import io.flotilla.mirror.compare.Source;
import io.flotilla.mirror.compare.TopicComparison;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.retry.Backoff;
import io.flotilla.model.retry.RetryState;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/** Compares the two clusters for a promotion, again and again while waiting could remove a difference. */
final class PromotionCheck {
    /** For the markers of a transaction that has just ended, and for members that are leaving. */
    private static final long SETTLE_NANOS = TimeUnit.SECONDS.toNanos(3);

    /** How long the source's end offsets must have stayed the same. */
    private static final long QUIET_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    private static final Backoff.Limits BACKOFF = new Backoff.Limits(100, 500);

    private final AsyncTask task;
    private final Supplier<Pass> passes;
    private final SchemaCopier schemas;
    private final RetryState retry;
    private final long startNanos;
    private final TopicCopier topics = new TopicCopier();

    /** The first end offset without an open transaction that each partition had in the source. */
    private final Map<PartitionName, Long> settledEnds = new HashMap<>();

    private long quietAtNanos;

    /**
     * @param topics those in scope that were compared, or reported as missing in the source
     * @param behind whether a copy is still catching up
     * @param growing whether producers still write to the source
     */
    record Result(Progress progress, Set<String> topics, Findings findings, boolean behind, boolean growing) {}

    PromotionCheck(AsyncTask task, Supplier<Pass> passes, SchemaCopier schemas, long waitMsMax) {
        this.schemas = schemas;
        this.task = task;
        this.passes = passes;
        this.startNanos = task.nowNanos();
        this.quietAtNanos = startNanos;
        this.retry = new RetryState(new Backoff(BACKOFF), startNanos + TimeUnit.MILLISECONDS.toNanos(waitMsMax));
    }

    CompletableFuture<Result> run() {
        Pass pass = passes.get();
        Set<String> known = Sets.filter(pass.local().topics(pass.mirror()).keySet(), pass.scope()::matches);
        return pass.requireSource()
                .thenCompose(done -> topics.copy(pass))
                .thenCompose(originals -> compare(pass, known, originals))
                // After the records, so that none of them has a later schema.
                .thenCompose(result -> schemas.compare(pass).thenApply(done -> result))
                .thenCompose(result -> {
                    if (mayImprove(pass, result)) {
                        retry.onFailure(FlotillaError.notApplied(ErrorCode.POLICY_VIOLATION, "the clusters differ"));
                        if (retry.hasTimeToRetry(task.nowNanos())) {
                            return task.delay(retry.waitNanos(task.nowNanos())).thenCompose(due -> run());
                        }
                    }
                    return CompletableFuture.completedFuture(result);
                });
    }

    /** With producers that still write, waiting would only find a pause between two writes. */
    private boolean mayImprove(Pass pass, Result result) {
        boolean settling = pass.mode().applies() && task.nowNanos() - startNanos < SETTLE_NANOS;
        return !(result.growing() && result.findings().isBlocked())
                && (result.behind()
                        || result.findings().isIncomplete()
                        || (settling && result.findings().isBlocked()));
    }

    private CompletableFuture<Result> compare(Pass pass, Set<String> known, SortedMap<String, Source.Topic> originals) {
        List<PartitionName> partitions = originals.values().stream()
                .flatMap(topic -> topic.partitions().stream())
                .toList();
        Set<String> compared = new TreeSet<>(Sets.union(known, originals.keySet()));
        return (pass.mode().applies()
                        ? awaitQuiet(pass, partitions)
                        : CompletableFuture.completedFuture(Map.<PartitionName, Source.Log>of()))
                .thenCompose(before -> pass.local()
                        .progress(task, pass.mirror(), true)
                        .thenApply(progress -> new GroupComparison(progress, originals.keySet(), before)))
                .thenCompose(groups -> new OffsetCopier(pass, groups)
                        .copy()
                        .thenCompose(done -> pass.source().logs(partitions))
                        .thenApply(source -> {
                            var logs = new LogComparison(groups.progress(), pass.findings());
                            boolean growing = logs.checkGrowth(settledEnds, source);
                            // A leader may have marked a topic just before its last append.
                            Maps.filterKeys(pass.local().topics(pass.mirror()), compared::contains)
                                    .values()
                                    .forEach(logs::checkCopy);
                            new TopicComparison(pass.mirror(), pass.local().image())
                                    .checkQueues(compared, pass.findings());
                            boolean behind = false;
                            for (Source.Topic original : originals.values()) {
                                behind |= logs.compare(original, groups.sourceLogs(), source);
                            }
                            return new Result(logs.here(), compared, pass.findings(), behind, growing);
                        }));
    }

    /** Returns the source's logs from before the wait. */
    private CompletableFuture<Map<PartitionName, Source.Log>> awaitQuiet(Pass pass, List<PartitionName> partitions) {
        return pass.source().logs(partitions).thenCompose(logs -> {
            logs.forEach((partition, log) -> {
                if (log.stable() == log.end() && settledEnds.putIfAbsent(partition, log.end()) == null) {
                    quietAtNanos = task.nowNanos() + QUIET_NANOS;
                }
            });
            return AclCopier.copy(pass)
                    .thenCompose(done -> task.delay(quietAtNanos - task.nowNanos()))
                    .thenApply(quiet -> logs);
        });
    }
}
