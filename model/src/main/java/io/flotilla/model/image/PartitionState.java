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
 * @param lastKnownLeader the previous leader of a leaderless partition; {@link #NO_LEADER} if there is a leader, or
 *     that broker lost its log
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
        Integer[] ids = new Integer[replicas.size()]; // no stream: this is a hot path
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

    /** The clean election candidates if this broker leaves the ISR: the other ISR members, or if none, the ELR (R6). */
    public List<Integer> cleanSuccessorsOf(int brokerId) {
        List<Integer> rest = isr.stream().filter(id -> id != brokerId).toList();
        return rest.isEmpty() ? elr : rest;
    }

    /** False if the broker has no replica, or it was reassigned or marked lost after {@code logRevision} (R8, R19). */
    public boolean isCurrentLog(int brokerId, long logRevision) {
        return replica(brokerId)
                .filter(replica -> replica.logRevision() <= logRevision)
                .isPresent();
    }

    /** The replicas from before the current reassignment; all replicas if there is none. */
    public List<Integer> originalReplicas() {
        return replicaIds().stream().filter(id -> !plan.adding().contains(id)).toList();
    }

    /** The replicas once the current reassignment has completed; all replicas if there is none. */
    public List<Integer> targetReplicas() {
        return plan.reassigns() ? plan.target() : replicaIds();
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
     * The number of replicas, not counting those that a reassignment is adding. It caps min ISR, which therefore does
     * not change until the reassignment completes.
     */
    public int replicationFactor() {
        int counted = 0;
        for (Replica replica : replicas) {
            counted += plan.adding().contains(replica.brokerId()) ? 0 : 1;
        }
        return counted;
    }
}
