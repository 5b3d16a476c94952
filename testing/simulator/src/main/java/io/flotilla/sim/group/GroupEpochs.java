package io.flotilla.sim.group;

/** A group's epoch and each member's epoch never decrease, and no member's epoch exceeds its group's. */
final class GroupEpochs implements GroupPredicate {
    @Override
    public void committed(GroupHistory history, GroupRecord record) {
        if (record instanceof GroupRecord.Header header && !header.removed()) {
            check(
                    header.epoch() >= history.epoch() && header.assignmentEpoch() <= header.epoch(),
                    "%s follows epoch %d",
                    header,
                    history.epoch());
        } else if (record instanceof GroupRecord.Member member && !member.removed()) {
            GroupRecord.Member before = history.members().get(member.id());
            check(
                    (before == null || member.epoch() >= before.epoch()) && member.epoch() <= history.epoch(),
                    "%s follows %s, in epoch %d of the group",
                    member,
                    before,
                    history.epoch());
        }
    }
}
