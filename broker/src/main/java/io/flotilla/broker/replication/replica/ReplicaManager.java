package io.flotilla.broker.replication.replica;

import io.flotilla.broker.loop.ControlLoop;
import io.flotilla.broker.loop.Loop;
import io.flotilla.broker.replication.partition.Partition;
import io.flotilla.broker.replication.partition.context.PartitionConfig;
import io.flotilla.broker.replication.partition.context.PartitionServices;
import io.flotilla.broker.replication.partition.context.PartitionSettings;
import io.flotilla.broker.replication.replica.ReplicaChange.Abandon;
import io.flotilla.broker.replication.replica.ReplicaChange.AwaitLeader;
import io.flotilla.broker.replication.replica.ReplicaChange.BecomeFollower;
import io.flotilla.broker.replication.replica.ReplicaChange.BecomeLeader;
import io.flotilla.broker.replication.replica.ReplicaChange.Remove;
import io.flotilla.broker.replication.replica.ReplicaChange.Role;
import io.flotilla.broker.replication.replica.ReplicaChange.Update;
import io.flotilla.broker.storage.directory.MetadataPosition;
import io.flotilla.broker.storage.directory.OpenLog;
import io.flotilla.model.delta.MetadataChange;
import io.flotilla.model.delta.MetadataListener;
import io.flotilla.model.id.DirectoryId;
import io.flotilla.model.id.IncarnationId;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.BrokerRegistration;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.LeaderEpochs;
import io.flotilla.model.image.LogSettings;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.TopicConfigKey;
import io.flotilla.model.image.TopicImage;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Applies metadata changes to this broker's replicas: creates and deletes logs, starts and stops partitions, and makes
 * each a leader or a follower. It is the first metadata listener and never blocks on disk I/O: a replica without a log
 * gets its role once the log is created. Runs on the metadata loop unless noted. Must be stopped before the loops and
 * log directories are closed.
 */
public final class ReplicaManager implements MetadataListener, LocalLogs {
    private static final Logger LOG = LoggerFactory.getLogger(ReplicaManager.class);
    /** How long after startup the logs of topics deleted while the broker was down are retained. */
    private static final Duration DELETED_TOPIC_RETENTION = Duration.ofDays(1);
    /** Each batch rewrites the catalogue and the checkpoint. After a crash, startup waits for the rest of one. */
    private static final int DELETION_BATCH_MAX = 2_500;

    private final Context context;
    private final ReplicaChanges changes;
    /** The target role of each assigned replica. */
    private final NavigableMap<PartitionId, Role> roles = new TreeMap<>();
    /** Replicas whose log is being created, deleted or replaced, with the operations queued next. Role changes wait. */
    private final NavigableMap<PartitionId, Queue<Runnable>> pendingLogOps = new TreeMap<>();

    private final LogBatches<NewLog> creations;
    private final LogBatches<PartitionId> deletions;
    private final LostLogTracker lostLogs;

    private final List<CompletableFuture<Void>> drains = new ArrayList<>();
    /** Completes once stopped and no log operation is pending. */
    private final CompletableFuture<Void> logOpsDone = new CompletableFuture<>();

    /** The oldest broker epoch that a non-empty log directory held at startup, or -1. */
    private final long previousBrokerEpoch;

    private long ownBrokerEpoch = -1;
    /** Set once the metadata shows this incarnation as registered. Earlier changes are ignored. */
    private boolean active;

    private boolean draining;
    private boolean stopped;

    /**
     * The components that replicas depend on.
     *
     * @param metadataLoop the metadata follower's loop
     * @param disk runs blocking log operations; an uncaught exception halts the process
     * @param partitionLoops the loops that partitions are hashed onto; at least one
     */
    public record Context(
            ControlLoop metadataLoop,
            Executor disk,
            LogManager logManager,
            ReplicaRegistry registry,
            List<? extends Loop> partitionLoops,
            PartitionServices ports,
            PartitionSettings settings) {
        public Context {
            partitionLoops = List.copyOf(partitionLoops);
        }
    }

    /** @param changes computes the changes for this broker incarnation */
    public ReplicaManager(Context context, ReplicaChanges changes) {
        this.context = context;
        this.changes = changes;
        this.previousBrokerEpoch = context.logManager().oldestBrokerEpoch();
        this.lostLogs = new LostLogTracker(context.logManager(), context.registry());
        this.creations = new LogBatches<>(
                context.metadataLoop(),
                context.disk(),
                new LogBatches.Operation<>("made", Integer.MAX_VALUE, context.logManager()::create),
                log -> onLogCreated(log.id()));
        this.deletions = new LogBatches<>(
                context.metadataLoop(),
                context.disk(),
                new LogBatches.Operation<>("deleted", DELETION_BATCH_MAX, context.logManager()::delete),
                this::onLogDeleted);
    }

    /**
     * Ignores changes until this incarnation is registered. A restarted node replays old metadata, which may remove
     * replicas that were later reassigned to it; their logs must not be deleted.
     */
    @Override
    public void onChange(MetadataChange change) {
        if (stopped) {
            return;
        }
        if (active) {
            applyChange(change);
        } else if (changes.isRegistered(change.after())) {
            active = true;
            applyChange(new MetadataChange(MetadataImage.EMPTY, change.after(), Optional.empty()));
            handleStrayLogs(change.after());
        }
        if (active) {
            context.logManager().trash().onApplied(change.after().revision());
        }
    }

    private void applyChange(MetadataChange change) {
        if (change.beginsHistory()) {
            LOG.warn(
                    "The metadata was recovered after quorum loss and has a new history, {} (previously"
                            + " {}): the latest changes, such as new topics, may be lost; their logs are kept",
                    change.after().historyId(),
                    change.before().historyId());
        }
        Optional<BrokerRegistration> registration =
                change.after().brokers().broker(context.ports().brokerId());
        ownBrokerEpoch = registration.map(BrokerRegistration::epoch).orElse(-1L);
        lostLogs.missingBefore(
                registration.filter(BrokerRegistration::directoryMissing).isPresent() ? ownBrokerEpoch : 0);
        boolean fenced = registration.map(BrokerRegistration::fenced).orElse(true);
        lostLogs.emptyBefore(
                fenced && change.after().featureLevel() >= FeatureRange.LEADER_FAILOVER ? ownBrokerEpoch : 0);
        if (!fenced) {
            context.logManager().onBrokerUnfenced();
        }
        context.logManager().enableFormats(change.after().featureLevel());
        if (change.after().featureLevel() >= FeatureRange.KAFKA_PARITY) {
            context.logManager()
                    .advanceMetadataPosition(new MetadataPosition(
                            change.after().revision(), change.after().nextProducerId()));
        }
        Set<PartitionId> changed = new LinkedHashSet<>();
        List<ReplicaChange> localChanges = changes.of(change, roles);
        updateTrash(change, localChanges);
        for (ReplicaChange localChange : localChanges) {
            changed.add(localChange.id());
            updateTargetRole(localChange);
        }
        changed.forEach(this::reconcile);
        completeDrains();
    }

    /** Runs before any log is deleted or gets new settings. */
    private void updateTrash(MetadataChange change, List<ReplicaChange> localChanges) {
        BrokerTrash trash = context.logManager().trash();
        int brokerId = context.ports().brokerId();
        Set<TopicId> configured = new HashSet<>();
        for (ReplicaChange local : localChanges) {
            TopicId id = local.id().topic();
            TopicImage topic = change.after().topics().withId(id).orElse(null);
            LocalPartition partition = local instanceof Role role
                    ? role.partition()
                    : local instanceof Update update ? update.partition() : null;
            if (topic == null && local instanceof Remove) {
                trash.onTopicDeleted(
                        local.id(), change.before().topics().withId(id).orElseThrow(), brokerId);
            } else if (topic != null && partition != null && configured.add(id)) {
                trash.configure(
                        topic,
                        partition.settings().log(),
                        context.ports().clock().wallMs());
            }
        }
        // Last, so that the source of a cancelled restore is held without a gap.
        trash.setPolicy(change.after(), brokerId, context.ports().clock());
    }

    private void onLogDeleted(PartitionId id) {
        onLogOpComplete(id);
        if (!isInUse(id.topic())) {
            context.logManager().trash().forget(id.topic());
        }
    }

    private boolean isInUse(TopicId topic) {
        var first = new PartitionId(topic, 0);
        return Stream.of(roles.ceilingKey(first), pendingLogOps.ceilingKey(first))
                .anyMatch(next -> next != null && next.topic().equals(topic));
    }

    /**
     * Deletes the logs of replicas that were reassigned while the broker was down. Logs of deleted topics go to the
     * trash, or are retained for a while, so that an operator can recover from an accidental deletion.
     */
    private void handleStrayLogs(MetadataImage image) {
        List<PartitionId> unassigned = unassigned(context.logManager().logs());
        // No topic configures these logs, so the cleaner would follow this broker's file.
        LogSettings uncompacted = LogSettings.of(Map.of(TopicConfigKey.CLEANUP_POLICY.key(), "delete"));
        unassigned.forEach(
                id -> context.logManager().log(id).ifPresent(open -> open.log().configure(uncompacted)));
        BrokerTrash trash = context.logManager().trash();
        StrayLogs found = StrayLogs.of(unassigned, image, previousBrokerEpoch);
        List<PartitionId> retained = new ArrayList<>();
        for (PartitionId id : found.deleted()) {
            if (trash.onStrayLog(id, image, context.ports().brokerId())) {
                updateTargetRole(new Remove(id));
            } else {
                retained.add(id);
                trash.onRetainedLog(id, () -> context.metadataLoop().execute(() -> deleteStrayLogs(List.of(id))));
            }
        }
        var strays = new StrayLogs(found.reassigned(), retained, found.unexplained());
        strays.logSummary(DELETED_TOPIC_RETENTION);
        strays.unexplained().forEach(trash::onUnexplainedLog);
        strays.reassigned().forEach(id -> updateTargetRole(new Remove(id)));
        trash.retain(this::isInUse);
        if (!strays.deleted().isEmpty()) {
            context.metadataLoop().after(DELETED_TOPIC_RETENTION.toNanos(), () -> deleteStrayLogs(strays.deleted()));
        }
    }

    private List<PartitionId> unassigned(List<PartitionId> logs) {
        return logs.stream()
                .filter(id -> !roles.containsKey(id) && !pendingLogOps.containsKey(id))
                .toList();
    }

    private void deleteStrayLogs(List<PartitionId> strays) {
        if (!stopped) {
            unassigned(strays).forEach(id -> {
                LOG.info("Deleting the log of partition {}: its topic was deleted", id);
                updateTargetRole(new Remove(id));
            });
        }
    }

    private void updateTargetRole(ReplicaChange change) {
        if (change instanceof Remove) {
            roles.remove(change.id());
            lostLogs.remove(change.id());
            stopReplica(change.id(), () -> deletions.add(change.id()));
        } else if (change instanceof Abandon) {
            roles.remove(change.id());
            lostLogs.remove(change.id());
            context.logManager().trash().onUnexplainedLog(change.id());
            stopReplica(change.id(), () -> {
                LOG.warn("Keeping the log of partition {}, which is missing from the recovered metadata", change.id());
                onLogOpComplete(change.id());
            });
        } else if (change instanceof Update update) {
            roles.computeIfPresent(change.id(), (id, role) -> role.withPartition(update.partition()));
        } else if (change instanceof Role role) {
            roles.put(change.id(), role);
        }
    }

    /** Moves a replica to its target role, creating or replacing its log first if necessary. */
    private void reconcile(PartitionId id) {
        Role role = roles.get(id);
        if (role == null || pendingLogOps.containsKey(id) || stopped) {
            return;
        }
        LocalPartition local = role.partition();
        if (lostLogs.checkMissing(role, context.ports().brokerId())
                || lostLogs.checkStillEmpty(role, context.ports().brokerId())) {
            return; // until the controller has recorded the loss
        }
        if (context.logManager().isMissing(id)) {
            // While the partition has no leader, the directory of a lost log may still come back.
            if (!(role instanceof AwaitLeader
                    && local.hasLostLog(context.ports().brokerId()))) {
                pendingLogOps.put(id, new ArrayDeque<>());
                creations.add(new NewLog(id, local.topic()));
            }
            return;
        }
        if (lostLogs.checkNeedsReplacement(role, context.ports().brokerId())) {
            LOG.warn("The log of partition {} of topic {} was lost; replacing it with a new log", id, local.topic());
            stopReplica(id, () -> runLogOp(id, () -> context.logManager().replace(id, local.topic())));
            return;
        }
        Partition partition = context.registry().find(id).orElse(null);
        if (partition == null) {
            OpenLog log = context.logManager().log(id).orElse(null);
            if (log == null) {
                return;
            }
            partition = new Partition(
                    new PartitionConfig(
                            id,
                            local.topic(),
                            log.log(),
                            log.flusher(),
                            log.space(),
                            loopOf(id),
                            context.ports(),
                            context.settings()),
                    local.bounds());
            if (role instanceof BecomeLeader) { // apply the role first, or a request could find it without a leader
                applyRole(partition, role);
                context.registry().add(partition);
                return;
            }
            context.registry().add(partition);
        } else {
            partition.configure(local.bounds());
        }
        applyRole(partition, role);
    }

    private void applyRole(Partition partition, Role role) {
        LocalPartition local = role.partition();
        int epoch = local.state().leaderEpoch();
        if (LeaderEpochs.recoveries(epoch) > 0) {
            partition.checkPromotion(
                    epoch,
                    () -> LOG.error(
                            "Partition {} of topic {} is not served: it was written after a promotion that the"
                                    + " recovered metadata lacks. Its records are kept. At feature level {} or later,"
                                    + " run flotilla mirror --name MIRROR --promote --force --topics {}",
                            partition.id(),
                            local.topic(),
                            FeatureRange.DISTINCT_IDS,
                            local.topic()));
        }
        if (role instanceof BecomeLeader) {
            partition.becomeLeader(local.committed(), ownBrokerEpoch);
            if (draining) {
                partition.drain();
            } else if (local.state().plan().movesLeader()) {
                partition.drainAsPlanned();
            } else {
                partition.cancelDrain();
            }
        } else if (role instanceof BecomeFollower) {
            partition.becomeFollower(local.assignment(context.ports().brokerId()));
        } else {
            partition.becomeFollower(local.leaderlessAssignment(context.ports().brokerId()));
        }
    }

    /**
     * Stops the replica if it is running, then runs the step on this loop. Role changes wait for
     * {@link #onLogOpComplete}.
     */
    private void stopReplica(PartitionId id, Runnable step) {
        Queue<Runnable> queued = pendingLogOps.get(id);
        if (queued != null) {
            queued.add(step);
            return;
        }
        pendingLogOps.put(id, new ArrayDeque<>());
        context.registry()
                .find(id)
                .ifPresentOrElse(
                        partition -> {
                            context.registry().remove(id);
                            partition.stop(() -> context.metadataLoop().execute(step));
                        },
                        step);
    }

    private void runLogOp(PartitionId id, Runnable step) {
        context.disk().execute(() -> {
            try {
                step.run();
            } catch (RuntimeException | Error e) {
                LOG.error(
                        "Failed to finish replacing the log of partition {}. This is a bug: restart this"
                                + " node to finish it, and report the stack trace below",
                        id,
                        e);
                throw e;
            } finally { // otherwise the replica, and broker shutdown, would wait forever
                context.metadataLoop().execute(() -> onLogOpComplete(id));
            }
        });
    }

    /** If no directory could take the log, creation is retried on the partition's next metadata change. */
    private void onLogCreated(PartitionId id) {
        if (advanceLogOps(id) && !context.logManager().isMissing(id)) {
            reconcile(id);
        }
    }

    private void onLogOpComplete(PartitionId id) {
        if (advanceLogOps(id)) {
            reconcile(id);
        }
    }

    /** Starts the partition's next queued log operation. Returns true if there was none. */
    private boolean advanceLogOps(PartitionId id) {
        Runnable next = Objects.requireNonNull(
                        pendingLogOps.get(id), "the log has no pending create, delete or replace operation")
                .poll();
        if (next != null) {
            next.run();
            return false;
        }
        pendingLogOps.remove(id);
        if (stopped && pendingLogOps.isEmpty()) {
            logOpsDone.complete(null);
        }
        return true;
    }

    private Loop loopOf(PartitionId id) {
        return context.partitionLoops()
                .get(Math.floorMod(id.hashCode(), context.partitionLoops().size()));
    }

    // ---- called by the broker lifecycle, on any thread --------------------------------------------------------------

    @Override
    public List<DirectoryMark> recordIncarnation(IncarnationId incarnation) {
        return context.logManager().recordIncarnation(incarnation);
    }

    @Override
    public void recordBrokerEpoch(long brokerEpoch) {
        context.logManager().recordBrokerEpoch(brokerEpoch);
    }

    @Override
    public List<LostLog> lostLogs() {
        return lostLogs.all();
    }

    @Override
    public List<DirectoryId> failedDirectories() {
        return context.logManager().offlineDirectories();
    }

    /** Partitions with no other in-sync replica keep accepting writes until all other leaderships have moved. */
    @Override
    public CompletionStage<Void> drain() {
        CompletableFuture<Void> drained = new CompletableFuture<>();
        context.metadataLoop().execute(() -> {
            draining = true;
            drains.add(drained);
            transferableLeaderships().forEach(id -> context.registry().find(id).ifPresent(Partition::drain));
            completeDrains();
        });
        return drained;
    }

    private void completeDrains() {
        if (!drains.isEmpty() && transferableLeaderships().findAny().isEmpty()) {
            CompletionStage<Void> acknowledged = drainRemainingLeaders();
            drains.forEach(drained -> acknowledged.thenRun(() -> drained.complete(null)));
            drains.clear();
        }
    }

    /** Drains the remaining leaders. Fencing would fail their pending appends, whose retries could be duplicates. */
    private CompletionStage<Void> drainRemainingLeaders() {
        List<CompletableFuture<Void>> pending = new ArrayList<>();
        for (Role role : roles.values()) {
            if (role instanceof BecomeLeader) {
                context.registry().find(role.id()).ifPresent(partition -> {
                    var acknowledged = new CompletableFuture<Void>();
                    pending.add(acknowledged);
                    partition.drain();
                    partition.afterPendingAcks(() -> acknowledged.complete(null));
                });
            }
        }
        return CompletableFuture.allOf(pending.toArray(CompletableFuture[]::new));
    }

    private Stream<PartitionId> transferableLeaderships() {
        return roles.values().stream()
                .filter(role -> role instanceof BecomeLeader lead
                        && lead.partition().state().isr().size() > 1)
                .map(ReplicaChange::id);
    }

    /** Stops all replicas permanently. Completes when their logs are no longer in use. */
    public CompletionStage<Void> stop() {
        CompletableFuture<Void> all = new CompletableFuture<>();
        context.metadataLoop().execute(() -> {
            stopped = true;
            List<CompletableFuture<Void>> stops = new ArrayList<>();
            stops.add(logOpsDone);
            if (pendingLogOps.isEmpty()) {
                logOpsDone.complete(null);
            }
            for (Partition partition : context.registry().all()) {
                CompletableFuture<Void> done = new CompletableFuture<>();
                stops.add(done);
                context.registry().remove(partition.id());
                partition.stop(() -> done.complete(null));
            }
            CompletionStage<Void> last = CompletableFuture.allOf(stops.toArray(CompletableFuture[]::new));
            last.thenRun(() -> all.complete(null));
        });
        return all;
    }
}
