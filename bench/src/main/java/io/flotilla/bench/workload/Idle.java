package io.flotilla.bench.workload;

import io.flotilla.bench.cluster.Cluster;
import io.flotilla.bench.cluster.CpuTime;
import io.flotilla.bench.cluster.Variant;
import io.flotilla.bench.runner.Figure;
import io.flotilla.bench.runner.Round;
import io.flotilla.bench.runner.SharedWorkload;
import io.flotilla.bench.runner.Topics;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/** The CPU use of a cluster with one topic and no clients, without JIT compilation. */
record Idle(String name, int nodes) implements SharedWorkload {
    private static final int PARTITIONS = 6;

    @Override
    public String description() {
        return "CPU use of %d idle node(s) together, with %d partitions".formatted(nodes, PARTITIONS);
    }

    @Override
    public String unit() {
        return "% of a core";
    }

    @Override
    public List<Variant> variants() {
        return Variant.DEFAULTS;
    }

    @Override
    public int roundSeconds() {
        return 5;
    }

    @Override
    public boolean runsAlone() {
        return true;
    }

    @Override
    public void prepare(Cluster cluster, Round round) throws IOException {
        Topics.create(cluster, round.topic(), round.partitions(PARTITIONS));
    }

    /** Idling triggers no compilation. */
    @Override
    public Figure warmUp(Cluster cluster, Round round) {
        return new Figure(0, 0);
    }

    @Override
    public Figure run(Cluster cluster, Round round) throws IOException {
        Cluster.pause(Duration.ofSeconds(round.options().warmUp));
        CpuTime before = CpuTime.of(cluster.pids());
        Cluster.pause(Duration.ofSeconds(round.options().duration));
        CpuTime used = CpuTime.of(cluster.pids()).minus(before);
        return new Figure(100 * used.withoutCompiler() / round.options().duration, used.total())
                .with("broker_compiler_s", used.compiler());
    }
}
