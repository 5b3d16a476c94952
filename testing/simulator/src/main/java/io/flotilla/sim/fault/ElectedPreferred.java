package io.flotilla.sim.fault;

import io.flotilla.model.image.PartitionState;

/** Requests a preferred leader election, in which the current leaders hand over gracefully. */
final class ElectedPreferred implements Fault {
    @Override
    public String kind() {
        return "preferred-elected";
    }

    @Override
    public boolean inject(FaultContext context) {
        boolean moves = context.partitions().stream()
                .flatMap(partition -> context.image().topics().partition(partition).stream())
                .anyMatch(ElectedPreferred::isLedByAnother);
        if (moves) {
            context.operator().electPreferred();
        }
        return moves;
    }

    private static boolean isLedByAnother(PartitionState state) {
        int preferred = state.replicas().get(0).brokerId();
        return state.hasLeader() && state.leader() != preferred && state.isr().contains(preferred);
    }
}
