package io.flotilla.bench.scenario;

import io.flotilla.bench.cluster.Cluster;
import io.flotilla.bench.cluster.CpuTime;
import io.flotilla.bench.cluster.Driver;
import io.flotilla.bench.cluster.KvPeerCluster;
import io.flotilla.bench.cluster.Variant;
import io.flotilla.bench.runner.Figure;
import io.flotilla.bench.runner.FlameGraphs;
import io.flotilla.bench.runner.Runner;
import io.flotilla.bench.runner.Series;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Compares the key-value store with etcd and ZooKeeper, on three nodes with fsync. */
@Command(
        name = "kv",
        description = "Measure the key-value table of docs/benchmarks.md.",
        mixinStandardHelpOptions = true)
public final class KvBenchCommand extends Runner {
    private static final List<String> SERVICES = List.of("flotilla", "etcd", "zookeeper");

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

    @Mixin
    private FlameGraphs flameGraphs = new FlameGraphs();

    @Option(names = "--peers", required = true, hidden = true)
    private Path peers = Path.of("");

    private record Contender(String name, Driver driver, List<Long> nodes) {}

    @Override
    public Integer call() throws IOException {
        requireRange("--rounds", 1, 100);
        requireRange("--warm-up", 4, 600);
        requireRange("--duration", 1, 60);
        requireRange("--writers", 1, 1_000);
        choose("service", services, SERVICES, name -> name);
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
            List<Series> results = alternate(contenders, rounds, this::measure);
            printRow("Metric", contenders.stream().map(Contender::name));
            print("%s|", "|---".repeat(contenders.size() + 1));
            printRow("Writes/s", results.stream().map(each -> each.format("%.0f (%.0f–%.0f)")));
            printRow(
                    "Node CPU µs/write",
                    results.stream().map(each -> each.of("cpu_us").format("%.0f (%.0f–%.0f)")));
            printRow(
                    "Lock handover p50, ms",
                    results.stream().map(each -> each.of("handover_ms").format("%.2f (%.2f–%.2f)")));
            flotilla.measured();
        } finally {
            contenders.forEach(contender -> contender.driver().close());
        }

        return 0;
    }

    private void warmUp(
            List<Contender> contenders, String name, KvPeerCluster launcher, String endpoints, List<Long> nodes)
            throws IOException {
        print("warming up %s", name);
        Driver driver = launcher.drive("kv", "--service=" + name, "--endpoints=" + endpoints, "--writers=" + writers);
        contenders.add(new Contender(name, driver, nodes));
        driver.await("ready");
        run(driver, "lock", warmUp / 4);
        run(driver, "put", name.equals("etcd") ? warmUp / 4 : warmUp); // etcd has no JIT compiler
    }

    private static double run(Driver driver, String load, int seconds) throws IOException {
        driver.writeLine(load + " " + seconds);
        return Long.parseLong(driver.await(load));
    }

    private Figure measure(Contender contender, int round) throws IOException {
        FlameGraphs graphs = contender.name().equals("etcd") ? new FlameGraphs() : flameGraphs; // not a JVM
        Figure puts =
                graphs.record("kv-" + contender.name() + "-" + round, contender.nodes(), contender.driver(), driver -> {
                    CpuTime before = CpuTime.of(contender.nodes());
                    double writes = run(driver, "put", duration);
                    CpuTime cpu = CpuTime.of(contender.nodes()).minus(before);
                    return new Figure(writes / duration, cpu.total())
                            .with("cpu_us", cpu.withoutCompiler() * 1e6 / writes)
                            .with("compiler_s", cpu.compiler());
                });
        double handoverMs = run(contender.driver(), "lock", duration) / 1e6;
        print(
                "round %d %-9s %7.0f writes/s %5.0f CPU µs/write %5.2f ms/handover broker_compiler_s=%.2f",
                round, contender.name(), puts.value(), puts.metric("cpu_us"), handoverMs, puts.metric("compiler_s"));
        return puts.with("handover_ms", handoverMs);
    }
}
