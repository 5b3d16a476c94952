package io.flotilla.broker.replication.partition.context;

import io.flotilla.broker.replication.partition.request.CommittedLog;
import io.flotilla.broker.replication.partition.request.TieredLog;
import io.flotilla.broker.storage.PartitionLog;
import io.flotilla.broker.storage.segment.LogView;
import io.flotilla.model.error.Invariant;
import io.flotilla.model.id.PartitionId;
import io.flotilla.proto.internal.v1.ManifestId;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Connects the leader of a tiered partition with the task that maintains its manifest. It ends with the role, or when
 * tiering is disabled. Thread-safe unless noted.
 */
public final class TieredLeader {
    private static final Logger LOG = LoggerFactory.getLogger(TieredLeader.class);

    private final PartitionContext context;
    private final ReplicaRole role;
    private final ManifestId manifestId;
    private final int leaderEpoch;
    private volatile TieringConfig config;
    private volatile long requestedStart;
    private volatile boolean ended;

    /** The task has seen the objects of all local records below this in the store. */
    private volatile long checkedEnd;

    private boolean awaitsResume;

    /**
     * The task's last estimate for a queue, plus the objects committed since. It starts at 0: a full partition fails
     * producers for good, so a new leader must not assume the worst while it asks the groups' coordinators.
     */
    private long unfinishedBytes;

    /** 0 unless the task waits for records. */
    private volatile int awaitedBytes;

    TieredLeader(PartitionContext context, ReplicaRole role, ManifestId manifestId, TieringConfig config) {
        this.context = context;
        this.role = role;
        this.manifestId = manifestId;
        this.leaderEpoch = role.leaderEpoch();
        this.config = config;
    }

    public PartitionId id() {
        return context.id();
    }

    public ManifestId manifestId() {
        return manifestId;
    }

    public int leaderEpoch() {
        return leaderEpoch;
    }

    public TieringConfig config() {
        return config;
    }

    public PartitionLog log() {
        return context.log();
    }

    public boolean isEnded() {
        return ended;
    }

    /** The highest offset of a DeleteRecords request. */
    public long requestedStart() {
        return requestedStart;
    }

    /** Null until the leader has accepted its manifest, while the log is paused, and after the end. */
    public @Nullable CommittedLog committed() {
        CommittedLog log = context.publisher().current();
        return log == null
                        || ended
                        || log.leaderEpoch() != leaderEpoch
                        || log.tiered().summary() == null
                ? null
                : log;
    }

    public TieredRetention retention(LogView view, TieredLog tiered) {
        return new TieredRetention(
                log(), view, tiered, config, context.services().clock().expiryMs());
    }

    /** Whether there are uploaded segments to delete, or records whose deletion depends on share groups. */
    public boolean exceedsRetention() {
        CommittedLog log = committed();
        if (log == null) {
            return false;
        }
        TieredRetention retention = retention(log.view(), log.tiered());
        long end = log.highWatermark();
        return retention.localStart(end) > log.view().logStart()
                || (!log().shareRetention().groups().isEmpty()
                        && !log().followsSource()
                        && (retention.mayDeleteObjects(end)
                                || retention.totalStart(List.of(), end) > retention.logStart()));
    }

    /** Passes the manifest to the role, as it was after a request that this epoch has fenced. */
    public void onManifest(TieredLog tiered) {
        context.executeGuarded(() -> {
            if (!ended) {
                role.onManifest(tiered);
            }
        });
        context.execute(this::notifyTask); // after the log was published
    }

    /** Shows the manifest to readers. Loop only. */
    public void accept(TieredLog tiered) {
        boolean opening = context.tiered().isLoading();
        if (opening && !tiered.isContinuedBy(log())) {
            LOG.error(
                    "Tiering of partition {} has stopped: its log ends at offset {}, and does not continue the"
                            + " uploaded records, which end at {}",
                    id(),
                    log().logEnd(),
                    tiered.endOffset());
            return;
        }
        if (!opening) {
            unfinishedBytes += Math.max(
                    0,
                    tiered.manifest().getSizeBytes()
                            - context.tiered().manifest().getSizeBytes());
        }
        context.setTiered(tiered);
        context.markDirty();
    }

    /** Passes on how many bytes of the last manifest given to {@link #onManifest} a share group has not finished. */
    public void onUnfinishedBytes(long bytes) {
        context.executeGuarded(() -> {
            unfinishedBytes = bytes;
            context.updateRemoteBytes();
        });
    }

    long unfinishedBytes() {
        return unfinishedBytes;
    }

    /** Lets local retention delete the records below the offset, which may decrease. Called by the task only. */
    public void permitDeletionBelow(long offset) {
        boolean advanced = offset > checkedEnd;
        checkedEnd = offset;
        if (advanced) {
            context.executeGuarded(() -> {
                if (!ended) {
                    deleteUploadedSegments();
                }
            });
        }
    }

    /** Loop only. */
    public void deleteUploadedSegments() {
        if (context.tiered().hasObjects() && log().corruption() == null && !log().isRetentionParked()) {
            long uploadedEnd = context.tiered().endOffset();
            long end = Math.min(role.highWatermark(), checkedEnd);
            long start = retention(log().view(), context.tiered()).localStart(end);
            Invariant.check(
                    start <= Math.max(log().logStart(), Math.min(end, uploadedEnd)),
                    "local retention would delete %s up to offset %d, but it is uploaded to %d and checked to %d",
                    id(),
                    start,
                    uploadedEnd,
                    end);
            context.advanceLogStart(start, "local retention; they remain in remote storage");
            context.markDirty();
        }
    }

    /** Notifies the task once, when this many stable bytes are not uploaded. */
    public void notifyAt(int bytes) {
        awaitedBytes = bytes;
    }

    /** Reports a full object, and deletes the local copies of records that the manifest has deleted. Loop only. */
    public void afterIteration() {
        CommittedLog log = awaitedBytes > 0 ? committed() : null;
        if (log != null && log.view().estimateBytes(log.tiered().endOffset(), log.lastStableOffset()) >= awaitedBytes) {
            awaitedBytes = 0;
            notifyTask();
        }
        long start = Math.min(context.tiered().manifest().getStartOffset(), role.highWatermark());
        if (start <= log().logStart() || log().corruption() != null || awaitsResume) {
            return;
        }
        if (log().isRetentionParked()) { // the checkpoint's manifest may lack the trim, and end before this offset
            awaitsResume = true;
            log().afterRetentionResumes(() -> context.execute(() -> {
                awaitsResume = false;
                context.markDirty();
            }));
        } else {
            context.advanceLogStart(start, "they are below the manifest's start offset");
        }
    }

    /** Loop only. */
    public void requestStart(long offset) {
        if (offset > requestedStart) {
            requestedStart = offset;
            notifyTask();
        }
    }

    public void notifyTask() {
        context.services().tiering().accept(this);
    }

    /** Takes the new settings, or ends if they or the role belong to another manifest or epoch. Loop only. */
    void update(@Nullable ReplicaRole leader, @Nullable TieringConfig updated) {
        if (!role.equals(leader) || updated == null || updated.revision() != config.revision()) {
            ended = true;
            notifyTask();
        } else if (!updated.equals(config)) {
            config = updated;
        }
    }
}
