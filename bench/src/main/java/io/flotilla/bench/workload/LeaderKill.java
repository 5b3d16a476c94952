package io.flotilla.bench.workload;

import io.flotilla.bench.cluster.Cluster;
import io.flotilla.bench.cluster.Driver;
import io.flotilla.bench.failover.Fault;
import io.flotilla.bench.failover.Outage;
import io.flotilla.bench.failover.SteadyLoad;
import io.flotilla.bench.runner.Figure;
import io.flotilla.bench.runner.Round;
import io.flotilla.bench.runner.Topics;
import io.flotilla.bench.runner.Workload;
import java.io.IOException;

/** The longest gap between acknowledgements after killing a partition leader that is not the active controller. */
record LeaderKill(String name) implements Workload {
    private static final int NODES = 3;
    private static final int TOPICS_MAX = 20;
    private static final int WARM_UP_ACKS = 2_500;

    @Override
    public String description() {
        return "longest gap between acks at 500 records/s when the partition's leader is killed (-9), defaults";
    }

    @Override
    public int nodes() {
        return NODES;
    }

    @Override
    public String unit() {
        return "ms";
    }

    @Override
    public Figure measure(Cluster cluster, Round round) throws IOException {
        cluster.start();
        String topic = ledByAnotherThanTheController(cluster);
        double cpuBefore = cluster.cpuSeconds();
        try (SteadyLoad load = new SteadyLoad(cluster.drive("steady-load", topic))) {
            load.warmUp(0, WARM_UP_ACKS);
            Outage.cause(cluster, Fault.KILL, leaders(cluster, topic)[0], load);
            return new Figure(load.gaps().longestMs(), cluster.cpuSeconds() - cpuBefore);
        }
    }

    /** Creates topics until one is led by a node other than the active controller. */
    private static String ledByAnotherThanTheController(Cluster cluster) throws IOException {
        for (int i = 0; i < TOPICS_MAX; i++) {
            String topic = Topics.NAME + i;
            try (Driver driver = cluster.drive("first-ack", topic, "--replication-factor=" + NODES)) {
                driver.await("acknowledged");
            }
            int[] leaders = leaders(cluster, topic);
            if (leaders[0] != leaders[1]) {
                return topic;
            }
        }
        throw new IOException("the active controller led each of " + TOPICS_MAX + " topics");
    }

    /** The partition's leader and the active controller. */
    private static int[] leaders(Cluster cluster, String topic) throws IOException {
        try (Driver driver = cluster.drive("admin", topic)) {
            return new int[] {
                Integer.parseInt(driver.request("leaders")), Integer.parseInt(driver.request("controller"))
            };
        }
    }
}
