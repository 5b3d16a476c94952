package io.flotilla.cli.cluster;

import com.google.common.collect.Lists;
import io.flotilla.cli.common.ClusterOptions;
import io.flotilla.cli.common.CommandFailure;
import io.flotilla.cli.common.HealthText;
import io.flotilla.cli.common.OutputOptions;
import io.flotilla.client.Admin;
import io.flotilla.client.AdminConfig;
import io.flotilla.client.ClientConfig;
import io.flotilla.proto.v1.DescribeHealthResponse;
import io.flotilla.proto.v1.HealthNode;
import io.flotilla.proto.v1.HealthStatus;
import io.flotilla.server.diagnostics.Problem;
import io.flotilla.server.input.ErrorMessages;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** Prints a broker's verdict on the whole cluster, and writes the archive for a bug report. */
@Command(
        name = "health",
        description = {
            "Check the nodes, quorum, replicas, disks, certificates, backups, mirrors, queues and settings.",
            "Exits with 0 if the cluster is healthy, 1 if something could not be checked, 3 if it is degraded, and 4"
                    + " if it is partly unavailable."
        },
        mixinStandardHelpOptions = true)
final class HealthCommand implements Callable<Integer> {
    private static final int THREADS = 8;

    @Spec
    @SuppressWarnings("NullAway.Init") // picocli sets it
    private CommandSpec spec;

    @Mixin
    private ClusterOptions cluster = new ClusterOptions();

    @Mixin
    private OutputOptions output = new OutputOptions();

    @Option(
            names = "--bundle",
            paramLabel = "FILE",
            description = "also write a zip archive for a bug report, without secrets or records")
    private @Nullable Path bundle;

    @Option(
            names = "--timeout-ms",
            defaultValue = "10000",
            description = "maximum time to wait for a broker's response; default: ${DEFAULT-VALUE}")
    private int timeoutMs;

    /** @param config reaches only the broker that responded; empty if none did */
    private record Verdict(DescribeHealthResponse health, Optional<Map<String, String>> config) {}

    @Override
    public Integer call() throws IOException, CommandFailure, InterruptedException {
        if (timeoutMs < 1) {
            throw new CommandFailure("--timeout-ms " + timeoutMs + ": must be at least 1");
        } else if (bundle != null && Files.exists(bundle, LinkOption.NOFOLLOW_LINKS)) {
            throw new CommandFailure("--bundle " + bundle + ": the file already exists; choose another name");
        } else if (bundle != null && !Files.isDirectory(bundle.toAbsolutePath().resolveSibling("."))) {
            throw new CommandFailure("--bundle " + bundle + ": its directory does not exist; create it first");
        }
        String timeout = Integer.toString(timeoutMs);
        var config = cluster.config(Map.of("default.api.timeout.ms", timeout, "request.timeout.ms", timeout));
        ExecutorService pool = Executors.newFixedThreadPool(THREADS);
        try {
            Verdict verdict = askAny(config, pool);
            DescribeHealthResponse health = verdict.health();
            output.printLines(
                    spec.commandLine().getOut(), () -> HealthText.lines(health), () -> HealthText.json(health));
            boolean complete = bundle == null || write(bundle, verdict, pool);
            return switch (health.getStatus()) {
                case HEALTH_STATUS_HEALTHY -> complete ? 0 : 1;
                case HEALTH_STATUS_DEGRADED -> 3;
                case HEALTH_STATUS_UNAVAILABLE -> 4;
                default -> 1;
            };
        } finally {
            pool.shutdownNow();
        }
    }

    /** Asks the brokers in parallel, so that one that hangs costs no time. One that is cut off responds last. */
    private static Verdict askAny(Map<String, String> config, ExecutorService pool) throws InterruptedException {
        List<Callable<Verdict>> calls = new ArrayList<>();
        Map<String, String> failures = new ConcurrentSkipListMap<>();
        for (var broker : AdminConfig.of(config).client().bootstrap()) {
            Map<String, String> one = new TreeMap<>(config);
            one.put(ClientConfig.BOOTSTRAP_SERVERS, broker.toString());
            calls.add(() -> {
                try (Admin admin = new Admin(one)) {
                    return new Verdict(admin.health().describe(), Optional.of(one));
                } catch (RuntimeException e) {
                    failures.put(broker.toString(), broker + ": " + ErrorMessages.describe(e));
                    throw e;
                }
            });
        }
        try {
            return pool.invokeAny(calls);
        } catch (ExecutionException e) {
            var health = DescribeHealthResponse.newBuilder()
                    .setStatus(HealthStatus.HEALTH_STATUS_UNKNOWN)
                    .setSummary("Unknown: no broker gave a verdict");
            health.addFindingsBuilder()
                    .setCheck("nodes")
                    .setCode("no-verdict")
                    .setStatus(HealthStatus.HEALTH_STATUS_UNKNOWN)
                    .setSummary("no broker gave a verdict")
                    .setCount(Math.max(1, failures.size()))
                    .addAllDetails(failures.isEmpty() ? List.of(ErrorMessages.describe(e)) : failures.values())
                    .setRemedy("List several brokers in --bootstrap-server. Each address, or the proxy at it, must lead"
                            + " to the client listener of a running broker, not to its INTERNAL or HTTP port."
                            + " The user needs Describe on the cluster."
                            + " See docs/operate/monitoring.md#node-down");
            return new Verdict(health.build(), Optional.empty());
        }
    }

    /** Returns whether the archive is complete. */
    private boolean write(Path file, Verdict verdict, ExecutorService pool) throws IOException, InterruptedException {
        List<String> missing;
        try (var archive = new Bundle(file, Bundle.BYTES_MAX)) {
            archive.addJson("health.json", () -> HealthText.json(verdict.health()));
            if (verdict.config().isPresent()) {
                try (Admin admin = new Admin(verdict.config().get())) {
                    collect(admin, verdict.health(), archive, pool);
                }
            } else {
                archive.omit("everything else", "no broker responded");
            }
            missing = archive.finish();
        }
        PrintWriter err = spec.commandLine().getErr();
        err.println(
                "wrote " + file + "; it names hosts, topics, groups and super users, so read it before you share it");
        missing.forEach(line -> err.println("warning: it lacks " + line));
        err.flush();
        return missing.isEmpty();
    }

    private static void collect(Admin admin, DescribeHealthResponse health, Bundle archive, ExecutorService pool)
            throws IOException, InterruptedException {
        archive.addJson("cluster.json", admin::describeCluster);
        archive.addJson("features.json", admin::describeFeatures);
        var silent = List.of(Problem.NO_ACTIVE_CONTROLLER.code(), Problem.QUORUM_NOT_CHECKED.code());
        if (health.getFindingsList().stream().anyMatch(one -> silent.contains(one.getCode()))) {
            archive.omit("quorum.json", "no active controller responded");
        } else {
            archive.addJson("quorum.json", admin::describeQuorum);
        }
        archive.addJson(
                "topics.json",
                () -> admin.describeTopics().values().stream()
                        .map(topic -> Map.of(
                                "name",
                                topic.name(),
                                "id",
                                topic.id().toString(),
                                "configs",
                                topic.configs(),
                                "partitions",
                                topic.partitions()))
                        .toList());
        for (List<HealthNode> batch : Lists.partition(health.getNodesList(), THREADS)) {
            Map<String, Future<Map<String, String>>> nodes = new LinkedHashMap<>();
            for (HealthNode node : batch) {
                if (node.getVersion().isEmpty()) {
                    archive.omit("node-" + node.getId(), "the node did not report");
                } else {
                    nodes.put(
                            "node-" + node.getId(),
                            pool.submit(() -> admin.health().describeNode(node.getId())));
                }
            }
            for (var node : nodes.entrySet()) {
                try {
                    archive.addFolder(node.getKey(), node.getValue().get());
                } catch (ExecutionException e) {
                    archive.omit(node.getKey(), ErrorMessages.describe(e));
                }
            }
        }
    }
}
