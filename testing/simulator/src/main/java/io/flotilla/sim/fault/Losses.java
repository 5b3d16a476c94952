package io.flotilla.sim.fault;

import io.flotilla.model.id.InternalTopics;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.Durability;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.PartitionState;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.image.TopicSettings;
import io.flotilla.sim.check.Election;
import io.flotilla.sim.check.LossBudget;
import io.flotilla.sim.check.NodeView;
import io.flotilla.sim.check.RunObserver;
import io.flotilla.sim.client.TopicPlan;
import io.flotilla.sim.world.World;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Tracks which replicas were destroyed or lost unsynced data, and which durability guarantees that suspends. A replica
 * has recovered once a later incarnation of its broker is electable. A partition has recovered once all of its replicas
 * have been in sync for a while; records committed from then on must be kept again.
 */
public final class Losses implements LossBudget, RunObserver {
    /** How long all replicas must be in sync. Longer than any process pause, so no stale response is in flight. */
    private static final long RECOVERED_NANOS = 12 * World.SECOND;

    public interface ClusterState {
        MetadataImage committed();

        /** The committed metadata at an earlier revision. */
        Optional<MetadataImage> at(long revision);

        long nowNanos();

        /** Whether the log on the node's disks holds all committed records of the partition. */
        boolean holdsAll(int node, PartitionId partition);

        /** Replaces the partition's committed history with its leader's current log. */
        void reset(PartitionId partition);

        /** Whether {@link #reset} must wait, because the metadata still names a leader that has stopped. */
        default boolean awaitsLeader(PartitionId partition) {
            return false;
        }
    }

    private record Replica(PartitionId partition, int node) implements Comparable<Replica> {
        @Override
        public int compareTo(Replica other) {
            int byPartition = partition.compareTo(other.partition);
            return byPartition != 0 ? byPartition : Integer.compare(node, other.node);
        }
    }

    private final ClusterState cluster;
    /** The metadata revision at which each replica was destroyed. */
    private final TreeMap<Replica, Long> destroyed = new TreeMap<>();
    /** The revision at which each replica of a {@code replicated} topic may have lost unsynced data. */
    private final TreeMap<Replica, Long> torn = new TreeMap<>();
    /** The revision at which each replica had a bit flipped, possibly still undetected. */
    private final TreeMap<Replica, Long> corrupted = new TreeMap<>();
    /** Corrupt replicas that have since left the ISR without a restart; if they rejoin, they were rebuilt. */
    private final TreeSet<Replica> leftIsr = new TreeSet<>();

    private final TreeSet<PartitionId> suspended = new TreeSet<>();
    private final TreeSet<PartitionId> stalled = new TreeSet<>();
    /** The revision at which each node last lost a disk. Replicas assigned to it before it restarts are lost too. */
    private final Map<Integer, Long> diskLost = new TreeMap<>();
    /** Partitions with a replica whose disk was replaced or corrupted. */
    private final TreeSet<PartitionId> replaced = new TreeSet<>();
    /** The lowest value of min.insync.replicas since the partition last recovered. */
    private final Map<PartitionId, Integer> lowestMinIsr = new TreeMap<>();
    /** The current min.insync.replicas, and the partitions for which it has changed since they last recovered. */
    private final Map<PartitionId, Integer> minIsr = new TreeMap<>();

    private final TreeSet<PartitionId> minIsrMoved = new TreeSet<>();
    /** The settings of each partition's topic at the last revision processed. */
    private final Map<PartitionId, TopicSettings> settings = new TreeMap<>();
    /** For each partition, since when all replicas have been in sync and intact. */
    private final Map<PartitionId, Long> healthySince = new TreeMap<>();

    private long suspensions;
    /** The last revision processed. */
    private long lastRevision;

    public Losses(ClusterState cluster) {
        this.cluster = cluster;
    }

    @Override
    public boolean mustKeep(PartitionId partition) {
        return !suspended.contains(partition);
    }

    @Override
    public boolean mayStall(PartitionId partition) {
        return stalled.contains(partition) || isLeftWithoutCandidates(partition) || mayLackManifest(partition);
    }

    /** Without its manifest, a tiered partition has no log start offset, and no leader after an unclean election. */
    private boolean mayLackManifest(PartitionId partition) {
        var topics = cluster.committed().topics();
        if (topics.withId(partition.topic())
                .filter(topic -> topic.tiering().isEnabled())
                .isEmpty()) {
            return false;
        }
        TopicImage shards = topics.named(InternalTopics.REMOTE).orElseThrow();
        return IntStream.range(0, shards.partitions().size())
                .anyMatch(shard -> mayStall(new PartitionId(shards.id(), shard)));
    }

    /**
     * Whether the partition has no electable replica because a change of min.insync.replicas cleared the ELR (R7) and
     * the ISR was then lost. This can happen after a single loss, although the former ELR members are complete.
     */
    private boolean isLeftWithoutCandidates(PartitionId partition) {
        return minIsrMoved.contains(partition)
                && lost(partition).findAny().isPresent()
                && cluster.committed()
                        .topics()
                        .partition(partition)
                        .filter(state -> !state.hasLeader()
                                && state.isr().isEmpty()
                                && state.elr().isEmpty())
                        .isPresent();
    }

    @Override
    public boolean survivesOne(PartitionId partition) {
        return lowestMinIsr.getOrDefault(partition, 1) > 1;
    }

    /** Whether an electable replica may have a corrupt batch, which only a scrub would detect and repair. */
    public boolean mayServeCorruption(PartitionId partition) {
        return cluster.committed()
                .topics()
                .partition(partition)
                .filter(state -> Stream.concat(state.isr().stream(), state.elr().stream())
                        .anyMatch(node -> corrupted.containsKey(new Replica(partition, node))))
                .isPresent();
    }

    @Override
    public boolean isDestroyed(int node, PartitionId partition) {
        Replica replica = new Replica(partition, node);
        return destroyed.containsKey(replica) || corrupted.containsKey(replica) || torn.containsKey(replica);
    }

    @Override
    public boolean isReplaced(PartitionId partition) {
        return replaced.contains(partition);
    }

    /** How often a partition's losses exceeded its durability guarantee. */
    public long suspensions() {
        return suspensions;
    }

    /** Processes the new metadata revisions, and clears the losses of replicas and partitions that have recovered. */
    public void update() {
        MetadataImage image = cluster.committed();
        for (long revision = lastRevision + 1; revision <= image.revision(); revision++) {
            cluster.at(revision).ifPresent(this::recordMinIsr);
        }
        lastRevision = image.revision();
        Stream.of(destroyed, torn)
                .forEach(lost ->
                        lost.entrySet().removeIf(entry -> isAssignedAfter(image, entry.getKey(), entry.getValue())));
        destroyed.entrySet().removeIf(entry -> isComplete(image, entry.getKey(), entry.getValue()));
        torn.entrySet().removeIf(entry -> isComplete(image, entry.getKey(), entry.getValue()));
        corrupted.keySet().stream().filter(replica -> !isInSync(image, replica)).forEach(leftIsr::add);
        corrupted
                .entrySet()
                .removeIf(entry -> isRepaired(image, entry.getKey(), entry.getValue())
                        && cluster.holdsAll(
                                entry.getKey().node(), entry.getKey().partition()));
        forEachPartition(image, (id, topic) -> {
            PartitionState state = topic.partition(id.partition()).orElseThrow();
            int minIsr = topic.settings().minInsyncReplicas(state.replicationFactor());
            if (isHealthy(id, state)) {
                long since = healthySince.computeIfAbsent(id, whole -> cluster.nowNanos());
                if (cluster.nowNanos() - since >= RECOVERED_NANOS) {
                    restoreGuarantee(id, minIsr);
                }
            } else {
                healthySince.remove(id);
                checkBudget(id);
            }
        });
    }

    /** Counts a new replica as destroyed if its broker has lost a disk and has not registered again since. */
    private void countEarlierLosses(MetadataImage image, PartitionId partition, PartitionState state) {
        for (var replica : state.replicas()) {
            Long since = diskLost.get(replica.brokerId());
            boolean sameRun = since != null
                    && replica.assignmentRevision() == image.revision()
                    && image.brokers()
                            .broker(replica.brokerId())
                            .filter(broker -> broker.epoch() <= since)
                            .isPresent();
            if (sameRun) {
                destroyed.put(new Replica(partition, replica.brokerId()), image.revision());
            }
        }
    }

    /** Runs for every revision, because min.insync.replicas may be lowered and restored within one event. */
    private void recordMinIsr(MetadataImage image) {
        forEachPartition(image, (id, topic) -> {
            PartitionState state = topic.partition(id.partition()).orElseThrow();
            int minimum = topic.settings().minInsyncReplicas(state.replicationFactor());
            countEarlierLosses(image, id, state);
            lowestMinIsr.merge(id, minimum, Math::min);
            Integer before = minIsr.put(id, minimum);
            TopicSettings earlier = settings.put(id, topic.settings());
            if ((before != null && before != minimum)
                    || (earlier != null && olderLevelClearsElr(image, state, earlier, topic.settings()))) {
                minIsrMoved.add(id);
            }
        });
    }

    /** Released levels count the replicas that are being added, when they decide whether min ISR has changed. */
    private static boolean olderLevelClearsElr(
            MetadataImage image, PartitionState state, TopicSettings before, TopicSettings after) {
        int replicas = state.replicas().size();
        return image.featureLevel() < FeatureRange.ELR_DURING_REASSIGNMENT
                && before.minInsyncReplicas(replicas) != after.minInsyncReplicas(replicas);
    }

    private boolean isHealthy(PartitionId partition, PartitionState state) {
        return state.hasLeader()
                && state.isr().size() == state.replicas().size()
                && state.isr().stream().noneMatch(node -> isDestroyed(node, partition));
    }

    /** Reinstates the partition's guarantees. If they were suspended, its history restarts from the leader's log. */
    private void restoreGuarantee(PartitionId partition, int minIsr) {
        lowestMinIsr.put(partition, minIsr);
        minIsrMoved.remove(partition);
        stalled.remove(partition);
        if (suspended.contains(partition) && !cluster.awaitsLeader(partition)) {
            suspended.remove(partition);
            cluster.reset(partition);
        }
    }

    /**
     * If the losses exceed the budget, allows the partition to stay offline and, if a {@code replicated} topic may have
     * lost unsynced data, to lose records. Lowering min.insync.replicas after a loss can also exceed the budget.
     */
    private void checkBudget(PartitionId partition) {
        if (lost(partition).count() > lostMax(partition)) {
            stalled.add(partition);
            if (torn.keySet().stream().anyMatch(replica -> replica.partition().equals(partition))) {
                suspendGuarantee(partition);
            }
        }
    }

    private Stream<Replica> lost(PartitionId partition) {
        return Stream.of(destroyed, corrupted, torn)
                .flatMap(kind -> kind.keySet().stream())
                .distinct()
                .filter(replica -> replica.partition().equals(partition) && isAssigned(replica));
    }

    private int lostMax(PartitionId partition) {
        return lowestMinIsr.getOrDefault(partition, 1) - 1;
    }

    private void suspendGuarantee(PartitionId partition) {
        healthySince.remove(partition);
        if (suspended.add(partition)) {
            suspensions++;
        }
    }

    /** Whether the replica was removed and assigned again after the revision, so its earlier loss no longer counts. */
    private static boolean isAssignedAfter(MetadataImage image, Replica replica, long revision) {
        return image.topics()
                .partition(replica.partition())
                .flatMap(state -> state.replica(replica.node()))
                .filter(assigned -> assigned.assignmentRevision() > revision)
                .isPresent();
    }

    /** The loss of a replica that has been reassigned away does not count. */
    private boolean isAssigned(Replica replica) {
        return cluster.committed()
                .topics()
                .partition(replica.partition())
                .filter(state -> state.replica(replica.node()).isPresent())
                .isPresent();
    }

    private boolean isRepaired(MetadataImage image, Replica replica, long since) {
        return leftIsr.contains(replica) ? isInSync(image, replica) : isComplete(image, replica, since);
    }

    /** Whether a later incarnation of the broker is in the ISR, or is unfenced and in the ELR. */
    private static boolean isComplete(MetadataImage image, Replica replica, long since) {
        boolean later = image.brokers()
                .broker(replica.node())
                .filter(broker -> broker.epoch() > since)
                .isPresent();
        boolean serves = image.brokers()
                .broker(replica.node())
                .filter(broker -> !broker.fenced())
                .isPresent();
        return later && (isInSync(image, replica) || (serves && isEligible(image, replica)));
    }

    private static boolean isEligible(MetadataImage image, Replica replica) {
        return image.topics()
                .partition(replica.partition())
                .filter(state -> state.elr().contains(replica.node()))
                .isPresent();
    }

    private static boolean isInSync(MetadataImage image, Replica replica) {
        return image.topics()
                .partition(replica.partition())
                .map(state -> state.isr().contains(replica.node()))
                .orElse(true);
    }

    private static void forEachPartition(MetadataImage image, BiConsumer<PartitionId, TopicImage> visitor) {
        for (TopicImage topic : image.topics().byName().values()) {
            for (int number = 0; number < topic.partitions().size(); number++) {
                visitor.accept(new PartitionId(topic.id(), number), topic);
            }
        }
    }

    /** Whether all guarantees still hold if the node's replica is destroyed now, in addition to the current losses. */
    boolean mayDestroy(int node, PartitionId partition) {
        PartitionState state = cluster.committed().topics().partition(partition).orElse(null);
        if (state == null || state.replica(node).isEmpty()) {
            return true;
        }
        long others = lost(partition).filter(replica -> replica.node() != node).count();
        return others + 1 <= lostMax(partition);
    }

    /** Records that the disk with the node's replica was replaced. */
    void replace(int node, PartitionId partition) {
        diskLost.put(node, cluster.committed().revision());
        replaced.add(partition);
        destroy(node, partition);
    }

    private void destroy(int node, PartitionId partition) {
        MetadataImage image = cluster.committed();
        TopicImage topic = image.topics().withId(partition.topic()).orElse(null);
        if (topic == null) {
            return;
        }
        destroyed.put(new Replica(partition, node), image.revision());
        healthySince.remove(partition);
        checkBudget(partition);
        if (topic.settings().durability() == Durability.REPLICATED) {
            stalled.add(partition);
            tear(node, partition, image);
        }
    }

    /**
     * Records a corrupt batch in the node's replica. Log recovery detects it only above the recovery point. If a
     * detected batch had been fsynced, the replica is not electable until it is rebuilt.
     */
    void corrupt(int node, PartitionId partition) {
        replaced.add(partition);
        Replica replica = new Replica(partition, node);
        corrupted.put(replica, cluster.committed().revision());
        leftIsr.remove(replica);
        checkBudget(partition);
    }

    /** The partitions assigned to the node in the metadata, whether or not its disks hold them. */
    List<PartitionId> assigned(int node) {
        List<PartitionId> assigned = new ArrayList<>();
        forEachPartition(cluster.committed(), (id, topic) -> {
            if (topic.partition(id.partition()).orElseThrow().replica(node).isPresent()) {
                assigned.add(id);
            }
        });
        return assigned;
    }

    /** Only one topic permits unclean elections. */
    @Override
    public void elected(PartitionId partition, Election election) {
        boolean permitted = cluster.committed()
                .topics()
                .withId(partition.topic())
                .filter(topic -> topic.name().equals(TopicPlan.UNCLEAN.name()))
                .isPresent();
        if (permitted && election.risky()) {
            suspendGuarantee(partition);
        }
    }

    /** After a restart, rejoining the ISR no longer proves that a corrupt replica was rebuilt. */
    @Override
    public void ending(NodeView node) {
        leftIsr.removeIf(replica -> replica.node() == node.id());
    }

    @Override
    public void ended(NodeView node, boolean powerLost) {
        MetadataImage image = cluster.committed();
        forEachPartition(image, (id, topic) -> {
            if (topic.settings().durability() == Durability.REPLICATED
                    && topic.partition(id.partition())
                            .orElseThrow()
                            .replica(node.id())
                            .isPresent()) {
                tear(node.id(), id, image);
            }
        });
    }

    /** Counts the replicas as destroyed: their data is intact, but they are no longer electable. */
    @Override
    public void directoryFailed(NodeView node, List<PartitionId> partitions) {
        partitions.forEach(partition -> destroy(node.id(), partition));
    }

    private void tear(int node, PartitionId partition, MetadataImage image) {
        torn.put(new Replica(partition, node), image.revision());
        healthySince.remove(partition);
        checkBudget(partition);
    }
}
