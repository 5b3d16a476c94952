package io.flotilla.server.jmx;

import io.flotilla.broker.replication.replica.ReplicaRegistry;
import io.flotilla.broker.storage.directory.LogDirectory;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.server.metrics.BrokerTraffic;
import io.flotilla.server.metrics.FetchSessionMetrics;
import io.flotilla.server.metrics.ReplicaMetrics;
import java.util.List;
import java.util.function.Supplier;

/** The beans of a broker. Reading one waits for neither a disk nor another node. */
public record BrokerBeans(
        int brokerId,
        Supplier<State> state,
        Supplier<MetadataImage> image,
        ReplicaRegistry replicas,
        List<LogDirectory> directories,
        BrokerTraffic traffic,
        ReplicaMetrics replicaMetrics,
        FetchSessionMetrics fetchSessions,
        LoadBeans load) {
    private static final String REPLICAS = "kafka.server:type=ReplicaManager,name=";
    private static final String SESSIONS = "kafka.server:type=FetchSessionCache,name=";
    private static final long HEAP_BYTES_PER_TOPIC = 512 << 10;
    private static final long HEAP_BYTES_PER_PARTITION = 256 << 10;

    /** Kafka's broker states, with its codes. */
    public enum State {
        STARTING(1),
        RECOVERY(2),
        RUNNING(3),
        PENDING_CONTROLLED_SHUTDOWN(6);

        private final byte code;

        State(int code) {
            this.code = (byte) code;
        }
    }

    /** Returns the tasks that add and remove the beans of requests, topics and partitions. */
    List<Runnable> register(BeanRegistry beans) {
        long heapBytes = Runtime.getRuntime().maxMemory();
        var details = new TrafficBeans(beans, image, heapBytes / HEAP_BYTES_PER_TOPIC);
        var partitions = new PartitionBeans(beans, brokerId, image, replicas, heapBytes / HEAP_BYTES_PER_PARTITION);
        traffic.reportTo(details);
        registerTraffic(beans);
        load.register(beans);
        registerReplicas(beans, partitions);
        var sessions = new GroupView(fetchSessions);
        beans.add(SESSIONS + "NumIncrementalFetchSessions", sessions.intGauge("fetch_sessions"));
        beans.add(SESSIONS + "NumIncrementalFetchPartitionsCached", sessions.longGauge("fetch_session_partitions"));
        beans.add(
                SESSIONS + "IncrementalFetchSessionEvictionsPerSec",
                sessions.meter("evictions", "fetch_session_evictions_total"));
        beans.add("kafka.log:type=LogManager,name=OfflineLogDirectoryCount", Bean.gauge(this::offlineDirectories));
        beans.add(
                "kafka.server:type=KafkaServer,name=ClusterId",
                Bean.gauge(() -> image.get().clusterId()));
        beans.add("kafka.server:type=KafkaServer,name=BrokerState", Bean.gauge(() -> state.get().code));
        return List.of(details::refresh, partitions::refresh);
    }

    private int offlineDirectories() {
        return (int) directories.stream()
                .filter(directory -> directory.health().isOffline())
                .count();
    }

    private void registerTraffic(BeanRegistry beans) {
        var view = new GroupView(traffic);
        beans.add(TrafficBeans.TOPICS + "ReplicationBytesInPerSec", view.meter("bytes", "replication_bytes_in_total"));
        beans.add(
                TrafficBeans.TOPICS + "ReplicationBytesOutPerSec", view.meter("bytes", "replication_bytes_out_total"));
        beans.add(REPLICAS + "IsrShrinksPerSec", view.meter("shrinks", "isr_shrinks_total"));
        beans.add(REPLICAS + "IsrExpandsPerSec", view.meter("expands", "isr_expands_total"));
        beans.add(TrafficBeans.REQUESTS + "LocalTimeMs,request=Produce", new HistogramBean(traffic.appends(), false));
        beans.add("kafka.log:type=LogFlushStats,name=LogFlushRateAndTimeMs", new HistogramBean(traffic.syncs(), true));
    }

    private void registerReplicas(BeanRegistry beans, PartitionBeans partitions) {
        var view = new GroupView(replicaMetrics);
        beans.add(REPLICAS + "PartitionCount", view.intGauge("partition_count"));
        beans.add(REPLICAS + "LeaderCount", view.intGauge("leader_count"));
        beans.add(REPLICAS + "OfflineReplicaCount", view.intGauge("offline_replica_count"));
        beans.add(REPLICAS + "UnderReplicatedPartitions", view.intGauge("under_replicated_partitions"));
        beans.add(REPLICAS + "UnderMinIsrPartitionCount", view.intGauge("under_min_isr_partition_count"));
        beans.add(
                "kafka.server:type=ReplicaFetcherManager,name=MaxLag,clientId=Replica",
                view.longGauge("replica_max_lag"));
        beans.add("kafka.network:type=RequestChannel,name=RequestQueueSize", view.intGauge("request_queue_size"));
        beans.add(REPLICAS + "AtMinIsrPartitionCount", partitions.sum(PartitionBeans.Led::atMinIsr));
        beans.add(REPLICAS + "ReassigningPartitions", partitions.sum(PartitionBeans.Led::reassigning));
    }
}
