package io.flotilla.broker.coordinator.group.core;

import io.flotilla.model.id.PartitionId;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Deletes offsets older than the retention period from groups that have been empty for at least as long (KIP-211), and
 * then groups without offsets. Scans all groups once per check interval; a scan may span several ticks. One thread.
 */
final class OffsetExpiry {
    /** How often one offset is rewritten per retention period at most, however often clients renew it. */
    private static final int RENEWALS_PER_RETENTION_MAX = 10;

    private long nextNanos = Session.NEVER;
    /** The last group checked by the scan in progress; null between scans. */
    private @Nullable String lastScanned;

    /** Schedules the next scan, one check interval from now. */
    void start(GroupSettings settings, long nowNanos) {
        nextNanos = nowNanos + TimeUnit.MILLISECONDS.toNanos(settings.offsetsRetentionCheckIntervalMs());
    }

    long nextNanos() {
        return nextNanos;
    }

    void run(GroupContext context, DecisionBuilder builder, EventTime now) {
        if (now.nanos() < nextNanos) {
            return;
        }
        for (Group group : List.copyOf(context.groups().after(lastScanned))) {
            if (builder.size() >= GroupSettings.RECORDS_PER_TICK_MAX) {
                return;
            }
            renew(group, CopiedOffsets.mirrored(group, context), context.settings(), builder, now);
            if (!group.isActive() && group.pending().isEmpty()) {
                expire(group, context.settings().offsetsRetentionMs(), now, builder);
            }
            lastScanned = group.name();
        }
        lastScanned = null;
        start(context.settings(), now.nanos());
    }

    /** Sets the offsets' commit time to now, except where it is less than a tenth of the retention period ago. */
    static void renew(
            Group group, PartitionSet partitions, GroupSettings settings, DecisionBuilder builder, EventTime now) {
        long dueMs = now.wallMs() - settings.offsetsRetentionMs() / RENEWALS_PER_RETENTION_MAX;
        for (PartitionId partition : partitions.all()) {
            StoredOffset old = group.offsets().get(partition);
            if (old != null && old.commitTimeMs() <= dueMs && builder.size() < GroupSettings.OFFSETS_PER_CALL_MAX) {
                StoredOffset renewed = new StoredOffset(
                        old.offset(), old.leaderEpoch(), old.metadata(), now.wallMs(), old.retentionMs(), old.copied());
                builder.add(new StateChange.Offset(group.name(), partition, renewed));
            }
        }
    }

    /**
     * Deletes the offsets that are {@code retentionMs} old, if the group has been empty for as long. As in Kafka, a
     * group without offsets does not wait for that. An offset with a longer retention of its own stays longer.
     */
    private static void expire(Group group, long retentionMs, EventTime now, DecisionBuilder builder) {
        long untilMs = now.expiryMs() - retentionMs;
        if (!group.offsets().isEmpty() && group.emptySinceMs() > untilMs) {
            return;
        }
        List<PartitionId> expired = new ArrayList<>();
        group.offsets().forEach((partition, offset) -> {
            long extensionMs = offset.retentionMs() - retentionMs;
            if (offset.commitTimeMs() <= untilMs && untilMs - offset.commitTimeMs() >= extensionMs) {
                expired.add(partition);
            }
        });
        boolean allExpired = expired.size() == group.offsets().size();
        expired.forEach(partition -> builder.add(new StateChange.Offset(group.name(), partition, null)));
        if (allExpired) {
            group.tombstones().forEach(builder::add);
        }
    }
}
