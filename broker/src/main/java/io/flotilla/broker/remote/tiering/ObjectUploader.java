package io.flotilla.broker.remote.tiering;

import io.flotilla.broker.remote.store.ObjectKeys;
import io.flotilla.broker.remote.store.ObjectStoreException;
import io.flotilla.broker.replication.partition.context.TieredLeader;
import io.flotilla.broker.replication.partition.request.CommittedLog;
import io.flotilla.broker.storage.LogConfig;
import io.flotilla.broker.storage.segment.LogTruncatedException;
import io.flotilla.broker.storage.segment.SegmentExtent;
import io.flotilla.proto.internal.v1.RemoteObject;
import java.util.concurrent.CompletableFuture;

/** Uploads the stable records of one leader from its manifest's end on, one object at a time. Remote loop only. */
final class ObjectUploader {
    private enum State {
        CAUGHT_UP,
        /** An upload is due, or the leader has not accepted its manifest yet. */
        DUE,
        /** From the wait for a permit to the response, or to the end of the backoff after a failure. */
        UPLOADING
    }

    private final RemoteLogManager manager;
    private final TieredLeader leader;
    private final ManifestUpdater manifest;
    private final Runnable onStep;
    private State state = State.DUE;

    /** Local retention waits for the records below this. Set once per interval, or each append could be an object. */
    private long awaitedOffset = -1;

    private long caughtUpNanos;

    ObjectUploader(RemoteLogManager manager, TieredLeader leader, ManifestUpdater manifest, Runnable onStep) {
        this.manager = manager;
        this.leader = leader;
        this.manifest = manifest;
        this.onStep = onStep;
        this.caughtUpNanos = manager.clock.nanos();
    }

    long lagBytes(CommittedLog log) {
        return leader.config().copyDisabled() ? 0 : pendingBytes(log, log.highWatermark());
    }

    long lagNanos() {
        return state == State.CAUGHT_UP ? 0 : manager.clock.nanos() - caughtUpNanos;
    }

    void onInterval(CommittedLog log) {
        checkLocalRetention(log);
        updateState(log);
    }

    /** The manifest must be open, and have every object that was uploaded. */
    void advance(CommittedLog log) {
        if (awaitedOffset < 0) {
            checkLocalRetention(log);
        }
        updateState(log);
        if (state == State.DUE) {
            state = State.UPLOADING;
            manager.uploads.acquire(this::upload);
        } else if (state == State.CAUGHT_UP && !leader.config().copyDisabled()) {
            leader.notifyAt(objectBytes());
        }
    }

    private void checkLocalRetention(CommittedLog log) {
        awaitedOffset = leader.retention(log.view(), manifest.tiered()).localStartIfUploaded(log.lastStableOffset());
    }

    private void updateState(CommittedLog log) {
        if (state == State.CAUGHT_UP) {
            caughtUpNanos = manager.clock.nanos();
        }
        if (state != State.UPLOADING) {
            state = isUploadDue(log) ? State.DUE : State.CAUGHT_UP;
        }
    }

    private boolean isUploadDue(CommittedLog log) {
        boolean awaited =
                nextOffset(log) < awaitedOffset && !manifest.tiered().manifest().getFullObjectsOnly();
        return !leader.config().copyDisabled()
                && nextOffset(log) < log.lastStableOffset()
                && (awaited || pendingBytes(log, log.lastStableOffset()) >= objectBytes());
    }

    private long nextOffset(CommittedLog log) {
        return Math.max(manifest.tiered().endOffset(), log.view().logStart());
    }

    private long pendingBytes(CommittedLog log, long end) {
        return log.view().estimateBytes(nextOffset(log), end);
    }

    private int objectBytes() {
        return (int) Math.min(
                manager.ports.settings().objectBytes(),
                LogConfig.segmentBytesMax(leader.log().shareRetention().bytesMax()));
    }

    /** Objects expire whole, so the segments of one must have ended within segment.ms, unless it must be full. */
    private long uploadEnd(CommittedLog log, long from) {
        if (manifest.tiered().manifest().getFullObjectsOnly()) {
            return log.lastStableOffset();
        }
        long firstMs = -1;
        for (SegmentExtent segment : log.view().extents()) {
            if (segment.baseOffset() <= from) {
                firstMs = segment.newestMs();
            } else if (segment.newestMs() - firstMs > leader.log().config().segmentMs()) {
                return Math.min(segment.baseOffset(), log.lastStableOffset());
            }
        }
        return log.lastStableOffset();
    }

    private void upload() {
        CommittedLog log = leader.committed();
        ObjectKeys keys = manager.generation.get().orElse(null);
        if (log == null || keys == null || !manifest.isOpen() || !isUploadDue(log)) {
            manager.uploads.release();
            state = State.DUE;
            return;
        }
        long from = nextOffset(log);
        if (manifest.tiered().hasObjects()
                && from > manifest.tiered().endOffset()) { // the manifest or the log has lost records
            onUploadFailed(new IllegalStateException(
                    "its remote records end at offset " + manifest.tiered().endOffset()
                            + ", and its log starts at " + from + "; copy the history if you need it, and run flotilla"
                            + " delete-records up to offset " + from));
            return;
        }
        long to = uploadEnd(log, from);
        long nonce = manager.uuids.get().getLeastSignificantBits();
        var writer = new RemoteObjectWriter(leader.config().topic(), leader.id());
        CompletableFuture<RemoteObject> stored = CompletableFuture.completedFuture(log.view())
                .thenApplyAsync(
                        view -> writer.prepare(view, from, to, objectBytes())
                                .setGeneration(keys.generation())
                                .setLeaderEpoch(leader.leaderEpoch())
                                .setNonce(nonce)
                                .build(),
                        manager.ports.io())
                .thenCompose(object -> manager.ports
                        .store()
                        .put(ObjectKeys.of(keys.clusterId(), leader.id(), object), writer.sizeBytes(), writer)
                        .thenApply(done -> object))
                .whenComplete((object, failure) -> writer.close());
        manager.whenDone(stored, this::onUploaded, this::onUploadFailed);
    }

    private void onUploaded(RemoteObject object) {
        manager.uploads.releaseAfterSuccess();
        manager.uploadedBytes.addAndGet((long) object.getSizeBytes() + object.getFooterBytes());
        manifest.requestCommit(object);
        resume();
    }

    /** A log that cannot be read waits for the next interval, and holds no permit meanwhile. */
    private void onUploadFailed(Throwable cause) {
        if (!(cause instanceof LogTruncatedException)) {
            manager.onFailure("upload records", leader, cause);
        }
        if (cause instanceof ObjectStoreException) {
            manager.uploads.releaseAfterFailure(this::resume);
        } else {
            manager.uploads.release();
            state = State.DUE;
        }
    }

    private void resume() {
        state = State.DUE;
        onStep.run();
    }
}
