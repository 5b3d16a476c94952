package io.flotilla.sim.run;

import io.flotilla.model.image.Durability;
import io.flotilla.sim.check.ClusterView;
import io.flotilla.sim.check.RunObserver;
import io.flotilla.sim.client.ClientContext;
import io.flotilla.sim.client.LeaderAckProducer;
import io.flotilla.sim.client.Operator;
import io.flotilla.sim.client.TopicPlan;
import io.flotilla.sim.node.Node;
import io.flotilla.sim.node.NodeSettings;
import io.flotilla.sim.world.Trace;
import io.flotilla.sim.world.World;
import java.util.ArrayList;
import java.util.List;

/** Three running nodes and a topic "t" with one partition, without faults or clients. */
public final class QuietCluster {
    private static final List<Integer> NODES = List.of(1, 2, 3);
    private static final TopicPlan TOPIC = new TopicPlan("t", 1, 3, 2, Durability.SYNCED);

    public final List<String> trace = new ArrayList<>();
    public final World world;
    final Cluster cluster;
    public final ClusterView view;
    public final Operator operator;

    public QuietCluster() {
        this(1);
    }

    QuietCluster(long seed) {
        world = new World(seed, new Trace(trace::add));
        cluster = new Cluster(world, new NodeSettings(NODES, NODES, 1, 1, 1 << 20, false, 0, 1, false));
        view = cluster;
        operator = new Operator(world, cluster.machines(), cluster::image);
        cluster.machines().forEach(Node::start);
        operator.want(TOPIC);
        run(6, () -> {});
    }

    public List<Node> nodes() {
        return cluster.machines();
    }

    /** Starts a producer with acks=1, and records what is committed in {@link ClusterView#histories}. */
    public void produce() {
        cluster.observers().add(cluster.histories());
        ClientContext context = clients(new RunObserver() {});
        new LeaderAckProducer(context, cluster, context.names().get(0), 100);
    }

    public ClientContext clients(RunObserver observer) {
        return new ClientContext(
                world,
                cluster.env().network().wire(),
                NODES.stream().map(Node::clientEndpoint).toList(),
                TOPIC.names(),
                new ClientContext.Checks(observer, cluster.histories()));
    }

    public void run(int seconds, Runnable afterEachEvent) {
        long endNanos = world.nowNanos() + seconds * World.SECOND;
        while (world.step(endNanos)) {
            afterEachEvent.run();
        }
    }
}
