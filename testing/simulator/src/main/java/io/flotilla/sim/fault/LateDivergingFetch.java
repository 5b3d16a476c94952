package io.flotilla.sim.fault;

import io.flotilla.sim.fault.FailoverTwice.Roles;
import io.flotilla.sim.net.Links;

/**
 * Kills a leader while one follower lags, and delays the other follower's requests to that one. If the lagging follower
 * is elected, it appends other records at the offsets that the first fetch reports, so that fetch must not count
 * towards the high watermark (R1, R2).
 */
final class LateDivergingFetch implements Fault {
    private static final String KIND = "diverging-fetch-late";

    @Override
    public String kind() {
        return KIND;
    }

    @Override
    public boolean inject(FaultContext context) {
        FailoverTwice.anyRoles(context).ifPresent(roles -> {
            roles.lag(context, context.between(1_000, 2_000));
            context.healAfter(context.between(300, 900), () -> killLeader(context, roles));
        });
        return false; // counted when the leader is killed
    }

    private static void killLeader(FaultContext context, Roles roles) {
        roles.lag(context, 0);
        if (context.isHealed() || !roles.leader().running()) {
            return;
        }
        Links links = context.env().network().links();
        links.delay(roles.ahead().id(), roles.behind().id(), context.between(200, 700));
        roles.leader().kill();
        context.countInjected(KIND);
        context.healAfter(context.between(2_000, 4_000), () -> {
            links.delay(roles.ahead().id(), roles.behind().id(), 0);
            roles.leader().start();
        });
    }
}
