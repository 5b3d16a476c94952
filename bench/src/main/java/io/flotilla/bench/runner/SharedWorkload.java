package io.flotilla.bench.runner;

import io.flotilla.bench.cluster.Cluster;
import io.flotilla.bench.cluster.Variant;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/** A workload that can run on a running cluster that it shares with other workloads. */
public interface SharedWorkload extends Workload {
    /** Long rounds are this short for kafka-fsync, which defers no writeback. */
    int KAFKA_FSYNC_SECONDS = 10;

    /** Creates the round's topic, and fills it if the workload reads. */
    void prepare(Cluster cluster, Round round) throws IOException;

    Figure run(Cluster cluster, Round round) throws IOException;

    /** As {@link #run}, for a round whose result is discarded. */
    default Figure warmUp(Cluster cluster, Round round) throws IOException {
        return run(cluster, round);
    }

    /** Whether {@link #run} leaves the topic unchanged, so that the next round can use it again. */
    default boolean readsOnly() {
        return false;
    }

    /** The sizes to try, descending; none if the variant does not use Kafka's producer, or never fills a batch. */
    default List<Integer> batchSizes(Variant variant) {
        return List.of();
    }

    /** The length of a round of the table, unless --duration is given. */
    default int roundSeconds() {
        return 3;
    }

    /** Whether its rounds come after those of other rows, once their topics are deleted. */
    default boolean runsAlone() {
        return false;
    }

    /** Whether it leaves hundreds of groups behind, and so shares its clusters only with others that do. */
    default boolean hasManyClients() {
        return false;
    }

    /** How long the topic must be unused before a measured {@link #run}. */
    default Duration idleBeforeRun() {
        return Duration.ZERO;
    }

    @Override
    default Figure measure(Cluster cluster, Round round) throws IOException {
        cluster.start();
        prepare(cluster, round);
        return run(cluster, round);
    }
}
