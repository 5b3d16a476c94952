package io.flotilla.sim.group;

import io.flotilla.model.id.PartitionId;
import java.util.Set;
import java.util.TreeSet;

/**
 * A partition has at most one owner. The committed records never assign it to two members, and no member starts to read
 * it while another current member still does. Removed members are ignored.
 */
final class OneOwner implements GroupPredicate {
    @Override
    public void committed(GroupPage page, GroupLine line) {
        if (line instanceof GroupLine.Member member && !member.removed()) {
            for (PartitionId partition : member.held()) {
                TreeSet<String> others = page.othersWith(partition, member.id());
                check(
                        others.isEmpty(),
                        "%s of %s is given %s, which %s has",
                        member.id(),
                        page.group(),
                        partition,
                        others);
            }
        }
    }

    @Override
    public void begins(GroupPage page, String member, PartitionId partition, Set<String> others, boolean steady) {
        TreeSet<String> unfenced = new TreeSet<>(others);
        unfenced.retainAll(page.members().keySet());
        check(
                unfenced.isEmpty() || !steady,
                "%s of %s begins with %s, which %s has not given up",
                member,
                page.group(),
                partition,
                unfenced);
    }
}
