package io.flotilla.sim.fault;

import io.flotilla.sim.net.Links;
import io.flotilla.sim.node.Node;

/** Cuts a node off from some or all other nodes, from the clients, or from both, in one or both directions. */
final class IsolatedNode implements Fault {
    @Override
    public String kind() {
        return "isolate";
    }

    @Override
    public boolean inject(FaultContext context) {
        Links links = context.env().network().links();
        int victim = context.victim().id();
        boolean out = context.random().nextInt(4) > 0;
        boolean in = !out || context.random().nextInt(4) > 0;
        boolean all = context.random().nextBoolean();
        boolean fromClients = context.random().nextInt(3) == 0;
        boolean onlyFromClients = fromClients && context.random().nextBoolean();
        for (int client : fromClients ? context.clients() : new int[0]) {
            cut(context, links, new int[] {victim, client}, out, in);
        }
        for (Node other : context.nodes()) {
            if (other.id() != victim
                    && !onlyFromClients
                    && (all || context.random().nextBoolean())) {
                cut(context, links, new int[] {victim, other.id()}, out, in);
            }
        }
        return true;
    }

    private static void cut(FaultContext context, Links links, int[] ends, boolean out, boolean in) {
        if (out) {
            links.cut(ends[0], ends[1]);
        }
        if (in) {
            links.cut(ends[1], ends[0]);
        }
        context.healAfter(context.between(500, 9_000), () -> {
            if (out) {
                links.join(ends[0], ends[1]);
            }
            if (in) {
                links.join(ends[1], ends[0]);
            }
        });
    }
}
