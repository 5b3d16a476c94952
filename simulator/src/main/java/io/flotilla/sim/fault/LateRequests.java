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
    public boolean strike(Site site) {
        int[] machines = Arrays.stream(site.clients()).filter(Groups::isMember).toArray();
        if (machines.length == 0) {
            return false;
        }
        int machine = machines[site.random().nextInt(machines.length)];
        if (site.random().nextBoolean()) {
            clog(site, machine, site.between(200, 1_500), true);
            site.healAfter(site.between(2_000, 10_000), () -> clog(site, machine, 0, true));
        } else {
            clog(site, machine, site.between(SESSION_MS, SESSION_MS + 3_000), false);
            site.healAfter(site.between(500, 3_000), () -> clog(site, machine, 0, false));
        }
        return true;
    }

    private static void clog(Site site, int machine, long nanos, boolean bothWays) {
        Links links = site.around().network().links();
        for (Node node : site.nodes()) {
            links.clog(machine, node.id(), nanos);
            if (bothWays) {
                links.clog(node.id(), machine, nanos);
            }
        }
    }
}
