package io.flotilla.sim.fault;

import io.flotilla.sim.fault.FailoverTwice.Roles;
import io.flotilla.sim.net.Links;
import io.flotilla.sim.node.Node;
import io.flotilla.sim.rpc.LateCalls;
import io.flotilla.sim.rpc.LateCalls.Delay;
import io.flotilla.sim.rpc.LateCalls.Method;
import io.flotilla.sim.world.World;

/**
 * Restarts a follower, and makes the AlterPartition request that adds it back to the ISR stale. Either the follower
 * restarts again while the request is delayed, or copies of the request arrive after the follower has left the ISR
 * again. The controller must reject the stale request (R5), and the leader must then abandon the change (R4).
 */
final class LateIsrChange implements Fault {
    private static final String KIND = "isr-change-late";
    private static final long TIMEOUT_NANOS = 3 * World.SECOND;

    @Override
    public String kind() {
        return KIND;
    }

    @Override
    public boolean inject(FaultContext context) {
        int controller = context.env().metadata().log().leader();
        FailoverTwice.anyRoles(context)
                .filter(roles -> roles.behind().id() != controller)
                .ifPresent(roles -> {
                    roles.behind().kill();
                    context.healAfter(context.between(800, 1_500), () -> {
                        roles.behind().start();
                        awaitRequest(context, roles);
                    });
                });
        return false; // counted when the request arrives
    }

    private static void awaitRequest(FaultContext context, Roles roles) {
        World world = context.env().world();
        LateCalls calls = context.env().network().wire().lateCalls();
        long untilNanos = world.nowNanos() + TIMEOUT_NANOS;
        calls.beforeNext(Method.ALTER_PARTITION, controller -> {
            if (context.isHealed() || world.nowNanos() > untilNanos) {
                return;
            }
            boolean repeated = context.random().nextBoolean();
            long nanos = context.between(500, 1_500);
            calls.delay(Method.ALTER_PARTITION, () -> repeated ? new Delay(0, 0, nanos) : new Delay(nanos, 0, 0));
            context.countInjected(KIND);
            context.healAfter(context.between(1, 50), () -> {
                calls.delay(Method.ALTER_PARTITION, () -> Delay.NONE);
                if (repeated) {
                    refuse(context, roles.leader(), roles.behind());
                    refuse(context, roles.behind(), roles.leader());
                } else if (!context.isHealed()) {
                    roles.behind().kill();
                    context.healAfter(context.between(1, 50), roles.behind()::start);
                }
            });
        });
    }

    /** A leader removes a follower that refuses connections from the ISR at once. */
    private static void refuse(FaultContext context, Node from, Node to) {
        Links links = context.env().network().links();
        links.refuse(from.id(), to.id(), true);
        context.env().network().wire().reset(from.id(), to.id());
        context.healAfter(TIMEOUT_NANOS, () -> links.refuse(from.id(), to.id(), false));
    }
}
