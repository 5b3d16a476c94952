package io.flotilla.sim.group;

import io.flotilla.model.id.TopicId;
import java.util.function.Predicate;

/** While a group has members, neither the group nor its offsets are deleted, except the offsets of deleted topics. */
final class LiveOffsetsKept implements GroupPredicate {
    private final Predicate<TopicId> topics;

    /** @param topics whether a topic exists */
    LiveOffsetsKept(Predicate<TopicId> topics) {
        this.topics = topics;
    }

    @Override
    public void committed(GroupHistory history, GroupRecord record) {
        if (record.removed()
                && !(record instanceof GroupRecord.Member)
                && !history.members().isEmpty()) {
            boolean deleted = record instanceof GroupRecord.Offset offset
                    && !topics.test(offset.partition().topic());
            check(deleted, "%s, and the group has %s", record, history.members().keySet());
        }
    }
}
