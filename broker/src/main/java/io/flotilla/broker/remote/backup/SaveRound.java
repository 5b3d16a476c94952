package io.flotilla.broker.remote.backup;

import io.flotilla.broker.loop.ControlLoop;
import io.flotilla.broker.loop.Loop;
import io.flotilla.broker.peer.CompletableFutures;
import io.flotilla.broker.replication.partition.Partition;
import io.flotilla.broker.replication.partition.request.CommittedLog;
import io.flotilla.broker.replication.partition.request.TieredLog;
import io.flotilla.broker.storage.PartitionLog;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.retry.Backoff;
import io.flotilla.proto.internal.v1.ObjectRange;
import io.flotilla.proto.internal.v1.ScrubPosition;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.Stream;

/**
 * One broker's part of a checkpoint. Call {@link #prepare}, {@link #park}, {@link #mark} once for each partition,
 * {@link #resume} and {@link #upload}, each after the one before has succeeded. A mark that needs no parking may follow
 * the resume. Thread-safe; no method blocks.
 */
public final class SaveRound {
    /** Bounds how long a round that gets no further request keeps deleted segments open. */
    private static final long MARK_LIFETIME_NANOS = 60_000_000_000L;

    /** Together, the retries of a mark take about half of the time for which a round may park transactions. */
    private static final Backoff.Limits RETRY_DELAYS = new Backoff.Limits(5, 20);

    private static final int RETRIES = 26;

    /** Partitions per task on a loop. A task for each would fill the queue, and clients would be rejected. */
    private static final int TASK_PARTITIONS = 256;

    /**
     * The indexes, and the number and size of the logs in them.
     *
     * @param metadataDamaged whether the checkpoint must not reuse the metadata object of the previous one
     */
    public record Saved(
            List<ObjectRange> indexes,
            int partitions,
            List<PartitionId> stale,
            long logBytes,
            boolean metadataDamaged) {}

    private final LogSaver saver;
    private final LogUploads uploads;
    private final BackupScrubber scrubber;
    private final ScrubPosition scrubbed;
    private final RoundParams params;
    private final CompletableFuture<Boolean> resumed = new CompletableFuture<>();
    private final Map<PartitionId, Long> manifestEnds = new ConcurrentHashMap<>();
    private final Queue<LogMark> marks = new ConcurrentLinkedQueue<>();
    private final Set<PartitionId> marked = ConcurrentHashMap.newKeySet();
    private final Set<PartitionId> stale = ConcurrentHashMap.newKeySet();
    private final Map<PartitionId, Integer> ledAtStart;
    private volatile ControlLoop.Timer expiry = ControlLoop.Timer.NONE;
    private volatile Set<TopicId> excluded = Set.of();
    private volatile boolean abandoned;

    SaveRound(
            LogSaver saver,
            LogUploads uploads,
            BackupScrubber scrubber,
            RoundParams params,
            Map<PartitionId, Integer> epochs) {
        this.saver = saver;
        this.uploads = uploads;
        this.scrubber = scrubber;
        this.scrubbed = scrubber.position();
        this.params = params;
        this.ledAtStart = epochs;
    }

    /** Sets the topics with backup.enable=false, for the later steps. */
    public void exclude(Set<TopicId> topics) {
        excluded = topics;
    }

    public boolean isExcluded(PartitionId id) {
        return excluded.contains(id.topic());
    }

    /** This round replaces the damaged objects before this position. */
    public ScrubPosition scrubbed() {
        return scrubbed;
    }

    /** Uploads until the backlog is small. Later rounds keep its progress. */
    public CompletableFuture<?> prepare() {
        return saver.enqueue(() -> {
            checkActive();
            return uploads.begin(params, ledAtStart.keySet()).thenCompose(done -> uploadBacklog());
        });
    }

    private CompletableFuture<Boolean> uploadBacklog() {
        checkActive();
        return markOnLoops(ledAtStart.keySet(), ledAtStart, false)
                .thenAccept(saver.outages::update)
                .thenCompose(done -> uploads.uploadBacklog(takeMarks()))
                .thenCompose(more -> more ? uploadBacklog() : CompletableFuture.completedFuture(false));
    }

    /** Keeps the records that the coordinators' state, which is marked first, may still need. */
    public void park(Map<PartitionId, Integer> ledEpochs) {
        expiry = saver.ports.loop().after(MARK_LIFETIME_NANOS, this::abandon);
        for (PartitionId id : ledEpochs.keySet()) {
            saver.partitions.apply(id).ifPresent(partition -> {
                partition.log().parkRetention(resumed);
                long end = partition.publisher().tiered().endOffset();
                if (end > 0) {
                    manifestEnds.put(id, end);
                }
            });
        }
    }

    /**
     * Marks the high watermarks, which include every record that was committed up to their leader epochs. Unlike an
     * end-offset query (R15) it asks no follower, so the caller must confirm afterwards that the epochs are current.
     */
    public CompletableFuture<?> mark(Map<PartitionId, Integer> epochs) {
        return markAll(epochs.keySet(), epochs, false, new Backoff(RETRY_DELAYS))
                .thenRun(() -> marked.addAll(epochs.keySet()));
    }

    /** As {@link #mark}, but a partition that {@link #mayBeStale} and is not ready keeps its last saved log. */
    public CompletableFuture<?> markOrCarryForward(Map<PartitionId, Integer> epochs) {
        return markAll(epochs.keySet(), epochs, true, new Backoff(RETRY_DELAYS))
                .thenRun(() -> marked.addAll(epochs.keySet()));
    }

    /** Whether checkpoints no longer wait for the partition. Valid after {@link #prepare}. */
    public boolean mayBeStale(PartitionId id) {
        return saver.outages.isLong(id) || uploads.isStale(id);
    }

    private CompletableFuture<Boolean> markAll(
            Collection<PartitionId> ids, Map<PartitionId, Integer> epochs, boolean carryForward, Backoff backoff) {
        return markOnLoops(ids, epochs, true).thenCompose(skipped -> {
            checkActive();
            if (carryForward) {
                skipped.stream().filter(this::mayBeStale).forEach(stale::add);
                skipped.removeIf(stale::contains);
            }
            if (skipped.isEmpty()) {
                return CompletableFuture.completedFuture(true);
            } else if (backoff.failures() == RETRIES) {
                throw new FlotillaException(FlotillaError.notApplied(
                        ErrorCode.OFFSET_NOT_AVAILABLE,
                        "the high watermark of partition " + skipped.element() + " is not known in leader epoch "
                                + epochs.get(skipped.element())));
            }
            var delay = new CompletableFuture<Boolean>();
            saver.ports.loop().after(backoff.nextNanos(), () -> delay.complete(true));
            return delay.thenCompose(done -> markAll(skipped, epochs, carryForward, backoff));
        });
    }

    /** Returns the partitions that were not ready. */
    private CompletableFuture<Queue<PartitionId>> markOnLoops(
            Collection<PartitionId> ids, Map<PartitionId, Integer> epochs, boolean parked) {
        Queue<PartitionId> skipped = new ConcurrentLinkedQueue<>();
        Map<Loop, List<Partition>> byLoop = new LinkedHashMap<>();
        for (PartitionId id : ids) {
            saver.partitions
                    .apply(id)
                    .ifPresentOrElse(
                            partition -> byLoop.computeIfAbsent(partition.loop(), loop -> new ArrayList<>())
                                    .add(partition),
                            () -> skipped.add(id));
        }
        List<CompletableFuture<Void>> tasks = new ArrayList<>();
        byLoop.forEach((loop, partitions) -> {
            for (List<Partition> some : Packs.split(partitions, partition -> 1, TASK_PARTITIONS)) {
                Runnable task = () -> some.stream()
                        .filter(each -> !tryMark(each, Objects.requireNonNull(epochs.get(each.id())), parked))
                        .forEach(each -> skipped.add(each.id()));
                tasks.add(CompletableFuture.runAsync(task, loop::execute));
            }
        });
        return CompletableFutures.allAsList(tasks).thenApply(done -> skipped).whenComplete((done, failure) -> {
            if (abandoned || failure != null) {
                abandon();
            }
        });
    }

    private boolean tryMark(Partition partition, int epoch, boolean parked) {
        PartitionId id = partition.id();
        CommittedLog committed = partition.publisher().current();
        PartitionLog log = partition.log();
        if (committed == null || committed.leaderEpoch() != epoch || log.corruption() != null) {
            return false;
        }
        long end = Math.max(committed.highWatermark(), log.logStart());
        if (end < log.logEnd() && log.epochs().epochAt(end) < epoch) {
            return false; // an earlier leader may have committed more
        }
        TieredLog tiered = partition.publisher().tiered();
        if (!parked && tiered.isLoading()) {
            return false;
        }
        long manifestEnd = Math.min(tiered.endOffset(), parked ? manifestEnds.getOrDefault(id, 0L) : end);
        // A tiered log must continue its manifest, even without records.
        long start = isExcluded(id) && !tiered.isTiered() ? end : Math.max(log.logStart(), Math.min(manifestEnd, end));
        uploads.mark(
                        id,
                        log,
                        start,
                        end,
                        isExcluded(id),
                        () -> parked ? log.producers().encodeBelow(start, saver.clock.expiryMs()) : null)
                .ifPresent(marks::add);
        saver.outages.end(id);
        return true;
    }

    /** Ends the {@link #park}. */
    public void resume() {
        resumed.complete(true);
    }

    /** Once begun, it finishes even if the round is abandoned, so that the next has less to upload. */
    public CompletableFuture<Saved> upload() {
        expiry.cancel();
        return saver.enqueue(() -> uploads.upload(marked, stale, takeMarks())).thenApply(saved -> {
            scrubber.start();
            return saved;
        });
    }

    /** Idempotent. */
    public void abandon() {
        expiry.cancel();
        synchronized (this) {
            abandoned = true;
        }
        resume();
        if (!marks.isEmpty()) { // closing a deleted segment can take long
            saver.ports.io().execute(() -> pollMarks().forEach(LogMark::release));
        }
    }

    private synchronized List<LogMark> takeMarks() {
        checkActive();
        return pollMarks();
    }

    private List<LogMark> pollMarks() {
        return Stream.generate(marks::poll)
                .takeWhile(Objects::nonNull)
                .sorted(Comparator.comparing(LogMark::id))
                .toList();
    }

    private void checkActive() {
        if (abandoned) {
            throw new CancellationException("checkpoint " + params.number() + " was abandoned");
        }
    }
}
