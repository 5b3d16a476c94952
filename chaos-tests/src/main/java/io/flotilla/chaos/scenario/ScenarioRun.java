package io.flotilla.chaos.scenario;

import io.flotilla.chaos.checker.AnomalyKind;
import io.flotilla.chaos.checker.HistoryChecker;
import io.flotilla.chaos.checker.Verdict;
import io.flotilla.chaos.cluster.ContainerCluster;
import io.flotilla.chaos.cluster.DriverContainer;
import io.flotilla.chaos.cluster.Engine;
import io.flotilla.chaos.fault.Health;
import io.flotilla.chaos.fault.LeaderWatch;
import io.flotilla.chaos.fault.Nemesis;
import io.flotilla.chaos.fault.RollingUpgrade;
import io.flotilla.chaos.history.HistoryTail;
import io.flotilla.chaos.history.HistoryWriter;
import io.flotilla.chaos.history.Job;
import io.flotilla.chaos.history.Mop;
import io.flotilla.chaos.history.Mop.Rule;
import io.flotilla.chaos.history.Op;
import io.flotilla.chaos.history.Op.Act;
import io.flotilla.chaos.history.OpType;
import io.flotilla.chaos.report.HtmlReport;
import io.flotilla.client.Admin;
import io.flotilla.client.ConfigResource;
import io.flotilla.client.NewTopic;
import io.flotilla.model.time.Clock;
import io.flotilla.model.time.SystemClock;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;

/** One run of a scenario, from an empty cluster to the verdict. Not thread-safe. */
public final class ScenarioRun {
    private static final int NODES = 3;
    private static final String TOPIC = "chaos";
    private static final int MAX_EXTRA_FAULTS = 5;
    private static final Duration WATCH_TIMEOUT = Duration.ofSeconds(2);
    private static final Duration ADMIN_TIMEOUT = Duration.ofMinutes(1);
    private static final Duration DIGEST_TIMEOUT = Duration.ofMinutes(5);
    private static final Pattern BUILD = Pattern.compile("Flotilla (\\S+ \\(commit \\S+\\))");
    private static final Set<String> REPORTED_CONFIGS =
            Set.of("min.insync.replicas", "durability", "unclean.leader.election.enable");

    /** Creating and recovering the default 50 partitions of each takes seconds. */
    private static final Map<String, String> SMALL_INTERNAL_TOPICS =
            Map.of("FLOTILLA_OFFSETS_TOPIC_NUM_PARTITIONS", "3", "FLOTILLA_TRANSACTION_STATE_LOG_NUM_PARTITIONS", "3");

    private final Scenario scenario;
    private final RunSettings settings;
    private final PrintWriter out;
    private final Clock clock = new SystemClock();

    public ScenarioRun(Scenario scenario, RunSettings settings, PrintWriter out) {
        this.scenario = scenario;
        this.settings = settings;
        this.out = out;
    }

    /**
     * Runs the scenario and prints the result. Keeps the history if the run fails or aborts.
     *
     * @throws IllegalStateException if the cluster does not start or does not recover
     */
    public Verdict run() throws IOException, InterruptedException {
        scenario.unsupported().ifPresent(reason -> {
            throw new IllegalStateException(reason);
        });
        Engine.require(settings.image(), "scripts/build-image.sh");
        Engine.require(initialImage(), "scripts/dev/build-release.sh --image");
        RunFolder folder = RunFolder.create(settings.folder(), out);
        out.printf(
                "scenario    %s: %s; seed %d, %.1f minutes, acks=%s%n",
                scenario, scenario.description(), settings.seed(), settings.minutes(), settings.acks());
        out.flush();
        boolean checked = false;
        boolean holds = false;
        try {
            inContainers(folder);
            checked = true;
            List<Op> ops = folder.merge();
            Verdict verdict = HistoryChecker.check(ops, EnumSet.noneOf(AnomalyKind.class));
            HtmlReport.write(folder.report(), scenario + ", seed " + settings.seed(), ops, verdict);
            out.printf("report      %s%n", folder.report());
            verdict.print(out);
            holds = verdict.holds();
            return verdict;
        } finally {
            if (!checked) {
                folder.keep(folder.report(), file -> reportAborted(file, folder.merge()));
            }
            if (holds && !settings.keep()) {
                folder.keepOnlyReport();
            } else {
                out.printf("kept        %s: the history and the logs; to recheck: flotilla chaos check FILE%n", folder);
            }
            out.flush();
        }
    }

    private void reportAborted(Path file, List<Op> ops) throws IOException {
        String title = scenario + ", seed " + settings.seed() + ": ABORTED";
        HtmlReport.write(file, title, ops, HistoryChecker.check(ops, EnumSet.noneOf(AnomalyKind.class)));
    }

    /** Returns the image of the driver, and of the nodes when they first start. */
    private String initialImage() {
        return scenario == Scenario.ROLLING_UPGRADE ? RollingUpgrade.RELEASE_IMAGE : settings.image();
    }

    private int minFaults() {
        return Math.max(scenario.fault().minInjections(), scenario.repeats() ? settings.minFaults() : 1);
    }

    Mop.Expectation expectation() {
        Mop.Expectation expectation = scenario.expectation(NODES, minFaults());
        return scenario == Scenario.QUEUES && settings.isShort() ? expectation.with(Rule.FEWER_JOBS) : expectation;
    }

    private int minJobs() {
        return Job.required(expectation().rules().contains(Rule.FEWER_JOBS));
    }

    private Map<String, String> nodeEnvironment() {
        Map<String, String> environment = new TreeMap<>(scenario.nodeEnvironment());
        if (settings.isShort() && scenario != Scenario.KILL_COORDINATOR) {
            environment.putAll(SMALL_INTERNAL_TOPICS);
        }
        return environment;
    }

    @SuppressWarnings("try") // the watch works on its own thread
    private void inContainers(RunFolder folder) throws IOException, InterruptedException {
        long beganNanos = clock.nanos();
        try (ContainerCluster cluster = new ContainerCluster(settings.roundTripMs());
                HistoryWriter faults = new HistoryWriter(folder.faults(), clock);
                HostLoadWatch ignored = new HostLoadWatch(faults)) {
            try {
                faults.write(Nemesis.PROCESS, OpType.INFO, Act.EXPECT, List.of(expectation()));
                int spares = scenario == Scenario.LOST_BROKER ? 1 : 0;
                cluster.start(initialImage(), NODES + spares, scenario.fault().requires(), nodeEnvironment());
                Health health = new Health(cluster, clock);
                health.await();
                createTopic(cluster);
                health.await();
                faults.write(Nemesis.PROCESS, OpType.INFO, Act.SETUP, setup(cluster));
                DriverContainer driver = cluster.driver(initialImage(), folder.load(), driverArguments());
                driver.start();
                out.printf("ready       after %.1f s%n", (clock.nanos() - beganNanos) / 1e9);
                injectFaults(cluster, faults, folder.load());
                health.await();
                driver.end();
                compareReplicas(cluster, faults);
            } finally {
                Set<Mop.Setting> builds = new LinkedHashSet<>();
                cluster.forEachLog((name, log) -> {
                    folder.keepLog(name, log);
                    builds.addAll(builds(log));
                });
                faults.write(Nemesis.PROCESS, OpType.INFO, Act.SETUP, List.copyOf(builds));
            }
        }
    }

    /** The builds that a node announced at its starts. The image need not be of this checkout. */
    private static List<Mop.Setting> builds(String log) {
        return BUILD.matcher(log)
                .results()
                .map(match -> new Mop.Setting(Mop.Setting.BUILD, match.group(1)))
                .toList();
    }

    private List<Mop.Setting> setup(ContainerCluster cluster) {
        List<Mop.Setting> setup = new ArrayList<>();
        String acks = settings.acks().equals("all") ? "all" : settings.acks() + " (producer and hasty; otherwise all)";
        setup.add(new Mop.Setting(Mop.Setting.ACKS, acks));
        try (Admin admin = cluster.newAdmin(ADMIN_TIMEOUT)) {
            admin.describeConfigs(ConfigResource.topic(TOPIC)).stream()
                    .filter(config -> REPORTED_CONFIGS.contains(config.key()))
                    .forEach(config -> setup.add(new Mop.Setting(config.key(), config.value())));
        }
        if (settings.roundTripMs() > 0) {
            setup.add(new Mop.Setting("added round trip", settings.roundTripMs() + " ms"));
        }
        return setup;
    }

    private List<String> driverArguments() {
        List<String> arguments = new ArrayList<>(List.of(
                "--topic=" + TOPIC,
                "--partitions=" + Scenario.PARTITIONS,
                "--seed=" + settings.seed(),
                "--acks=" + settings.acks()));
        if (scenario == Scenario.KAFKA_CLIENTS || scenario == Scenario.KAFKA_KILL_LEADER) {
            arguments.add("--workloads=kafka_producer,kafka_group,consumer");
        } else if (scenario == Scenario.QUEUES) {
            arguments.add("--workloads=producer,hasty,queue,ordered_queue,queue_consumer");
            arguments.add("--jobs=" + minJobs());
        } else if (scenario == Scenario.KV) {
            arguments.add("--workloads=producer,hasty,consumer,kv");
        } else if (scenario == Scenario.TRANSACTIONS) {
            arguments.add("--workloads=producer,transfer,transform,consumer,"
                    + "kafka_producer,kafka_transfer,kafka_transform,kafka_consumer");
            // With the default of 30 s, two requests to a paused node would use up the time allowed for a failover.
            arguments.add("--kafka-config=request.timeout.ms=3000");
        }
        if (scenario == Scenario.KAFKA_KILL_LEADER || scenario == Scenario.TRANSACTIONS) {
            // A killed container's address drops packets. With the default 10 to 30 s per attempt, the client can spend
            // over a minute connecting to it, without asking another broker for metadata; see
            // docs/develop/kafka-clients.md.
            arguments.add("--kafka-config=socket.connection.setup.timeout.ms=1000");
            arguments.add("--kafka-config=socket.connection.setup.timeout.max.ms=2000");
            arguments.add("--kafka-config=reconnect.backoff.ms=500");
        }
        return arguments;
    }

    private void createTopic(ContainerCluster cluster) {
        try (Admin admin = cluster.newAdmin(ADMIN_TIMEOUT)) {
            NewTopic topic = new NewTopic(TOPIC, Scenario.PARTITIONS, NODES).withConfigs(scenario.topicConfigs());
            admin.createTopics(List.of(topic)).get(0).orThrow();
        }
    }

    @SuppressWarnings("try") // the watch works on its own thread
    private void injectFaults(ContainerCluster cluster, HistoryWriter faults, Path load)
            throws IOException, InterruptedException {
        try (Admin admin = cluster.newAdmin(ADMIN_TIMEOUT);
                Admin watcher = cluster.newAdmin(WATCH_TIMEOUT);
                HistoryTail tail = new HistoryTail(load);
                LeaderWatch ignored = new LeaderWatch(watcher, TOPIC, faults)) {
            Nemesis.Scene scene = new Nemesis.Scene(cluster, admin, settings.image(), TOPIC, faults, tail);
            Nemesis nemesis = new Nemesis(scene, clock, settings.seed(), settings.isShort(), out);
            long endNanos = clock.nanos() + (long) (settings.minutes() * 60e9);
            do {
                nemesis.run(scenario.fault());
            } while (scenario.repeats()
                    && nemesis.outage().isEmpty()
                    && (clock.nanos() - endNanos < 0 || needsMore(nemesis)));
            cluster.nodes().stream()
                    .filter(node -> !node.isRunning())
                    .forEach(node -> out.printf("dead        node %d exited unexpectedly%n", node.id()));
        }
    }

    /**
     * Whether to inject more faults: too few so far, none has yet left a send with an unknown outcome, or the queues
     * need more jobs.
     */
    private boolean needsMore(Nemesis nemesis) {
        boolean hit = nemesis.sawUnknownOutcome() || expectation().rules().contains(Rule.UNKNOWN_OUTCOMES_OPTIONAL);
        return nemesis.injections() < minFaults() + (hit ? 0 : MAX_EXTRA_FAULTS)
                || (scenario == Scenario.QUEUES && nemesis.acked() < minJobs());
    }

    private void compareReplicas(ContainerCluster cluster, HistoryWriter faults) throws InterruptedException {
        try (Admin admin = cluster.newAdmin(DIGEST_TIMEOUT)) {
            new FinalDigests(admin, TOPIC, Scenario.PARTITIONS, clock).write(faults, out);
        }
    }
}
