package io.flotilla.sim.invariant;

import io.flotilla.model.id.PartitionId;
import io.flotilla.sim.check.ClusterView;
import io.flotilla.sim.check.RunObserver;

/** A query for the latest offset covers every record that was acknowledged and stable before the query was sent. */
public final class EndOffsetCurrent implements Predicate, RunObserver {
    private final ClusterView cluster;

    public EndOffsetCurrent(ClusterView cluster) {
        this.cluster = cluster;
    }

    @Override
    public void latestOffsetReturned(PartitionId partition, int server, long end, long ackedEnd) {
        check(
                end >= ackedEnd || !cluster.losses().mustKeep(partition),
                "broker %d reports the end of %s as %d, but all below %d was acknowledged before the request",
                server,
                partition,
                end,
                ackedEnd);
    }
}
