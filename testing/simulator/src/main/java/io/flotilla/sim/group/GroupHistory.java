package io.flotilla.sim.group;

import io.flotilla.model.id.PartitionId;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;

/** One group's committed members and the history of its offsets. Invariants only read it. Not thread-safe. */
final class GroupHistory {
    /** Stands for no committed offset. */
    static final long NONE = -1;

    private final String group;
    private final TreeMap<String, GroupRecord.Member> members = new TreeMap<>();
    private final Map<PartitionId, List<Commit>> offsets = new TreeMap<>();
    private final Map<String, Long> removedNanos = new TreeMap<>();
    private int epoch;

    /**
     * A partition's committed offset, in effect from {@code sinceNanos} until the next commit.
     *
     * @param offset {@link #NONE} after a tombstone
     * @param author the committing member, or empty
     */
    record Commit(long offset, String author, long sinceNanos) {}

    GroupHistory(String group) {
        this.group = group;
    }

    String group() {
        return group;
    }

    int epoch() {
        return epoch;
    }

    Map<String, GroupRecord.Member> members() {
        return Collections.unmodifiableMap(members);
    }

    /** Members that hold the partition, other than this one. */
    TreeSet<String> othersWith(PartitionId partition, String member) {
        TreeSet<String> others = new TreeSet<>();
        members.forEach((id, record) -> {
            if (!id.equals(member) && record.held().contains(partition)) {
                others.add(id);
            }
        });
        return others;
    }

    /** When a member with this client id was first removed; Long.MAX_VALUE if none was. */
    long removedNanos(String clientId) {
        return removedNanos.getOrDefault(clientId, Long.MAX_VALUE);
    }

    /** Every commit of the partition, oldest first. */
    List<Commit> commits(PartitionId partition) {
        return Collections.unmodifiableList(offsets.getOrDefault(partition, List.of()));
    }

    /** The committed offset, or {@link #NONE}. */
    long offset(PartitionId partition) {
        List<Commit> all = commits(partition);
        return all.isEmpty() ? NONE : all.get(all.size() - 1).offset();
    }

    void apply(GroupRecord record, long nowNanos) {
        if (record instanceof GroupRecord.Header header) {
            epoch = header.epoch();
        } else if (record instanceof GroupRecord.Member member) {
            if (member.removed()) {
                GroupRecord.Member removed = members.remove(member.id());
                if (removed != null) {
                    removedNanos.putIfAbsent(removed.clientId(), nowNanos);
                }
            } else {
                members.put(member.id(), member);
            }
        } else if (record instanceof GroupRecord.Offset offset) {
            offsets.computeIfAbsent(offset.partition(), none -> new ArrayList<>())
                    .add(
                            offset.removed()
                                    ? new Commit(NONE, "", nowNanos)
                                    : new Commit(offset.offset(), offset.author(), nowNanos));
        }
    }
}
