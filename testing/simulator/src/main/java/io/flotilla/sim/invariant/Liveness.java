package io.flotilla.sim.invariant;

import io.flotilla.broker.replication.partition.context.PartitionStatus;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.BrokerRegistration;
import io.flotilla.model.image.PartitionState;
import io.flotilla.sim.check.ClusterView;
import io.flotilla.sim.check.NodeView;
import io.flotilla.sim.check.ReplicaView;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.BiFunction;

/**
 * After the faults are healed and the cluster has had time to recover, every healed broker is unfenced, its replicas
 * are in sync, and their logs have equal ends and are fully committed.
 */
public final class Liveness implements Predicate {
    private final TreeSet<Integer> core;

    /** @param core the nodes whose faults were healed; the others may stay down */
    public Liveness(List<Integer> core) {
        this.core = new TreeSet<>(core);
    }

    /** Describes the first thing that has not converged; empty if everything has. */
    public Optional<String> missing(ClusterView cluster) {
        return brokersAndReplicas(cluster).or(() -> firstOf(cluster, this::ends));
    }

    /** The partitions that must be available: enough replicas are on healed nodes, and one is electable. */
    public List<PartitionId> expected(ClusterView cluster) {
        return cluster.partitions().stream()
                .filter(partition -> !wanted(cluster, partition).isEmpty())
                .toList();
    }

    /** As {@link #missing}, but ignores log ends, which differ while producers are running. */
    public Optional<String> brokersAndReplicas(ClusterView cluster) {
        return brokers(cluster).or(() -> firstOf(cluster, this::replicas));
    }

    private static Optional<String> firstOf(
            ClusterView cluster, BiFunction<ClusterView, PartitionId, Optional<String>> check) {
        return cluster.partitions().stream()
                .map(partition -> check.apply(cluster, partition))
                .flatMap(Optional::stream)
                .findFirst();
    }

    private Optional<String> brokers(ClusterView cluster) {
        for (int id : core) {
            NodeView node = cluster.node(id);
            boolean serves = cluster.controller()
                    .image()
                    .brokers()
                    .broker(id)
                    .filter(broker -> !broker.fenced() && !broker.shuttingDown())
                    .map(BrokerRegistration::epoch)
                    .filter(epoch -> epoch == node.brokerEpoch())
                    .isPresent();
            if (!node.running() || !serves) {
                return Optional.of("broker " + id + " is not in service");
            }
        }
        return Optional.empty();
    }

    /** The healed replicas that should be in sync; empty if the partition is allowed to stay unavailable. */
    private List<Integer> wanted(ClusterView cluster, PartitionId partition) {
        PartitionState state = cluster.controller().partition(partition).orElseThrow();
        List<Integer> wanted =
                state.replicaIds().stream().filter(core::contains).toList();
        boolean enough = wanted.size() >= Math.min(cluster.controller().minIsr(partition), state.replicationFactor());
        return enough && !cluster.losses().mayStall(partition) && !needsUnhealedNode(cluster, partition, state)
                ? wanted
                : List.of();
    }

    /** Whether all ISR and ELR members are on unhealed nodes, which is allowed only with min.insync.replicas=1. */
    private boolean needsUnhealedNode(ClusterView cluster, PartitionId partition, PartitionState state) {
        return !cluster.losses().survivesOne(partition)
                && !core.contains(state.leader())
                && state.isr().stream().noneMatch(core::contains)
                && state.elr().stream().noneMatch(core::contains)
                && state.isr().size() + state.elr().size() > 0;
    }

    private Optional<String> replicas(ClusterView cluster, PartitionId partition) {
        PartitionState state = cluster.controller().partition(partition).orElseThrow();
        List<Integer> wanted = wanted(cluster, partition);
        if (!wanted.isEmpty()
                && core.containsAll(state.plan().target())
                && state.plan().reassigns()) {
            return Optional.of("partition " + partition + " is still being reassigned to "
                    + state.plan().target() + ": " + state);
        }
        return wanted.isEmpty() || (state.isr().containsAll(wanted) && core.contains(state.leader()))
                ? Optional.empty()
                : Optional.of("partition " + partition + " has leader " + state.leader() + ", isr " + state.isr()
                        + ", elr " + state.elr() + ", and " + wanted + " should be in sync");
    }

    private Optional<String> ends(ClusterView cluster, PartitionId partition) {
        long end = -1;
        for (int id : wanted(cluster, partition)) {
            Optional<PartitionStatus> status =
                    cluster.node(id).replica(partition).flatMap(ReplicaView::status);
            if (status.isEmpty()) {
                return Optional.of("partition " + partition + " does not run on broker " + id);
            }
            PartitionStatus now = status.get();
            end = end < 0 ? now.logEnd() : end;
            if (now.logEnd() != end || now.highWatermark() != end) {
                return Optional.of("partition " + partition + " ends at " + now.logEnd() + ", committed to "
                        + now.highWatermark() + " on broker " + id + "; another replica ends at " + end);
            }
        }
        return Optional.empty();
    }

    @Override
    public void healed(ClusterView cluster) {
        missing(cluster).ifPresent(what -> check(false, "%s", what));
    }
}
