package io.flotilla.model.balance;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Plans the moves that drain brokers, or that balance replicas and preferred leaders, while copying few replicas. No
 * move spreads a partition over fewer racks, unless it has to leave a broker. The same input gives the same plan. Use a
 * new instance for each plan.
 */
public final class BalancePlanner {
    /** A shift takes the best of this many possible partitions, or of those among the next {@link #SCAN_MAX}. */
    private static final int CHOICES_MAX = 16;

    private static final int SCAN_MAX = 64;

    /** With more targets than this for each of its partitions, a topic is not counted, to bound the memory. */
    private static final int TARGETS_PER_PARTITION_MAX = 16;

    /** Outweighs any difference between the counts of a topic. */
    private static final int ALREADY_MOVED = 1 << 24;

    /** The ids of the brokers by index. The targets come first. */
    private final List<Integer> ids = new ArrayList<>();

    private final Map<Integer, Integer> indexes = new LinkedHashMap<>();
    private final int targets;
    private final Set<Integer> leaving;

    /** By broker index: a number for its rack. */
    private final int[] racks;

    private final List<Partition> partitions = new ArrayList<>();
    private final List<Assignment> stranded = new ArrayList<>();

    /** By target: its counts, the partitions that it has or had, and where the last search of these ended. */
    private final int[] replicaCounts;

    private final int[] leaderCounts;
    private final List<List<Partition>> hosted = new ArrayList<>();
    private final int[] cursors;

    /** The counts of one topic, by target. Empty for a topic that is too small to crowd any broker. */
    private static final class TopicCounts {
        final int[] replicas;
        final int[] leaders;

        TopicCounts(int length) {
            this.replicas = new int[length];
            this.leaders = new int[length];
        }
    }

    private static final class Partition {
        final Assignment before;
        final TopicCounts topic;

        /** Broker indexes. */
        final int[] original;

        final int[] replicas;

        Partition(Assignment before, TopicCounts topic, int[] replicas) {
            this.before = before;
            this.topic = topic;
            this.original = replicas.clone();
            this.replicas = replicas;
        }

        boolean isChanged() {
            return !Arrays.equals(original, replicas);
        }
    }

    /**
     * A broker that is neither a target nor leaving keeps its replicas, and gets none.
     *
     * @param racks by broker id; a broker that is missing or has an empty name is a rack of its own
     * @param targets the brokers that may get replicas
     * @param leaving the brokers that must lose all replicas; none is a target
     */
    public BalancePlanner(
            Map<Integer, String> racks, Set<Integer> targets, Set<Integer> leaving, List<Assignment> assignments) {
        new TreeSet<>(targets).forEach(this::index);
        this.targets = targets.size();
        this.leaving = leaving;
        this.replicaCounts = new int[this.targets];
        this.leaderCounts = new int[this.targets];
        this.cursors = new int[this.targets];
        targets.forEach(id -> hosted.add(new ArrayList<>()));
        Map<String, TopicCounts> topics = topicCounts(assignments);
        for (Assignment assignment : assignments) {
            var partition = new Partition(
                    assignment,
                    Objects.requireNonNull(topics.get(assignment.topic())),
                    assignment.replicas().stream().mapToInt(this::index).toArray());
            partitions.add(partition);
            for (int position = 0; position < partition.replicas.length; position++) {
                count(partition, position, 1);
                host(partition, partition.replicas[position]);
            }
        }
        hosted.forEach(list -> Collections.shuffle(list, new Random(0))); // so that each search sees many topics
        Map<String, Integer> firstInRack = new TreeMap<>();
        this.racks = new int[ids.size()];
        Arrays.setAll(this.racks, broker -> {
            String rack = racks.getOrDefault(ids.get(broker), "");
            return rack.isEmpty() ? broker : firstInRack.computeIfAbsent(rack, name -> broker);
        });
    }

    private Map<String, TopicCounts> topicCounts(List<Assignment> assignments) {
        Map<String, Integer> sizes = new LinkedHashMap<>();
        assignments.forEach(assignment -> sizes.merge(assignment.topic(), 1, Integer::sum));
        Map<String, TopicCounts> topics = new LinkedHashMap<>();
        sizes.forEach((name, size) ->
                topics.put(name, new TopicCounts(size * TARGETS_PER_PARTITION_MAX < targets ? 0 : targets)));
        return topics;
    }

    private int index(int id) {
        return indexes.computeIfAbsent(id, added -> {
            ids.add(added);
            return ids.size() - 1;
        });
    }

    /** Replaces each replica on a leaving broker in its place, and moves nothing else. */
    public BalancePlan drain() {
        evacuate();
        return plan();
    }

    /** Also spreads each partition over the racks, and evens out the replicas and then the preferred leaders. */
    public BalancePlan rebalance() {
        evacuate();
        partitions.forEach(this::spreadOverRacks);
        new Equalizer(replicaCounts, new ReplicaShifts(false)).run();
        new Equalizer(leaderCounts, new LeaderShifts()).run();
        return plan();
    }

    private void evacuate() {
        if (leaving.isEmpty()) {
            return;
        }
        for (Partition partition : partitions) {
            boolean complete = true;
            for (int position = 0; position < partition.replicas.length; position++) {
                if (isLeaving(partition.replicas[position])) {
                    int to = bestTarget(partition);
                    complete &= to >= 0;
                    if (to >= 0) {
                        replace(partition, position, to);
                    }
                }
            }
            if (!complete) {
                stranded.add(partition.before);
            }
        }
        new Equalizer(replicaCounts, new ReplicaShifts(true)).run();
    }

    private boolean isLeaving(int broker) {
        return broker >= targets && leaving.contains(ids.get(broker));
    }

    /** The least loaded target in the racks that the partition uses least; -1 if it is on all targets. */
    private int bestTarget(Partition partition) {
        int best = -1;
        long bestCost = Long.MAX_VALUE;
        for (int to = 0; to < targets; to++) {
            long cost = ((long) inRack(partition, to) << Integer.SIZE) + replicaCounts[to];
            if (cost < bestCost && position(partition.replicas, to) < 0) {
                best = to;
                bestCost = cost;
            }
        }
        return best;
    }

    private void spreadOverRacks(Partition partition) {
        for (int position = partition.replicas.length - 1; position >= 0 && !partition.before.pinned(); position--) {
            int from = partition.replicas[position];
            int to = from < targets && inRack(partition, from) > 1 ? bestTarget(partition) : -1;
            if (to >= 0 && inRack(partition, to) + 1 < inRack(partition, from)) {
                replace(partition, position, to);
            }
        }
    }

    /** How many replicas of the partition are in this broker's rack, and stay there. */
    private int inRack(Partition partition, int broker) {
        int count = 0;
        for (int replica : partition.replicas) {
            count += racks[replica] == racks[broker] && !isLeaving(replica) ? 1 : 0;
        }
        return count;
    }

    private static int position(int[] replicas, int broker) {
        for (int position = 0; position < replicas.length; position++) {
            if (replicas[position] == broker) {
                return position;
            }
        }
        return -1;
    }

    private void replace(Partition partition, int position, int to) {
        set(partition, position, to);
        host(partition, to);
    }

    private void set(Partition partition, int position, int broker) {
        count(partition, position, -1);
        partition.replicas[position] = broker;
        count(partition, position, 1);
    }

    private void host(Partition partition, int broker) {
        if (broker < targets) {
            hosted.get(broker).add(partition);
        }
    }

    private void count(Partition partition, int position, int delta) {
        int broker = partition.replicas[position];
        if (broker < targets) {
            replicaCounts[broker] += delta;
            leaderCounts[broker] += position == 0 ? delta : 0;
        }
        if (broker < partition.topic.replicas.length) {
            partition.topic.replicas[broker] += delta;
            partition.topic.leaders[broker] += position == 0 ? delta : 0;
        }
    }

    private BalancePlan plan() {
        return new BalancePlan(
                partitions.stream()
                        .filter(Partition::isChanged)
                        .map(partition -> new BalancePlan.Move(
                                partition.before,
                                Arrays.stream(partition.replicas)
                                        .mapToObj(ids::get)
                                        .toList()))
                        .toList(),
                List.copyOf(stranded));
    }

    /** Searches the partitions of a broker for one to shift. */
    private abstract class PartitionShifts implements Equalizer.Shifts {
        abstract boolean allows(Partition partition, int from, int to);

        /** Higher is better. */
        abstract int score(Partition partition, int from, int to);

        abstract void apply(Partition partition, int from, int to);

        @Override
        public boolean isPossible(int from, int to) {
            return find(from, to, 1) != null;
        }

        @Override
        public boolean shift(int from, int to) {
            Partition partition = find(from, to, CHOICES_MAX);
            if (partition != null) {
                apply(partition, from, to);
            }
            return partition != null;
        }

        private @Nullable Partition find(int from, int to, int choicesMax) {
            List<Partition> candidates = hosted.get(from);
            Partition best = null;
            int bestScore = Integer.MIN_VALUE;
            int choices = 0;
            for (int scanned = 0;
                    scanned < candidates.size() && choices < choicesMax && (best == null || scanned < SCAN_MAX);
                    scanned++) {
                cursors[from] = (cursors[from] + 1) % candidates.size();
                Partition partition = candidates.get(cursors[from]);
                if (allows(partition, from, to)) {
                    choices++;
                    int score = score(partition, from, to);
                    if (score > bestScore) {
                        best = partition;
                        bestScore = score;
                    }
                }
            }
            return best;
        }

        static int difference(int[] counts, int from, int to) {
            return counts.length == 0 ? 0 : counts[from] - counts[to];
        }
    }

    /** Prefers a move that adds no copy, then one that evens out a topic, then that of a follower. */
    private final class ReplicaShifts extends PartitionShifts {
        private final boolean onlyMoved;

        /** @param onlyMoved whether only the replicas that the plan has moved may shift */
        ReplicaShifts(boolean onlyMoved) {
            this.onlyMoved = onlyMoved;
        }

        @Override
        boolean allows(Partition partition, int from, int to) {
            return position(partition.replicas, from) >= 0
                    && position(partition.replicas, to) < 0
                    && (position(partition.original, from) < 0 || !(onlyMoved || partition.before.pinned()))
                    && (racks[from] == racks[to] || inRack(partition, to) < inRack(partition, from));
        }

        @Override
        int score(Partition partition, int from, int to) {
            boolean free = position(partition.original, from) < 0 || position(partition.original, to) >= 0;
            return (free ? ALREADY_MOVED : 0)
                    + 2 * difference(partition.topic.replicas, from, to)
                    + (partition.replicas[0] == from ? 0 : 1);
        }

        @Override
        void apply(Partition partition, int from, int to) {
            replace(partition, position(partition.replicas, from), to);
        }
    }

    /** Swaps the preferred leader with a follower. Prefers to even out a topic, then a partition that moves anyway. */
    private final class LeaderShifts extends PartitionShifts {
        @Override
        boolean allows(Partition partition, int from, int to) {
            return partition.replicas[0] == from && position(partition.replicas, to) > 0 && !partition.before.pinned();
        }

        @Override
        int score(Partition partition, int from, int to) {
            return 2 * difference(partition.topic.leaders, from, to) + (partition.isChanged() ? 1 : 0);
        }

        @Override
        void apply(Partition partition, int from, int to) {
            set(partition, position(partition.replicas, to), from);
            set(partition, 0, to);
        }
    }
}
