package io.flotilla.broker.coordinator.share.core;

import io.flotilla.broker.coordinator.group.core.EventTime;
import io.flotilla.broker.coordinator.share.core.RemovalCounts.Kind;
import io.flotilla.model.image.ShareGroupConfig;
import io.flotilla.model.record.share.FailureReasons;
import io.flotilla.proto.internal.v1.DeadLetterCause;
import io.flotilla.proto.internal.v1.ShareState;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Dead-letters, drops or retries the records of a {@link SharePartition} that are rejected, are unreadable, or have
 * passed the delivery limit or the TTL. One thread.
 */
public final class RecordFailures {
    /** Beyond this many pending dead letters, further ones lose the consumer's reason. */
    static final int REASONS_MAX = 1_000;

    /** Keeps a consumer that rejects every dead letter of a queue from spinning. */
    private static final long REJECTED_WAIT_MS = 1_000;

    private final UnfinishedRecords records;
    private final PartitionProgress progress;
    private final Supplier<ShareGroupConfig> config;

    /** Applies while the group has no dead-letter topic. */
    private FailurePolicy policy;

    private @Nullable Drops drops;

    /** Failed records that were dropped, with the offset and cause of the last one. */
    public record Drops(long count, long offset, String cause) {}

    RecordFailures(
            UnfinishedRecords records,
            PartitionProgress progress,
            Supplier<ShareGroupConfig> config,
            FailurePolicy policy) {
        this.records = records;
        this.progress = progress;
        this.config = config;
        this.policy = policy;
    }

    public void setPolicy(FailurePolicy next) {
        policy = next;
    }

    boolean applies(FailurePolicy policy) {
        return this.policy == policy && config.get().deadLetterTopic().isEmpty();
    }

    /** Only a group without a filter that only Kafka's consumers use retries at once, and then drops the record. */
    private boolean followsKafka() {
        return !progress.keepsFailed() && config.get().filter().isEmpty();
    }

    /** The wait after so many failed deliveries. A queue's dead letters have none by default, for a redrive's sake. */
    long backoffMsAfter(int deliveries) {
        boolean waits = policy != FailurePolicy.RETRY && !followsKafka();
        return config.get().backoffMsAfter(deliveries, waits ? ShareGroupConfig.BACKOFF_MS_DEFAULT : 0);
    }

    void fail(ShareRecord record, DeadLetterCause cause, String reason, EventTime now) {
        progress.touchBelow(record.offset + 1);
        if (applies(FailurePolicy.DROP)
                && (cause != DeadLetterCause.DEAD_LETTER_CAUSE_DELIVERY_LIMIT || followsKafka())) {
            progress.remove(record, Kind.DROPPED);
            drops = new Drops(drops == null ? 1 : drops.count() + 1, record.offset, DeadLetter.describe(cause));
        } else if (applies(FailurePolicy.RETRY)) {
            records.move(record, Transition.RETRY_FAILED, now.wallMs() + REJECTED_WAIT_MS);
        } else {
            record.cause = cause;
            record.reason = records.deadLettering.size() < REASONS_MAX ? reason : "";
            records.move(record, Transition.DEAD_LETTER, 0);
        }
    }

    /** Adds a record that the group's filter cannot read. No policy drops it: it waits for a dead-letter topic. */
    void addUnreadable(ShareRecord record, String problem) {
        progress.touchBelow(record.offset + 1);
        record.cause = DeadLetterCause.DEAD_LETTER_CAUSE_REJECTED;
        record.reason = records.deadLettering.size() < REASONS_MAX ? FailureReasons.shorten(problem) : "";
        records.add(record, ShareState.SHARE_STATE_DEAD_LETTERING, 0);
        progress.onUnreadable(record.offset);
    }

    /** Retries a queue's dead letters that have failed, if their group no longer has a dead-letter topic. */
    public void cancelDeadLetters(EventTime now) {
        if (applies(FailurePolicy.RETRY)) {
            List.copyOf(records.deadLettering).forEach(record -> fail(record, record.cause, "", now));
        }
    }

    /** The pending dead letters that the group's filter could not read. */
    public NavigableSet<Long> unreadableOffsets() {
        return records.deadLettering.stream()
                .filter(ShareRecord::isUnreadable)
                .map(record -> record.offset)
                .collect(Collectors.toCollection(TreeSet::new));
    }

    /** Those since the last call; null if there are none. */
    public @Nullable Drops takeDrops() {
        Drops taken = drops;
        drops = null;
        return taken;
    }

    public boolean isDeadLettering(long offset) {
        ShareRecord record = records.byOffset.get(offset);
        return record != null && record.isDeadLettering();
    }

    public boolean hasDeadLetters() {
        return !records.deadLettering.isEmpty();
    }

    /** The oldest records to write to the dead-letter topic. They stay unfinished until {@link #finishDeadLetter}. */
    public List<DeadLetter> deadLetters(int max) {
        return records.deadLettering.stream().limit(max).map(DeadLetter::of).toList();
    }

    /** @param written false if the record is gone from the log */
    public void finishDeadLetter(long offset, boolean written) {
        ShareRecord record = records.byOffset.get(offset);
        if (record != null && record.isDeadLettering()) {
            progress.remove(record, written ? Kind.DEAD_LETTERED : Kind.LOST);
        }
    }

    long heapBytes() {
        return (long) Math.min(REASONS_MAX, records.deadLettering.size()) * ShareErrors.REASON_BYTES_MAX;
    }

    // ---- the TTL -------------------------------------------------------------------------------------------------

    boolean hasTtl() {
        return config.get().ttlMs() >= 0 && !applies(FailurePolicy.RETRY);
    }

    boolean isExpired(long sinceMs, EventTime now) {
        return now.expiryMs() > expiryMs(sinceMs);
    }

    private long expiryMs(long sinceMs) {
        return hasTtl() && sinceMs < Long.MAX_VALUE - config.get().ttlMs()
                ? sinceMs + config.get().ttlMs()
                : Long.MAX_VALUE;
    }

    private Stream<ShareRecord> expirable() {
        return hasTtl()
                ? records.byOffset.values().stream().filter(record -> !record.isDeadLettering())
                : Stream.empty();
    }

    /** No scanned record expires until after this time. Visits every resident record, as does {@link #expire}. */
    public long nextExpiryMs() {
        return expiryMs(LongStream.concat(
                        expirable().mapToLong(record -> record.sinceMs),
                        records.parked.byNumber.values().stream()
                                .mapToLong(page -> page.stored().getSinceMs()))
                .min()
                .orElse(Long.MAX_VALUE));
    }

    /** Fails the resident records that are past the TTL, unless they are locked. */
    public void expire(EventTime now) {
        expirable()
                .filter(record -> !record.isLocked() && isExpired(record.sinceMs, now))
                .toList()
                .forEach(record -> fail(record, DeadLetterCause.DEAD_LETTER_CAUSE_EXPIRED, "", now));
    }
}
