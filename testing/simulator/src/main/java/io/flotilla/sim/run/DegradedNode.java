package io.flotilla.sim.run;

import io.flotilla.client.internal.routing.PartitionName;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.PartitionState;
import io.flotilla.model.image.TopicImage;
import io.flotilla.sim.check.Violation;
import io.flotilla.sim.client.ClientContext;
import io.flotilla.sim.client.SimulatedProducer;
import io.flotilla.sim.node.Drive;
import io.flotilla.sim.node.Node;
import io.flotilla.sim.upgrade.UpgradePlan;
import io.flotilla.sim.world.World;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.function.LongConsumer;

/**
 * Injects one fault that leaves a node's process and heartbeats running, and checks liveness while it lasts. It runs
 * before the random faults, because one of them, such as a restart, could end an outage and so hide it.
 */
final class DegradedNode {
    private static final int SEEDS_ONE_IN = 3;
    private static final String STREAM = "degraded node";
    private static final int WRITER_HOST = 400;
    private static final long POLL_NANOS = 100 * World.MS;
    private static final long FAULT_NANOS = 15 * World.SECOND;
    private static final long WRITE_NANOS_MAX = 10 * World.SECOND;

    enum Kind {
        HUNG_LEADER_DISK,
        HUNG_CONTROLLER_DISK,
        UNREACHABLE_LEADER,
        FULL_LEADER_DISK,
        SLOW_DISKS;

        static Kind draw(Random random) {
            return values()[random.nextInt(values().length)];
        }

        String label() {
            return name().toLowerCase(Locale.ROOT).replace('_', '-');
        }
    }

    private final Cluster cluster;
    private final ClientContext context;
    private final LongConsumer runUntil;
    private final Random random;
    private final Kind kind;

    /** @param runUntil runs the simulation up to the given time */
    DegradedNode(Cluster cluster, ClientContext context, LongConsumer runUntil) {
        this.cluster = cluster;
        this.context = context;
        this.runUntil = runUntil;
        this.random = context.world().random(STREAM);
        this.kind = Kind.draw(random);
    }

    static boolean isEnabled(World world, Workload workload) {
        return !workload.stale()
                && !workload.isDense()
                && UpgradePlan.initialLevel(world.seed()) >= FeatureRange.LEADER_FAILOVER
                && world.random("degraded nodes").nextInt(SEEDS_ONE_IN) == 0;
    }

    static Kind kindOf(World world) {
        return Kind.draw(world.random(STREAM));
    }

    /** Runs the scenario on a healthy cluster, and heals the fault. */
    void run(Counts counts) {
        if (kind == Kind.FULL_LEADER_DISK && cluster.env().settings().freeBytesMin() == 0) {
            return; // free space is not monitored
        }
        SimulatedProducer writer = new SimulatedProducer(context, WRITER_HOST);
        write(writer, context.names());
        int id = kind == Kind.HUNG_CONTROLLER_DISK
                ? cluster.leader().orElseThrow()
                : state(context.names().get(random.nextInt(context.names().size())))
                        .leader();
        Node node = cluster.machines().stream()
                .filter(each -> each.id() == id)
                .findFirst()
                .orElseThrow();
        context.world().trace().say("fault", "%s at %s", kind, node);
        inject(node, true);
        if (kind == Kind.SLOW_DISKS) {
            checkLeadersStay();
        } else {
            checkWritesContinue(writer, id);
        }
        inject(node, false);
        counts.add("degraded node: " + kind.label().replace('-', ' '));
    }

    private void inject(Node node, boolean active) {
        switch (kind) {
            case HUNG_LEADER_DISK, HUNG_CONTROLLER_DISK -> {
                // A frozen file system blocks writes and fsyncs; a hung device at first blocks only fsyncs.
                node.blockPartitionLoops(active && random.nextBoolean());
                node.drives().forEach(drive -> drive.stallFlushes(active));
                cluster.env().metadata().log().hangDisk(node.id(), active);
            }
            case UNREACHABLE_LEADER ->
                cluster.machines().stream()
                        .filter(peer -> peer != node)
                        .forEach(peer -> cluster.env().network().links().drop(peer.id(), node.id(), active));
            case FULL_LEADER_DISK -> {
                long freeBytes = cluster.env().settings().freeBytesMin() - 1;
                node.drives().forEach(active ? drive -> drive.fill(freeBytes) : Drive::repair);
            }
            case SLOW_DISKS -> {
                long nanos = active ? random.nextLong(World.SECOND, 4 * World.SECOND) : 0;
                cluster.machines().forEach(each -> each.slowSyncs(nanos));
            }
        }
    }

    private void checkWritesContinue(SimulatedProducer writer, int degraded) {
        List<PartitionName> writable = context.names().stream()
                .filter(name -> kind == Kind.UNREACHABLE_LEADER || hasMinIsrWithout(name, degraded))
                .toList();
        long endNanos = cluster.nowNanos() + FAULT_NANOS;
        while (cluster.nowNanos() < endNanos) {
            write(writer, writable);
            runFor(World.SECOND);
        }
    }

    private boolean hasMinIsrWithout(PartitionName name, int broker) {
        PartitionState state = state(name);
        return state.isr().stream().filter(id -> id != broker).count()
                >= topic(name).settings().minInsyncReplicas(state.replicationFactor());
    }

    private void write(SimulatedProducer writer, List<PartitionName> names) {
        long deadlineNanos = cluster.nowNanos() + WRITE_NANOS_MAX;
        writer.writeFinalRecords(names);
        while (writer.unacknowledged().isPresent()) {
            if (cluster.nowNanos() >= deadlineNanos) {
                throw new Violation(
                        "WritesResume",
                        kind + ": " + writer.unacknowledged().orElseThrow() + " after " + WRITE_NANOS_MAX / World.SECOND
                                + " s");
            }
            runFor(POLL_NANOS);
        }
    }

    private void checkLeadersStay() {
        List<Integer> before = leaderEpochs();
        long term = cluster.env().metadata().log().term();
        runFor(2 * FAULT_NANOS);
        if (cluster.env().metadata().log().term() != term) {
            throw new Violation(
                    "NoFlapping", "all disks are slow, yet the controller of term " + term + " was replaced");
        }
        if (!leaderEpochs().equals(before)) {
            throw new Violation(
                    "NoFlapping",
                    "all disks are slow, yet the leader epochs went from " + before + " to " + leaderEpochs());
        }
    }

    private List<Integer> leaderEpochs() {
        return context.names().stream().map(name -> state(name).leaderEpoch()).toList();
    }

    private TopicImage topic(PartitionName name) {
        return cluster.image().topics().named(name.topic()).orElseThrow();
    }

    private PartitionState state(PartitionName name) {
        return topic(name).partition(name.partition()).orElseThrow();
    }

    private void runFor(long nanos) {
        runUntil.accept(cluster.nowNanos() + nanos);
    }
}
