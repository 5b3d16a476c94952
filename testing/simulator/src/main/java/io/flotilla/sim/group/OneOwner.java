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
    public void committed(GroupHistory history, GroupRecord record) {
        if (record instanceof GroupRecord.Member member && !member.removed()) {
            for (PartitionId partition : member.held()) {
                TreeSet<String> others = history.othersWith(partition, member.id());
                check(
                        others.isEmpty(),
                        "%s of %s is given %s, which %s has",
                        member.id(),
                        history.group(),
                        partition,
                        others);
            }
        }
    }

    @Override
    public void begins(GroupHistory history, String member, PartitionId partition, Set<String> others, boolean steady) {
        TreeSet<String> unfenced = new TreeSet<>(others);
        unfenced.retainAll(history.members().keySet());
        check(
                unfenced.isEmpty() || !steady,
                "%s of %s starts to read %s, which %s has not revoked",
                member,
                history.group(),
                partition,
                unfenced);
    }
}
