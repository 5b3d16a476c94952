package io.flotilla.broker.coordinator.group.core;

import io.flotilla.broker.coordinator.group.core.request.NamedTopic;
import io.flotilla.broker.coordinator.group.core.request.OffsetCommit;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.wire.Ids;
import io.flotilla.proto.internal.v1.CopiedOffset;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * Stores the offsets that a mirror copies. A copy may always advance an offset. It moves one back, or deletes it, only
 * if that is a copy too, and has not changed since before the source was read. So neither a consumer that has moved to
 * this cluster nor a newer copy is rewound. Stateless.
 */
final class CopiedOffsets {
    private CopiedOffsets() {}

    /** Ignores topics that are no longer mirrored. Stores nothing if it returns an error. */
    static Optional<FlotillaError> store(
            String name, List<CopiedOffset> copies, GroupContext context, DecisionBuilder builder, long nowMs) {
        List<OffsetCommit.Entry> entries =
                copies.stream().map(CopiedOffsets::entry).toList();
        Optional<FlotillaError> error = entries.stream()
                .flatMap(entry -> CommittedOffsets.validate(entry, context).stream())
                .findFirst()
                .or(() -> CommittedOffsets.overQuota(name, entries, context));
        if (error.isPresent()) {
            return error;
        }
        Group group = context.groups().named(name);
        for (CopiedOffset copy : copies) {
            var partition = new PartitionId(Ids.topic(copy.getTopicId()), copy.getPartition());
            StoredOffset old = group == null ? null : group.offsets().get(partition);
            if (isMirrored(partition, context) && replaces(copy, old)) {
                StoredOffset next = old != null && copy.getOffset() < 0
                        ? new StoredOffset(old.offset(), old.leaderEpoch(), old.metadata(), nowMs, 0) // left to expire
                        : new StoredOffset(copy.getOffset(), OptionalInt.empty(), copy.getMetadata(), nowMs, 0, true);
                builder.add(new StateChange.Offset(name, partition, copy.getDelete() ? null : next));
            }
        }
        return Optional.empty();
    }

    /** The partitions whose offsets must not expire, even if the source is unreachable. */
    static PartitionSet mirrored(Group group, GroupContext context) {
        return PartitionSet.of(group.offsets().entrySet().stream()
                .filter(entry -> entry.getValue().copied() && isMirrored(entry.getKey(), context))
                .map(Map.Entry::getKey)
                .toList());
    }

    private static boolean replaces(CopiedOffset copy, @Nullable StoredOffset old) {
        return old == null
                ? copy.getOffset() >= 0
                : copy.getOffset() > old.offset() || (old.copied() && old.offset() == copy.getPreviousOffset());
    }

    private static boolean isMirrored(PartitionId partition, GroupContext context) {
        return context.topics()
                .withId(partition.topic())
                .filter(TopicImage::isMirrored)
                .isPresent();
    }

    private static OffsetCommit.Entry entry(CopiedOffset copy) {
        return new OffsetCommit.Entry(
                new NamedTopic("", Optional.of(Ids.topic(copy.getTopicId()))),
                copy.getPartition(),
                OptionalLong.of(copy.getOffset()),
                OptionalInt.empty(),
                copy.getMetadata());
    }
}
