package io.flotilla.sim.invariant;

import io.flotilla.sim.check.ClusterView;
import java.util.List;

/** The replication invariants that are checked throughout a run. Liveness is checked separately, at its end. */
public final class Predicates {
    private Predicates() {}

    /** New instances for one run. */
    public static List<Predicate> all(ClusterView cluster) {
        return List.of(
                new OneLeaderPerEpoch(),
                new MonotoneEpochs(),
                new ControllerShape(),
                new QuorumSuperset(),
                new HwAdvance(),
                new ReportedIsStored(cluster),
                new HwMonotone(),
                new ExpansionLegal(),
                new MetadataPrefix(),
                new LeaderCandidateComplete(),
                new LeaderComplete(),
                new LogMatching(),
                new DeletedStaysDeleted(),
                new CommittedImmutable(cluster),
                new EpochHistory(),
                new ProducerState(),
                new NoAckedLost(cluster),
                new NoStaleAck(cluster),
                new ConsistentRead(cluster),
                new EndOffsetCurrent(cluster));
    }
}
