package io.flotilla.sim.fault;

import io.flotilla.sim.node.Node;
import io.flotilla.sim.quorum.CommittedHistory;

/**
 * Silences a node for longer than the probe timeout, but shorter than a session. It is paused, or cut off from the
 * other nodes while its clients go on writing. Counts only if the probe timeout has fenced the live broker.
 */
final class FalseSuspicion implements Fault {
    @Override
    public String kind() {
        return "false-suspicion";
    }

    @Override
    public boolean inject(FaultContext context) {
        Node victim = context.victim();
        if (!victim.running() || victim.frozen()) {
            return false;
        }
        long nanos = context.between(900, 2_000);
        if (context.random().nextInt(3) == 0) {
            victim.freeze(nanos);
        } else {
            for (Node other : context.nodes()) {
                LinkCut.cut(context, victim.id(), other.id(), nanos);
                LinkCut.cut(context, other.id(), victim.id(), nanos);
            }
        }
        CommittedHistory history = context.env().metadata().history();
        long before = history.probeTimeouts();
        context.healAfter(nanos, () -> {
            if (history.probeTimeouts() > before
                    && victim.running()
                    && !context.image().brokers().eligible(victim.id())) {
                context.countInjected(kind());
            }
        });
        return false;
    }
}
