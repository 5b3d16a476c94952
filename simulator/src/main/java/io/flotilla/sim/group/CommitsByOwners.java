package io.flotilla.sim.group;

/**
 * A member's commit is accepted only while it is in the group and no other member owns the partition. The coordinator
 * itself writes only a first offset of 0, or an unchanged offset of a group without members.
 */
final class CommitsByOwners implements GroupPredicate {
    @Override
    public void committed(GroupPage page, GroupLine line) {
        if (line instanceof GroupLine.Offset commit && !commit.removed() && !isCoordinatorWrite(page, commit)) {
            check(
                    page.members().containsKey(commit.author()),
                    "%s is committed by %s, which is no member of %s: %s",
                    commit,
                    commit.author(),
                    page.group(),
                    page.members().keySet());
            check(
                    page.othersWith(commit.partition(), commit.author()).isEmpty(),
                    "%s is committed by %s, and %s has the partition",
                    commit,
                    commit.author(),
                    page.othersWith(commit.partition(), commit.author()));
        }
    }

    private static boolean isCoordinatorWrite(GroupPage page, GroupLine.Offset commit) {
        long before = page.offset(commit.partition());
        return before == GroupPage.NONE
                ? commit.offset() == 0 && commit.author().isEmpty()
                : commit.offset() == before && page.members().isEmpty();
    }
}
