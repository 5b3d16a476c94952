package io.flotilla.sim.invariant;

import io.flotilla.broker.replication.partition.context.PartitionStatus.Role;
import io.flotilla.model.id.IncarnationId;
import io.flotilla.sim.check.ReplicaView;
import java.util.Optional;

/** The role of a running replica: leader or follower, in one leader epoch and one broker incarnation. */
record ActiveRole(IncarnationId incarnation, int leaderEpoch, boolean leads) {
    /** Empty for a replica that neither leads nor follows. */
    static Optional<ActiveRole> of(ReplicaView replica) {
        return replica.status().flatMap(status -> switch (status.role()) {
            case LEADER -> Optional.of(new ActiveRole(replica.node().incarnation(), status.leaderEpoch(), true));
            case FOLLOWER -> Optional.of(new ActiveRole(replica.node().incarnation(), status.leaderEpoch(), false));
            case IDLE, OFFLINE, STOPPED -> Optional.empty();
        });
    }

    /**
     * Whether the replica is running, in any role, on an uncorrupted log. Also compares the log end with the files,
     * because the log does not know of a flipped bit that it has not read.
     */
    static boolean hasHealthyLog(ReplicaView replica) {
        boolean works = replica.status()
                .filter(status -> status.role() != Role.OFFLINE && status.role() != Role.STOPPED)
                .isPresent();
        return works
                && replica.log()
                        .filter(log -> log.corruption() == null
                                && log.logEnd() == replica.stored().end())
                        .isPresent();
    }
}
