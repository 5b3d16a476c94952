package io.flotilla.sim.fault;

import io.flotilla.broker.replication.partition.context.PartitionStatus;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.Durability;
import io.flotilla.model.image.PartitionState;
import io.flotilla.model.image.TopicImage;
import io.flotilla.sim.check.ReplicaView;
import io.flotilla.sim.net.Links;
import io.flotilla.sim.node.Node;
import io.flotilla.sim.world.World;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;

/**
 * A follower loses committed records in a power loss. Its next incarnation never registers, and shuts down cleanly. The
 * third must not tell the controller that the first one shut down cleanly (R6, KIP-966).
 */
final class UnregisteredIncarnation implements Fault {
    static final String KIND = "run-unheard";

    private static final long POLL_NANOS = 10 * World.MS;
    private static final long TIMEOUT_NANOS = 5 * World.SECOND;

    private record Roles(TopicImage topic, PartitionId partition, Node leader, Node follower) {}

    @Override
    public String kind() {
        return KIND;
    }

    @Override
    public boolean inject(FaultContext context) {
        context.anyOf(candidates(context)).ifPresent(roles -> new Scenario(context, roles).begin());
        return false; // counted when the unregistered incarnation has stopped
    }

    /** The follower must not be the active controller, which would see the incarnation that must not register. */
    private static List<Roles> candidates(FaultContext context) {
        int controller = context.env().metadata().log().leader();
        List<Roles> candidates = new ArrayList<>();
        for (PartitionId partition : context.partitions()) {
            TopicImage topic =
                    context.image().topics().withId(partition.topic()).orElseThrow();
            PartitionState state = topic.partition(partition.partition()).orElseThrow();
            if (topic.settings().durability() == Durability.REPLICATED
                    && isFull(state)
                    && context.losses().mustKeep(partition)) {
                for (Node leader : context.nodes()) {
                    for (Node follower : context.nodes()) {
                        if (leader.id() == state.leader()
                                && follower != leader
                                && follower.id() != controller
                                && state.isr().contains(follower.id())
                                && context.losses().mayDestroy(follower.id(), partition)) {
                            candidates.add(new Roles(topic, partition, leader, follower));
                        }
                    }
                }
            }
        }
        return candidates;
    }

    private static boolean isFull(PartitionState state) {
        return state.isr().size() == state.replicas().size();
    }

    /** The steps of one injection, from slowing the disk to the final restart. */
    private static final class Scenario {
        private final FaultContext context;
        private final World world;
        private final Roles roles;
        private final Node follower;
        private final List<LinkCut> cuts = new ArrayList<>();
        private boolean reconnected;

        Scenario(FaultContext context, Roles roles) {
            this.context = context;
            this.world = context.env().world();
            this.roles = roles;
            this.follower = roles.follower();
        }

        void begin() {
            raiseMinIsr();
            follower.slowBy(20 + context.random().nextInt(80));
            context.healAfter(TIMEOUT_NANOS, () -> follower.slowBy(1));
            world.at(context.between(100, 500), () -> await(this::lacksCommitted, this::losePower));
        }

        /** Raises min.insync.replicas to the replication factor, so a replica that leaves the ISR enters the ELR. */
        private void raiseMinIsr() {
            String topic = roles.topic().name();
            int replicas = roles.topic().partitions().get(0).replicationFactor();
            int minIsr = roles.topic().settings().minInsyncReplicas(replicas);
            if (minIsr < replicas) {
                context.operator().setMinIsr(topic, replicas);
                context.healAfter(
                        context.between(8_000, 12_000), () -> context.operator().setMinIsr(topic, minIsr));
            }
        }

        /** Whether a power loss now could drop committed records from the follower. */
        private boolean lacksCommitted() {
            long committed = roles.leader()
                    .replica(roles.partition())
                    .flatMap(ReplicaView::status)
                    .map(PartitionStatus::highWatermark)
                    .orElse(0L);
            boolean full = context.image()
                    .topics()
                    .partition(roles.partition())
                    .filter(UnregisteredIncarnation::isFull)
                    .isPresent();
            return full
                    && follower.replica(roles.partition())
                            .flatMap(ReplicaView::log)
                            .filter(log -> log.durableEnd() < committed)
                            .isPresent();
        }

        private void losePower() {
            follower.crash();
            follower.slowBy(1);
            for (Node other : context.nodes()) {
                if (other != follower) {
                    cuts.add(LinkCut.cut(context, follower.id(), other.id(), 2 * TIMEOUT_NANOS));
                    cuts.add(LinkCut.cut(context, other.id(), follower.id(), 2 * TIMEOUT_NANOS));
                }
            }
            context.healAfter(context.between(10, 200), () -> {
                follower.start();
                await(follower::hasOpened, this::stop);
            });
        }

        private void stop() {
            follower.shutDown();
            context.healAfter(TIMEOUT_NANOS, () -> {
                if (!reconnected) {
                    follower.kill();
                    follower.start();
                }
            });
            await(() -> !follower.running(), this::restartConnected);
        }

        /** Delays the leader's responses, so that the follower cannot refetch the lost records at once. */
        private void restartConnected() {
            reconnected = true;
            context.countInjected(KIND);
            cuts.forEach(LinkCut::heal);
            Links links = context.env().network().links();
            int leader = roles.leader().id();
            links.delay(leader, follower.id(), 200 * World.MS);
            context.healAfter(TIMEOUT_NANOS, () -> links.delay(leader, follower.id(), 0));
            follower.start();
        }

        private void await(BooleanSupplier condition, Runnable then) {
            poll(condition, then, world.nowNanos() + TIMEOUT_NANOS);
        }

        private void poll(BooleanSupplier condition, Runnable then, long untilNanos) {
            if (context.isHealed() || world.nowNanos() > untilNanos) {
                cuts.forEach(LinkCut::heal);
            } else if (condition.getAsBoolean()) {
                then.run();
            } else {
                world.at(POLL_NANOS, () -> poll(condition, then, untilNanos));
            }
        }
    }
}
