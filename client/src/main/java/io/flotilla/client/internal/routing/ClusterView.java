package io.flotilla.client.internal.routing;

import io.flotilla.model.error.LeaderHint;
import io.flotilla.model.id.Endpoint;
import io.flotilla.model.id.TopicId;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.pcollections.PSortedMap;
import org.pcollections.TreePMap;

/** An immutable snapshot of the cluster's metadata. Thread-safe. */
public final class ClusterView {
    public static final ClusterView EMPTY = new ClusterView(TreePMap.empty(), TreePMap.empty(), TreePMap.empty());

    private final PSortedMap<Integer, BrokerNode> brokers;
    private final PSortedMap<String, TopicView> topics;
    private final PSortedMap<TopicId, String> names;

    private ClusterView(
            PSortedMap<Integer, BrokerNode> brokers,
            PSortedMap<String, TopicView> topics,
            PSortedMap<TopicId, String> names) {
        this.brokers = brokers;
        this.topics = topics;
        this.names = names;
    }

    public Collection<BrokerNode> brokers() {
        return brokers.values();
    }

    public @Nullable BrokerNode broker(int id) {
        return brokers.get(id);
    }

    public @Nullable TopicView topic(String name) {
        return topics.get(name);
    }

    public Collection<TopicView> topics() {
        return topics.values();
    }

    /** The topic with this id, or null if it is unknown or was deleted. */
    public @Nullable TopicView topic(TopicId id) {
        String name = names.get(id);
        return name == null ? null : topics.get(name);
    }

    /** The partition's state, or null if the topic id or partition is unknown. */
    public @Nullable PartitionView partition(TopicId id, int partition) {
        TopicView topic = topic(id);
        return topic == null || partition < 0 || partition >= topic.partitions().size()
                ? null
                : topic.partitions().get(partition);
    }

    /**
     * Returns where to send a partition's requests, or null if it is unknown or no broker can serve it.
     *
     * @param turn see {@link #brokerFor}
     */
    public @Nullable Location locate(PartitionName name, int turn) {
        TopicView topic = topics.get(name.topic());
        if (topic == null) {
            return null;
        }
        PartitionView partition = partition(topic.id(), name.partition());
        BrokerNode leader = brokerFor(topic.id(), name.partition(), turn);
        return partition == null || leader == null
                ? null
                : new Location(topic.id(), name.partition(), leader, partition.leaderEpoch());
    }

    /** Whether the topic exists and has this partition. */
    public boolean has(PartitionName name) {
        TopicView topic = topics.get(name.topic());
        return topic != null && name.partition() < topic.partitions().size();
    }

    /**
     * Returns the broker for a partition's requests, normally its leader. If there is no leader and both the ISR and
     * the ELR are empty, rotates through the unfenced replicas: a corrupt replica still serves reads, and explains why
     * it rejects writes.
     *
     * @param turn the number of failed attempts so far
     * @return null if there is no such broker
     */
    public @Nullable BrokerNode brokerFor(TopicId id, int partition, int turn) {
        PartitionView view = partition(id, partition);
        if (view == null || view.hasLeader()) {
            return view == null ? null : brokers.get(view.leader());
        }
        if (!view.isr().isEmpty() || !view.elr().isEmpty()) {
            return null;
        }
        List<BrokerNode> inService = view.replicas().stream()
                .map(brokers::get)
                .filter(node -> node != null && !node.fenced())
                .toList();
        return inService.isEmpty() ? null : inService.get(Math.floorMod(turn, inService.size()));
    }

    /**
     * Returns the view after a complete series of updates.
     *
     * @param run the updates in order; if the first is a snapshot, they replace this view
     */
    public ClusterView after(List<MetadataUpdate> run) {
        boolean fresh = !run.isEmpty() && run.get(0).snapshot();
        ClusterView view = fresh ? EMPTY : this;
        for (MetadataUpdate update : run) {
            view = view.with(update, this);
        }
        return view;
    }

    private ClusterView with(MetadataUpdate update, ClusterView known) {
        ClusterView view = this;
        for (TopicId removed : update.topics().removed()) {
            view = view.without(removed);
        }
        for (TopicView topic : update.topics().changed()) {
            TopicView before = known.topic(topic.id());
            view = view.with(before == null ? topic : topic.notOlderThan(before));
        }
        for (var changed : update.topics().partitions().entrySet()) {
            TopicView before = view.topic(changed.getKey());
            // Unknown if a new ACL allows the topic; the snapshot for that change follows.
            view = before == null ? view : view.with(before.withPartitions(changed.getValue()));
        }
        PSortedMap<Integer, BrokerNode> nodes = view.brokers;
        for (Integer removed : update.brokers().removed()) {
            nodes = nodes.minus(removed);
        }
        for (BrokerNode node : update.brokers().changed()) {
            nodes = nodes.plus(node.id(), node);
        }
        return new ClusterView(nodes, view.topics, view.names);
    }

    private ClusterView with(TopicView topic) {
        TopicView before = topics.get(topic.name());
        ClusterView view = before == null || before.id().equals(topic.id()) ? this : without(before.id());
        return new ClusterView(
                view.brokers, view.topics.plus(topic.name(), topic), view.names.plus(topic.id(), topic.name()));
    }

    private ClusterView without(TopicId id) {
        String name = names.get(id);
        return name == null ? this : new ClusterView(brokers, topics.minus(name), names.minus(id));
    }

    /** Applies the leader hint of an error if its epoch is newer than the known one; otherwise returns this view. */
    public ClusterView withHint(TopicId id, int partition, LeaderHint hint) {
        TopicView topic = topic(id);
        PartitionView known = partition(id, partition);
        if (topic == null || known == null || hint.brokerId() < 0 || hint.leaderEpoch() <= known.leaderEpoch()) {
            return this;
        }
        Optional<BrokerNode> node = hinted(hint);
        if (node.isEmpty()) {
            return this;
        }
        TopicView changed = topic.withPartition(partition, known.ledBy(hint.brokerId(), hint.leaderEpoch()));
        return new ClusterView(brokers.plus(hint.brokerId(), node.get()), topics.plus(topic.name(), changed), names);
    }

    private Optional<BrokerNode> hinted(LeaderHint hint) {
        BrokerNode known = brokers.get(hint.brokerId());
        if (known != null) {
            return Optional.of(known);
        }
        try {
            return Optional.of(new BrokerNode(hint.brokerId(), Endpoint.parse(hint.endpoint()), "", false));
        } catch (IllegalArgumentException e) {
            return Optional.empty();
        }
    }

    /** Whether only fenced brokers have this endpoint. A replaced broker may have left it to its successor. */
    public boolean isFenced(Endpoint endpoint) {
        return brokers.values().stream()
                .filter(node -> node.endpoint().equals(endpoint))
                .map(BrokerNode::fenced)
                .reduce(Boolean::logicalAnd)
                .orElse(false);
    }

    /** Leaves out the fenced brokers, unless stale metadata could then tie the client to a single one. */
    public List<Endpoint> withoutFenced(List<Endpoint> all) {
        return withoutFenced(all, this::isFenced);
    }

    public static List<Endpoint> withoutFenced(List<Endpoint> all, Predicate<Endpoint> fenced) {
        List<Endpoint> unfenced =
                all.stream().distinct().filter(fenced.negate()).toList();
        return unfenced.size() > 1 ? unfenced : all;
    }

    /** The endpoints of all brokers, unfenced ones first. */
    public List<Endpoint> endpoints() {
        List<Endpoint> live = new ArrayList<>();
        List<Endpoint> fenced = new ArrayList<>();
        for (BrokerNode node : brokers.values()) {
            (node.fenced() ? fenced : live).add(node.endpoint());
        }
        live.addAll(fenced);
        return live;
    }
}
