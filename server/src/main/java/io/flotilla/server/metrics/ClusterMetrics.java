package io.flotilla.server.metrics;

import io.flotilla.model.image.BrokerRegistration;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.quorum.raft.QuorumStatus;
import io.flotilla.quorum.raft.QuorumStatus.MemberProgress;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Each controller's view of the metadata quorum. Only the active controller reports cluster-wide metrics, so that a sum
 * over all nodes counts each once. Thread-safe.
 */
public final class ClusterMetrics implements MetricGroup {
    private final Sources sources;

    /**
     * The state behind the metrics.
     *
     * @param active whether this node is the active controller
     * @param appliedByAll the revision that all active brokers have applied, as known to the active controller
     */
    public record Sources(
            BooleanSupplier active,
            Supplier<QuorumStatus> quorum,
            Supplier<MetadataImage> image,
            LongSupplier appliedByAll) {}

    public ClusterMetrics(Sources sources) {
        this.sources = sources;
    }

    @Override
    public void read(Readings readings) {
        boolean active = sources.active().getAsBoolean();
        readings.gauge("active_controller_count", "1 on the active controller.", active ? 1 : 0);
        QuorumStatus quorum = sources.quorum().get();
        readings.gauge(
                "quorum_leader_id",
                "Node id of the active controller as seen by this controller; -1 for none.",
                quorum.leader().orElse(-1));
        readings.gauge("quorum_term", "Term of the metadata quorum.", quorum.term());
        readings.gauge("quorum_commit_index", "Raft commit index on this controller.", quorum.commitIndex());
        readings.gauge("quorum_applied_index", "Raft applied index on this controller.", quorum.appliedIndex());
        if (active) {
            readCluster(readings, quorum);
        }
    }

    /** The counts that follow from the metadata alone. */
    public static void readMetadata(Readings readings, MetadataImage image) {
        PartitionCounts partitions = PartitionCounts.ofCluster(image);
        long registered = image.brokers().byId().size();
        long fenced = image.brokers().all().stream()
                .filter(BrokerRegistration::fenced)
                .count();
        readings.gauge("active_broker_count", "Registered brokers that are not fenced.", registered - fenced);
        readings.gauge("fenced_broker_count", "Registered brokers that are fenced.", fenced);
        readings.gauge(
                "global_topic_count", "Topics in the cluster.", image.topics().count());
        readings.gauge("global_partition_count", "Partitions in the cluster.", partitions.all());
        readings.gauge("offline_partitions_count", "Partitions without a leader.", partitions.offline());
        readings.gauge(
                "global_under_replicated_partitions",
                "Partitions in the cluster with fewer in-sync replicas than replicas.",
                partitions.underReplicated());
        readings.gauge(
                "global_under_min_isr_partition_count",
                "Partitions in the cluster with fewer in-sync replicas than acks=all requires.",
                partitions.underMinIsr());
        readings.gauge(
                "preferred_replica_imbalance_count",
                "Partitions whose leader is not the preferred leader.",
                partitions.imbalanced());
    }

    private void readCluster(Readings readings, QuorumStatus quorum) {
        long applied = sources.appliedByAll().getAsLong(); // read first, so that it cannot exceed the revision
        MetadataImage image = sources.image().get();
        readMetadata(readings, image);
        readings.gauge("metadata_revision", "Revision of the cluster's metadata.", image.revision());
        readings.gauge(
                "metadata_apply_lag",
                "Maximum metadata lag of an active broker in revisions, as reported in heartbeats.",
                Math.max(0, image.revision() - applied));
        readings.gauge(
                "quorum_max_follower_lag",
                "Maximum replication lag of another controller, in Raft log entries.",
                quorum.maxVoterLag(quorum.commitIndex()));
        readings.gauge(
                "quorum_voter_count",
                "Voters of the metadata quorum.",
                quorum.voters().size());
        readings.gauge(
                "quorum_live_voter_count",
                "Voters that respond to the active controller, including itself.",
                quorum.voters().stream().filter(MemberProgress::live).count());
    }
}
