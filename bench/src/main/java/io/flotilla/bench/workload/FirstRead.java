package io.flotilla.bench.workload;

import io.flotilla.bench.cluster.Cluster;
import io.flotilla.bench.runner.Figure;
import io.flotilla.bench.runner.Round;
import io.flotilla.bench.runner.SharedWorkload;
import java.io.IOException;
import java.time.Duration;

/** One pass over a cached topic that was not written or read recently, so that Flotilla must verify its checksums. */
record FirstRead(String name, Consume consume) implements SharedWorkload {
    /** Longer than the minute for which Flotilla skips the checksums of data that it has appended or verified. */
    private static final Duration IDLE = Duration.ofSeconds(70);

    @Override
    public String description() {
        return consume.description() + ", once, after " + IDLE.toSeconds() + " s without a read";
    }

    @Override
    public int nodes() {
        return consume.nodes();
    }

    @Override
    public String unit() {
        return consume.unit();
    }

    @Override
    public boolean readsOnly() {
        return true;
    }

    @Override
    public Duration idleBeforeRun() {
        return IDLE;
    }

    @Override
    public void prepare(Cluster cluster, Round round) throws IOException {
        consume.prepare(cluster, round);
    }

    @Override
    public Figure run(Cluster cluster, Round round) throws IOException {
        return consume.read(cluster, round, true);
    }

    @Override
    public Figure measure(Cluster cluster, Round round) throws IOException {
        cluster.start();
        cluster.reuseDrivers();
        prepare(cluster, round);
        consume.run(cluster, round); // the warm-up
        Cluster.pause(IDLE);
        return run(cluster, round);
    }
}
