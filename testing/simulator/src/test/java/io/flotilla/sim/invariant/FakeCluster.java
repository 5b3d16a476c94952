package io.flotilla.sim.invariant;

import io.flotilla.model.id.IncarnationId;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.BrokerRegistration;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.PartitionPlan;
import io.flotilla.model.image.PartitionState;
import io.flotilla.model.image.Replica;
import io.flotilla.model.image.TopicConfigKey;
import io.flotilla.model.image.TopicImage;
import io.flotilla.sim.check.ClusterView;
import io.flotilla.sim.check.ControllerView;
import io.flotilla.sim.check.EventChanges;
import io.flotilla.sim.check.LossBudget;
import io.flotilla.sim.check.NodeView;
import io.flotilla.sim.check.ReplicaView;
import io.flotilla.sim.check.RunHistory;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Stream;

/** A fake cluster of three brokers and one partition with three replicas, whose state the test sets. */
public final class FakeCluster implements ClusterView, ControllerView, LossBudget {
    static final TopicId TOPIC = new TopicId(new UUID(1, 1));
    static final PartitionId PARTITION = new PartitionId(TOPIC, 0);

    final Map<Integer, FakeNode> nodes = new TreeMap<>();
    final RunHistory histories = new RunHistory();
    private final Map<Long, MetadataImage> images = new TreeMap<>();
    private MetadataImage image = MetadataImage.EMPTY.withCluster("cluster", "history");
    boolean mustKeep = true;
    boolean replaced;
    boolean destroyed;

    public FakeCluster() {
        for (int id = 1; id <= 3; id++) {
            nodes.put(id, new FakeNode(this, id));
            registered(id, 1, false);
        }
        committed(state(1, 1, 1, List.of(1, 2, 3), List.of()));
    }

    static PartitionState state(int leader, int leaderEpoch, int partitionEpoch, List<Integer> isr, List<Integer> elr) {
        List<Replica> replicas =
                Stream.of(1, 2, 3).map(id -> new Replica(id, 1)).toList();
        return new PartitionState(
                replicas, isr, elr, leader, leaderEpoch, partitionEpoch, PartitionState.NO_LEADER, PartitionPlan.NONE);
    }

    /** The controller commits a state of the partition. */
    FakeCluster committed(PartitionState state) {
        TopicImage topic = image.topics().withId(TOPIC).orElse(TopicImage.empty("t", TOPIC));
        return next(image.withTopics(image.topics().with(topic.withPartition(0, state))));
    }

    /** The controller commits another min.insync.replicas. */
    FakeCluster minIsr(int minIsr) {
        TopicImage topic = image.topics()
                .withId(TOPIC)
                .orElseThrow()
                .withConfig(TopicConfigKey.MIN_INSYNC_REPLICAS.key(), Optional.of(Integer.toString(minIsr)));
        return next(image.withTopics(image.topics().with(topic)));
    }

    /** All nodes apply the committed metadata. */
    FakeCluster applied() {
        nodes.values().forEach(node -> node.applied = image);
        return this;
    }

    /** The controller commits the registration of a broker's n-th incarnation. */
    FakeCluster registered(int id, int run, boolean fenced) {
        BrokerRegistration registration = new BrokerRegistration(
                id,
                incarnation(id, run),
                100L * run + id,
                Optional.empty(),
                Map.of(),
                FeatureRange.CURRENT,
                List.of(),
                List.of(),
                fenced,
                false,
                false);
        return next(image.withBrokers(image.brokers().with(registration)));
    }

    private FakeCluster next(MetadataImage changed) {
        image = changed.withRevision(image.revision() + 1);
        images.put(image.revision(), image);
        return this;
    }

    static IncarnationId incarnation(int id, int run) {
        return new IncarnationId(new UUID(id, run));
    }

    FakeReplica replica(int node) {
        return nodes.get(node).replica;
    }

    /** The changes of an event that changed only the metadata. */
    EventChanges metadataChanged() {
        return new EventChanges(true, List.of(), List.of());
    }

    EventChanges replicasChanged(int... ids) {
        return new EventChanges(
                false,
                List.of(),
                Arrays.stream(ids).<ReplicaView>mapToObj(this::replica).toList());
    }

    EventChanges nodesChanged(int... ids) {
        return new EventChanges(
                false, Arrays.stream(ids).<NodeView>mapToObj(this::node).toList(), List.of());
    }

    @Override
    public long nowNanos() {
        return 0;
    }

    @Override
    public long event() {
        return 0;
    }

    @Override
    public ControllerView controller() {
        return this;
    }

    @Override
    public List<NodeView> nodes() {
        return List.copyOf(nodes.values());
    }

    @Override
    public FakeNode node(int id) {
        return nodes.get(id);
    }

    @Override
    public List<PartitionId> partitions() {
        return List.of(PARTITION);
    }

    @Override
    public List<ReplicaView> replicas(PartitionId partition) {
        return nodes.values().stream().<ReplicaView>map(node -> node.replica).toList();
    }

    @Override
    public RunHistory histories() {
        return histories;
    }

    @Override
    public LossBudget losses() {
        return this;
    }

    @Override
    public MetadataImage image() {
        return image;
    }

    @Override
    public Optional<MetadataImage> at(long revision) {
        return Optional.ofNullable(images.get(revision));
    }

    @Override
    public OptionalInt leader() {
        return OptionalInt.of(1);
    }

    @Override
    public long term() {
        return 1;
    }

    @Override
    public boolean mustKeep(PartitionId partition) {
        return mustKeep;
    }

    @Override
    public boolean mayStall(PartitionId partition) {
        return false;
    }

    @Override
    public boolean survivesOne(PartitionId partition) {
        return true;
    }

    @Override
    public boolean isDestroyed(int node, PartitionId partition) {
        return destroyed;
    }

    @Override
    public boolean isReplaced(PartitionId partition) {
        return replaced;
    }
}
