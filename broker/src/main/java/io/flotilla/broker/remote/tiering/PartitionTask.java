package io.flotilla.broker.remote.tiering;

import io.flotilla.broker.loop.ControlLoop;
import io.flotilla.broker.remote.store.ObjectKeys;
import io.flotilla.broker.remote.store.ObjectStoreException;
import io.flotilla.broker.replication.partition.context.TieredLeader;
import io.flotilla.broker.replication.partition.context.TieredRetention;
import io.flotilla.broker.replication.partition.request.CommittedLog;
import io.flotilla.broker.replication.partition.request.TieredLog;
import io.flotilla.broker.storage.LogConfig;
import io.flotilla.broker.storage.segment.LogTruncatedException;
import io.flotilla.broker.storage.segment.SegmentExtent;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.retry.Backoff;
import io.flotilla.proto.internal.v1.EpochStart;
import io.flotilla.proto.internal.v1.FindObjects;
import io.flotilla.proto.internal.v1.ManifestId;
import io.flotilla.proto.internal.v1.ManifestResponse;
import io.flotilla.proto.internal.v1.ManifestSummary;
import io.flotilla.proto.internal.v1.RemoteObject;
import io.flotilla.proto.internal.v1.TrimManifest;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Uploads the records of one leader, and opens, extends and trims its manifest. At most one upload and one manifest
 * request are in flight, so responses arrive in order, and a deletion never waits for the store. Remote loop only.
 */
final class PartitionTask {
    private static final Logger LOG = LoggerFactory.getLogger(PartitionTask.class);
    private static final int OBJECTS_PER_TRIM = 100;
    private static final Backoff.Limits REQUEST_BACKOFF = new Backoff.Limits(50, 2_000);

    /** A failed request keeps its permit this long, which bounds the retries of all partitions together. */
    private static final long FAILED_REQUEST_NANOS = 50_000_000L;

    /** Fewer failures in a row are normal while a coordinator moves or loads. */
    private static final int FAILURES_REPORTED_FROM = 6;

    private final RemoteLogManager manager;
    private final TieredLeader leader;
    private final ControlLoop loop;
    private final Backoff backoff = new Backoff(REQUEST_BACKOFF);

    /** From the last response; the leader sees it later. */
    private TieredLog tiered;

    private boolean open;
    private boolean requesting;
    private boolean uploading;
    private boolean retentionDue;

    /** The start offset that the manifest must reach. */
    private long trimOffset;

    /** Local retention waits for the records below this. Set once per interval, or each append could be an object. */
    private long awaitedOffset = -1;

    /** In the store, and possibly in the manifest. The commit is repeated until its outcome is known. */
    private @Nullable RemoteObject uncommitted;

    /** An upload is due, or the leader has not accepted its manifest yet. */
    private boolean lagging = true;

    private long caughtUpNanos;

    PartitionTask(RemoteLogManager manager, TieredLeader leader) {
        this.manager = manager;
        this.leader = leader;
        this.loop = manager.ports.loop();
        this.tiered = new TieredLog(leader.manifestId(), null);
        this.caughtUpNanos = manager.clock.nanos();
    }

    void onChange() {
        retentionDue = true;
        advance();
    }

    RemoteLogManager.TopicStats onInterval() {
        CommittedLog log = leader.committed();
        if (log != null) {
            checkLocalRetention(log);
            updateLag(log);
        }
        onChange();
        return new RemoteLogManager.TopicStats(
                tiered.manifest().getSizeBytes(),
                log == null || leader.config().copyDisabled() ? 0 : pendingBytes(log, log.highWatermark()),
                lagging ? manager.clock.nanos() - caughtUpNanos : 0);
    }

    private void advance() {
        if (leader.isEnded() || requesting) {
            return;
        }
        CommittedLog log = leader.committed();
        boolean findExpired = log != null && retentionDue && checkRetention(log, List.of());
        long start = Math.max(trimOffset, leader.requestedStart());
        RemoteObject object = uncommitted;
        ManifestId id = leader.manifestId();
        if (!open) {
            request(() -> manager.manifests.open(id, leader.leaderEpoch()), this::onOpened);
        } else if (start > tiered.manifest().getStartOffset()) {
            TrimManifest trim = TrimManifest.newBuilder().setStartOffset(start).build();
            request(() -> manager.manifests.trim(id, leader.leaderEpoch(), trim), this::onTrimmed);
        } else if (object != null && !(findExpired && backoff.failures() > 0)) { // a full manifest must expire
            request(() -> manager.manifests.commit(id, leader.leaderEpoch(), object), this::onCommitted);
        } else {
            retentionDue = false;
            if (findExpired) {
                FindObjects find = FindObjects.newBuilder()
                        .setOffset(tiered.manifest().getStartOffset())
                        .setMaxObjects(OBJECTS_PER_TRIM)
                        .build();
                request(() -> manager.manifests.find(id, find), this::onFound);
            }
            if (log != null && object == null) {
                maybeUpload(log);
            }
        }
    }

    // ---- manifest ------------------------------------------------------------------------------------------------

    private <T> void request(Supplier<CompletableFuture<T>> call, Consumer<T> onResponse) {
        requesting = true;
        manager.requests.acquire(() -> {
            if (leader.isEnded()) {
                manager.requests.release();
                return;
            }
            whenDone(
                    call.get(),
                    response -> {
                        manager.requests.release();
                        requesting = false;
                        backoff.reset();
                        onResponse.accept(response);
                        advance();
                    },
                    this::onRequestFailed);
        });
    }

    private void onRequestFailed(Throwable cause) {
        if (cause instanceof FlotillaException refusal && refusal.error().code() == ErrorCode.OFFSET_OUT_OF_RANGE) {
            uncommitted = null; // the sweep deletes it
            open = false;
        }
        if (backoff.failures() >= FAILURES_REPORTED_FROM) {
            manager.onFailure("update the manifest", leader, cause);
        }
        loop.after(FAILED_REQUEST_NANOS, manager.requests::release);
        loop.after(backoff.nextNanos(), () -> {
            requesting = false;
            advance();
        });
    }

    private void onOpened(ManifestSummary summary) {
        open = true;
        update(summary, summary.getEpochsList());
    }

    private void onTrimmed(ManifestSummary summary) {
        LOG.info("Deleted the offsets below {} of tiered partition {}", summary.getStartOffset(), leader.id());
        update(summary, tiered.manifest().getEpochsList());
    }

    private void onCommitted(ManifestSummary summary) {
        update(summary, tiered.manifest().getEpochsList());
        uncommitted = null;
    }

    /** Ignores the summary: a lookup is not fenced, so it may describe the uploads of a later leader. */
    private void onFound(ManifestResponse response) {
        CommittedLog log = leader.committed();
        if (log != null) {
            checkRetention(log, response.getObjectsList());
        }
    }

    private void update(ManifestSummary summary, List<EpochStart> knownEpochs) {
        tiered = new TieredLog(
                leader.manifestId(),
                summary.toBuilder()
                        .clearEpochs()
                        .addAllEpochs(epochsOf(summary, knownEpochs))
                        .build(),
                manager.reader);
        leader.onManifest(tiered);
    }

    /** Any response may be the first to include the last commit. */
    private List<EpochStart> epochsOf(ManifestSummary summary, List<EpochStart> known) {
        List<EpochStart> candidates = new ArrayList<>(known);
        if (uncommitted != null) {
            candidates.addAll(uncommitted.getEpochsList());
        }
        List<EpochStart> epochs = new ArrayList<>();
        int last = -1;
        for (EpochStart start : candidates) {
            long offset = Math.max(start.getStartOffset(), summary.getStartOffset());
            if (start.getEpoch() > last && offset < summary.getEndOffset()) {
                if (offset == summary.getStartOffset()) {
                    epochs.clear();
                }
                epochs.add(start.toBuilder().setStartOffset(offset).build());
                last = start.getEpoch();
            }
        }
        return epochs;
    }

    /**
     * Turns total retention into an offset, which stays correct however late the trim arrives.
     *
     * @return whether the first object may be deleted
     */
    private boolean checkRetention(CommittedLog log, List<RemoteObject> leading) {
        long end = Math.min(
                log.highWatermark(), leader.log().shareRetention().finished().firstUnfinished());
        TieredRetention retention = leader.retention(log.view(), tiered);
        long start = retention.totalStart(leading, end);
        if (start > retention.logStart()) {
            trimOffset = Math.max(trimOffset, start);
        }
        return retention.mayDeleteObjects(end);
    }

    // ---- uploads -------------------------------------------------------------------------------------------------

    private void checkLocalRetention(CommittedLog log) {
        awaitedOffset = leader.retention(log.view(), tiered).localStartIfUploaded(log.lastStableOffset());
    }

    private void maybeUpload(CommittedLog log) {
        if (awaitedOffset < 0) {
            checkLocalRetention(log);
        }
        updateLag(log);
        if (!lagging && !leader.config().copyDisabled()) {
            leader.notifyAt(objectBytes());
        } else if (lagging && !uploading) {
            uploading = true;
            manager.uploads.acquire(this::upload);
        }
    }

    private void updateLag(CommittedLog log) {
        if (!lagging) {
            caughtUpNanos = manager.clock.nanos();
        }
        lagging = isUploadDue(log);
    }

    private boolean isUploadDue(CommittedLog log) {
        boolean awaited = nextOffset(log) < awaitedOffset && !tiered.manifest().getFullObjectsOnly();
        return !leader.config().copyDisabled()
                && nextOffset(log) < log.lastStableOffset()
                && (awaited || pendingBytes(log, log.lastStableOffset()) >= objectBytes());
    }

    private long nextOffset(CommittedLog log) {
        return Math.max(tiered.endOffset(), log.view().logStart());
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
        if (tiered.manifest().getFullObjectsOnly()) {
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
        if (log == null || keys == null || !open || !isUploadDue(log)) {
            endUpload();
            return;
        }
        long from = nextOffset(log);
        if (tiered.hasObjects() && from > tiered.endOffset()) { // the manifest or the log has lost records
            onUploadFailed(new IllegalStateException("its remote records end at offset " + tiered.endOffset()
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
        whenDone(stored, this::onUploaded, this::onUploadFailed);
    }

    private void onUploaded(RemoteObject object) {
        manager.storeBackoff.reset();
        manager.uploadedBytes.addAndGet((long) object.getSizeBytes() + object.getFooterBytes());
        uncommitted = object;
        endUpload();
        advance();
    }

    /** A log that cannot be read waits for the next interval, and holds no permit meanwhile. */
    private void onUploadFailed(Throwable cause) {
        if (!(cause instanceof LogTruncatedException)) {
            manager.onFailure("upload records", leader, cause);
        }
        if (cause instanceof ObjectStoreException) {
            loop.after(manager.storeBackoff.nextNanos(), () -> {
                endUpload();
                advance();
            });
        } else {
            endUpload();
        }
    }

    private void endUpload() {
        uploading = false;
        manager.uploads.release();
    }

    private <T> void whenDone(CompletableFuture<T> future, Consumer<T> onResult, Consumer<Throwable> onFailure) {
        var unused = future.whenComplete((result, failure) -> loop.execute(() -> {
            if (failure == null) {
                onResult.accept(result);
            } else {
                onFailure.accept(
                        failure instanceof CompletionException
                                ? Objects.requireNonNullElse(failure.getCause(), failure)
                                : failure);
            }
        }));
    }
}
