package io.flotilla.sim.run;

import io.flotilla.broker.replication.partition.context.PartitionStatus;
import io.flotilla.broker.storage.PartitionLog;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.sim.bucket.SimulatedBucket;
import io.flotilla.sim.check.ChangeCollector;
import io.flotilla.sim.check.ClusterView;
import io.flotilla.sim.check.ControllerView;
import io.flotilla.sim.check.LossBudget;
import io.flotilla.sim.check.NodeView;
import io.flotilla.sim.check.PendingViolations;
import io.flotilla.sim.check.ReplicaView;
import io.flotilla.sim.check.RunHistory;
import io.flotilla.sim.fault.Losses;
import io.flotilla.sim.net.Links;
import io.flotilla.sim.node.Environment;
import io.flotilla.sim.node.Node;
import io.flotilla.sim.node.NodeSettings;
import io.flotilla.sim.quorum.CommittedHistory;
import io.flotilla.sim.quorum.LogFaults;
import io.flotilla.sim.quorum.MetadataLog;
import io.flotilla.sim.rpc.Wire;
import io.flotilla.sim.world.World;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.atomic.AtomicReference;

/** The nodes and network of a run, and their view for the invariant checks. Not thread-safe. */
final class Cluster implements ClusterView, ControllerView {
    private final World world;
    private final Environment env;
    private final List<Node> nodes = new ArrayList<>();
    private final RunHistory histories = new RunHistory();
    private final Losses losses;
    private final ChangeCollector changeCollector = new ChangeCollector();
    private final PendingViolations violations = new PendingViolations();
    private final RunObservers observers = new RunObservers();

    Cluster(World world, NodeSettings settings) {
        this(world, settings, FeatureRange.CURRENT.max());
    }

    Cluster(World world, NodeSettings settings, int featureLevel) {
        this.world = world;
        Links links = new Links(world.random("network"));
        CommittedHistory history = new CommittedHistory(observers, changeCollector, world.trace());
        MetadataLog log = new MetadataLog(world, links, settings.voters(), LogFaults.none(), history);
        this.losses = new Losses(new ClusterState(history));
        this.env = new Environment(
                world,
                new Environment.Network(links, new Wire(world, links), new AtomicReference<>()),
                new Environment.Metadata(log, history, featureLevel),
                settings,
                new Environment.Watch(observers, changeCollector, violations),
                Workload.isRemote(world.seed()) ? Optional.of(new SimulatedBucket(world)) : Optional.empty());
        settings.nodes().forEach(id -> nodes.add(new Node(env, id)));
    }

    private final class ClusterState implements Losses.ClusterState {
        private final CommittedHistory history;

        ClusterState(CommittedHistory history) {
            this.history = history;
        }

        @Override
        public MetadataImage committed() {
            return history.image();
        }

        @Override
        public Optional<MetadataImage> at(long revision) {
            return history.at(revision);
        }

        @Override
        public long nowNanos() {
            return world.nowNanos();
        }

        @Override
        public boolean holdsAll(int node, PartitionId partition) {
            ReplicaView replica = node(node).replica(partition).orElse(null);
            if (replica == null) {
                return false;
            }
            // The files must also reach the log end in memory, because those records may be committed next.
            long believed = replica.log().map(PartitionLog::logEnd).orElse(Long.MAX_VALUE);
            return replica.stored().end()
                    >= Math.max(believed, histories.of(partition).trueHighWatermark());
        }

        /** Only runs with a bucket lose records of a synced topic, whose leader can stop without counting as a loss. */
        @Override
        public boolean awaitsLeader(PartitionId partition) {
            return env.bucket().isPresent() && replicas(partition).stream().noneMatch(ReplicaView::leadsByController);
        }

        @Override
        public void reset(PartitionId partition) {
            replicas(partition).stream()
                    .filter(ReplicaView::leadsByController)
                    .findFirst()
                    .ifPresent(leader -> histories.reset(
                            leader,
                            leader.status().map(PartitionStatus::highWatermark).orElse(0L)));
        }
    }

    Environment env() {
        return env;
    }

    List<Node> machines() {
        return nodes;
    }

    RunObservers observers() {
        return observers;
    }

    ChangeCollector changeCollector() {
        return changeCollector;
    }

    PendingViolations violations() {
        return violations;
    }

    Losses budget() {
        return losses;
    }

    // ---- views ---------------------------------------------------------------------------------------------------

    @Override
    public long nowNanos() {
        return world.nowNanos();
    }

    @Override
    public long event() {
        return world.events();
    }

    @Override
    public ControllerView controller() {
        return this;
    }

    @Override
    public List<NodeView> nodes() {
        return List.copyOf(nodes);
    }

    @Override
    public NodeView node(int id) {
        return nodes.stream()
                .filter(node -> node.id() == id)
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException("there is no node " + id));
    }

    @Override
    public List<PartitionId> partitions() {
        List<PartitionId> partitions = new ArrayList<>();
        image().topics().byId().values().forEach(topic -> {
            for (int number = 0; number < topic.partitions().size(); number++) {
                partitions.add(new PartitionId(topic.id(), number));
            }
        });
        partitions.sort(null);
        return partitions;
    }

    @Override
    public List<ReplicaView> replicas(PartitionId partition) {
        List<ReplicaView> replicas = new ArrayList<>();
        nodes.forEach(node -> node.replica(partition).ifPresent(replicas::add));
        return replicas;
    }

    @Override
    public RunHistory histories() {
        return histories;
    }

    @Override
    public LossBudget losses() {
        return losses;
    }

    @Override
    public MetadataImage image() {
        return env.metadata().history().image();
    }

    @Override
    public Optional<MetadataImage> at(long revision) {
        return env.metadata().history().at(revision);
    }

    @Override
    public OptionalInt leader() {
        int leader = env.metadata().log().leader();
        return leader < 0 ? OptionalInt.empty() : OptionalInt.of(leader);
    }

    @Override
    public long term() {
        return env.metadata().log().term();
    }
}
