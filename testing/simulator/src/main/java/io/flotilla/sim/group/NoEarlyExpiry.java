package io.flotilla.sim.group;

import io.flotilla.model.id.TopicId;
import java.util.function.Predicate;

/** If the cluster retains offsets for longer than a run, only those of deleted topics are removed. */
final class NoEarlyExpiry implements GroupPredicate {
    private final Predicate<TopicId> topics;

    /** @param topics whether a topic exists */
    NoEarlyExpiry(Predicate<TopicId> topics) {
        this.topics = topics;
    }

    @Override
    public void committed(GroupHistory history, GroupRecord record) {
        if (record instanceof GroupRecord.Offset offset && offset.removed()) {
            check(!topics.test(offset.partition().topic()), "%s, and its topic exists", offset);
        }
    }
}
