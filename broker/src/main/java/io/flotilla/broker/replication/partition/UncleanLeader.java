package io.flotilla.broker.replication.partition;

import io.flotilla.broker.replication.isr.CommittedPartition;
import io.flotilla.broker.replication.partition.context.PartitionContext;
import io.flotilla.broker.replication.partition.context.PartitionStatus;
import io.flotilla.broker.replication.partition.context.ReplicaRole;
import io.flotilla.broker.replication.partition.context.TieredLeader;
import io.flotilla.broker.replication.partition.context.TieringConfig;
import io.flotilla.broker.replication.partition.request.TieredLog;
import io.flotilla.broker.storage.PartitionLog;
import io.flotilla.model.disk.DiskException;
import io.flotilla.model.error.FlotillaError;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The role of a tiered partition's leader that may lack uploaded records. It rejects all requests until the manifest is
 * open, and restarts the log at the manifest's end if it is behind or has diverged. Loop thread only.
 */
final class UncleanLeader implements ReplicaRole {
    private static final Logger LOG = LoggerFactory.getLogger(UncleanLeader.class);

    private final PartitionContext context;
    private final long highWatermark;
    private final Function<CommittedPartition, ReplicaRole> startLeading;
    private CommittedPartition committed;
    private Consumer<ReplicaRole> drain = ReplicaRole::cancelDrain;

    /** Not null while the restart waits for disk space. */
    private @Nullable TieredLog retry;

    private long retryAtNanos;

    UncleanLeader(
            PartitionContext context,
            CommittedPartition committed,
            long highWatermark,
            Function<CommittedPartition, ReplicaRole> startLeading) {
        this.context = context;
        this.committed = committed;
        this.highWatermark = highWatermark;
        this.startLeading = startLeading;
    }

    /** A batch of the unclean epoch or a later one proves that a leader has compared this history with the manifest. */
    static boolean isNeeded(PartitionContext context) {
        TieringConfig tiering = context.topicConfig().tiering();
        return tiering != null
                && context.log().lastEpoch() < tiering.uncleanEpoch()
                && context.log().corruption() == null;
    }

    void onMetadata(CommittedPartition applied) {
        if (applied.partitionEpoch() >= committed.partitionEpoch()) {
            committed = applied;
        }
        if (!isNeeded(context)) {
            lead();
        }
    }

    @Override
    public void onManifest(TieredLog tiered) {
        PartitionLog log = context.log();
        if (tiered.isContinuedBy(log)) {
            lead();
            return;
        }
        long formerEnd = log.logEnd();
        context.writer().write(log.fullTruncationSteps(tiered.endOffset(), null), failure -> {
            if (failure instanceof DiskException cause && cause.isFull()) {
                log.checkOnline();
                retry = tiered;
                retryAtNanos = context.nowNanos() + context.settings().diskFullBackoffNanos();
                context.keepTicking();
            } else if (failure != null) {
                throw failure;
            } else {
                LOG.warn(
                        "Restarted the log of partition {} at offset {}, after the uploaded records: it ended at {},"
                                + " and lacked some of them",
                        context.id(),
                        tiered.endOffset(),
                        formerEnd);
                lead();
            }
        });
    }

    private void lead() {
        drain.accept(startLeading.apply(committed));
    }

    @Override
    public boolean onTick(long nowNanos) {
        TieredLeader leader = context.tieredLeader();
        if (retry != null && leader != null && nowNanos - retryAtNanos >= 0) {
            leader.onManifest(retry);
            retry = null;
        }
        return retry != null;
    }

    @Override
    public void drain() {
        drain = ReplicaRole::drain;
    }

    @Override
    public void drainAsPlanned() {
        drain = ReplicaRole::drainAsPlanned;
    }

    @Override
    public void cancelDrain() {
        drain = ReplicaRole::cancelDrain;
    }

    @Override
    public FlotillaError unavailableError() {
        return context.errors().comparingWithManifest();
    }

    @Override
    public long highWatermark() {
        return Math.max(
                context.log().logStart(), Math.min(highWatermark, context.log().logEnd()));
    }

    @Override
    public int leaderEpoch() {
        return committed.leaderEpoch();
    }

    @Override
    public PartitionStatus status() {
        return new InactiveReplica(PartitionStatus.Role.IDLE, leaderEpoch(), highWatermark(), this::unavailableError)
                .status();
    }
}
