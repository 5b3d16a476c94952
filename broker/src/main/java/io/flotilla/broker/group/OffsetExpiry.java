package io.flotilla.broker.group;

import io.flotilla.model.id.PartitionId;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Forgets offsets that were committed long ago, of groups that have had no member for as long; and such groups, once
 * they have no offsets. Looks at all groups once in an interval, in steps that end between groups. One thread.
 */
final class OffsetExpiry {
    /** Bounds the records that renewals write for one offset, however often clients ask. */
    private static final int RENEWALS_PER_RETENTION_MAX = 10;

    private long nextNanos = Session.NEVER;
    /** The last group that the round under way has looked at; null between rounds. */
    private @Nullable String lookedAt;

    /** Begins to count; the first round is an interval away. */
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
        for (Group group : List.copyOf(context.groups().after(lookedAt))) {
            if (builder.size() >= GroupSettings.RECORDS_PER_TICK_MAX) {
                return;
            }
            if (!group.isActive()) {
                expire(group, now.expiryMs() - context.settings().offsetsRetentionMs(), builder);
            }
            lookedAt = group.name();
        }
        lookedAt = null;
        start(context.settings(), now.nanos());
    }

    /** Rewrites offsets with the current time as their commit time, unless that is recent. */
    static void renew(
            Group group, PartitionSet partitions, GroupSettings settings, DecisionBuilder builder, EventTime now) {
        long dueMs = now.wallMs() - settings.offsetsRetentionMs() / RENEWALS_PER_RETENTION_MAX;
        for (PartitionId partition : partitions.all()) {
            StoredOffset old = group.offsets().get(partition);
            if (old != null && old.commitTimeMs() <= dueMs && builder.size() < GroupSettings.OFFSETS_PER_CALL_MAX) {
                StoredOffset renewed = new StoredOffset(old.offset(), old.leaderEpoch(), old.metadata(), now.wallMs());
                builder.add(new StateChange.Offset(group.name(), partition, renewed));
            }
        }
    }

    /** @param untilMs what was committed, and which groups were empty, at or before then is forgotten */
    private static void expire(Group group, long untilMs, DecisionBuilder builder) {
        if (group.emptySinceMs() > untilMs) {
            return;
        }
        List<PartitionId> expired = new ArrayList<>();
        group.offsets().forEach((partition, offset) -> {
            if (offset.commitTimeMs() <= untilMs) {
                expired.add(partition);
            }
        });
        boolean bare = expired.size() == group.offsets().size();
        expired.forEach(partition -> builder.add(new StateChange.Offset(group.name(), partition, null)));
        if (bare) {
            group.tombstones().forEach(builder::add);
        }
    }
}
