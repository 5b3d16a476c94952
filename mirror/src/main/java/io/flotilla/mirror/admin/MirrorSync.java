package io.flotilla.mirror.admin;

import com.google.common.collect.Maps;
import io.flotilla.mirror.compare.Findings;
import io.flotilla.mirror.compare.NamePatterns;
import io.flotilla.mirror.compare.ShareGroupComparison;
import io.flotilla.mirror.source.SourceAdmin;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.image.Mirror;
import io.flotilla.model.retry.Backoff;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.proto.internal.v1.MirrorProgressResponse;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Copies the topics, configs, offsets, ACLs and schemas of the mirrors that the metadata assigns to this broker. Each
 * mirror has its own task, so a dead source delays no other. Two brokers may briefly copy the same mirror. Thread-safe.
 */
public final class MirrorSync {
    private static final Logger LOG = LoggerFactory.getLogger(MirrorSync.class);
    private static final long INTERVAL_MS = 2_000;
    private static final int PASSES_PER_FULL_SYNC = 30;

    private final TargetCluster local;
    private final SourceOpener sources;
    private final Scheduler scheduler;
    private final Map<String, Worker> workers = new ConcurrentSkipListMap<>();

    /** By mirror, when this broker's last complete pass began. It outlasts a pause and a change of settings. */
    private final Map<String, Long> syncTimesMs = new ConcurrentSkipListMap<>();

    public MirrorSync(TargetCluster local, SourceOpener sources, Scheduler scheduler) {
        this.local = local;
        this.sources = sources;
        this.scheduler = scheduler;
    }

    /** Called on the metadata loop. */
    public void startAssigned() {
        workers.values().removeIf(worker -> !isAssigned(worker.mirror));
        syncTimesMs.keySet().retainAll(local.image().mirrors().keySet());
        for (Mirror mirror : local.image().mirrors().values()) {
            if (!workers.containsKey(mirror.name()) && isAssigned(mirror)) {
                var worker = new Worker(mirror);
                workers.put(mirror.name(), worker);
                worker.runAfter(0);
                if (mirror.copiesSchemas()) {
                    worker.copySchemasAfter(0, new SchemaCopier(worker.task, local, sources));
                }
            }
        }
    }

    /** Adds the results of the last pass, if this broker copies the mirror; in a pause, what the metadata shows. */
    public void report(String mirror, MirrorProgressResponse.Builder response) {
        response.setSyncTimeMs(syncTimesMs.getOrDefault(mirror, 0L));
        Worker worker = workers.get(mirror);
        Mirror current = local.image().mirrors().get(mirror);
        if (worker != null) {
            response.addAllFindings(worker.allFindings().list());
        } else if (current != null && isOwner(current)) {
            response.addAllFindings(
                    ShareGroupComparison.checkQueues(current, local.image()).list());
        }
    }

    public Map<String, Integer> blockedResources() {
        return Maps.transformValues(workers, worker -> worker.allFindings().blockingCount());
    }

    /** False also once the mirror's settings have changed. */
    private boolean isAssigned(Mirror mirror) {
        return !mirror.promoted()
                && !mirror.settings().paused()
                && mirror.equals(local.image().mirrors().get(mirror.name()))
                && isOwner(mirror);
    }

    private boolean isOwner(Mirror mirror) {
        List<Integer> live = local.liveBrokers();
        return !live.isEmpty() && live.get(Math.floorMod(mirror.name().hashCode(), live.size())) == local.self();
    }

    /** Runs the passes of one mirror, until it is removed from {@link #workers}. */
    private final class Worker {
        private final Mirror mirror;
        private final AsyncTask task;
        private final Backoff backoff = new Backoff(new Backoff.Limits(500, INTERVAL_MS));
        private TopicCopier topics = new TopicCopier();
        private long passes;

        /** Replaced after a failure, because it keeps the credentials with which it was opened. */
        private @Nullable SourceAdmin source;

        /** Of the last pass; no longer modified. */
        private volatile Findings findings;

        private volatile Findings schemaFindings = new Findings();

        Worker(Mirror mirror) {
            this.mirror = mirror;
            this.findings = ShareGroupComparison.checkQueues(mirror, local.image());
            this.task = new AsyncTask(scheduler, this::isCancelled);
        }

        Findings allFindings() {
            var all = new Findings();
            all.addAll(findings);
            all.addAll(schemaFindings);
            return all;
        }

        /** Apart from the passes, so that a large or slow registry delays no offsets. */
        void copySchemasAfter(long delayNanos, SchemaCopier copier) {
            long startNanos = task.nowNanos() + delayNanos;
            var unused = task.delay(delayNanos)
                    .thenCompose(due -> copier.follow(mirror))
                    .thenAccept(found -> {
                        if (!isCancelled()) {
                            logChange(schemaFindings, found, "schemas");
                            schemaFindings = found;
                            copySchemasAfter(pauseNanos(startNanos), copier);
                        }
                    });
        }

        /** A large source is read half of the time. */
        private long pauseNanos(long startNanos) {
            return Math.max(TimeUnit.MILLISECONDS.toNanos(INTERVAL_MS), task.nowNanos() - startNanos);
        }

        private boolean isCancelled() {
            return scheduler.isStopped() || workers.get(mirror.name()) != this;
        }

        void runAfter(long delayNanos) {
            long startNanos = task.nowNanos() + delayNanos;
            var pass = task.delay(delayNanos)
                    .thenCompose(due -> source != null
                            ? CompletableFuture.completedFuture(source)
                            : sources.open(task, mirror.settings()))
                    .thenCompose(this::runPass);
            var unused = pass.whenComplete((found, failure) -> {
                if (isCancelled()) {
                    closeSource();
                } else if (failure != null) {
                    onFailure(failure);
                } else {
                    publish(found);
                    backoff.reset();
                    runAfter(pauseNanos(startNanos));
                }
            });
        }

        private CompletableFuture<Findings> runPass(SourceAdmin opened) {
            source = opened;
            boolean full = ++passes % PASSES_PER_FULL_SYNC == 0;
            if (full) {
                topics = new TopicCopier(); // the defaults in the controller's file change without a revision
            }
            long startMs = scheduler.clock().wallMs();
            var pass = new Pass(
                    task,
                    local,
                    opened,
                    mirror,
                    NamePatterns.ALL,
                    full ? Pass.Mode.FULL_SYNC : Pass.Mode.SYNC,
                    new Findings());
            return pass.run(topics).thenApply(done -> {
                if (!pass.findings().isIncomplete()) {
                    syncTimesMs.put(mirror.name(), startMs);
                }
                return pass.findings();
            });
        }

        /** Keeps the known differences, for a forced promotion. */
        private void onFailure(Throwable failure) {
            LOG.debug("A pass of mirror {} failed", mirror.name(), failure);
            closeSource();
            Throwable cause = StatusErrors.unwrap(failure);
            var found = new Findings();
            found.failed(
                    "topics and offsets",
                    cause instanceof FlotillaException known ? known.error().message() : cause.toString());
            findings.differences().forEach(found::add);
            publish(found);
            runAfter(backoff.nextNanos());
        }

        private void publish(Findings found) {
            logChange(findings, found, "topics and offsets");
            findings = found;
        }

        private void logChange(Findings before, Findings found, String resources) {
            if (found.isBlocked() && !before.isBlocked()) {
                LOG.warn("Mirror {} cannot copy {}", mirror.name(), found.summary());
            } else if (before.isBlocked() && !found.isBlocked()) {
                LOG.info("Mirror {} copies all {} again", mirror.name(), resources);
            }
        }

        private void closeSource() {
            if (source != null) {
                source.close();
                source = null;
            }
        }
    }
}
