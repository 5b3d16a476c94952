package io.flotilla.server.jmx;

import io.flotilla.quorum.raft.QuorumStatus;
import io.flotilla.quorum.raft.RaftStats;
import io.flotilla.quorum.raft.network.RaftTraffic;
import io.flotilla.server.metrics.ClusterMetrics;
import io.flotilla.server.metrics.ElectionCounts;
import java.util.Map;
import java.util.function.Supplier;

/** The beans of a controller. As in Kafka, a standby also reports the cluster's counts. */
public record ControllerBeans(ClusterMetrics.Sources sources, ElectionCounts elections, Supplier<RaftStats> raft) {
    private static final String CONTROLLER = "kafka.controller:type=KafkaController,name=";

    void register(BeanRegistry beans) {
        var cluster = new GroupView(readings ->
                ClusterMetrics.readMetadata(readings, sources.image().get()));
        beans.add(
                CONTROLLER + "ActiveControllerCount",
                Bean.gauge(() -> sources.active().getAsBoolean() ? 1 : 0));
        beans.add(CONTROLLER + "ActiveBrokerCount", cluster.intGauge("active_broker_count"));
        beans.add(CONTROLLER + "FencedBrokerCount", cluster.intGauge("fenced_broker_count"));
        beans.add(CONTROLLER + "GlobalTopicCount", cluster.intGauge("global_topic_count"));
        beans.add(CONTROLLER + "GlobalPartitionCount", cluster.intGauge("global_partition_count"));
        beans.add(CONTROLLER + "OfflinePartitionsCount", cluster.intGauge("offline_partitions_count"));
        beans.add(CONTROLLER + "PreferredReplicaImbalanceCount", cluster.intGauge("preferred_replica_imbalance_count"));
        beans.add(CONTROLLER + "LastAppliedRecordOffset", Bean.gauge(() -> quorum().appliedIndex()));
        beans.add(CONTROLLER + "LastCommittedRecordOffset", Bean.gauge(() -> quorum().commitIndex()));
        beans.add(
                "kafka.controller:type=ControllerStats,name=UncleanLeaderElectionsPerSec",
                new GroupView(elections).meter("elections", "unclean_leader_elections_total"));
        beans.add("kafka.server:type=raft-metrics", new RaftBean(this::quorum, raft));
        beans.add("kafka.server:type=raft-channel-metrics", this::channelMetrics);
    }

    private QuorumStatus quorum() {
        return sources.quorum().get();
    }

    private Map<String, Object> channelMetrics() {
        RaftTraffic.Totals traffic = raft.get().traffic();
        return Map.ofEntries(
                Map.entry("incoming-byte-total", (double) traffic.bytesIn()),
                Map.entry("outgoing-byte-total", (double) traffic.bytesOut()),
                Map.entry("request-total", (double) traffic.requests()),
                Map.entry("response-total", (double) traffic.responses()));
    }
}
