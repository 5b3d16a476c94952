package io.flotilla.sim.fault;

import io.flotilla.broker.partition.context.PartitionStatus;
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
 * A follower loses committed records in a power loss. Its next incarnation reaches no controller and shuts down
 * cleanly. The one after that must not claim a clean shutdown of the first (R6, KIP-966).
 */
final class UnheardRun implements Fault {
    static final String KIND = "run-unheard";

    private static final long LOOK_NANOS = 10 * World.MS;
    private static final long PATIENCE_NANOS = 5 * World.SECOND;

    private record Cast(TopicImage topic, PartitionId partition, Node leader, Node follower) {}

    @Override
    public String kind() {
        return KIND;
    }

    @Override
    public boolean strike(Site site) {
        site.anyOf(casts(site)).ifPresent(cast -> new Story(site, cast).begin());
        return false; // counted when the unregistered incarnation has stopped
    }

    /** The follower is not the active controller, which must see only its last incarnation. */
    private static List<Cast> casts(Site site) {
        int controller = site.around().metadata().log().leader();
        List<Cast> casts = new ArrayList<>();
        for (PartitionId partition : site.partitions()) {
            TopicImage topic = site.image().topics().withId(partition.topic()).orElseThrow();
            PartitionState state = topic.partition(partition.partition()).orElseThrow();
            if (topic.settings().durability() == Durability.REPLICATED
                    && isFull(state)
                    && site.losses().mustKeep(partition)) {
                for (Node leader : site.nodes()) {
                    for (Node follower : site.nodes()) {
                        if (leader.id() == state.leader()
                                && follower != leader
                                && follower.id() != controller
                                && state.isr().contains(follower.id())
                                && site.losses().mayDestroy(follower.id(), partition)) {
                            casts.add(new Cast(topic, partition, leader, follower));
                        }
                    }
                }
            }
        }
        return casts;
    }

    private static boolean isFull(PartitionState state) {
        return state.isr().size() == state.replicas().size();
    }

    /** The steps of one injection, from slowing the disk to the final restart. */
    private static final class Story {
        private final Site site;
        private final World world;
        private final Cast cast;
        private final Node follower;
        private final List<CutWay> ways = new ArrayList<>();
        private boolean heard;

        Story(Site site, Cast cast) {
            this.site = site;
            this.world = site.around().world();
            this.cast = cast;
            this.follower = cast.follower();
        }

        void begin() {
            raiseMinIsr();
            follower.slowBy(20 + site.random().nextInt(80));
            site.healAfter(PATIENCE_NANOS, () -> follower.slowBy(1));
            world.at(site.between(100, 500), () -> await(this::lacksCommitted, this::losePower));
        }

        /** Makes a replica that leaves the ISR enter the ELR, where it stays electable. */
        private void raiseMinIsr() {
            String topic = cast.topic().name();
            int replicas = cast.topic().partitions().get(0).replicationFactor();
            int minIsr = cast.topic().settings().minInsyncReplicas(replicas);
            if (minIsr < replicas) {
                site.operator().setMinIsr(topic, replicas);
                site.healAfter(
                        site.between(8_000, 12_000), () -> site.operator().setMinIsr(topic, minIsr));
            }
        }

        /** Whether a power loss now could drop committed records from the follower. */
        private boolean lacksCommitted() {
            long committed = cast.leader()
                    .replica(cast.partition())
                    .flatMap(ReplicaView::status)
                    .map(PartitionStatus::highWatermark)
                    .orElse(0L);
            boolean full = site.image()
                    .topics()
                    .partition(cast.partition())
                    .filter(UnheardRun::isFull)
                    .isPresent();
            return full
                    && follower.replica(cast.partition())
                            .flatMap(ReplicaView::log)
                            .filter(log -> log.durableEnd() < committed)
                            .isPresent();
        }

        private void losePower() {
            follower.crash();
            follower.slowBy(1);
            for (Node other : site.nodes()) {
                if (other != follower) {
                    ways.add(CutWay.cut(site, follower.id(), other.id(), 2 * PATIENCE_NANOS));
                    ways.add(CutWay.cut(site, other.id(), follower.id(), 2 * PATIENCE_NANOS));
                }
            }
            site.healAfter(site.between(10, 200), () -> {
                follower.start();
                await(follower::hasOpened, this::stop);
            });
        }

        private void stop() {
            follower.shutDown();
            site.healAfter(PATIENCE_NANOS, () -> {
                if (!heard) {
                    follower.kill();
                    follower.start();
                }
            });
            await(() -> !follower.running(), this::startHeard);
        }

        /** Delays the leader's responses, so that the follower cannot refetch the lost records at once. */
        private void startHeard() {
            heard = true;
            site.struck(KIND);
            ways.forEach(CutWay::heal);
            Links links = site.around().network().links();
            int leader = cast.leader().id();
            links.clog(leader, follower.id(), 200 * World.MS);
            site.healAfter(PATIENCE_NANOS, () -> links.clog(leader, follower.id(), 0));
            follower.start();
        }

        private void await(BooleanSupplier moment, Runnable then) {
            look(moment, then, world.nowNanos() + PATIENCE_NANOS);
        }

        private void look(BooleanSupplier moment, Runnable then, long untilNanos) {
            if (site.isHealed() || world.nowNanos() > untilNanos) {
                ways.forEach(CutWay::heal);
            } else if (moment.getAsBoolean()) {
                then.run();
            } else {
                world.at(LOOK_NANOS, () -> look(moment, then, untilNanos));
            }
        }
    }
}
