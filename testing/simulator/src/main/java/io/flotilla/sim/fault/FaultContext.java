package io.flotilla.sim.fault;

import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.PartitionState;
import io.flotilla.sim.client.Operator;
import io.flotilla.sim.node.Environment;
import io.flotilla.sim.node.Node;
import io.flotilla.sim.world.World;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;

/** Gives faults access to the cluster and the random generator, and tracks their pending repairs. */
public final class FaultContext {
    private final Environment env;
    private final List<Node> nodes;
    private final Operator operator;
    private final Losses losses;
    private final int[] clients;
    private final Random random;
    /** The repair of each active fault, in injection order. */
    private final Map<Long, Runnable> repairs = new LinkedHashMap<>();

    private final Map<String, Integer> countInjected = new TreeMap<>();
    private long nextRepairId;
    private boolean healed;

    /** @param clients the client hosts */
    public FaultContext(Environment env, List<Node> nodes, Operator operator, Losses losses, int[] clients) {
        this.env = env;
        this.nodes = List.copyOf(nodes);
        this.operator = operator;
        this.losses = losses;
        this.clients = clients.clone();
        this.random = env.world().random("faults");
    }

    Environment env() {
        return env;
    }

    List<Node> nodes() {
        return nodes;
    }

    Operator operator() {
        return operator;
    }

    Losses losses() {
        return losses;
    }

    Random random() {
        return random;
    }

    MetadataImage image() {
        return env.metadata().history().image();
    }

    /** A random duration between the bounds, in nanoseconds. */
    long between(long minMs, long maxMs) {
        return minMs * World.MS + random.nextLong((maxMs - minMs) * World.MS + 1);
    }

    /** Schedules a repair after the delay, or at {@link #heal} if that comes first. */
    void healAfter(long nanos, Runnable repair) {
        if (healed) {
            env.world().at(0, repair);
            return;
        }
        long number = nextRepairId++;
        repairs.put(number, repair);
        env.world().at(nanos, () -> {
            Runnable due = repairs.remove(number);
            if (due != null) {
                due.run();
            }
        });
    }

    void countInjected(String kind) {
        countInjected.merge(kind, 1, Integer::sum);
        env.world().trace().say("fault", kind);
    }

    /** How often each kind took effect. */
    public Map<String, Integer> countInjected() {
        return countInjected;
    }

    /** Whether faults are disabled, between {@link #heal} and {@link #unheal}. */
    boolean isHealed() {
        return healed;
    }

    boolean hasPendingRepair() {
        return !repairs.isEmpty();
    }

    /** Enables faults again. */
    public void unheal() {
        healed = false;
    }

    /** Runs all pending repairs, and disables faults until {@link #unheal}. */
    public void heal() {
        healed = true;
        List<Runnable> all = new ArrayList<>(repairs.values());
        repairs.clear();
        all.forEach(Runnable::run);
    }

    /** A random node, biased towards partition leaders and the active controller. It may be down. */
    Node victim() {
        int kind = random.nextInt(10);
        if (kind < 4) {
            List<PartitionId> partitions = partitions();
            if (!partitions.isEmpty()) {
                int leader = image().topics()
                        .partition(partitions.get(random.nextInt(partitions.size())))
                        .map(PartitionState::leader)
                        .orElse(PartitionState.NO_LEADER);
                for (Node node : nodes) {
                    if (node.id() == leader) {
                        return node;
                    }
                }
            }
        } else if (kind < 6) {
            int leader = env.metadata().log().leader();
            for (Node node : nodes) {
                if (node.id() == leader) {
                    return node;
                }
            }
        }
        return anyNode();
    }

    Node anyNode() {
        return nodes.get(random.nextInt(nodes.size()));
    }

    /** A random other node or, sometimes, a client host. */
    int anyPeer(int of) {
        if (random.nextInt(4) == 0) {
            return clients[random.nextInt(clients.length)];
        }
        List<Node> others = nodes.stream().filter(node -> node.id() != of).toList();
        return others.get(random.nextInt(others.size())).id();
    }

    /** Client hosts. The first runs a producer. */
    int[] clients() {
        return clients.clone();
    }

    /** A random one of {@link #partitions}, if there are any. */
    Optional<PartitionId> anyPartition() {
        return anyOf(partitions());
    }

    /** A random element. An empty list consumes no random number. */
    <T> Optional<T> anyOf(List<T> choices) {
        return choices.isEmpty() ? Optional.empty() : Optional.of(choices.get(random.nextInt(choices.size())));
    }

    /** Partitions of all topics that exist, in order. */
    List<PartitionId> partitions() {
        List<PartitionId> partitions = new ArrayList<>();
        image().topics().byId().forEach((id, topic) -> {
            for (int number = 0; number < topic.partitions().size(); number++) {
                partitions.add(new PartitionId(id, number));
            }
        });
        partitions.sort(null);
        return partitions;
    }
}
