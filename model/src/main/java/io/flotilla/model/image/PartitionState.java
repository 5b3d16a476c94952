package io.flotilla.model.image;

import java.util.List;
import java.util.Optional;

/**
 * A partition's state as the controller decided it.
 *
 * @param replicas in order of preference for leadership
 * @param isr in-sync replicas; empty only while there is no leader
 * @param elr replicas outside the ISR that hold every committed record (KIP-966)
 * @param leader broker id, or {@link #NO_LEADER}
 * @param leaderEpoch rises with every new leadership
 * @param partitionEpoch rises with every change
 * @param lastKnownLeader last leader while there is none, or {@link #NO_LEADER} when it must not be used
 * @param plan the pending reassignment and planned leader change
 */
public record PartitionState(
        List<Replica> replicas,
        List<Integer> isr,
        List<Integer> elr,
        int leader,
        int leaderEpoch,
        int partitionEpoch,
        int lastKnownLeader,
        PartitionPlan plan) {
    public static final int NO_LEADER = -1;

    public PartitionState {
        replicas = List.copyOf(replicas);
        isr = List.copyOf(isr);
        elr = List.copyOf(elr);
    }

    public boolean hasLeader() {
        return leader != NO_LEADER;
    }

    public List<Integer> replicaIds() {
        Integer[] ids = new Integer[replicas.size()]; // without a stream, as below
        for (int i = 0; i < ids.length; i++) {
            ids[i] = replicas.get(i).brokerId();
        }
        return List.of(ids);
    }

    public Optional<Replica> replica(int brokerId) {
        for (Replica replica : replicas) { // no stream: called for every partition when a broker is fenced or unfenced
            if (replica.brokerId() == brokerId) {
                return Optional.of(replica);
            }
        }
        return Optional.empty();
    }

    /** The candidates of a clean election once this broker has left the ISR: the rest of it, or else the ELR (R6). */
    public List<Integer> cleanSuccessorsOf(int brokerId) {
        List<Integer> rest = isr.stream().filter(id -> id != brokerId).toList();
        return rest.isEmpty() ? elr : rest;
    }

    /** Whether a log of this revision is the broker's current one, so that its loss is not recorded yet (R8, R19). */
    public boolean isCurrentLog(int brokerId, long logRevision) {
        return replica(brokerId)
                .filter(replica -> replica.logRevision() <= logRevision)
                .isPresent();
    }

    /** The replicas from before the current reassignment; all replicas if there is none. */
    public List<Integer> originalReplicas() {
        return replicaIds().stream().filter(id -> !plan.adding().contains(id)).toList();
    }

    /** The replicas that are removed when the current reassignment completes. */
    public List<Integer> removing() {
        return plan.reassigns()
                ? replicaIds().stream()
                        .filter(id -> !plan.target().contains(id))
                        .toList()
                : List.of();
    }

    /**
     * The number of replicas, which during a reassignment is the original number. So min ISR, which it caps, neither
     * rises nor falls before the reassignment completes.
     */
    public int replicationFactor() {
        int counted = 0;
        for (Replica replica : replicas) {
            counted += plan.adding().contains(replica.brokerId()) ? 0 : 1;
        }
        return counted;
    }
}
