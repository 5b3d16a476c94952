package io.flotilla.broker.coordinator.group.core;

import io.flotilla.broker.coordinator.group.core.request.NamedTopic;
import io.flotilla.broker.coordinator.group.core.request.OffsetCommit;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.TopicImage;
import io.flotilla.proto.internal.v1.SavedOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;

/** Gives a group the offsets that a checkpoint has for a topic that is being restored. Stateless. */
final class RestoredOffsets {
    private RestoredOffsets() {}

    /**
     * Stores those that the group lacks, even if it has members: they wait for the topic's offsets to become stable.
     * Returns the partitions for which it keeps another offset.
     */
    static Decision<List<Integer>> store(
            String name, TopicId topic, List<SavedOffset> offsets, GroupContext context, long nowMs) {
        List<OffsetCommit.Entry> entries = offsets.stream()
                .map(saved -> new OffsetCommit.Entry(
                        new NamedTopic("", Optional.of(topic)),
                        saved.getPartition(),
                        OptionalLong.of(saved.getOffset()),
                        OptionalInt.empty(),
                        saved.getMetadata()))
                .toList();
        Optional<FlotillaError> error = TopicImage.checkRestoring(
                        topic, context.topics().withId(topic))
                .or(() -> entries.stream()
                        .flatMap(entry -> CommittedOffsets.validate(entry, context).stream())
                        .findFirst())
                .or(() -> CommittedOffsets.overQuota(name, entries, context));
        if (error.isPresent()) {
            return DecisionBuilder.reject(error.get());
        }
        var builder = new DecisionBuilder(context);
        Group group = context.groups().named(name);
        List<Integer> kept = new ArrayList<>();
        for (SavedOffset saved : offsets) {
            var partition = new PartitionId(topic, saved.getPartition());
            StoredOffset old = group == null ? null : group.offsets().get(partition);
            if (old == null) {
                var offset = new StoredOffset(saved.getOffset(), OptionalInt.empty(), saved.getMetadata(), nowMs, 0);
                builder.add(new StateChange.Offset(name, partition, offset));
            } else if (old.offset() != saved.getOffset()) {
                kept.add(saved.getPartition());
            }
        }
        return builder.build(kept);
    }
}
