package io.flotilla.broker.replication.replica;

import io.flotilla.broker.loop.ControlLoop;
import io.flotilla.broker.replication.partition.LogPause;
import io.flotilla.broker.storage.directory.LogDirectory;
import io.flotilla.broker.storage.directory.LogMove;
import io.flotilla.broker.storage.directory.OpenLog;
import io.flotilla.model.disk.DiskException;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.BrokerConfigKey;
import io.flotilla.model.image.BrokerConfigsImage;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.time.Clock;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Moves live logs between this broker's log directories (KIP-113; docs/design/storage-format.md). It copies a log to a
 * future log in the destination, then pauses the partition briefly to switch over. Any thread may request a move; the
 * rest runs on the single mover thread, which must stop before the directories are closed.
 */
public final class LogDirMover {
    private static final Logger LOG = LoggerFactory.getLogger(LogDirMover.class);
    private static final long SECOND_NANOS = 1_000_000_000L;
    /** The backoff before retrying a pause, or a write that found no space. */
    private static final long RETRY_NANOS = SECOND_NANOS / 4;

    /** The backoff after the disk filled up during the pause. */
    private static final long DISK_FULL_RETRY_NANOS = 10 * SECOND_NANOS;
    /** How long other moves wait for a partition that has been asked to pause but is still busy. */
    private static final long PAUSE_WAIT_NANOS_MAX = SECOND_NANOS;

    private static final long ROUND_INTERVAL_NANOS = SECOND_NANOS / 20;

    private static final int CHUNK_BYTES = 1 << 20;
    /** The most bytes copied per log and round, for fairness between moves. */
    private static final int ROUND_BYTES = 32 << 20;

    private final Context context;
    /** Mover only. */
    private final NavigableMap<PartitionId, Move> moves = new TreeMap<>();
    /** Mover only: the partition copied last, initially null. */
    private @Nullable PartitionId lastCopied;
    /** Mover only: the remaining throttle quota. */
    private long quotaBytes;

    private long refilledAtNanos;
    /** Mover only: the earliest time of the next pause request for any partition. */
    private long nextPauseNanos;
    /** Whether a partition is paused and its clients wait for the mover. Set by its loop, cleared by the mover. */
    private final AtomicBoolean paused = new AtomicBoolean();

    /** Mover only: null before {@link #start}. */
    private @Nullable ControlLoop timer;
    /** Mover only. */
    private boolean roundScheduled;

    private volatile boolean stopped;

    /**
     * The mover's dependencies.
     *
     * @param image the applied metadata
     * @param mover runs one task at a time
     */
    public record Context(
            int brokerId,
            LogManager logManager,
            ReplicaRegistry registry,
            Supplier<MetadataImage> image,
            Executor mover,
            Clock clock) {}

    /** The state of one move. Mover only. */
    private static final class Move {
        private final LogDirectory to;
        /** Null until the future log is open, which needs the topic's name and free space. */
        private @Nullable LogMove log;

        private boolean warned;
        private long retryAtNanos;

        Move(LogDirectory to, long nowNanos) {
            this.to = to;
            this.retryAtNanos = nowNanos;
        }
    }

    public LogDirMover(Context context) {
        this.context = context;
        this.refilledAtNanos = context.clock().nanos();
        this.nextPauseNanos = refilledAtNanos;
        context.logManager().unfinishedMoves().forEach((id, to) -> moves.put(id, new Move(to, refilledAtNanos)));
    }

    // ---- admin requests, on any thread ------------------------------------------------------------------------------

    /**
     * Moves a log to a directory, cancelling any move to a different one. Naming the current directory only cancels. A
     * log that does not exist yet will be created there. Completes with an error, or once the move would survive a
     * restart.
     */
    public CompletionStage<Optional<FlotillaError>> move(PartitionId partition, String path) {
        LogDirectory to = context.logManager().directory(path).orElse(null);
        if (to == null) {
            return CompletableFuture.completedFuture(Optional.of(FlotillaError.notApplied(
                    ErrorCode.LOG_DIR_NOT_FOUND,
                    "broker " + context.brokerId() + " has no log directory " + path + "; log-dirs --describe lists"
                            + " them")));
        }
        return CompletableFuture.supplyAsync(() -> moveTo(partition, to), context.mover());
    }

    private Optional<FlotillaError> moveTo(PartitionId partition, LogDirectory to) {
        if (to.health().isOffline()) {
            return Optional.of(FlotillaError.notApplied(
                    ErrorCode.KAFKA_STORAGE_ERROR, "log directory " + to.name() + " is offline"));
        }
        LogDirectory from = context.logManager().directoryOf(partition).orElse(null);
        if (from == null) {
            context.logManager().setPreferredDirectory(partition, to);
            return Optional.empty();
        }
        Move existing = moves.get(partition);
        if (existing != null && existing.to == to) {
            return Optional.empty();
        }
        if (existing != null) {
            moves.remove(partition);
            context.logManager().abortMove(partition);
            LOG.info("Cancelled the move of partition {} to {}", partition, existing.to.name());
        }
        return from == to ? Optional.empty() : startMove(partition, to);
    }

    private Optional<FlotillaError> startMove(PartitionId partition, LogDirectory to) {
        Move move = new Move(to, context.clock().nanos());
        try {
            if (!ensureStarted(partition, move)) {
                return Optional.of(FlotillaError.notApplied(
                        ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
                        "broker " + context.brokerId() + " has no replica of partition "
                                + context.image().get().topics().nameOf(partition)));
            }
        } catch (DiskException e) {
            return Optional.of(FlotillaError.notApplied(
                    ErrorCode.KAFKA_STORAGE_ERROR,
                    "cannot create a future log in " + to.name() + ": " + e.getMessage()));
        }
        moves.put(partition, move);
        scheduleRound();
        return Optional.empty();
    }

    // ---- the mover -------------------------------------------------------------------------------------------------

    /**
     * Runs {@link #doWork} periodically whenever a log is moving. Any thread.
     *
     * @param mover the thread of {@link Context#mover}
     */
    public void start(ControlLoop mover) {
        mover.execute(() -> {
            timer = mover;
            scheduleRound();
        });
    }

    private void scheduleRound() {
        if (timer != null && !roundScheduled && !moves.isEmpty()) {
            roundScheduled = true;
            timer.after(ROUND_INTERVAL_NANOS, () -> {
                doWork();
                roundScheduled = false;
                scheduleRound();
            });
        }
    }

    /** Cuts the current round short and disables later ones. The moves resume after a restart. Any thread. */
    public void stop() {
        stopped = true;
    }

    /**
     * Copies part of each moving log. Returns early when a partition is paused, since further copying would delay its
     * clients.
     */
    public void doWork() {
        long nowNanos = context.clock().nanos();
        refillQuota(nowNanos);
        for (Map.Entry<PartitionId, Move> each : roundRobinOrder().entrySet()) {
            if (!mayCopy()) {
                return;
            }
            PartitionId partition = each.getKey();
            Move move = each.getValue();
            try {
                if (checkEnded(partition, move)) {
                    moves.remove(partition);
                } else if (ensureStarted(partition, move)) {
                    copyAndMaybePause(partition, move, nowNanos);
                }
            } catch (DiskException e) {
                warnOnce(partition, move, e.getMessage());
            }
        }
    }

    /** Starts after the partition copied last, since the quota may not cover every move. */
    private Map<PartitionId, Move> roundRobinOrder() {
        Map<PartitionId, Move> ordered = new LinkedHashMap<>();
        if (lastCopied != null) {
            ordered.putAll(moves.tailMap(lastCopied, false));
        }
        moves.forEach(ordered::putIfAbsent);
        return ordered;
    }

    private boolean mayCopy() {
        return !stopped && !paused.get();
    }

    private boolean ensureStarted(PartitionId partition, Move move) {
        if (move.log == null) {
            TopicImage topic =
                    context.image().get().topics().withId(partition.topic()).orElse(null);
            move.log = topic == null
                    ? null
                    : context.logManager()
                            .startMove(partition, () -> createFutureLog(partition, topic, move.to))
                            .orElse(null);
        }
        return move.log != null;
    }

    private @Nullable LogMove createFutureLog(PartitionId partition, TopicImage topic, LogDirectory to) {
        LogDirectory from = context.logManager().directoryOf(partition).orElse(null);
        if (from == null || from == to) {
            return null;
        }
        LOG.info("Moving partition {} of topic {} from {} to {}", partition, topic.name(), from.name(), to.name());
        return LogMove.begin(
                from,
                to,
                new LogMove.NamedPartition(partition, topic.name()),
                topic.onBroker(context.image().get(), context.brokerId())
                        .settings()
                        .log());
    }

    /** Whether the move has ended because the log was deleted or a directory failed. */
    private boolean checkEnded(PartitionId partition, Move move) {
        LogMove log = move.log;
        if (log == null) {
            return move.to.health().isOffline();
        }
        if (log.isDone()) {
            return true;
        }
        LogDirectory failed = log.to().health().isOffline() ? log.to() : log.from();
        if (!failed.health().isOffline()) {
            return false;
        }
        LOG.error(
                "Suspended the move of partition {} from {} to {} because {} is offline: check the disk"
                        + " and restart this node to resume the move",
                partition,
                log.from().name(),
                log.to().name(),
                failed.name());
        log.suspend();
        context.logManager().removeMove(partition);
        return true;
    }

    private void copyAndMaybePause(PartitionId partition, Move move, long nowNanos) {
        LogMove copy = move.log;
        OpenLog log = context.logManager().log(partition).orElse(null);
        if (copy == null || log == null || log.log().corruption() != null) { // a corrupt log cannot be paused
            return;
        }
        if (!move.to.space().acceptsFollowerAppends()) {
            warnOnce(partition, move, move.to.space().lowSpaceMessage());
            return;
        }
        int round = 0;
        int bytes = 1;
        while (bytes > 0 && quotaBytes > 0 && round < ROUND_BYTES && mayCopy()) {
            bytes = copy.copyNext(log.log(), (int) Math.min(CHUNK_BYTES, quotaBytes));
            quotaBytes -= bytes;
            round += bytes;
            lastCopied = partition;
        }
        if (bytes == 0 && nowNanos - move.retryAtNanos >= 0 && nowNanos - nextPauseNanos >= 0) {
            move.retryAtNanos = nowNanos + RETRY_NANOS;
            copy.prepare();
            move.warned = false; // only now are both directories known to have space
            context.registry().find(partition).ifPresent(found -> {
                nextPauseNanos = nowNanos + PAUSE_WAIT_NANOS_MAX;
                found.pause(pause -> onPaused(partition, move, copy, pause));
            });
        }
    }

    /** Runs on the partition's loop. If a late pause overlaps another, the second is released and retried. */
    private void onPaused(PartitionId partition, Move move, LogMove copy, LogPause pause) {
        if (paused.compareAndSet(false, true)) {
            context.mover().execute(() -> switchToFutureLog(partition, move, copy, pause));
        } else {
            pause.resume();
        }
    }

    private void switchToFutureLog(PartitionId partition, Move move, LogMove copy, LogPause pause) {
        try {
            int bytesMax = (int) Math.max(0, Math.min(LogMove.PAUSED_BYTES_MAX, quotaBytes));
            if (!stopped
                    && !pause.hasEnded()
                    && copy.finish(pause.log(), bytesMax, context.clock().nanos(), pause::commit)) {
                OpenLog moved = OpenLog.of(copy.copy(), copy.to());
                context.logManager().replaceCurrentWithFutureLog(partition, moved);
                context.logManager().removeMove(partition);
                moves.remove(partition, move);
                pause.resumeWith(moved);
                copy.cleanUp();
                LOG.info(
                        "Moved partition {} from {} to {}",
                        partition,
                        copy.from().name(),
                        copy.to().name());
            }
        } catch (DiskException e) {
            if (copy.isDone()) { // the log has left the source, and the destination failed
                pause.fail(e);
            }
            warnOnce(partition, move, e.getMessage());
            move.retryAtNanos = context.clock().nanos() + DISK_FULL_RETRY_NANOS;
        } finally {
            pause.resume();
            paused.set(false);
            nextPauseNanos = context.clock().nanos();
        }
    }

    private static void warnOnce(PartitionId partition, Move move, @Nullable String reason) {
        if (!move.warned) {
            move.warned = true;
            LOG.warn("The move of partition {} to {} is waiting: {}", partition, move.to.name(), reason);
        }
    }

    // ---- throttling -------------------------------------------------------------------------------------------------

    /** Unused quota accumulates for at most one second. */
    private void refillQuota(long nowNanos) {
        long rate = rate();
        double seconds = (nowNanos - refilledAtNanos) / (double) SECOND_NANOS;
        quotaBytes = (long) Math.min((double) rate, quotaBytes + seconds * rate);
        refilledAtNanos = nowNanos;
    }

    private long rate() {
        BrokerConfigsImage configs = context.image().get().brokerConfigs();
        return configs.byBroker().isEmpty()
                ? Long.MAX_VALUE
                : Math.max(
                        1,
                        Long.parseLong(configs.value(
                                context.brokerId(), BrokerConfigKey.REPLICA_ALTER_LOG_DIRS_IO_MAX_BYTES_PER_SECOND)));
    }
}
