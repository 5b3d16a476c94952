package io.flotilla.server.metrics;

import io.flotilla.broker.replication.partition.Partition;
import io.flotilla.broker.replication.partition.context.PartitionStatus;
import io.flotilla.broker.replication.partition.context.PartitionStatus.Role;
import io.flotilla.broker.replication.replica.ReplicaRegistry;
import io.flotilla.model.image.MetadataImage;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.IntSupplier;
import java.util.function.Supplier;

/** The replicas of a broker, as sums and maxima over all of them. Thread-safe. */
public final class ReplicaMetrics implements MetricGroup {
    private final int brokerId;
    private final Supplier<MetadataImage> image;
    private final ReplicaRegistry replicas;
    private final IntSupplier queued;

    /**
     * @param image the metadata that the replicas have applied
     * @param queued the number of tasks queued on the partition loops
     */
    public ReplicaMetrics(int brokerId, Supplier<MetadataImage> image, ReplicaRegistry replicas, IntSupplier queued) {
        this.brokerId = brokerId;
        this.image = image;
        this.replicas = replicas;
        this.queued = queued;
    }

    @Override
    public void read(Readings readings) {
        int held = 0;
        int led = 0;
        int offline = 0;
        long lagMax = 0;
        long lastStableLagMax = 0;
        long markerBacklogMax = 0;
        for (Partition replica : replicas.all()) {
            PartitionStatus status = replica.status();
            held++;
            led += status.role() == Role.LEADER ? 1 : 0;
            offline += status.role() == Role.OFFLINE ? 1 : 0;
            lagMax = Math.max(lagMax, status.followerLagMax());
            lastStableLagMax = Math.max(lastStableLagMax, status.lastStableLag());
            markerBacklogMax = Math.max(markerBacklogMax, status.markerBacklog());
        }
        readings.gauge("partition_count", "Partitions with a replica on this broker.", held);
        readings.gauge("leader_count", "Partitions led by this broker.", led);
        readings.gauge("offline_replica_count", "Replicas on this broker whose log failed.", offline);
        readings.gauge(
                "replica_max_lag", "Maximum follower lag in records, across partitions led by this broker.", lagMax);
        readings.gauge(
                "last_stable_offset_max_lag",
                "Maximum offsets behind an open transaction, across partitions led by this broker.",
                lastStableLagMax);
        readings.gauge(
                "marker_cleanup_max_lag",
                "Maximum offsets whose markers wait for a replica, across partitions led by this broker.",
                markerBacklogMax);
        MetadataImage now = image.get();
        readings.gauge(
                "partition_limit",
                "Maximum replicas that this broker may be assigned.",
                now.maxBrokerPartitions(brokerId));
        int underReplicated = now.topics().loads().of(brokerId).underReplicated();
        readings.gauge(
                "under_replicated_partitions",
                "Partitions led by this broker with fewer in-sync replicas than replicas.",
                underReplicated);
        readings.gauge(
                "under_min_isr_partition_count",
                "Partitions led by this broker that reject acks=all because the ISR is too small.",
                underReplicated == 0
                        ? 0
                        : PartitionCounts.underMinIsr(now, partition -> partition.leader() == brokerId));
        readings.gauge(
                "broker_metadata_revision", "Revision of the metadata that this broker has applied.", now.revision());
        readings.gauge("request_queue_size", "Tasks queued on the partition event loops.", queued.getAsInt());
        readSizeLimits(readings, now);
    }

    private void readSizeLimits(Readings readings, MetadataImage now) {
        Map<String, Double> fullest = new TreeMap<>();
        for (Partition replica : replicas.all()) {
            long bytesMax = replica.log().shareRetention().bytesMax();
            if (bytesMax != Long.MAX_VALUE && replica.status().role() == Role.LEADER) {
                double ratio = bytesMax == 0
                        ? 1
                        : (double) replica.log().shareRetention().sizeBytes() / bytesMax;
                now.topics()
                        .withId(replica.id().topic())
                        .ifPresent(topic -> fullest.merge(topic.name(), ratio, Math::max));
            }
        }
        fullest.forEach((topic, ratio) -> readings.gauge(
                "partition_max_bytes_ratio",
                "Size of the topic's largest partition led by this broker, as a fraction of partition.max.bytes.",
                Map.of("topic", topic),
                ratio));
    }
}
