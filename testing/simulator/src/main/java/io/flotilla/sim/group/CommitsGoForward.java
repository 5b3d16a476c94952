package io.flotilla.sim.group;

import io.flotilla.model.id.PartitionId;
import java.util.function.Predicate;

/**
 * Members commit only their read position, so a committed offset never decreases. The exception is a late commit for a
 * revoked partition that has no other owner, which the coordinator accepts as given.
 */
final class CommitsGoForward implements GroupPredicate {
    private final Predicate<PartitionId> whole;

    /** @param whole the partitions that have lost no records, so that no consumer has to rewind */
    CommitsGoForward(Predicate<PartitionId> whole) {
        this.whole = whole;
    }

    @Override
    public void committed(GroupHistory history, GroupRecord record) {
        if (record instanceof GroupRecord.Offset commit
                && !commit.removed()
                && !commit.late()
                && whole.test(commit.partition())) {
            long before = history.offset(commit.partition());
            check(commit.offset() >= before, "%s is committed after offset %d", commit, before);
        }
    }
}
