package io.flotilla.sim.fault;

import io.flotilla.model.image.PartitionState;

/** Requests a preferred leader election, for which the current leaders drain and resign. */
final class ElectedPreferred implements Fault {
    @Override
    public String kind() {
        return "preferred-elected";
    }

    @Override
    public boolean strike(Site site) {
        boolean moves = site.partitions().stream()
                .flatMap(partition -> site.image().topics().partition(partition).stream())
                .anyMatch(ElectedPreferred::isLedByAnother);
        if (moves) {
            site.operator().electPreferred();
        }
        return moves;
    }

    private static boolean isLedByAnother(PartitionState state) {
        int preferred = state.replicas().get(0).brokerId();
        return state.hasLeader() && state.leader() != preferred && state.isr().contains(preferred);
    }
}
