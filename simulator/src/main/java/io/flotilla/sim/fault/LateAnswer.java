package io.flotilla.sim.fault;

import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.PartitionState;
import io.flotilla.sim.check.ReplicaView;
import io.flotilla.sim.net.Links;
import io.flotilla.sim.node.Node;
import io.flotilla.sim.world.World;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/**
 * A leader's answer is lost on its way, and the leader's process dies. Its machine sends the answer again, which
 * arrives when the follower has agreed with the next leader; that one never had the records in it, and has written
 * others in their place, which are still on their way (R10, KAFKA-18723).
 */
final class LateAnswer implements Fault {
    static final String KIND = "answer-late";

    private static final long LOOK_NANOS = 2 * World.MS;
    /** Less than a follower waits for a leader that is silent. */
    private static final long PATIENCE_NANOS = 1_800 * World.MS;

    /** @param next who shall lead next, and lacks what the answer holds */
    private record Cast(PartitionId partition, Node leader, Node next, Node follower) {}

    @Override
    public String kind() {
        return KIND;
    }

    @Override
    public boolean strike(Site site) {
        site.anyOf(casts(site)).ifPresent(cast -> new Story(site, cast).begin());
        return false; // it counts when the answer arrives
    }

    /** The active controller must hear of the leader's end, so it is not one of those that are cut off from it. */
    private static List<Cast> casts(Site site) {
        int controller = site.around().metadata().log().leader();
        List<Cast> casts = new ArrayList<>();
        for (PartitionId partition : site.partitions()) {
            PartitionState state = site.image().topics().partition(partition).orElseThrow();
            List<Node> members = site.nodes().stream()
                    .filter(node -> node.running() && state.isr().contains(node.id()))
                    .toList();
            for (Node leader : members) {
                for (Node next : members) {
                    for (Node follower : members) {
                        boolean apart = next != leader && follower != leader && follower != next;
                        if (leader.id() == state.leader()
                                && apart
                                && follower.id() != controller
                                && next.id() != controller) {
                            casts.add(new Cast(partition, leader, next, follower));
                        }
                    }
                }
            }
        }
        return casts;
    }

    /** One answer, from the moment before it is given to the one in which it arrives. */
    private static final class Story {
        private final Site site;
        private final World world;
        private final Cast cast;
        private final CutWay questions;
        private Optional<CutWay> answers = Optional.empty();
        private long untilNanos;

        Story(Site site, Cast cast) {
            this.site = site;
            this.world = site.around().world();
            this.cast = cast;
            this.questions = CutWay.cut(site, cast.next().id(), cast.leader().id(), PATIENCE_NANOS);
        }

        /** Who shall lead next gets one more answer, to what it has asked already; the other stays level with it. */
        void begin() {
            long before = end(cast.next());
            untilNanos = world.nowNanos() + PATIENCE_NANOS;
            await(
                    () -> end(cast.next()) > before
                            && end(cast.next()) == end(cast.follower())
                            && end(cast.next()) == end(cast.leader()),
                    this::holdAnswer);
        }

        private void holdAnswer() {
            int follower = cast.follower().id();
            answers = Optional.of(CutWay.cut(site, cast.leader().id(), follower, PATIENCE_NANOS));
            // A fetch gets several responses, so blocking the next leader's requests does not keep records from it.
            CutWay.cut(site, cast.leader().id(), cast.next().id(), 2 * PATIENCE_NANOS);
            untilNanos = world.nowNanos() + PATIENCE_NANOS;
            await(() -> end(cast.leader()) > end(cast.follower()), () -> world.at(LOOK_NANOS, this::endLeader));
        }

        private void endLeader() {
            cast.leader().kill();
            questions.heal();
            site.healAfter(site.between(2_000, 6_000), cast.leader()::start);
            await(() -> leads(cast.next()), this::slowDown);
        }

        /** What the next leader writes reaches the follower behind the late answer. */
        private void slowDown() {
            Links links = site.around().network().links();
            int from = cast.next().id();
            int to = cast.follower().id();
            links.clog(from, to, site.between(200, 800));
            site.healAfter(PATIENCE_NANOS, () -> links.clog(from, to, 0));
            await(this::isOvertaken, this::deliver);
        }

        private boolean isOvertaken() {
            return cast.next()
                    .replica(cast.partition())
                    .flatMap(ReplicaView::leadership)
                    .filter(leader -> leader.reportedBy(cast.follower().id()) >= leader.epochStart())
                    .filter(leader -> leader.logEnd() > leader.epochStart())
                    .isPresent();
        }

        private void deliver() {
            site.struck(KIND);
            answers.ifPresent(CutWay::heal);
        }

        private void await(BooleanSupplier moment, Runnable then) {
            if (site.isHealed() || world.nowNanos() > untilNanos) {
                questions.heal();
                answers.ifPresent(CutWay::heal);
            } else if (moment.getAsBoolean()) {
                then.run();
            } else {
                world.at(LOOK_NANOS, () -> await(moment, then));
            }
        }

        private boolean leads(Node node) {
            return node.replica(cast.partition())
                    .filter(ReplicaView::leadsByController)
                    .isPresent();
        }

        private long end(Node node) {
            return node.replica(cast.partition())
                    .flatMap(ReplicaView::status)
                    .map(status -> status.logEnd())
                    .orElse(-1L);
        }
    }
}
