package io.flotilla.sim.group;

/**
 * A member's commit is accepted only while it is in the group and no other member owns the partition. The coordinator
 * itself may only initialize an offset to 0, or rewrite an unchanged offset of an empty group.
 */
final class CommitsByOwners implements GroupPredicate {
    @Override
    public void committed(GroupHistory history, GroupRecord record) {
        if (record instanceof GroupRecord.Offset commit && !commit.removed() && !isCoordinatorWrite(history, commit)) {
            check(
                    history.members().containsKey(commit.author()),
                    "%s is committed by %s, which is not a member of %s: %s",
                    commit,
                    commit.author(),
                    history.group(),
                    history.members().keySet());
            check(
                    history.othersWith(commit.partition(), commit.author()).isEmpty(),
                    "%s is committed by %s, and %s has the partition",
                    commit,
                    commit.author(),
                    history.othersWith(commit.partition(), commit.author()));
        }
    }

    private static boolean isCoordinatorWrite(GroupHistory history, GroupRecord.Offset commit) {
        long before = history.offset(commit.partition());
        return before == GroupHistory.NONE
                ? commit.offset() == 0 && commit.author().isEmpty()
                : commit.offset() == before && history.members().isEmpty();
    }
}
