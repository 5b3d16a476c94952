package io.flotilla.server.jmx;

import io.flotilla.quorum.raft.QuorumStatus;
import io.flotilla.server.metrics.ClusterMetrics;
import io.flotilla.server.metrics.ElectionCounts;
import java.util.Map;

/** The beans of a controller. As in Kafka, a standby also reports the cluster's counts. */
public record ControllerBeans(ClusterMetrics.Sources sources, ElectionCounts elections) {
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
        beans.add("kafka.server:type=raft-metrics", this::raftMetrics);
    }

    private QuorumStatus quorum() {
        return sources.quorum().get();
    }

    private Map<String, Object> raftMetrics() {
        QuorumStatus quorum = quorum();
        return Map.of(
                "current-leader",
                quorum.leader().orElse(-1),
                "current-epoch",
                (int) quorum.term(),
                "high-watermark",
                quorum.commitIndex() + 1);
    }
}
