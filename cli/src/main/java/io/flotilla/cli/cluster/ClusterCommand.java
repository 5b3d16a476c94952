package io.flotilla.cli.cluster;

import io.flotilla.cli.common.ClusterOptions;
import io.flotilla.cli.common.CommandFailure;
import io.flotilla.cli.common.OutputOptions;
import io.flotilla.cli.common.Table;
import io.flotilla.cli.common.TrashLoss;
import io.flotilla.client.Admin;
import io.flotilla.client.ClusterDescription;
import io.flotilla.client.ClusterDescription.BrokerDescription;
import io.flotilla.client.TopicDescription;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.time.Clock;
import io.flotilla.model.time.SystemClock;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** Describes the cluster, or waits until it is ready. */
@Command(
        name = "cluster",
        description =
                "Check the cluster's health, describe its brokers, print its id, unregister a broker, or wait until"
                        + " it is ready.",
        subcommands = {HealthCommand.class, StopImpactCommand.class},
        mixinStandardHelpOptions = true)
public final class ClusterCommand {
    private static final Clock CLOCK = new SystemClock();
    private static final int POLL_MS = 50;
    private static final int QUIET_SECONDS = 2;

    @Spec
    @SuppressWarnings("NullAway.Init") // picocli sets it
    private CommandSpec spec;

    @Command(name = "cluster-id", description = "Print the cluster's id.", mixinStandardHelpOptions = true)
    int clusterId(@Mixin ClusterOptions cluster) throws IOException, CommandFailure {
        try (Admin admin = new Admin(cluster.config(Map.of()))) {
            out().println("Cluster ID: " + admin.describeCluster().clusterId());
            out().flush();
        }
        return 0;
    }

    @Command(
            name = "unregister",
            description = "Remove a broker's registration; 'flotilla brokers --decommission' drains it first.",
            mixinStandardHelpOptions = true)
    int unregister(
            @Mixin ClusterOptions cluster,
            @Option(
                            names = {"-i", "--id"},
                            required = true,
                            paramLabel = "ID",
                            description = "the broker's id")
                    int id)
            throws IOException, CommandFailure {
        try (Admin admin = new Admin(cluster.config(Map.of()))) {
            TrashLoss.warnOfRemoval(admin, List.of(id), spec.commandLine().getErr());
            admin.unregisterBroker(id);
        }
        print("Broker " + id + " is no longer registered.");
        return 0;
    }

    @Command(name = "describe", description = "List the brokers.", mixinStandardHelpOptions = true)
    int describe(@Mixin ClusterOptions cluster, @Mixin OutputOptions output) throws IOException, CommandFailure {
        try (Admin admin = new Admin(cluster.config(Map.of()))) {
            ClusterDescription description = admin.describeCluster();
            output.print(out(), () -> table(description), () -> json(description));
        }
        return 0;
    }

    @Command(
            name = "api-versions",
            description = "List the serving brokers, and fail if there is none. For health checks written for Kafka.",
            mixinStandardHelpOptions = true)
    int apiVersions(@Mixin ClusterOptions cluster) throws IOException, CommandFailure {
        try (Admin admin = new Admin(cluster.config(Map.of()))) {
            List<BrokerDescription> serving = admin.describeCluster().brokers().stream()
                    .filter(broker -> !broker.fenced() && !broker.shuttingDown())
                    .toList();
            if (serving.isEmpty()) {
                throw new CommandFailure("no broker is serving");
            }
            serving.forEach(broker -> print("%s (id: %d rack: %s)"
                    .formatted(broker.endpoint(), broker.id(), broker.rack().isEmpty() ? "null" : broker.rack())));
        }
        spec.commandLine().getErr().println("The versions of each API are not listed; Kafka's own tool prints them.");
        return 0;
    }

    /** The conditions and timeout of {@code cluster ready}. */
    static final class Wait {
        @Option(
                names = "--brokers",
                defaultValue = "1",
                description = "number of brokers to wait for; default: ${DEFAULT-VALUE}")
        private int brokers;

        @Option(
                names = "--full-isr",
                description = "also wait until every replica of every partition is in sync;"
                        + " fails if a partition stays offline for 5 s")
        private boolean fullIsr;

        @Option(names = "--first-write", description = "also wait until a record is acknowledged in a temporary topic")
        private boolean firstWrite;

        @Option(
                names = "--started-at-ms",
                paramLabel = "EPOCH-MS",
                description = "cluster start time; report each step's elapsed time from it")
        private long startedAtMs;

        @Option(
                names = "--timeout-ms",
                defaultValue = "60000",
                description = "maximum time to wait; default: ${DEFAULT-VALUE}")
        private long timeoutMs;
    }

    @Command(
            name = "ready",
            description = "Wait for an active controller and enough live brokers.",
            mixinStandardHelpOptions = true)
    int ready(@Mixin ClusterOptions cluster, @Mixin Wait wait)
            throws IOException, CommandFailure, InterruptedException {
        long deadlineNanos = CLOCK.nanos() + TimeUnit.MILLISECONDS.toNanos(wait.timeoutMs);
        try (Admin admin = new Admin(cluster.config(Map.of("default.api.timeout.ms", "2000")))) {
            await(admin, wait, false, deadlineNanos);
            if (wait.startedAtMs > 0) {
                print("%d of %d nodes are serving after %s"
                        .formatted(wait.brokers, wait.brokers, since(wait.startedAtMs)));
            }
            if (wait.fullIsr) {
                await(admin, wait, true, deadlineNanos);
                if (wait.startedAtMs > 0) {
                    print("every replica is in sync after " + since(wait.startedAtMs));
                }
            }
            if (wait.firstWrite) {
                int replicas = new FirstWrite(admin, cluster.producerConfig(Map.of()), CLOCK, this::print)
                        .await(wait.brokers, deadlineNanos);
                print("first write acknowledged"
                        + (wait.startedAtMs > 0 ? " after " + since(wait.startedAtMs) : "")
                        + " (acks=all, replicas: " + replicas + ")");
            }
        }
        return 0;
    }

    private static String since(long startedAtMs) {
        return String.format(Locale.ROOT, "%.1f s", (CLOCK.wallMs() - startedAtMs) / 1000.0);
    }

    private void print(String line) {
        out().println(line);
        out().flush();
    }

    private void await(Admin admin, Wait wait, boolean fullIsr, long deadlineNanos)
            throws CommandFailure, InterruptedException {
        long beganNanos = CLOCK.nanos();
        String unmet = "no broker is reachable";
        boolean reported = false;
        OfflinePartitions offline = new OfflinePartitions();
        while (CLOCK.nanos() - deadlineNanos < 0) {
            try {
                unmet = unmet(admin, wait.brokers, fullIsr, offline);
            } catch (FlotillaException e) {
                unmet = e.error().code() == ErrorCode.REQUEST_TIMED_OUT
                        ? "no broker is reachable yet"
                        : e.error().message();
            }
            if (unmet.isEmpty()) {
                return;
            }
            if (!reported && CLOCK.nanos() - beganNanos > TimeUnit.SECONDS.toNanos(QUIET_SECONDS)) {
                print("waiting: " + unmet);
                reported = true;
            }
            TimeUnit.MILLISECONDS.sleep(POLL_MS);
        }
        throw new CommandFailure("not ready after " + wait.timeoutMs + " ms: " + unmet);
    }

    /** Describes the first unmet condition; empty if the cluster is ready. */
    private static String unmet(Admin admin, int brokers, boolean fullIsr, OfflinePartitions offline)
            throws CommandFailure {
        ClusterDescription description = admin.describeCluster();
        long serving = description.brokers().stream()
                .filter(broker -> !broker.fenced() && !broker.shuttingDown())
                .count();
        if (serving < brokers || description.controllerId() < 0) {
            offline.reset();
        }
        if (serving < brokers) {
            return serving + " of " + brokers + " brokers are serving";
        }
        if (description.controllerId() < 0) {
            return "the broker knows of no active controller";
        }
        if (fullIsr) {
            Collection<TopicDescription> topics = admin.describeTopics().values();
            offline.check(topics, CLOCK.nanos());
            long lagging = topics.stream()
                    .map(TopicDescription::partitions)
                    .flatMap(partitions -> partitions.stream()
                            .filter(partition -> partition.isr().size()
                                    < partition.replicas().size()))
                    .count();
            return lagging == 0 ? "" : lagging + " partitions are under-replicated";
        }
        return "";
    }

    private static Table table(ClusterDescription description) {
        Table table = new Table("BROKER", "ENDPOINT", "RACK", "STATE", "EPOCH", "CONTROLLER");
        for (BrokerDescription broker : description.brokers()) {
            table.row(
                    broker.id(),
                    broker.endpoint(),
                    broker.rack().isEmpty() ? "-" : broker.rack(),
                    state(broker),
                    broker.epoch(),
                    broker.id() == description.controllerId() ? "active" : "-");
        }
        return table;
    }

    private static String state(BrokerDescription broker) {
        return broker.fenced() ? "fenced" : broker.shuttingDown() ? "stopping" : "serving";
    }

    private static Map<String, Object> json(ClusterDescription description) {
        Map<String, Object> json = new LinkedHashMap<>();
        json.put("clusterId", description.clusterId());
        json.put("controllerId", description.controllerId());
        json.put("revision", description.revision());
        json.put("brokers", description.brokers());
        return json;
    }

    private PrintWriter out() {
        return spec.commandLine().getOut();
    }
}
