package io.flotilla.sim.group;

import io.flotilla.model.id.PartitionId;
import java.util.Set;
import java.util.TreeSet;

/**
 * A partition has at most one owner. The committed records never assign it to two members, and no member starts to read
 * it while another current member still does. A removed client cannot be stopped, and is ignored, but a broker sends no
 * record for a removed member.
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

    @Override
    public void sent(GroupHistory history, ConsumeStream stream, PartitionId partition, long sentNanos) {
        long removedNanos = history.removedNanos(stream.clientId);
        check(
                sentNanos <= removedNanos,
                "the gateway of %s sent a record of %s, %d ns after its member was removed from %s",
                stream.clientId,
                partition,
                sentNanos - removedNanos,
                history.group());
    }
}
