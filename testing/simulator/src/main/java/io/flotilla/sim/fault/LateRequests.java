package io.flotilla.sim.fault;

import io.flotilla.sim.group.Groups;
import io.flotilla.sim.net.Links;
import io.flotilla.sim.node.Node;
import java.util.Arrays;

/**
 * Delays a group member's traffic, as retransmissions with backoff do. With a delay below the session timeout, the
 * member and its coordinator act on stale views of the assignment. With a longer one, only the member's requests are
 * delayed, so a commit arrives after the member has expired and its partitions have been reassigned.
 */
final class LateRequests implements Fault {
    private static final int SESSION_MS = 4_000;

    @Override
    public String kind() {
        return "late-requests";
    }

    @Override
    public boolean inject(FaultContext context) {
        int[] machines =
                Arrays.stream(context.clients()).filter(Groups::isMember).toArray();
        if (machines.length == 0) {
            return false;
        }
        int machine = machines[context.random().nextInt(machines.length)];
        if (context.random().nextBoolean()) {
            delay(context, machine, context.between(200, 1_500), true);
            context.healAfter(context.between(2_000, 10_000), () -> delay(context, machine, 0, true));
        } else {
            delay(context, machine, context.between(SESSION_MS, SESSION_MS + 3_000), false);
            context.healAfter(context.between(500, 3_000), () -> delay(context, machine, 0, false));
        }
        return true;
    }

    private static void delay(FaultContext context, int machine, long nanos, boolean bothWays) {
        Links links = context.env().network().links();
        for (Node node : context.nodes()) {
            links.delay(machine, node.id(), nanos);
            if (bothWays) {
                links.delay(node.id(), machine, nanos);
            }
        }
    }
}
