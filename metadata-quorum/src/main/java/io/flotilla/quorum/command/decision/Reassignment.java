package io.flotilla.quorum.command.decision;

import io.flotilla.model.image.PartitionPlan;
import io.flotilla.model.image.PartitionState;
import io.flotilla.model.image.Replica;
import io.flotilla.model.image.TopicSettings;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.IntPredicate;

/**
 * The steps of a reassignment (KIP-455): new replicas are added, and once all are in sync, those outside the target are
 * removed. Until then the old replicas stay first in the list, so that elections prefer them. A cancellation is a
 * reassignment back to the original replicas.
 */
final class Reassignment {
    private Reassignment() {}

    record Move(List<Replica> replicas, PartitionPlan plan) {}

    /**
     * Sets the target and adds its new replicas. No replica is removed before completion, even if the target changes.
     *
     * @param revision at which new replicas are assigned (R8)
     */
    static Move begin(List<Replica> present, PartitionPlan plan, List<Integer> target, long revision) {
        List<Replica> replicas = new ArrayList<>(present);
        List<Integer> adding = new ArrayList<>(plan.adding());
        for (int id : target) {
            if (present.stream().noneMatch(replica -> replica.brokerId() == id)) {
                replicas.add(Replica.empty(id, revision));
                adding.add(id);
            }
        }
        return new Move(List.copyOf(replicas), new PartitionPlan(target, adding, plan.nextLeader()));
    }

    /**
     * Once the target is in sync, completes the reassignment, or first plans a leader change if the leader is being
     * removed. Also cancels a planned leader change whose new leader cannot take over.
     */
    static PartitionState advance(PartitionState state, TopicSettings settings, IntPredicate eligible) {
        PartitionState next = state;
        if (state.plan().reassigns() && state.hasLeader() && canComplete(state, settings)) {
            if (state.plan().target().contains(state.leader())) {
                next = completed(state);
            } else if (!canTakeOver(state, state.plan().nextLeader(), eligible)
                    || !state.plan().target().contains(state.plan().nextLeader())) {
                next = with(state, state.plan().withNextLeader(successor(state, eligible)));
            }
        }
        return next.plan().movesLeader() && !canTakeOver(next, next.plan().nextLeader(), eligible)
                ? with(next, next.plan().withNextLeader(PartitionState.NO_LEADER))
                : next;
    }

    /**
     * Whether the reassignment can complete: all added replicas of the target are in sync, and the remaining ISR meets
     * min ISR. With a smaller ISR, a replica to be removed may hold the only other copy.
     */
    private static boolean canComplete(PartitionState state, TopicSettings settings) {
        List<Integer> target = state.plan().target();
        boolean allAddedInSync =
                state.plan().adding().stream().filter(target::contains).allMatch(state.isr()::contains);
        long staying = state.isr().stream().filter(target::contains).count();
        return allAddedInSync && staying >= settings.minInsyncReplicas(target.size());
    }

    private static boolean canTakeOver(PartitionState state, int broker, IntPredicate eligible) {
        return state.hasLeader() && broker != state.leader() && state.isr().contains(broker) && eligible.test(broker);
    }

    private static int successor(PartitionState state, IntPredicate eligible) {
        Optional<Integer> first = state.plan().target().stream()
                .filter(id -> canTakeOver(state, id, eligible))
                .findFirst();
        return first.orElse(PartitionState.NO_LEADER);
    }

    /** The ELR is empty, because {@link #canComplete} requires min ISR. */
    private static PartitionState completed(PartitionState state) {
        List<Integer> target = state.plan().target();
        List<Replica> replicas =
                target.stream().map(id -> state.replica(id).orElseThrow()).toList();
        List<Integer> isr = target.stream().filter(state.isr()::contains).toList();
        int nextLeader =
                target.contains(state.plan().nextLeader()) ? state.plan().nextLeader() : PartitionState.NO_LEADER;
        return new PartitionState(
                replicas,
                isr,
                List.of(),
                state.leader(),
                state.leaderEpoch(),
                state.partitionEpoch(),
                state.lastKnownLeader(),
                PartitionPlan.NONE.withNextLeader(nextLeader));
    }

    private static PartitionState with(PartitionState state, PartitionPlan plan) {
        return new PartitionState(
                state.replicas(),
                state.isr(),
                state.elr(),
                state.leader(),
                state.leaderEpoch(),
                state.partitionEpoch(),
                state.lastKnownLeader(),
                plan);
    }
}
