package io.flotilla.broker.replication.partition.context;

import io.flotilla.broker.loop.Loop;
import io.flotilla.broker.loop.LoopMember;
import io.flotilla.broker.replication.partition.replication.ReplicaRequest;
import io.flotilla.broker.replication.partition.request.TieredLog;
import io.flotilla.broker.storage.AppendedRange;
import io.flotilla.broker.storage.Flusher;
import io.flotilla.broker.storage.PartitionLog;
import io.flotilla.broker.storage.directory.DirectorySpace;
import io.flotilla.broker.storage.directory.OpenLog;
import io.flotilla.broker.storage.file.LogFolder;
import io.flotilla.broker.storage.trash.DeletionCause;
import io.flotilla.broker.storage.trash.TrashMark;
import io.flotilla.broker.storage.truncation.FollowerLog;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.Durability;
import io.flotilla.proto.internal.v1.ManifestId;
import io.flotilla.proto.v1.TrashCause;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The log, services and topic configuration that a partition's roles share. Loop thread only unless noted. */
public final class PartitionContext {
    private static final Logger LOG = LoggerFactory.getLogger(PartitionContext.class);
    private static final long FULL_WARNING_NANOS = TimeUnit.MINUTES.toNanos(1);

    private final PartitionId id;
    private final String topic;
    private volatile PartitionLog log;
    private Flusher flusher;
    private volatile DirectorySpace space;
    private final PartitionSettings settings;
    private final PartitionServices services;
    private final Loop loop;
    private final LoopMember member;
    private final Executor executor;
    private final Executor guarded;
    private final PartitionErrors errors;
    private final RejectedProducers rejectedProducers;
    private final LongConsumer corruptionCheck;
    private final LogWriter writer;
    private final CommittedLogPublisher publisher = new CommittedLogPublisher();
    private PartitionTopicConfig topicConfig;
    private long nextFullWarningNanos;
    private volatile @Nullable TieredLeader tieredLeader;

    /**
     * @param member the partition's loop callbacks
     * @param executor enqueues a task for the partition
     * @param guarded does the same for a task that may throw the log's exceptions
     * @param corruptionCheck re-reads the log from an offset
     */
    public PartitionContext(
            PartitionConfig config,
            PartitionTopicConfig topicConfig,
            LoopMember member,
            Executor executor,
            Executor guarded,
            LongConsumer corruptionCheck,
            LogWriter writer) {
        this.id = config.id();
        this.topic = config.topic();
        this.log = config.log();
        this.flusher = config.flusher();
        this.space = config.space();
        this.settings = config.settings();
        this.services = config.services();
        this.loop = config.loop();
        this.member = member;
        this.executor = executor;
        this.guarded = guarded;
        this.errors =
                new PartitionErrors(config.topic() + "-" + id.partition(), services.endpoints(), services.brokerId());
        this.rejectedProducers = new RejectedProducers(id, services.rejectedProducers());
        this.corruptionCheck = corruptionCheck;
        this.writer = writer;
        this.nextFullWarningNanos = services.clock().nanos();
        this.topicConfig = topicConfig;
        log.configure(topicConfig.log());
        updateTiering(null);
    }

    public PartitionId id() {
        return id;
    }

    public String topic() {
        return topic;
    }

    /** Any thread. */
    public PartitionLog log() {
        return log;
    }

    /** Switches to the log in its new directory. */
    public void moveTo(OpenLog moved) {
        log = moved.log();
        flusher = moved.flusher();
        space = moved.space();
        updateRemoteBytes();
        log.configure(topicConfig.log());
    }

    public LogWriter writer() {
        return writer;
    }

    public Flusher flusher() {
        return flusher;
    }

    /** Any thread. */
    public DirectorySpace space() {
        return space;
    }

    public PartitionSettings settings() {
        return settings;
    }

    public PartitionServices services() {
        return services;
    }

    /** Runs the task on the loop, deferring it while the partition is paused. Any thread. */
    public void execute(Runnable task) {
        executor.execute(task);
    }

    /** As {@link #execute}; the partition handles an I/O failure or corruption that the task throws. */
    void executeGuarded(Runnable task) {
        guarded.execute(task);
    }

    /** Accounts for an append to the log, as leader or follower. */
    public void onAppended(AppendedRange range) {
        space.onAppended(range.bytes());
        services.readers().onAppended(log.view(), range.baseOffset(), range.bytes());
    }

    public PartitionErrors errors() {
        return errors;
    }

    /** The error for a write beyond partition.max.bytes. Logs it at most once a minute. */
    public FlotillaError rejectAsFull() {
        FlotillaError error = errors.full(log.shareRetention().sizeBytes(), log.shareRetention());
        if (nowNanos() - nextFullWarningNanos >= 0) {
            nextFullWarningNanos = nowNanos() + FULL_WARNING_NANOS;
            LOG.warn("Rejecting writes: {}", error.message());
        }
        return error;
    }

    /** Any thread. */
    public RejectedProducers rejectedProducers() {
        return rejectedProducers;
    }

    /** Any thread. */
    public CommittedLogPublisher publisher() {
        return publisher;
    }

    public PartitionTopicConfig topicConfig() {
        return topicConfig;
    }

    public void configure(PartitionTopicConfig updated) {
        topicConfig = updated;
        log.configure(updated.log());
    }

    /** Any thread. */
    public TieredLog tiered() {
        return publisher.tiered();
    }

    /** Null unless this replica leads a tiered partition. Any thread. */
    public @Nullable TieredLeader tieredLeader() {
        return tieredLeader;
    }

    /**
     * Follows a change of the role or of the topic's tiering.
     *
     * @param leader the current role, if it leads
     */
    public void updateTiering(@Nullable ReplicaRole leader) {
        TieringConfig config = topicConfig.tiering();
        if (tieredLeader != null) {
            tieredLeader.update(leader, config);
            if (!tieredLeader.isEnded()) {
                return;
            }
            tieredLeader = null;
        }
        if (config == null) {
            if (tiered().isTiered()) {
                setTiered(TieredLog.NONE);
            }
        } else if (leader != null || !tiered().isLoading()) {
            ManifestId manifest = TieredLog.manifestId(id, config.revision());
            setTiered(new TieredLog(manifest, null));
            if (leader != null) {
                tieredLeader = new TieredLeader(this, leader, manifest, config);
                tieredLeader.notifyTask();
            }
        }
    }

    void setTiered(TieredLog tiered) {
        publisher.setTiered(tiered);
        updateRemoteBytes();
    }

    void updateRemoteBytes() {
        TieredLog tiered = tiered();
        log.shareRetention()
                .setRemote(
                        tiered.isTiered(),
                        tiered.endOffset(),
                        tiered.manifest().getSizeBytes(),
                        tieredLeader == null ? 0 : tieredLeader.unfinishedBytes());
    }

    public Durability durability() {
        return topicConfig.durability();
    }

    public long nowNanos() {
        return services.clock().nanos();
    }

    /** This replica stores all offsets below this at the topic's durability. */
    public long reportedOffset() {
        return durability() == Durability.SYNCED ? log.durableEnd() : log.logEnd();
    }

    public FollowerLog followerLog() {
        return new FollowerLog(log.logStart(), log.logEnd(), log.lastEpoch(), reportedOffset());
    }

    /** Re-reads the log, off the loop, from an offset at which a reader got invalid bytes. */
    public void checkForCorruption(long offset) {
        corruptionCheck.accept(offset);
    }

    /** Sends a request to the leader, batched with those of other partitions in this loop iteration. */
    public void sendToLeader(int leaderId, ReplicaRequest request) {
        services.leaders().enqueue(leaderId, id, request);
        loop.markDirty(services.leaders());
    }

    public void markDirty() {
        loop.markDirty(member);
    }

    public void keepTicking() {
        loop.keepTicking(member);
    }

    /** Deletes the records below the offset, if there are any, and logs the deletion. */
    public void advanceLogStart(long offset, String cause) {
        long start = log.logStart();
        log.advanceLogStart(offset);
        onDeleted(start, offset, DeletionCause.RETENTION, cause);
    }

    /**
     * As {@link #advanceLogStart}, and keeps the records in the trash. The start of a mirrored or restored log follows
     * its source, which does not say why it has moved.
     */
    public void trashBelow(long offset, TrashCause kind, String cause) {
        long start = log.logStart();
        if (topicConfig.mirrored()) {
            log.advanceLogStart(offset);
        } else {
            log.trashBelow(new TrashMark(offset, kind));
        }
        onDeleted(start, offset, DeletionCause.of(kind), cause);
    }

    private void onDeleted(long start, long end, DeletionCause kind, String cause) {
        if (start < end && !topicConfig.mirrored() && topicConfig.tiering() == null) {
            log.trash().count(kind, end - start);
        }
        logDeletion(start, end, cause);
    }

    /** Logs that the offsets in {@code [start, end)} were deleted, unless the range is empty. */
    public void logDeletion(long start, long end, String cause) {
        if (start < end) {
            LOG.info(
                    "Deleted offsets {} to {} of partition {} of topic {}: {}",
                    start,
                    end - 1,
                    id,
                    LogFolder.topicOf(log.folder()),
                    cause);
        }
    }

    /** The producer snapshot for a log that restarts at the offset; null if it would be empty. */
    public @Nullable ByteBuffer producersBelow(long offset) {
        return log().producers().encodeBelow(offset, services().clock().expiryMs());
    }

    /** The status of a leader or follower, with the log's current offsets. */
    public PartitionStatus status(
            PartitionStatus.Role role, int leader, int epoch, List<Integer> isr, long highWatermark, long lag) {
        PartitionLog log = log();
        boolean leads = role == PartitionStatus.Role.LEADER;
        long removableEnd = log.compaction().markerCleanupOffset();
        boolean keepsMarkers = leads && log.producers().lastMarkerOffset() >= removableEnd;
        return new PartitionStatus(
                role,
                leader,
                epoch,
                isr,
                log.logStart(),
                log.logEnd(),
                reportedOffset(),
                highWatermark,
                lag,
                leads ? highWatermark - log.lastStableOffset(highWatermark) : 0,
                keepsMarkers ? Math.max(0, log.compaction().cleanedOffset() - removableEnd) : 0);
    }
}
