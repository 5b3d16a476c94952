package io.flotilla.bench.failover;

import io.flotilla.bench.cluster.Cluster;
import io.flotilla.bench.cluster.Variant;
import io.flotilla.bench.runner.Figure;
import io.flotilla.bench.runner.Runner;
import io.flotilla.bench.runner.Series;
import io.flotilla.bench.runner.Topics;
import io.flotilla.client.Admin;
import io.flotilla.client.ElectionKind;
import io.flotilla.client.NewTopic;
import io.flotilla.client.OperationResult;
import io.flotilla.client.TopicPartition;
import io.flotilla.client.TopicResult;
import io.flotilla.model.id.InternalTopics;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Freezes a node that is a leader, a follower and every coordinator at once, so that one round measures all probes. */
@Command(
        name = "silent-failover",
        description = "Freeze a node with SIGSTOP, and print each client's longest gap between confirmed writes.",
        mixinStandardHelpOptions = true)
public final class SilentFailoverCommand extends Runner {
    private static final int NODES = 3;

    /** The victim leads all of them: as many as its share of the default 50. */
    private static final int COORDINATOR_PARTITIONS = 17;

    private static final List<String> LED_BY_VICTIM =
            List.of(Probe.LED, InternalTopics.CONSUMER_OFFSETS, InternalTopics.TRANSACTION_STATE, InternalTopics.KV);

    /** Whether the frozen node is also the active controller. */
    private enum Victim {
        BROKER,
        CONTROLLER;

        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    @Parameters(paramLabel = "VICTIM", arity = "0..*", description = "broker or controller (default: both)")
    private List<Victim> victims = List.of(Victim.values());

    @Option(names = "--rounds", description = "freezes of each victim (default 4)")
    private int rounds = 4;

    @Option(names = "--warm-up", description = "seconds from a node's return to the next freeze (default 12)")
    private int warmUp = 12;

    private final Map<List<Object>, Series> outages = new HashMap<>();

    @Override
    public Integer call() throws IOException {
        requireRange("--rounds", 1, 1_000);
        requireRange("--warm-up", 0, 600);
        clusterOptions.disableC2WhenShortOfCores();
        try (Cluster cluster = clusterOptions.cluster(Variant.SYNCED, NODES, Optional.empty())) {
            cluster.configure(List.of(
                    "offsets.topic.num.partitions=" + COORDINATOR_PARTITIONS,
                    "transaction.state.log.num.partitions=" + COORDINATOR_PARTITIONS));
            cluster.start();
            createTopics(cluster);
            for (int round = 1; round <= rounds; round++) {
                for (Victim victim : victims) {
                    measure(cluster, victim, round);
                }
            }
            cluster.measured();
        }
        printTable();
        return 0;
    }

    private static Admin admin(Cluster cluster) {
        return new Admin(Map.of("bootstrap.servers", cluster.bootstrap()));
    }

    private static void createTopics(Cluster cluster) throws IOException {
        Topics.create(cluster, Probe.LED, 1); // waits for all brokers
        try (Admin admin = admin(cluster)) {
            admin.createTopics(List.of(new NewTopic(Probe.FOLLOWED, 1, NODES))).forEach(TopicResult::orThrow);
            admin.queues().createQueue(Probe.QUEUE, 1, NODES, Map.of());
        }
        try (var probes = new Probes(cluster.bootstrap(), cluster.endpoint(1))) {
            probes.warmUp(); // creates the internal topics
        }
    }

    /** Each round has new clients, because old ones would have moved their metadata watches away from the victim. */
    private void measure(Cluster cluster, Victim victim, int round) throws IOException {
        long startNanos = clock.nanos();
        try (Admin admin = admin(cluster)) {
            int controller = admin.describeQuorum().leaderId();
            int node = victim == Victim.CONTROLLER ? controller : controller % NODES + 1;
            int survivor = node % NODES + 1;
            moveLeaders(admin, LED_BY_VICTIM, node);
            moveLeaders(admin, List.of(Probe.FOLLOWED, Probe.QUEUE), survivor);
            try (var probes = new Probes(
                    cluster.bootstrap(), cluster.endpoint(round % 2 == 0 ? survivor : survivor % NODES + 1))) {
                probes.warmUp();
                Cluster.pause(Duration.ofSeconds(warmUp).minusNanos(clock.nanos() - startNanos));
                if (admin.describeQuorum().leaderId() != controller
                        || !notLedBy(admin, LED_BY_VICTIM, node).isEmpty()) {
                    throw new IOException("a leader changed without a fault; see the logs in " + clusterOptions.work());
                }
                Outage.cause(cluster, Fault.FREEZE, node, probes);
                StringBuilder line = new StringBuilder("  " + victim + " " + round + ", node " + node + ":");
                probes.gaps().forEach((probe, gaps) -> {
                    double ms = gaps.longestNanos() / 1e6;
                    outages(victim, probe).add(new Figure(ms, 0).with("failed", (double) gaps.failed()));
                    line.append(" " + probe + "=" + Math.round(ms));
                });
                spec.commandLine().getErr().println(line);
            }
            cluster.thaw(node);
        }
    }

    /** Makes the node the preferred leader too, so that the controller does not move the partitions back. */
    private static void moveLeaders(Admin admin, List<String> topics, int node) throws IOException {
        List<Integer> replicas = List.of(node, node % NODES + 1, (node + 1) % NODES + 1);
        Map<TopicPartition, List<Integer>> targets = new HashMap<>();
        admin.describeTopics(topics)
                .forEach((name, topic) -> topic.partitions()
                        .forEach(each -> targets.put(new TopicPartition(name, each.partition()), replicas)));
        admin.alterPartitionReassignments(targets).forEach(OperationResult::orThrow);
        Outage.await("node " + node + " leads " + topics + " with a full ISR", () -> {
            List<TopicPartition> pending = notLedBy(admin, topics, node);
            if (!pending.isEmpty()) {
                admin.electLeaders(ElectionKind.PREFERRED, pending);
            }
            return pending.isEmpty();
        });
    }

    /** The partitions that have another leader, or a replica outside the ISR. */
    private static List<TopicPartition> notLedBy(Admin admin, List<String> topics, int node) {
        return admin.describeTopics(topics).values().stream()
                .flatMap(topic -> topic.partitions().stream()
                        .filter(each -> each.leader() != node || each.isr().size() < NODES)
                        .map(each -> new TopicPartition(topic.name(), each.partition())))
                .toList();
    }

    private Series outages(Victim victim, Probe probe) {
        return outages.computeIfAbsent(List.of(victim, probe), key -> new Series());
    }

    private void printTable() {
        printRow("Client and frozen role | Goal, ms", victims.stream().map(victim -> "`" + victim + "`"));
        print("%s|", "|---".repeat(2 + victims.size()));
        for (Probe probe : Probe.values()) {
            printRow("`" + probe + "` | " + probe.goalMs, victims.stream().map(victim -> cell(victim, probe)));
        }
    }

    /** The median, in bold if it misses the goal, and the range. */
    private String cell(Victim victim, Probe probe) {
        Series ms = outages(victim, probe);
        long failed = (long) ms.of("failed").statistics().getSum();
        return ms.format(ms.median() > probe.goalMs ? "**%.0f** (%.0f–%.0f)" : "%.0f (%.0f–%.0f)")
                + (failed == 0 ? "" : ", " + failed + " failed calls");
    }
}
