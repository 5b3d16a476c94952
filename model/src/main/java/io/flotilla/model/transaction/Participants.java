package io.flotilla.model.transaction;

import io.flotilla.model.id.PartitionId;
import java.util.Collection;
import org.pcollections.PSet;
import org.pcollections.TreePSet;

/** The partitions and groups that a transaction writes to. The sets are immutable. */
public record Participants(PSet<PartitionId> partitions, PSet<String> groups) {
    public static final Participants NONE = new Participants(TreePSet.empty(), TreePSet.empty());

    public static Participants ofPartitions(Collection<PartitionId> partitions) {
        return new Participants(TreePSet.from(partitions), TreePSet.empty());
    }

    public static Participants ofGroup(String group) {
        return new Participants(TreePSet.empty(), TreePSet.singleton(group));
    }

    public Participants plus(Participants more) {
        return new Participants(partitions.plusAll(more.partitions), groups.plusAll(more.groups));
    }

    public boolean containsAll(Participants others) {
        return partitions.containsAll(others.partitions) && groups.containsAll(others.groups);
    }

    public int size() {
        return partitions.size() + groups.size();
    }

    public boolean isEmpty() {
        return size() == 0;
    }
}
