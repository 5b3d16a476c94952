package io.flotilla.chaos.soak;

import io.flotilla.chaos.cluster.Capability;
import io.flotilla.chaos.cluster.ContainerNode;
import io.flotilla.chaos.cluster.Engine;
import io.flotilla.chaos.runbook.Deployment;
import io.flotilla.chaos.runbook.Operator;
import io.flotilla.chaos.runbook.Runbooks;
import io.flotilla.chaos.soak.SoakChecker.Kind;
import io.flotilla.chaos.soak.SoakChecker.Leader;
import io.flotilla.client.Admin;
import io.flotilla.client.ElectionKind;
import io.flotilla.client.NewTopic;
import io.flotilla.client.QuorumDescription;
import io.flotilla.client.TopicDescription;
import io.flotilla.model.time.Clock;
import io.flotilla.model.time.SystemClock;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.testcontainers.containers.GenericContainer;
import org.testcontainers.images.builder.Transferable;

/** One run of the soak scenario: ages a cluster, replaces its nodes, then follows the runbooks. Not thread-safe. */
public final class SoakRun {
    private static final String HEAP = "128m";
    private static final String AGENT = "/opt/flotilla/leak.jar";

    /** Days become seconds, and the key history fills early. Failure detection keeps its defaults. */
    private static final Map<String, String> NODE_CONFIG = Map.ofEntries(
            Map.entry("producer.id.expiration.ms", "30000"),
            Map.entry("transactional.id.expiration.ms", "30000"),
            Map.entry("offsets.retention.minutes", "1"),
            Map.entry("offsets.retention.check.interval.ms", "5000"),
            Map.entry("log.retention.check.interval.ms", "2000"),
            Map.entry("log.segment.delete.delay.ms", "2000"),
            Map.entry("log.cleaner.backoff.ms", "2000"),
            Map.entry("log.cleaner.delete.retention.ms", "30000"),
            Map.entry("log.scrub.interval.ms", "30000"),
            Map.entry("kv.history.max.bytes", "262144"),
            Map.entry("offsets.topic.num.partitions", "3"),
            Map.entry("transaction.state.log.num.partitions", "3"));

    private final SoakSettings settings;
    private final PrintWriter out;
    private final SoakChecker checker;
    private final Clock clock = new SystemClock();
    private final Ledger bystanderLedger = new Ledger("bystander");
    private final Ledger churnLedger = new Ledger("ledger");

    public SoakRun(SoakSettings settings, PrintWriter out) {
        this.settings = settings;
        this.out = out;
        this.checker = new SoakChecker(out);
    }

    /**
     * Runs the scenario, prints its results, and returns whether it passed.
     *
     * @throws IllegalStateException if a node exits, or cannot be started or replaced
     */
    public boolean run() throws IOException, InterruptedException {
        Capability.LOOP_DISKS
                .missing()
                .or(() -> Capability.FAKE_TIME.missing().filter(reason -> settings.runbooks()))
                .ifPresent(reason -> {
                    throw new IllegalStateException(reason);
                });
        Engine.require(settings.image(), "scripts/build-image.sh");
        Files.createDirectories(settings.folder());
        out.printf(
                "scenario    soak: seed %d, %.1f minutes, heap %s%s%n",
                settings.seed(),
                settings.minutes(),
                HEAP,
                settings.leaks().isEmpty() ? "" : "; node 1 leaks " + settings.leaks());
        Map<String, String> config = new TreeMap<>(NODE_CONFIG);
        config.putAll(Bucket.NODE_CONFIG);
        try (Deployment deployment =
                new Deployment(settings.image(), config, this::configureJvm, settings.roundTripMs(), clock)) {
            try {
                Operator operator = new Operator(deployment, settings.folder().resolve("commands.log"));
                deployment.create(3);
                soak(deployment, operator);
                verify(deployment);
                out.printf(
                        "acks        %,d records checked%n",
                        bystanderLedger.acknowledged() + churnLedger.acknowledged());
                out.printf("bucket      %s%n", Bucket.verify(operator, checker, clock));
                if (settings.runbooks()) {
                    new Runbooks(deployment, operator)
                            .run(() -> verify(deployment), clock, out)
                            .forEach(failure -> checker.report(Kind.RUNBOOK, failure));
                }
                Map<Kind, Integer> anomalies = checker.anomalies();
                out.printf("verdict     %s%n", anomalies.isEmpty() ? "HOLDS" : "FAILS: " + anomalies);
                holdIfAsked(deployment);
                return anomalies.isEmpty();
            } finally {
                deployment.cluster().forEachLog((name, log) -> save(name + ".log", log));
                out.printf("kept        %s: the samples, the commands and the logs%n", settings.folder());
            }
        }
    }

    private void configureJvm(ContainerNode node, GenericContainer<?> container) throws IOException {
        // Without C2, whose threads would compete with three nodes and their clients on a small host.
        StringBuilder options = new StringBuilder("-XX:TieredStopAtLevel=1");
        if (node.id() == 1 && !settings.leaks().isEmpty()) {
            container.withCopyToContainer(Transferable.of(LeakAgent.jar()), AGENT);
            for (Resource leak : settings.leaks()) {
                options.append(" -javaagent:%s=%s,%d,/data"
                        .formatted(AGENT, leak, settings.leakInterval(leak).toNanos() / 1000));
            }
        }
        container.withEnv("FLOTILLA_HEAP", HEAP).withEnv("FLOTILLA_OPTS", options.toString());
    }

    private void soak(Deployment deployment, Operator operator) throws IOException, InterruptedException {
        Bucket.createFirstTopic(deployment, new NewTopic(bystanderLedger.topic(), Ledger.PARTITIONS, 3));
        Sessions sessions = new Sessions(deployment, churnLedger);
        sessions.prepare();
        List<Churn.ClientType> clients = new ArrayList<>(sessions.types());
        List<Backlog> backlogs = new ArrayList<>();
        for (Backlog.Type type : Backlog.Type.values()) {
            // Waiting jobs become due about when the replacement ends.
            Backlog backlog = new Backlog(type, settings.ageing().plusSeconds(75), sessions::config, checker, clock);
            backlog.fill();
            backlogs.add(backlog);
            clients.add(backlog.clients());
        }
        String servers = deployment.cluster().bootstrapServers();
        try (Bystander bystander = new Bystander(servers, bystanderLedger, checker, clock);
                Churn churn = new Churn(clients, settings.seed(), checker, clock)) {
            out.printf("ready       %s%n", servers);
            // An internal topic may have been created before its preferred leader registered.
            deployment.await("the preferred leaders lead", () -> deployment.admin(SoakRun::electPreferred));
            age(deployment, churn);
            checker.onFirstState(sessions.firstState());
            checker.beginFault();
            replaceNodes(deployment, operator, sessions);
            deployment.await("the preferred leaders have returned", () -> deployment.admin(SoakRun::electPreferred));
            checker.endFault(clock.nanos());
            checker.onLeaders(deployment.admin(SoakRun::leaders));
            Map<String, Integer> before = churn.completed();
            deployment.await(
                    "every kind of client has used the new nodes",
                    () -> Churn.behind(before, churn.completed(), 2).isEmpty());
            checker.onLeaders(deployment.admin(SoakRun::leaders));
            out.printf("clients     %s%nbystander   %s%n", churn.completed(), bystander.summary());
        }
        backlogs.forEach(backlog -> out.printf("queue       %s%n", backlog.finish()));
    }

    /** Samples the nodes before any is replaced, because a new process would hide a leak. */
    private void age(Deployment deployment, Churn churn) throws IOException, InterruptedException {
        checker.onLeaders(deployment.admin(SoakRun::leaders));
        TimeUnit.SECONDS.sleep(settings.warmUp().toSeconds());
        Map<String, Integer> before = churn.completed();
        Duration period = settings.ageing().minus(settings.warmUp());
        long rounds = 3 * Math.max(3, period.toSeconds() / 90);
        Map<Integer, List<Usage>> samples = new TreeMap<>();
        StringBuilder table = new StringBuilder("seconds,node,heap_kib,descriptors,threads,files\n");
        long beganNanos = clock.nanos();
        for (int round = 1; round <= rounds; round++) {
            TimeUnit.NANOSECONDS.sleep(beganNanos + period.toNanos() / rounds * round - clock.nanos());
            for (ContainerNode node : deployment.nodes()) {
                Usage usage = measure(node, churn);
                List<Usage> series = samples.computeIfAbsent(node.id(), id -> new ArrayList<>());
                series.add(usage);
                table.append("%d,%d,%d,%d,%d,%d%n"
                        .formatted(
                                settings.warmUp()
                                        .plusNanos(clock.nanos() - beganNanos)
                                        .toSeconds(),
                                node.id(),
                                usage.of(Resource.HEAP),
                                usage.descriptors(),
                                usage.threads(),
                                usage.files()));
                save("heap-gains-" + node.id() + ".txt", String.join("\n", usage.heapGainsSince(series.get(0))));
            }
            save("usage.csv", table.toString());
            checker.onLeaders(deployment.admin(SoakRun::leaders));
        }
        samples.forEach(checker::onUsage);
        checker.onClients(before, churn.completed());
    }

    /** A sample stops the node for a full collection, which can outlast the election timeout on busy cores. */
    private static Usage measure(ContainerNode node, Churn churn) throws IOException, InterruptedException {
        try {
            churn.pause();
            return Usage.measure(node.pid(), node.disk().path());
        } finally {
            churn.resume();
        }
    }

    private void replaceNodes(Deployment deployment, Operator operator, Sessions sessions)
            throws IOException, InterruptedException {
        for (ContainerNode old : deployment.nodes()) {
            boolean crash = old.id() == 1 + Math.floorMod(settings.seed(), 3);
            long beganNanos = clock.nanos();
            sessions.connectTo(deployment.nodes().stream()
                    .filter(node -> node.id() != old.id())
                    .toList());
            ContainerNode node = operator.replace(old, crash);
            out.printf(
                    "fault       node %d replaced the %s node %d in %.1f s%n",
                    node.id(), crash ? "killed" : "running", old.id(), (clock.nanos() - beganNanos) / 1e9);
        }
        sessions.connectTo(deployment.nodes());
    }

    /** Returns whether they all lead. The controller would otherwise elect them after the fault has ended. */
    private static boolean electPreferred(Admin admin) {
        admin.electLeadersOfAll(ElectionKind.PREFERRED);
        return admin.describeTopics().values().stream()
                .flatMap(topic -> topic.partitions().stream())
                .allMatch(
                        partition -> partition.leader() == partition.replicas().get(0));
    }

    private static Map<String, Leader> leaders(Admin admin) {
        Map<String, Leader> leaders = new TreeMap<>();
        QuorumDescription quorum = admin.describeQuorum();
        leaders.put("the quorum", new Leader(quorum.leaderId(), quorum.leaderEpoch()));
        for (TopicDescription topic : admin.describeTopics().values()) {
            topic.partitions()
                    .forEach(partition -> leaders.put(
                            topic.name() + "-" + partition.partition() + " (" + topic.id() + ")",
                            new Leader(partition.leader(), partition.leaderEpoch())));
        }
        return leaders;
    }

    private void verify(Deployment deployment) {
        bystanderLedger.verify(deployment.cluster().clientConfig(), clock, checker);
        churnLedger.verify(deployment.cluster().clientConfig(), clock, checker);
    }

    private void holdIfAsked(Deployment deployment) throws InterruptedException {
        if (settings.hold()) {
            out.printf(
                    "holding     %s, with its files in %s; Ctrl-C removes it%n",
                    deployment.cluster().clientConfig(), deployment.home());
            new CountDownLatch(1).await();
        }
    }

    private void save(String name, String text) {
        try {
            Files.writeString(settings.folder().resolve(name), text);
        } catch (IOException e) {
            out.printf("lost        %s: %s%n", name, e);
        }
    }
}
