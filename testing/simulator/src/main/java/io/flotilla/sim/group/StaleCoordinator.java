package io.flotilla.sim.group;

import io.flotilla.model.id.Endpoint;
import io.flotilla.model.id.PartitionId;
import io.flotilla.sim.check.ClusterView;
import io.flotilla.sim.check.Violation;
import io.flotilla.sim.client.ClientContext;
import io.flotilla.sim.net.Links;
import io.flotilla.sim.node.Node;
import io.flotilla.sim.world.World;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.LongConsumer;

/**
 * Isolates a coordinator with its only member until a second member has taken over the partitions and committed at the
 * new coordinator. The old one must then serve neither an offset fetch nor a rejoin from its stale state (R15, R18).
 *
 * <p>A coordinator with an uncommitted append sends no responses, which would hide a stale one. So this runs before the
 * random faults, and only in seeds without other groups.
 */
public final class StaleCoordinator {
    private static final String GROUP = "stale";
    private static final MemberId FIRST = new MemberId(GROUP, 200, 0);
    private static final MemberId SECOND = new MemberId(GROUP, 201, 0);
    private static final int MONITOR_HOST = 300;
    private static final long POLL_NANOS = 100 * World.MS;
    private static final long RESPONSE_NANOS = 2 * World.SECOND;
    private static final long TIMEOUT_NANOS = 40 * World.SECOND;

    private final ClientContext context;
    private final GroupChecker checker;
    private final ClusterView cluster;
    private final Links links;
    private final LongConsumer runUntil;

    /** @param runUntil runs the simulation up to the given time */
    public StaleCoordinator(
            ClientContext context, GroupChecker checker, ClusterView cluster, Links links, LongConsumer runUntil) {
        this.context = context;
        this.checker = checker;
        this.cluster = cluster;
        this.links = links;
        this.runUntil = runUntil;
    }

    public static boolean isEnabled(World world) {
        return world.random("stale coordinators 18").nextInt(3) == 0;
    }

    /** Runs the scenario on a healthy cluster, then heals the network and stops its clients. */
    public void run() {
        IdleMember first = new IdleMember(context, checker, FIRST);
        await("the first member's assignment", first::hasPartitions);
        runFor(RESPONSE_NANOS);
        PartitionId offsets = checker.offsetsPartitionOf(GROUP).orElseThrow();
        int coordinator = cluster.controller()
                .image()
                .topics()
                .partition(offsets)
                .orElseThrow()
                .leader();
        context.world().trace().say("fault", "isolates coordinator %d", coordinator);
        cluster.nodes().forEach(node -> disconnect(coordinator, node.id()));
        cluster.nodes().stream()
                .filter(node -> node.id() != coordinator)
                .forEach(node -> disconnect(FIRST.host(), node.id()));
        disconnect(coordinator, SECOND.host());

        Member second = new GroupMember(context, checker, SECOND);
        await("a commit at the new coordinator", () -> checker.commits() > 0 && checker.isSteady(offsets));

        List<Endpoint> bootstrap = List.of(Node.clientEndpoint(coordinator));
        ClientContext staleContext =
                new ClientContext(context.world(), context.wire(), bootstrap, context.names(), context.checks());
        OffsetMonitor monitor = new OffsetMonitor(staleContext, checker, GROUP, MONITOR_HOST);
        first.kill();
        IdleMember rejoined =
                new IdleMember(staleContext, checker, FIRST); // same id and epoch 0, as after a session timeout
        runFor(RESPONSE_NANOS);

        links.heal();
        runFor(RESPONSE_NANOS);
        monitor.kill();
        rejoined.kill();
        second.kill();
    }

    private void disconnect(int one, int other) {
        links.cut(one, other);
        links.cut(other, one);
    }

    private void await(String what, BooleanSupplier condition) {
        long deadlineNanos = context.world().nowNanos() + TIMEOUT_NANOS;
        while (!condition.getAsBoolean()) {
            if (context.world().nowNanos() > deadlineNanos) {
                throw new Violation("Liveness", "timed out waiting for " + what + " in group " + GROUP);
            }
            runFor(POLL_NANOS);
        }
    }

    private void runFor(long nanos) {
        runUntil.accept(context.world().nowNanos() + nanos);
    }
}
