package io.flotilla.quorum.command.decision;

import io.flotilla.model.error.Invariant;
import io.flotilla.model.image.PartitionPlan;
import io.flotilla.model.image.PartitionState;
import io.flotilla.model.image.Replica;
import io.flotilla.model.image.TopicSettings;
import io.flotilla.quorum.command.decision.Elections.Elected;
import io.flotilla.quorum.command.decision.Elections.Input;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.IntPredicate;

/**
 * Builds a partition's next state, deriving ISR, ELR, leader and epochs by R6, like Kafka's PartitionChangeBuilder.
 * Every command that changes an existing partition uses this class.
 */
public final class PartitionChange {
    private final PartitionState old;
    private final IntPredicate eligible;
    private final Set<Integer> distrusted = new TreeSet<>();
    private TopicSettings settings;
    private List<Replica> replicas;
    private PartitionPlan plan;
    private List<Integer> isr;
    private int lastKnownLeader;
    private boolean newLeadership;
    private boolean newLeaderEpoch;
    private int leaderEpochMin;
    private int excludedLeader = PartitionState.NO_LEADER;
    private boolean clearElr;
    private boolean forceEpochBump;
    private IntPredicate allowLostLog = broker -> false;

    /** @param eligible whether a broker may lead once the change is made */
    PartitionChange(PartitionState old, TopicSettings settings, IntPredicate eligible) {
        this.old = old;
        this.settings = settings;
        this.eligible = eligible;
        this.replicas = old.replicas();
        this.plan = old.plan();
        this.isr = old.isr();
        this.lastKnownLeader = old.hasLeader() ? old.leader() : old.lastKnownLeader();
    }

    /** The next state, and the kind of election if there was one. */
    record Changed(PartitionState state, Optional<Elections.Kind> election) {}

    public PartitionChange isr(List<Integer> members) {
        isr = List.copyOf(members);
        return this;
    }

    /** Removes the broker from the ISR. Its log is complete, so it may enter the ELR. */
    public PartitionChange removeFromIsr(int broker) {
        if (isr.contains(broker)) {
            isr = isr.stream().filter(id -> id != broker).toList();
        }
        return this;
    }

    /** Removes the broker from the ISR and the ELR, because its log may lack records that it acknowledged. */
    public PartitionChange removeFromIsrAndElr(int broker) {
        distrusted.add(broker);
        return removeFromIsr(broker);
    }

    /** As {@link #removeFromIsrAndElr}, for a lost log: the broker also stops being the last known leader. */
    public PartitionChange removeLostReplica(int broker) {
        if (lastKnownLeader == broker) {
            lastKnownLeader = PartitionState.NO_LEADER;
        }
        return removeFromIsrAndElr(broker);
    }

    /** Marks the broker's log as lost at this revision; the broker must fetch a new one from the leader. */
    public PartitionChange markLogLost(int broker, long revision) {
        replicas = replicas.stream()
                .map(replica -> replica.brokerId() == broker ? replica.withLostLog(revision) : replica)
                .toList();
        return this;
    }

    /** Forces an election and a new leader epoch; the same broker may win. */
    public PartitionChange forceElection() {
        newLeadership = true;
        return this;
    }

    /** Starts a new leader epoch without an election, so that the leader stays. */
    public PartitionChange bumpLeaderEpoch() {
        newLeaderEpoch = true;
        return this;
    }

    /** Raises the leader epoch to at least this one, even without a leader. */
    public PartitionChange raiseLeaderEpoch(int epoch) {
        leaderEpochMin = epoch;
        return this;
    }

    /** Forces an election that excludes the current leader. */
    public PartitionChange resignLeader() {
        excludedLeader = old.leader();
        return forceElection();
    }

    /** Clears the ELR, unless the ISR is empty, because the ELR then holds the only clean election candidates (R7). */
    public PartitionChange clearElr() {
        clearElr = true;
        return this;
    }

    /** Bumps the partition epoch even if nothing else changes, which fences delayed proposals (R4). */
    public PartitionChange forceEpochBump() {
        forceEpochBump = true;
        return this;
    }

    /** Plans a leadership transfer to this broker, which happens once the leader has finished its pending writes. */
    public PartitionChange planNextLeader(int broker) {
        plan = plan.withNextLeader(broker);
        return this;
    }

    /** Lets an unclean election choose this broker as a last resort, although its log was lost. */
    public PartitionChange allowLostLog(int broker) {
        allowLostLog = id -> id == broker;
        return this;
    }

    /** Allows an unclean election whatever the topic's config, even of a replica whose log was lost. */
    public PartitionChange allowUncleanElection() {
        settings = settings.allowingUncleanElection();
        allowLostLog = broker -> true;
        return this;
    }

    /** Starts a reassignment to the target; new replicas are assigned at this revision. */
    public PartitionChange reassigns(List<Integer> target, long revision) {
        Reassignment.Move move = Reassignment.begin(replicas, plan, target, revision);
        replicas = move.replicas();
        plan = move.plan();
        return this;
    }

    /** The next state; empty when nothing changes. */
    Optional<Changed> build() {
        List<Integer> nextIsr = inReplicaOrder(isr);
        List<Integer> nextElr = nextElr(nextIsr);
        boolean keepsLeader =
                old.hasLeader() && !newLeadership && nextIsr.contains(old.leader()) && eligible.test(old.leader());
        int leader = old.leader();
        Optional<Elections.Kind> election = Optional.empty();
        if (!keepsLeader) {
            Optional<Elected> elected = Elections.elect(new Input(
                    candidates(),
                    nextIsr,
                    nextElr,
                    lastKnownLeader,
                    settings,
                    lost(),
                    allowLostLog,
                    id -> id != excludedLeader && eligible.test(id)));
            leader = elected.map(Elected::leader).orElse(PartitionState.NO_LEADER);
            nextIsr = elected.map(Elected::isr).orElse(nextIsr);
            nextElr = nextIsr.size() >= minIsr()
                    ? List.of()
                    : elected.map(Elected::elr).orElse(nextElr);
            election = elected.map(Elected::kind);
        }
        boolean leadershipChanges = leader != old.leader() || ((newLeadership || newLeaderEpoch) && old.hasLeader());
        PartitionState next = Reassignment.advance(
                new PartitionState(
                        withInSync(nextIsr),
                        nextIsr,
                        nextElr,
                        leader,
                        Math.max(leaderEpochMin, old.leaderEpoch() + (leadershipChanges ? 1 : 0)),
                        old.partitionEpoch(),
                        leader == PartitionState.NO_LEADER ? lastKnownLeader : PartitionState.NO_LEADER,
                        plan),
                settings,
                eligible);
        checkSafe(next, election.isPresent() && election.get().risky());
        return next.equals(old) && !forceEpochBump
                ? Optional.empty()
                : Optional.of(new Changed(withNextPartitionEpoch(next), election));
    }

    /**
     * Stops the process if the next state could lose committed records unannounced (R6). Every controller would stop at
     * the same log entry, so this checks only what the code above guarantees for any command.
     */
    void checkSafe(PartitionState next, boolean risky) {
        int leader = next.leader();
        boolean complete =
                isr.contains(leader) || old.isr().contains(leader) || old.elr().contains(leader);
        Invariant.check(
                !next.hasLeader() || next.isr().contains(leader),
                "the leader is not in the ISR: %s becomes %s",
                old,
                next);
        Invariant.check(
                !next.hasLeader() || complete || risky,
                "a clean election chose a replica that is not in sync: %s becomes %s",
                old,
                next);
        Invariant.check(
                leader == old.leader() || next.leaderEpoch() != old.leaderEpoch(),
                "two leaders share an epoch: %s becomes %s",
                old,
                next);
    }

    // This and the following methods avoid streams: fencing or unfencing a broker changes thousands of partitions in
    // one decision, often before the JIT has compiled this code.

    private List<Integer> lost() {
        List<Integer> lost = new ArrayList<>(0);
        for (Replica replica : replicas) {
            if (replica.lost()) {
                lost.add(replica.brokerId());
            }
        }
        return lost;
    }

    private List<Replica> withInSync(List<Integer> nextIsr) {
        if (lost().isEmpty()) {
            return replicas; // unchanged, so share the list with the previous state
        }
        return replicas.stream()
                .map(replica -> nextIsr.contains(replica.brokerId()) ? replica.inSync() : replica)
                .toList();
    }

    /** Replicas in order of preference, with the planned next leader first. */
    private List<Integer> candidates() {
        List<Integer> candidates = new ArrayList<>(replicas.size());
        for (Replica replica : replicas) {
            candidates.add(replica.brokerId());
        }
        if (plan.movesLeader() && candidates.remove(Integer.valueOf(plan.nextLeader()))) {
            candidates.add(0, plan.nextLeader());
        }
        return candidates;
    }

    /** Excludes replicas that are being added, as {@link PartitionState#replicationFactor} does. */
    private int minIsr() {
        int counted = 0;
        for (Replica replica : replicas) {
            counted += plan.adding().contains(replica.brokerId()) ? 0 : 1;
        }
        return settings.minInsyncReplicas(counted);
    }

    /** Below min ISR the high watermark does not advance, so former ISR and ELR members hold every committed record. */
    private List<Integer> nextElr(List<Integer> nextIsr) {
        if (nextIsr.size() >= minIsr() || (clearElr && !nextIsr.isEmpty())) {
            return List.of();
        }
        List<Integer> next = new ArrayList<>(replicas.size());
        for (Replica replica : replicas) {
            int id = replica.brokerId();
            boolean complete = old.isr().contains(id) || old.elr().contains(id);
            if (complete && !nextIsr.contains(id) && !distrusted.contains(id)) {
                next.add(id);
            }
        }
        return List.copyOf(next);
    }

    private List<Integer> inReplicaOrder(List<Integer> members) {
        List<Integer> ordered = new ArrayList<>(members.size());
        for (Replica replica : replicas) {
            if (members.contains(replica.brokerId())) {
                ordered.add(replica.brokerId());
            }
        }
        return List.copyOf(ordered);
    }

    private static PartitionState withNextPartitionEpoch(PartitionState state) {
        return new PartitionState(
                state.replicas(),
                state.isr(),
                state.elr(),
                state.leader(),
                state.leaderEpoch(),
                state.partitionEpoch() + 1,
                state.lastKnownLeader(),
                state.plan());
    }
}
