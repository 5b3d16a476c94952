package io.flotilla.broker.storage.trash;

import io.flotilla.broker.storage.segment.BatchCursor;
import io.flotilla.broker.storage.segment.LogSegment;
import io.flotilla.broker.storage.segment.LogView;
import io.flotilla.model.id.PartitionId;
import io.flotilla.proto.internal.v1.StoredTrashTopic;
import io.flotilla.proto.v1.TrashCause;
import io.flotilla.proto.v1.TrashedAbort;
import io.flotilla.proto.v1.TrashedLog;
import io.flotilla.proto.v1.TrashedTopic;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.jspecify.annotations.Nullable;

/** Passes what one log removes to its directory's trash. Thread-safe; a method blocks only if it says so. */
public final class LogTrash {
    private final @Nullable Target target;
    private final String folder;
    private final Object swapLock;

    /** The advances of the log start that the trash has yet to keep, oldest first. */
    private final Queue<Removal> pending = new ConcurrentLinkedQueue<>();

    private volatile TrashMark mark = TrashMark.NONE;

    /** A log's trash, and its name there. */
    public record Target(Trash trash, PartitionId id) {}

    private record Removal(TrashedTopic topic, TrashCause cause, TrashedLog range) {}

    /** @param target null for a log outside a log directory */
    public LogTrash(@Nullable Target target, String folder, Object swapLock) {
        this.target = target;
        this.folder = folder;
        this.swapLock = swapLock;
    }

    private Optional<StoredTrashTopic> topic() {
        return target == null
                ? Optional.empty()
                : target.trash().topics().of(target.id().topic());
    }

    public TrashMark mark() {
        return mark;
    }

    public void count(DeletionCause cause, long records) {
        if (target != null) {
            target.trash().count(cause, records);
        }
    }

    /** A retention time and size; negative for no limit. */
    public record Limits(long retentionMs, long retentionBytes) {}

    /** The retention that decides what is ordinary expiry, if the topic's was tightened recently. */
    public Optional<Limits> earlierLimits() {
        Trash.Policy policy = target == null ? null : target.trash().policy();
        return policy == null
                ? Optional.empty()
                : topic().filter(topic -> topic.hasEarlier()
                                && policy.clock().expiryMs() - topic.getTightenedMs()
                                        < policy.retentionMs().applyAsLong(topic.getTopic()))
                        .map(StoredTrashTopic::getEarlier)
                        .map(earlier -> new Limits(earlier.getRetentionMs(), earlier.getRetentionBytes()));
    }

    /**
     * Call on the loop, before the log start advances to the mark's end. May load the index of a segment with aborts.
     *
     * @param stableOffset no transaction that began below it is open
     */
    public void beforeAdvance(LogView view, TrashMark next, long stableOffset) {
        topic().ifPresent(topic ->
                pending.add(new Removal(topic.getTopic(), next.cause(), range(view, next.end(), stableOffset))));
        mark = next;
    }

    private TrashedLog range(LogView view, long end, long stableOffset) {
        var range = TrashedLog.newBuilder()
                .setPartition(target == null ? 0 : target.id().partition())
                .setStartOffset(view.logStart())
                .setEndOffset(end)
                .setLogEndOffset(end)
                .setStableOffset(stableOffset);
        view.abortedIn(end - 1, end).forEach((producerId, firstOffset, markerOffset) -> {
            if (markerOffset >= end) {
                range.addAborts(
                        TrashedAbort.newBuilder().setProducerId(producerId).setFirstOffset(firstOffset));
            }
        });
        return range.build();
    }

    /**
     * The log start offset that may be checkpointed. Recovery deletes the segments below that, so it waits for the
     * trash.
     *
     * @param logStart read before this call
     */
    public long checkpointableStart(long logStart) {
        Removal next = pending.peek();
        return next == null ? logStart : Math.min(logStart, next.range().getStartOffset());
    }

    /** Keeps what the log start has passed. Blocks. */
    public synchronized void flush() {
        for (Removal next = pending.peek(); next != null; next = pending.peek()) {
            keep(next);
            pending.remove();
        }
    }

    private void keep(Removal removal) {
        if (target != null) {
            target.trash().keep(removal.topic(), removal.cause(), List.of(source(removal.range())));
        }
    }

    public Trash.Source source(TrashedLog range) {
        return new Trash.Source(folder, range, swapLock);
    }

    /**
     * Keeps the inputs of a compaction, if it is the first for records that were written before the topic was
     * compacted. Blocks.
     *
     * @param inputs retained, and below the last stable offset
     * @param cleanedTo negative if the log was never cleaned
     */
    public void beforeCompaction(LogView view, List<LogSegment> inputs, long cleanedTo) {
        StoredTrashTopic topic = topic().orElse(null);
        long end = inputs.isEmpty() ? 0 : inputs.get(inputs.size() - 1).nextOffset();
        if (topic == null || topic.getCompactedSinceMs() == 0 || end <= view.logStart()) {
            return;
        }
        if (cleanedTo < 0
                || inputs.stream()
                        .anyMatch(input ->
                                input.nextOffset() > cleanedTo && beginsBy(input, topic.getCompactedSinceMs()))) {
            keep(new Removal(topic.getTopic(), TrashCause.TRASH_CAUSE_COMPACTION_CHANGE, range(view, end, end)));
        }
    }

    private static boolean beginsBy(LogSegment segment, long timeMs) {
        var cursor = new BatchCursor(segment.file(), 0, segment.sizeBytes());
        return cursor.advance() && cursor.batch().appendTimeMs() <= timeMs;
    }
}
