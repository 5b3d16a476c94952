package io.flotilla.sim.group;

/** A group's epoch and each member's epoch never decrease, and no member's epoch exceeds its group's. */
final class GroupEpochs implements GroupPredicate {
    @Override
    public void committed(GroupPage page, GroupLine line) {
        if (line instanceof GroupLine.Header header && !header.removed()) {
            check(
                    header.epoch() >= page.epoch() && header.assignmentEpoch() <= header.epoch(),
                    "%s follows epoch %d",
                    header,
                    page.epoch());
        } else if (line instanceof GroupLine.Member member && !member.removed()) {
            GroupLine.Member before = page.members().get(member.id());
            check(
                    (before == null || member.epoch() >= before.epoch()) && member.epoch() <= page.epoch(),
                    "%s follows %s, in epoch %d of the group",
                    member,
                    before,
                    page.epoch());
        }
    }
}
