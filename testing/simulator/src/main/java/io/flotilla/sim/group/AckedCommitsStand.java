package io.flotilla.sim.group;

import io.flotilla.model.id.PartitionId;
import java.util.ArrayList;
import java.util.List;

/** Every acknowledged offset commit is in the committed log. */
final class AckedCommitsStand implements GroupPredicate {
    /** Commits acknowledged around a leader change, which the checker may not have seen in the log yet. */
    private final List<Pending> pending = new ArrayList<>();

    private record Pending(String group, PartitionId partition, long offset, String author) {}

    @Override
    public void acknowledged(GroupHistory history, PartitionId partition, GroupHistory.Commit commit, boolean steady) {
        boolean found = history.commits(partition).stream()
                .anyMatch(earlier ->
                        earlier.offset() == commit.offset() && earlier.author().equals(commit.author()));
        check(
                found || !steady,
                "the commit %s of %s by %s of %s was acknowledged and is not committed",
                commit.offset(),
                partition,
                commit.author(),
                history.group());
        if (!found) {
            pending.add(new Pending(history.group(), partition, commit.offset(), commit.author()));
        }
    }

    @Override
    public void committed(GroupHistory history, GroupRecord record) {
        if (record instanceof GroupRecord.Offset commit && !pending.isEmpty()) {
            pending.remove(new Pending(history.group(), commit.partition(), commit.offset(), commit.author()));
        }
    }

    @Override
    public void healed(GroupHistory history) {
        pending.stream()
                .filter(one -> one.group().equals(history.group()))
                .findFirst()
                .ifPresent(lost -> check(false, "%s was acknowledged and never committed", lost));
    }
}
