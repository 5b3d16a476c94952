package io.flotilla.sim.fault;

import io.flotilla.broker.replication.isr.LeaderState;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.PartitionState;
import io.flotilla.sim.check.ReplicaView;
import io.flotilla.sim.node.Node;
import io.flotilla.sim.rpc.Wire;
import io.flotilla.sim.world.World;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;

/**
 * A fetch response is delayed, and its leader dies. The response arrives after the follower has fetched from the next
 * leader, which never had those records and has appended others at their offsets (R10, KAFKA-18723).
 */
final class LateResponse implements Fault {
    static final String KIND = "answer-late";

    private static final long POLL_NANOS = 2 * World.MS;

    /** Shorter than the timeout after which a follower closes its stream to an unresponsive leader. */
    private static final long TIMEOUT_NANOS = 1_800 * World.MS;

    /** @param next the replica that the controller will elect */
    private record Roles(PartitionId partition, Node leader, Node next, Node follower) {}

    @Override
    public String kind() {
        return KIND;
    }

    @Override
    public boolean inject(FaultContext context) {
        context.anyOf(candidates(context)).ifPresent(roles -> new Sequence(context, roles).start());
        return false; // counted when the response arrives
    }

    /** The failover must be quick, so neither the leader nor the delayed follower may be the active controller. */
    private static List<Roles> candidates(FaultContext context) {
        int controller = context.env().metadata().log().leader();
        List<Roles> candidates = new ArrayList<>();
        for (PartitionId partition : context.partitions()) {
            PartitionState state = context.image().topics().partition(partition).orElseThrow();
            List<Node> isr = new ArrayList<>(context.nodes());
            isr.removeIf(node -> !node.running() || !state.isr().contains(node.id()));
            isr.sort(Comparator.comparingInt(node ->
                    node.id() == state.leader() ? -1 : state.replicaIds().indexOf(node.id())));
            if (isr.size() >= 3
                    && isr.get(0).id() == state.leader()
                    && state.leader() != controller
                    && isr.get(2).id() != controller) {
                candidates.add(new Roles(partition, isr.get(0), isr.get(1), isr.get(2)));
            }
        }
        return candidates;
    }

    /** The steps of one injection. Held responses are released by a timer, so a timeout needs no cleanup. */
    private static final class Sequence {
        private final FaultContext context;
        private final World world;
        private final Wire wire;
        private final Roles roles;
        private long deadlineNanos;

        Sequence(FaultContext context, Roles roles) {
            this.context = context;
            this.world = context.env().world();
            this.wire = context.env().network().wire();
            this.roles = roles;
        }

        void start() {
            deadlineNanos = world.nowNanos() + TIMEOUT_NANOS;
            await(
                    () -> end(roles.next()) == end(roles.leader()) && end(roles.follower()) == end(roles.leader()),
                    this::delay);
        }

        private void delay() {
            deadlineNanos = world.nowNanos() + TIMEOUT_NANOS;
            hold(roles.next(), roles.leader());
            Runnable deliver = hold(roles.follower(), roles.leader());
            await(
                    () -> end(roles.leader()) > end(roles.follower()),
                    () -> world.at(POLL_NANOS, () -> killLeader(deliver)));
        }

        private void killLeader(Runnable deliver) {
            roles.leader().kill();
            wire.reset(roles.next().id(), roles.leader().id());
            context.healAfter(context.between(2_000, 6_000), roles.leader()::start);
            await(() -> nextLeads(leader -> leader.reportedBy(roles.follower().id()) >= 0), () -> overtake(deliver));
        }

        /** Holds back the new leader's responses, and delivers the old leader's once the new one has appended. */
        private void overtake(Runnable deliver) {
            hold(roles.follower(), roles.next());
            await(() -> nextLeads(leader -> leader.logEnd() > leader.epochStart()), () -> {
                context.countInjected(KIND);
                deliver.run();
            });
        }

        private Runnable hold(Node client, Node server) {
            Runnable release = wire.holdResponses(client.id(), server.id());
            context.healAfter(TIMEOUT_NANOS, release);
            return release;
        }

        private void await(BooleanSupplier condition, Runnable then) {
            if (context.isHealed() || world.nowNanos() > deadlineNanos) {
                return;
            }
            if (condition.getAsBoolean()) {
                then.run();
            } else {
                world.at(POLL_NANOS, () -> await(condition, then));
            }
        }

        private boolean nextLeads(Predicate<LeaderState> condition) {
            return roles.next()
                    .replica(roles.partition())
                    .flatMap(ReplicaView::leadership)
                    .filter(condition)
                    .isPresent();
        }

        private long end(Node node) {
            return node.replica(roles.partition())
                    .flatMap(ReplicaView::status)
                    .map(status -> status.logEnd())
                    .orElse(-1L);
        }
    }
}
