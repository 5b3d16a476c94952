package io.flotilla.broker.remote.backup;

import com.google.protobuf.ByteString;
import io.flotilla.broker.remote.store.ObjectKeys;
import io.flotilla.broker.storage.PartitionLog;
import io.flotilla.broker.storage.segment.LogView;
import io.flotilla.broker.storage.truncation.EpochEnd;
import io.flotilla.model.id.PartitionId;
import io.flotilla.proto.internal.v1.Checkpoint;
import io.flotilla.proto.internal.v1.ObjectRange;
import io.flotilla.proto.internal.v1.SavedBatches;
import io.flotilla.proto.internal.v1.SavedLog;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks the saved copy in the bucket of each log that this broker leads, and brings it up to date in each checkpoint
 * round of one generation. The caller runs one step at a time.
 *
 * <p>A saved log may reference only the objects that the previous checkpoint references, and those that a later round
 * has written, because the sweep may have deleted any other. If a checkpoint completes without this broker's upload,
 * the broker therefore forgets its saved logs, and reads them from that checkpoint's indexes. It does the same for a
 * partition whose leadership it has gained.
 */
final class LogUploads {
    private static final Logger LOG = LoggerFactory.getLogger(LogUploads.class);

    /** A larger backlog is uploaded before the marks, in steps of this many packs, so that marks are short-lived. */
    private static final int BACKLOG_PACKS = 8;

    /** Other brokers may use an object too, so finding the sparse ones takes reading every index. */
    static final int CHECKPOINTS_PER_SURVEY = 32;

    private final Packs packs;
    private final ObjectKeys keys;
    private final Executor io;
    private final SavedLogs source;

    /** As their indexes list them: with pages. */
    private final Map<PartitionId, SavedLog> logs = new ConcurrentSkipListMap<>();

    private final Indexes indexes;
    private final Pages pages;
    private final Repacker repacker;
    private final Purge purge = new Purge(logs);
    private final DamagedObjects damaged;
    private volatile RoundParams round = new RoundParams(0, 0, Checkpoint.getDefaultInstance(), false, 0, 0);

    /** As of the last upload. */
    private volatile List<SavedLog> indexed = List.of();

    private boolean uploaded;
    private int checkpointsSinceSurvey;

    LogUploads(Packs packs, ObjectKeys keys, Executor io, LongAdder damagedObjects) {
        this.packs = packs;
        this.keys = keys;
        this.io = io;
        this.source = new SavedLogs(packs.store(), keys);
        this.damaged = new DamagedObjects(damagedObjects);
        this.indexes = new Indexes(packs, keys);
        this.pages = new Pages(packs, keys, logs, (range, damage) -> damaged.report(range.getName(), damage));
        this.repacker = new Repacker(pages, io);
    }

    ObjectKeys keys() {
        return keys;
    }

    /** The number of the latest round. Any thread. */
    long round() {
        return round.number();
    }

    DamagedObjects damaged() {
        return damaged;
    }

    /** Visits what the last upload named, and the metadata. Any thread, at any time. */
    CompletableFuture<?> forEachRange(SavedLogs.RangeVisitor visitor) {
        indexesAndMetadata().forEach(range -> visitor.accept(range, null));
        return source.forEachRange(indexed, visitor, pages.onDamaged());
    }

    private List<ObjectRange> indexesAndMetadata() {
        Checkpoint previous = round.previous();
        return Stream.concat(
                        indexes.ranges().stream(),
                        previous.hasMetadata() ? Stream.of(previous.getMetadata()) : Stream.empty())
                .toList();
    }

    CompletableFuture<?> begin(RoundParams next, Set<PartitionId> led) {
        if (!next.previous().equals(round.previous())) {
            checkpointsSinceSurvey++;
            if (!uploaded || next.previous().getNumber() != round.number()) {
                logs.clear();
                indexes.clear();
                repacker.clear();
            }
        }
        round = next;
        uploaded = false;
        return adopt(led)
                .thenComposeAsync(done -> surveyIfDue(), io)
                .thenCompose(done -> repacker.copy(next.number()))
                .thenComposeAsync(done -> damaged.update(pages, indexesAndMetadata()), io)
                .thenRun(() ->
                        purge.select(repacker.isDone() ? (long) Repacker.PACKS_PER_ROUND * packs.packBytes() : 0));
    }

    /** Forgets the other partitions, and looks up the new ones in the previous checkpoint. */
    private CompletableFuture<Void> adopt(Set<PartitionId> led) {
        logs.keySet().retainAll(led);
        Map<PartitionId, SavedLog> found = new HashMap<>();
        led.stream().filter(id -> !logs.containsKey(id)).forEach(id -> found.put(id, empty(id)));
        if (found.isEmpty()) {
            return CompletableFuture.completedFuture(null);
        }
        found.keySet().forEach(purge::forget);
        Map<String, String> names = new HashMap<>();
        return source.forEachIndexed(
                        round.previous(),
                        log -> found.computeIfPresent(SavedLogs.id(log), (id, none) -> sharingNames(log, names)),
                        (range, damage) -> LOG.warn(
                                "Cannot continue from checkpoint {}; some logs may be uploaded again: {}",
                                round.previous().getNumber(),
                                damage.getMessage()))
                .thenRun(() -> logs.putAll(found));
    }

    /** A parsed range has its own copy of the object's name, which would double its size on the heap. */
    private static SavedLog sharingNames(SavedLog log, Map<String, String> names) {
        SavedLog.Builder result = log.toBuilder().clearBatches();
        for (SavedBatches batches : log.getBatchesList()) {
            String name = names.computeIfAbsent(batches.getRange().getName(), first -> first);
            result.addBatches(
                    batches.toBuilder().setRange(batches.getRange().toBuilder().setName(name)));
        }
        return result.build();
    }

    private static SavedLog empty(PartitionId id) {
        return SavedLog.newBuilder()
                .setTopicId(ByteString.copyFrom(id.topic().bytes()))
                .setPartition(id.partition())
                .setLastEpoch(EpochEnd.NO_EPOCH)
                .build();
    }

    boolean isStale(PartitionId id) {
        return logs.getOrDefault(id, SavedLog.getDefaultInstance()).hasStaleSinceMs();
    }

    private SavedLog asStale(PartitionId id, SavedLog log) {
        return log.hasStaleSinceMs()
                ? log
                : log.toBuilder()
                        .setStaleSinceMs(
                                log.equals(empty(id)) ? 0 : round.previous().getTimeMs())
                        .build();
    }

    private CompletableFuture<?> surveyIfDue() {
        List<SavedLog> due = purge.due(round);
        if (!repacker.isDone() || (due.isEmpty() && checkpointsSinceSurvey < CHECKPOINTS_PER_SURVEY)) {
            return CompletableFuture.completedFuture(true);
        }
        return repacker.survey(round, due, indexes.ranges()).thenRun(() -> {
            purge.start(round, due);
            checkpointsSinceSurvey = 0;
        });
    }

    /** Marks these offsets, unless they are saved already. On the log's loop, between two steps. Does no I/O. */
    Optional<LogMark> mark(
            PartitionId id,
            PartitionLog log,
            long start,
            long end,
            boolean excluded,
            Supplier<@Nullable ByteBuffer> producers) {
        LogView view = log.view();
        SavedLog saved = logs.get(id);
        boolean compacted = log.compaction().isEnabled() || log.compaction().cleanedOffset() > start;
        if (saved != null
                && !saved.hasStaleSinceMs()
                && saved.getExcluded() == excluded
                && saved.getProducersOffset() == start
                && saved.getEndOffset() == end
                && saved.getLastEpoch() == LogMark.epochBefore(view, log.epochs(), end)
                && !LogPlan.isOversized(saved.getBatchesList(), view)
                && !needsUpload(id, saved, compacted)) {
            return Optional.empty();
        }
        var mark = new LogMark(
                id,
                view,
                start,
                end,
                log.epochs().copy(),
                compacted,
                log.compaction().tombstonesFrom(),
                excluded,
                start == 0 ? null : producers.get());
        view.retain();
        return Optional.of(mark);
    }

    /** Whether a log that has not changed is damaged, or may have something to purge. */
    private boolean needsUpload(PartitionId id, SavedLog saved, boolean compacted) {
        Set<String> names = damaged.names();
        return (purge.scope(id) != null
                        && (compacted
                                || saved.getCleanedOffset() > saved.getStartOffset()
                                || LogPlan.beginsBelow(saved.getBatchesList(), saved.getStartOffset())))
                || (!names.isEmpty()
                        && SavedLogs.ranges(saved).stream().anyMatch(range -> names.contains(range.getName())));
    }

    /** Uploads a part of the backlog if that is large, and returns whether it was. Releases the marks. */
    CompletableFuture<Boolean> uploadBacklog(List<LogMark> marks) {
        long bytesMax = (long) BACKLOG_PACKS * packs.packBytes();
        List<LogPlan> plans = new ArrayList<>();
        return CompletableFuture.supplyAsync(() -> plan(marks, id -> null, bytesMax, plans), io)
                .thenCompose(large -> write(large ? plans : List.of()).thenApply(done -> large))
                .whenComplete((large, failure) -> release(marks, plans));
    }

    /** Uploads up to the marks, releases them, and writes the indexes of all these partitions. */
    CompletableFuture<SaveRound.Saved> upload(Set<PartitionId> led, Set<PartitionId> stale, List<LogMark> marks) {
        // Back to the previous checkpoint, because a backlog that was uploaded since has no producer snapshot.
        stale.stream().filter(id -> !isStale(id)).forEach(logs::remove);
        List<LogPlan> plans = new ArrayList<>();
        Predicate<String> leaving =
                name -> repacker.isLeaving(name) || damaged.names().contains(name);
        return adopt(led)
                .thenComposeAsync(
                        done -> {
                            stale.forEach(id -> logs.computeIfPresent(id, this::asStale));
                            plan(marks, purge::scope, Long.MAX_VALUE, plans);
                            plans.forEach(plan -> plan.planProducers(damaged.names()));
                            return write(plans);
                        },
                        io)
                .whenComplete((done, failure) -> release(marks, plans))
                .thenRunAsync(purge::complete, io)
                .thenCompose(done -> pages.write(round, leaving))
                .thenComposeAsync(done -> indexes.write(round, logs, leaving), io)
                .thenApply(done -> onUploaded());
    }

    private boolean plan(
            List<LogMark> marks,
            Function<PartitionId, Purge.@Nullable Scope> purged,
            long bytesMax,
            List<LogPlan> plans) {
        long bytes = 0;
        for (var rest = marks.iterator(); rest.hasNext() && bytes < bytesMax; ) {
            LogMark mark = rest.next();
            SavedLog saved = Objects.requireNonNull(logs.get(mark.id()));
            if (round.incremental() && saved.getBatchesCount() == 0 && !saved.hasProducers()) {
                saved = saved.toBuilder().setPurgedMs(round.nowMs()).build();
            }
            var plan = new LogPlan(mark, saved, packs.rangeBytes());
            plans.add(plan);
            plan.planBatches(damaged.names(), purged.apply(mark.id()), bytesMax);
            bytes += plan.sizeBytes();
        }
        return bytes >= bytesMax;
    }

    /** The producer snapshots are adjacent, because a restore reads them before any batch. */
    private CompletableFuture<?> write(List<LogPlan> plans) {
        var parts = Stream.concat(
                plans.stream().flatMap(LogPlan::batches), plans.stream().flatMap(LogPlan::producers));
        return packs.write(keys, round.number(), parts.toList())
                .whenComplete((done, failure) ->
                        plans.forEach(plan -> plan.result().ifPresent(log -> logs.put(SavedLogs.id(log), log))));
    }

    private static void release(List<LogMark> marks, List<LogPlan> plans) {
        plans.forEach(LogPlan::close);
        marks.forEach(LogMark::release);
    }

    private SaveRound.Saved onUploaded() {
        if (repacker.isDone()) {
            repacker.clear();
        }
        uploaded = true;
        indexed = List.copyOf(logs.values());
        return new SaveRound.Saved(
                indexes.ranges(),
                indexed.size(),
                logs.keySet().stream().filter(this::isStale).toList(),
                indexed.stream().mapToLong(SavedLogs::sizeBytes).sum(),
                damaged.names().contains(round.previous().getMetadata().getName()));
    }
}
