package io.flotilla.broker.remote.tiering;

import io.flotilla.broker.replication.partition.context.TieredLeader;
import io.flotilla.broker.replication.partition.request.CommittedLog;
import io.flotilla.broker.storage.segment.LogTruncatedException;
import io.flotilla.broker.storage.segment.LogView;
import io.flotilla.model.retry.Backoff;
import io.flotilla.proto.internal.v1.RemoteObject;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The objects of one leader's manifest that were found missing or corrupt. Each is written again from the local log if
 * possible, under its key and with its sizes, so that manifests and checkpoints need no change. It stays here until it
 * is verified, or its offsets are deleted. Remote loop only.
 */
final class DamagedObjects {
    private static final Logger LOG = LoggerFactory.getLogger(DamagedObjects.class);
    private static final Backoff.Limits RETRY_BACKOFF = new Backoff.Limits(1_000, 300_000);

    private final RemoteLogManager manager;
    private final TieredLeader leader;
    private final ManifestUpdater manifest;
    private final Runnable onStep;

    /** By next offset. The scrub and the deletion check stop before they would add too many. */
    private final NavigableMap<Long, Damage> damaged = new TreeMap<>();

    private @Nullable Damage repairing;

    private static final class Damage {
        final ObjectVerifier verifier;
        final Backoff backoff = new Backoff(RETRY_BACKOFF);
        ObjectVerifier.Defect defect;
        long retryNanos;

        /** Why it cannot be replaced, as last logged. */
        @Nullable
        Obstacle obstacle;

        Damage(ObjectVerifier verifier, ObjectVerifier.Defect defect, long nowNanos) {
            this.verifier = verifier;
            this.defect = defect;
            this.retryNanos = nowNanos;
        }
    }

    private enum Obstacle {
        NOT_LOCAL("not all of its records are local"),
        OTHER_BATCHES("this replica's batches do not have its size; another replica's may, if it becomes the leader"),
        INHERITED("its generation is read-only until flotilla backup adopt"),
        COPY_DISABLED("the topic has remote.log.copy.disable=true");

        private final String text;

        Obstacle(String text) {
            this.text = text;
        }
    }

    DamagedObjects(RemoteLogManager manager, TieredLeader leader, ManifestUpdater manifest, Runnable onStep) {
        this.manager = manager;
        this.leader = leader;
        this.manifest = manifest;
        this.onStep = onStep;
    }

    /** Those that end in {@code (from, to]}. */
    int countIn(long from, long to) {
        return damaged.subMap(from, false, to, true).size();
    }

    boolean contains(RemoteObject object) {
        return damaged.containsKey(object.getNextOffset());
    }

    /** The base offset of the first one that ends after the offset; Long.MAX_VALUE if there is none. */
    long firstAfter(long offset) {
        var first = damaged.higherEntry(offset);
        return first == null
                ? Long.MAX_VALUE
                : first.getValue().verifier.object().getBaseOffset();
    }

    /** Ignores an object that a trim may have removed since it was looked up. */
    void add(ObjectVerifier verifier, ObjectVerifier.Defect defect) {
        long next = verifier.object().getNextOffset();
        if (next > manifest.targetStart()) {
            damaged.putIfAbsent(next, new Damage(verifier, defect, manager.clock.nanos()));
        }
    }

    /** Starts the next repair that is due, unless one is running. */
    void advance() {
        damaged.headMap(manifest.tiered().manifest().getStartOffset(), true).clear();
        for (Damage damage : damaged.values()) {
            if (repairing == null && manager.clock.nanos() - damage.retryNanos >= 0) {
                repairing = damage;
                manager.checks.acquire(() -> repair(damage));
            }
        }
    }

    private void repair(Damage damage) {
        CommittedLog log = leader.committed();
        if (log == null
                || manager.generation.get().isEmpty()
                || log.lastStableOffset() < damage.verifier.object().getNextOffset()) {
            manager.checks.release();
            repairing = null;
            return;
        }
        Obstacle obstacle = obstacle(damage, log);
        CompletableFuture<Boolean> written =
                obstacle == null ? rewrite(damage.verifier, log.view()) : CompletableFuture.completedFuture(false);
        manager.whenDone(written, wrote -> verify(damage, wrote, obstacle), cause -> onFailed(damage, cause));
    }

    private @Nullable Obstacle obstacle(Damage damage, CommittedLog log) {
        RemoteObject object = damage.verifier.object();
        if (object.getBaseOffset() < log.view().logStart()) {
            return Obstacle.NOT_LOCAL;
        } else if (!manager.generations.get().mayDeleteIn(object.getGeneration())) {
            return Obstacle.INHERITED;
        } else if (leader.config().copyDisabled()) {
            return Obstacle.COPY_DISABLED;
        }
        return damage.obstacle == Obstacle.OTHER_BATCHES ? Obstacle.OTHER_BATCHES : null;
    }

    /** False if the log does not yield the object. A put that arrives after its deletion leaves an orphan. */
    private CompletableFuture<Boolean> rewrite(ObjectVerifier target, LogView view) {
        var writer = new RemoteObjectWriter(leader.config().topic(), leader.id());
        return CompletableFuture.completedFuture(view)
                .thenApplyAsync(log -> writer.reproduce(log, target.object()), manager.ports.io())
                .thenCompose(same -> same
                        ? target.store()
                                .put(target.key(), writer.sizeBytes(), writer)
                                .thenApply(done -> true)
                        : CompletableFuture.completedFuture(false))
                .whenComplete((wrote, failure) -> writer.close());
    }

    private void verify(Damage damage, boolean wrote, @Nullable Obstacle obstacle) {
        RemoteObject object = damage.verifier.object();
        if (wrote) {
            manager.replacedObjects.incrementAndGet();
            manager.uploadedBytes.addAndGet((long) object.getSizeBytes() + object.getFooterBytes());
            LOG.warn("Uploaded {} again from the local log, because {}", describe(object), damage.defect.message());
        }
        manager.whenDone(
                damage.verifier.verifyFrom(damage.defect.position()),
                defect -> {
                    if (defect.isEmpty()) {
                        damaged.remove(object.getNextOffset());
                        LOG.info("The object with {} is intact again", describe(object));
                    } else {
                        damage.defect = defect.get();
                    }
                    if (defect.isEmpty() || wrote) {
                        onAnswered(damage);
                    } else {
                        confirm(damage, obstacle == null ? Obstacle.OTHER_BATCHES : obstacle);
                    }
                },
                cause -> onFailed(damage, cause));
    }

    /** It is lost only if the manifest still names it: a later leader may have deleted it. */
    private void confirm(Damage damage, Obstacle obstacle) {
        RemoteObject object = damage.verifier.object();
        manager.whenDone(
                manager.find(leader, object.getNextOffset() - 1, 1),
                found -> {
                    if (found.stream().anyMatch(named -> named.getNonce() == object.getNonce())) {
                        report(damage, obstacle);
                    } else {
                        damaged.remove(object.getNextOffset());
                    }
                    onAnswered(damage);
                },
                cause -> onFailed(damage, cause));
    }

    private void report(Damage damage, Obstacle obstacle) {
        RemoteObject object = damage.verifier.object();
        if (obstacle != damage.obstacle && !leader.isEnded() && object.getNextOffset() > manifest.targetStart()) {
            LOG.error(
                    "Remote storage has lost {}: {}. It cannot be uploaded again: {}.{} Put the object back, or give up"
                            + " all records below offset {} with flotilla delete-records",
                    describe(object),
                    damage.defect.message(),
                    obstacle.text,
                    object.getNextOffset() > leader.log().view().logStart()
                            ? " Local retention stops at it, so the disk can fill."
                            : "",
                    object.getNextOffset());
        }
        damage.obstacle = obstacle;
    }

    private void onAnswered(Damage damage) {
        manager.checks.releaseAfterSuccess();
        resume(damage);
    }

    private void onFailed(Damage damage, Throwable cause) {
        if (!(cause instanceof LogTruncatedException)) {
            manager.onFailure("replace " + damage.verifier.store().uri(damage.verifier.key()), leader, cause);
        }
        manager.checks.releaseAfterFailure(() -> resume(damage));
    }

    private void resume(Damage damage) {
        damage.retryNanos = manager.clock.nanos() + damage.backoff.nextNanos();
        repairing = null;
        onStep.run();
    }

    private String describe(RemoteObject object) {
        return "offsets " + object.getBaseOffset() + " to " + (object.getNextOffset() - 1) + " of "
                + leader.config().topic() + "-" + leader.id().partition();
    }
}
