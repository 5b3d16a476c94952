package io.flotilla.bench.workload;

import io.flotilla.bench.cluster.Cluster;
import java.io.IOException;

/** A workload that can run on a running cluster that it shares with other workloads. */
interface SharedWorkload extends Workload {
    /** Creates the round's topic, and fills it if the workload reads. */
    void prepare(Cluster cluster, Round round) throws IOException;

    Figure run(Cluster cluster, Round round) throws IOException;

    @Override
    default Figure measure(Cluster cluster, Round round) throws IOException {
        cluster.start();
        prepare(cluster, round);
        return run(cluster, round);
    }
}
