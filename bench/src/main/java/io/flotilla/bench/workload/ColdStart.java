package io.flotilla.bench.workload;

import io.flotilla.bench.cluster.Cluster;
import io.flotilla.bench.runner.Figure;
import io.flotilla.bench.runner.Round;
import io.flotilla.bench.runner.Topics;
import io.flotilla.model.time.Clock;
import io.flotilla.model.time.SystemClock;
import java.io.IOException;

/** The time from starting formatted, empty nodes to the first acknowledged record. */
record ColdStart(String name, int nodes) implements TimedWorkload {
    private static final double NANOS = 1e9;

    @Override
    public String description() {
        return "start of %d node(s), empty and formatted, to the first acknowledged record on all of them"
                .formatted(nodes);
    }

    @Override
    public Figure measure(Cluster cluster, Round round) throws IOException {
        Clock clock = new SystemClock();
        long beganNanos = clock.nanos();
        cluster.start();
        Topics.create(cluster, round.topic(), 1);
        return new Figure((clock.nanos() - beganNanos) / NANOS, cluster.cpuSeconds());
    }
}
