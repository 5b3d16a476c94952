package io.flotilla.sim.group;

import io.flotilla.model.id.PartitionId;
import java.util.List;

/** An offset fetch returns the offset that was committed when it was sent, or one committed since. */
final class FetchedOffsetsCurrent implements GroupPredicate {
    @Override
    public void fetched(GroupHistory history, PartitionId partition, GroupHistory.Commit fetched, boolean steady) {
        List<GroupHistory.Commit> commits = history.commits(partition);
        int last = commits.size() - 1;
        while (last >= 0 && commits.get(last).sinceNanos() > fetched.sinceNanos()) {
            last--;
        }
        long then = last < 0 ? GroupHistory.NONE : commits.get(last).offset();
        boolean known = then == fetched.offset()
                || commits.subList(last + 1, commits.size()).stream()
                        .anyMatch(earlier -> earlier.offset() == fetched.offset());
        check(
                known || (!steady && fetched.offset() > then),
                "the offset fetch for %s of %s returned %d; %d was committed at the request, and later %s",
                partition,
                history.group(),
                fetched.offset(),
                then,
                commits.subList(last + 1, commits.size()));
    }
}
