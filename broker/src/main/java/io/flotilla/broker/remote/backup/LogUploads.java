package io.flotilla.broker.remote.backup;

import com.google.protobuf.ByteString;
import io.flotilla.broker.remote.store.ObjectKeys;
import io.flotilla.broker.remote.store.ObjectStoreException;
import io.flotilla.broker.storage.PartitionLog;
import io.flotilla.broker.storage.segment.LogView;
import io.flotilla.broker.storage.truncation.EpochEnd;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.proto.internal.v1.Checkpoint;
import io.flotilla.proto.internal.v1.CheckpointIndex;
import io.flotilla.proto.internal.v1.ObjectRange;
import io.flotilla.proto.internal.v1.SavedLog;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What this broker has saved of the logs that it leads, in one generation. It names only objects that the previous
 * checkpoint names, or that a later round wrote; any other may have been deleted. The caller runs one step at a time.
 */
final class LogUploads {
    private static final Logger LOG = LoggerFactory.getLogger(LogUploads.class);

    /** A larger backlog is uploaded before the marks, in steps of this many packs, so that marks are short-lived. */
    private static final int BACKLOG_PACKS = 8;

    /** Other brokers may use an object too, so finding the sparse ones takes reading every index. */
    static final int CHECKPOINTS_PER_SURVEY = 32;

    /** An index is written again only if one of its logs has changed. */
    private static final int INDEX_LOGS = 1_000;

    private final Packs packs;
    private final ObjectKeys keys;
    private final Executor io;
    private final Map<PartitionId, SavedLog> logs = new ConcurrentHashMap<>();
    private Map<List<SavedLog>, ObjectRange> indexes = Map.of();

    /** Objects of which the previous checkpoint uses less than half. */
    private volatile Set<String> sparse = Set.of();

    private Checkpoint previous = Checkpoint.getDefaultInstance();
    private long round;
    private boolean uploaded;
    private int checkpointsSinceSurvey;

    LogUploads(Packs packs, ObjectKeys keys, Executor io) {
        this.packs = packs;
        this.keys = keys;
        this.io = io;
    }

    ObjectKeys keys() {
        return keys;
    }

    /** @param last the default instance if there is no checkpoint yet */
    CompletableFuture<?> begin(long number, Checkpoint last, Set<PartitionId> led) {
        if (!last.equals(previous)) {
            checkpointsSinceSurvey++;
            if (!uploaded || last.getNumber() != round) {
                logs.clear();
                indexes = Map.of();
            }
        }
        previous = last;
        round = number;
        uploaded = false;
        return adopt(led)
                .thenCompose(done -> checkpointsSinceSurvey < CHECKPOINTS_PER_SURVEY
                        ? CompletableFuture.completedFuture(null)
                        : findSparse());
    }

    /** Forgets the other partitions, and looks up the new ones in the previous checkpoint. */
    private CompletableFuture<Void> adopt(Set<PartitionId> led) {
        logs.keySet().retainAll(led);
        if (logs.size() == led.size()) {
            return CompletableFuture.completedFuture(null);
        }
        Map<PartitionId, SavedLog> found = new HashMap<>();
        led.stream().filter(id -> !logs.containsKey(id)).forEach(id -> found.put(id, empty(id)));
        return readPrevious(log -> found.replace(SavedLogs.id(log), log)).thenRun(() -> logs.putAll(found));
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
                        .setStaleSinceMs(log.equals(empty(id)) ? 0 : previous.getTimeMs())
                        .build();
    }

    private CompletableFuture<Void> findSparse() {
        Map<String, Long> used = new HashMap<>();
        logs.values().forEach(log -> SavedLogs.ranges(log).forEach(range -> used.put(range.getName(), 0L)));
        return readPrevious(log -> SavedLogs.ranges(log)
                        .forEach(range ->
                                used.computeIfPresent(range.getName(), (name, bytes) -> bytes + range.getSizeBytes())))
                .thenRun(() -> {
                    used.entrySet()
                            .removeIf(each ->
                                    each.getValue() == 0 || each.getValue() >= Packs.objectBytes(each.getKey()) / 2);
                    sparse = used.keySet();
                    checkpointsSinceSurvey = 0;
                });
    }

    /** A lost index must not prevent all later checkpoints. */
    private CompletableFuture<?> readPrevious(Consumer<SavedLog> visitor) {
        return new SavedLogs(packs.store(), keys).forEach(previous, visitor).exceptionally(failure -> {
            if (!(StatusErrors.unwrap(failure) instanceof ObjectStoreException lost)
                    || lost.kind() == ObjectStoreException.Kind.UNAVAILABLE) {
                throw new CompletionException(StatusErrors.unwrap(failure));
            }
            LOG.warn(
                    "Cannot continue from checkpoint {}; some logs may be uploaded again: {}",
                    previous.getNumber(),
                    lost.getMessage());
            indexes = Map.of();
            return null;
        });
    }

    /** Marks these offsets, unless they are saved already. On the log's loop, between two steps. Does no I/O. */
    Optional<LogMark> mark(
            PartitionId id, PartitionLog log, long start, long end, Supplier<@Nullable ByteBuffer> producers) {
        LogView view = log.view();
        SavedLog saved = logs.get(id);
        if (saved != null
                && !saved.hasStaleSinceMs()
                && saved.getProducersOffset() == start
                && saved.getEndOffset() == end
                && saved.getLastEpoch() == LogMark.epochBefore(view, log.epochs(), end)
                && !LogPlan.isOversized(saved.getBatchesList(), view)
                && (sparse.isEmpty()
                        || SavedLogs.ranges(saved).stream().noneMatch(range -> sparse.contains(range.getName())))) {
            return Optional.empty();
        }
        boolean compacted = log.compaction().isEnabled() || log.compaction().cleanedOffset() > start;
        var mark =
                new LogMark(id, view, start, end, log.epochs().copy(), compacted, start == 0 ? null : producers.get());
        view.retain();
        return Optional.of(mark);
    }

    /** Uploads a part of the backlog if that is large, and returns whether it was. Releases the marks. */
    CompletableFuture<Boolean> uploadBacklog(List<LogMark> marks) {
        long bytesMax = (long) BACKLOG_PACKS * packs.packBytes();
        List<LogPlan> plans = new ArrayList<>();
        return CompletableFuture.supplyAsync(() -> plan(marks, bytesMax, plans), io)
                .thenCompose(large -> write(large ? plans : List.of()).thenApply(done -> large))
                .whenComplete((large, failure) -> release(marks, plans));
    }

    /** Uploads up to the marks, releases them, and writes the indexes of all these partitions. */
    CompletableFuture<SaveRound.Saved> upload(Set<PartitionId> led, Set<PartitionId> stale, List<LogMark> marks) {
        // Back to the previous checkpoint, because a backlog that was uploaded since has no producer snapshot.
        stale.stream().filter(id -> !isStale(id)).forEach(logs::remove);
        List<LogPlan> plans = new ArrayList<>();
        return adopt(led)
                .thenComposeAsync(
                        done -> {
                            stale.forEach(id -> logs.computeIfPresent(id, this::asStale));
                            plan(marks, Long.MAX_VALUE, plans);
                            plans.forEach(plan -> plan.planProducers(sparse));
                            return write(plans);
                        },
                        io)
                .whenComplete((done, failure) -> release(marks, plans))
                .thenComposeAsync(done -> writeIndexes(), io);
    }

    private boolean plan(List<LogMark> marks, long bytesMax, List<LogPlan> plans) {
        long bytes = 0;
        for (var rest = marks.iterator(); rest.hasNext() && bytes < bytesMax; ) {
            LogMark mark = rest.next();
            var plan = new LogPlan(mark, Objects.requireNonNull(logs.get(mark.id())), packs.packBytes() / 2);
            plans.add(plan);
            plan.planBatches(sparse, bytesMax);
            bytes += plan.sizeBytes();
        }
        return bytes >= bytesMax;
    }

    /** The producer snapshots are adjacent, because a restore reads them before any batch. */
    private CompletableFuture<?> write(List<LogPlan> plans) {
        var parts = Stream.concat(
                plans.stream().flatMap(LogPlan::batches), plans.stream().flatMap(LogPlan::producers));
        return packs.write(keys, round, parts.toList())
                .whenComplete((done, failure) ->
                        plans.forEach(plan -> plan.result().ifPresent(log -> logs.put(SavedLogs.id(log), log))));
    }

    private static void release(List<LogMark> marks, List<LogPlan> plans) {
        plans.forEach(LogPlan::close);
        marks.forEach(LogMark::release);
    }

    private CompletableFuture<SaveRound.Saved> writeIndexes() {
        List<SavedLog> all = List.copyOf(new TreeMap<>(logs).values());
        List<List<SavedLog>> groups = Packs.split(all, log -> 1, INDEX_LOGS);
        Map<List<SavedLog>, Packs.Part> changed = new LinkedHashMap<>();
        for (List<SavedLog> group : groups) {
            if (!indexes.containsKey(group)) {
                CheckpointIndex index =
                        CheckpointIndex.newBuilder().addAllLogs(group).build();
                changed.put(
                        group,
                        new Packs.Part()
                                .add(
                                        index.getSerializedSize(),
                                        () -> index.toByteString().newInput()));
            }
        }
        return packs.write(keys, round, List.copyOf(changed.values())).thenApply(done -> {
            Map<List<SavedLog>, ObjectRange> next = new LinkedHashMap<>();
            groups.forEach(group -> next.put(group, indexes.get(group)));
            changed.forEach((group, part) -> next.put(group, part.range()));
            indexes = next;
            sparse = Set.of();
            uploaded = true;
            return new SaveRound.Saved(
                    List.copyOf(next.values()),
                    all.size(),
                    (int) all.stream().filter(SavedLog::hasStaleSinceMs).count(),
                    all.stream().mapToLong(SavedLogs::sizeBytes).sum());
        });
    }
}
