package io.flotilla.bench.workload;

import io.flotilla.bench.cluster.Cluster;
import io.flotilla.bench.cluster.CpuTime;
import io.flotilla.bench.cluster.Driver;
import io.flotilla.bench.cluster.KvPeerCluster;
import io.flotilla.bench.cluster.Profiler;
import io.flotilla.bench.cluster.Variant;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** Compares the key-value store with etcd and ZooKeeper, on three nodes with fsync. */
@Command(
        name = "kv",
        description = "Measure the key-value table of docs/benchmarks.md.",
        mixinStandardHelpOptions = true)
public final class KvBenchCommand implements Callable<Integer> {
    private static final List<String> SERVICES = List.of("flotilla", "etcd", "zookeeper");
    private static final List<String> METRICS = List.of("Writes/s", "Node CPU µs/write", "Lock handover p50, ms");

    @Parameters(
            paramLabel = "SERVICE",
            arity = "0..*",
            description = "any of flotilla, etcd and zookeeper (default: all)")
    private List<String> services = SERVICES;

    @Option(names = "--rounds", description = "measured rounds of each service (default 3)")
    private int rounds = 3;

    @Option(
            names = "--warm-up",
            description = "seconds of writes per service, and a quarter as many of locks (default 120)")
    private int warmUp = 120;

    @Option(names = "--duration", description = "seconds per round and metric (default 4)")
    private int duration = 4;

    @Option(names = "--writers", description = "writes in flight (default 64)")
    private int writers = 64;

    @Option(
            names = "--flame-graph",
            paramLabel = "DIR",
            description = "write a CPU flame graph per JVM and round of writes")
    private @Nullable Path flameGraphs;

    @Option(names = "--profiler", hidden = true)
    private Path profiler = Path.of("");

    @Option(names = "--peers", required = true, hidden = true)
    private Path peers = Path.of("");

    @Mixin
    private ClusterOptions clusterOptions = new ClusterOptions();

    @Spec
    private CommandSpec spec = CommandSpec.create();

    /** @param figures for each round, one for each metric */
    private record Contender(String name, Driver driver, List<Long> nodes, List<double[]> figures) {}

    @Override
    public Integer call() throws IOException {
        LoadOptions.requireRange(spec.commandLine(), "--rounds", rounds, 1, 100);
        LoadOptions.requireRange(spec.commandLine(), "--warm-up", warmUp, 4, 600);
        LoadOptions.requireRange(spec.commandLine(), "--duration", duration, 1, 60);
        LoadOptions.requireRange(spec.commandLine(), "--writers", writers, 1, 1_000);
        if (!SERVICES.containsAll(services)) {
            throw new ParameterException(spec.commandLine(), "unknown service in " + services + "; use " + SERVICES);
        }
        List<Contender> contenders = new ArrayList<>();
        try (Cluster flotilla = clusterOptions.cluster(Variant.SYNCED, 3, Optional.empty());
                KvPeerCluster etcd = clusterOptions.kvPeerCluster(peers, "etcd", 0);
                KvPeerCluster zooKeeper = clusterOptions.kvPeerCluster(peers, "zookeeper", 1)) {
            if (services.contains("flotilla")) {
                flotilla.start();
                warmUp(contenders, "flotilla", etcd, flotilla.bootstrap(), flotilla.pids());
            }
            if (services.contains("etcd")) {
                etcd.startEtcd();
                warmUp(contenders, "etcd", etcd, etcd.endpoints(), etcd.pids());
            }
            if (services.contains("zookeeper")) {
                zooKeeper.startZooKeeper();
                warmUp(contenders, "zookeeper", zooKeeper, zooKeeper.endpoints(), zooKeeper.pids());
            }
            for (int round = 0; round < rounds; round++) {
                for (int i = 0; i < contenders.size(); i++) {
                    measure(contenders.get((round + i) % contenders.size()), round + 1);
                }
            }
            flotilla.measured();
        } finally {
            contenders.forEach(contender -> contender.driver().close());
        }
        printTable(contenders);
        return 0;
    }

    private void warmUp(
            List<Contender> contenders, String name, KvPeerCluster launcher, String endpoints, List<Long> nodes)
            throws IOException {
        spec.commandLine().getOut().println("warming up " + name);
        Driver driver = launcher.drive("kv", "--service=" + name, "--endpoints=" + endpoints, "--writers=" + writers);
        contenders.add(new Contender(name, driver, nodes, new ArrayList<>()));
        driver.await("ready");
        run(driver, "lock", warmUp / 4);
        run(driver, "put", name.equals("etcd") ? warmUp / 4 : warmUp); // etcd has no JIT compiler
    }

    private static double run(Driver driver, String load, int seconds) throws IOException {
        driver.writeLine(load + " " + seconds);
        return Long.parseLong(driver.await(load));
    }

    private void measure(Contender contender, int round) throws IOException {
        var options = new LoadOptions();
        options.flameGraphs = contender.name().equals("etcd") ? null : flameGraphs;
        Map<Long, Path> graphs = new Round("kv-" + contender.name() + "-" + round, "", options)
                .flameGraphs(contender.nodes(), contender.driver());
        var sampler = new Profiler(profiler);
        for (long pid : graphs.keySet()) {
            sampler.start(pid);
        }
        CpuTime before = CpuTime.of(contender.nodes());
        double writes = run(contender.driver(), "put", duration);
        CpuTime cpu = CpuTime.of(contender.nodes()).minus(before);
        for (Map.Entry<Long, Path> graph : graphs.entrySet()) {
            sampler.stop(graph.getKey(), graph.getValue());
        }
        double[] figures = {
            writes / duration, cpu.withoutCompiler() * 1e6 / writes, run(contender.driver(), "lock", duration) / 1e6
        };
        contender.figures().add(figures);
        spec.commandLine()
                .getOut()
                .printf(
                        Locale.ROOT,
                        "round %d %-9s %7.0f writes/s %5.0f CPU µs/write %5.2f ms/handover broker_compiler_s=%.2f%n",
                        round,
                        contender.name(),
                        figures[0],
                        figures[1],
                        figures[2],
                        cpu.compiler());
    }

    /** Medians and ranges. */
    private void printTable(List<Contender> contenders) {
        PrintWriter out = spec.commandLine().getOut();
        out.println(contenders.stream().map(Contender::name).collect(Collectors.joining(" | ", "| Metric | ", " |")));
        out.println("|---".repeat(contenders.size() + 1) + "|");
        for (int metric = 0; metric < METRICS.size(); metric++) {
            int index = metric;
            String format = metric == METRICS.size() - 1 ? "%.2f (%.2f–%.2f)" : "%.0f (%.0f–%.0f)";
            out.println(contenders.stream()
                    .map(contender -> contender.figures().stream()
                            .mapToDouble(figures -> figures[index])
                            .sorted()
                            .toArray())
                    .map(sorted -> String.format(
                            Locale.ROOT, format, sorted[sorted.length / 2], sorted[0], sorted[sorted.length - 1]))
                    .collect(Collectors.joining(" | ", "| " + METRICS.get(metric) + " | ", " |")));
        }
    }
}
