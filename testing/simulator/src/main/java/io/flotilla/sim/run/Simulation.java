package io.flotilla.sim.run;

import io.flotilla.broker.replication.replica.LogManager;
import io.flotilla.broker.replication.replica.ReplicaManager;
import io.flotilla.client.internal.routing.PartitionName;
import io.flotilla.model.id.Endpoint;
import io.flotilla.sim.check.EventChanges;
import io.flotilla.sim.check.RunObserver;
import io.flotilla.sim.check.Violation;
import io.flotilla.sim.client.ClientContext;
import io.flotilla.sim.client.Operator;
import io.flotilla.sim.client.StableTopics;
import io.flotilla.sim.client.TopicPlan;
import io.flotilla.sim.fault.FaultContext;
import io.flotilla.sim.fault.FileEditor;
import io.flotilla.sim.fault.InterruptedRemoval;
import io.flotilla.sim.fault.Swarm;
import io.flotilla.sim.gateway.GatewayClients;
import io.flotilla.sim.group.GroupChecker;
import io.flotilla.sim.group.Groups;
import io.flotilla.sim.group.IdleGroup;
import io.flotilla.sim.group.StaleCoordinator;
import io.flotilla.sim.invariant.Predicate;
import io.flotilla.sim.invariant.Predicates;
import io.flotilla.sim.invariant.PublishedOnce;
import io.flotilla.sim.kv.SimulatedKv;
import io.flotilla.sim.node.ClockHistory;
import io.flotilla.sim.node.Drive;
import io.flotilla.sim.node.Node;
import io.flotilla.sim.node.NodeSettings;
import io.flotilla.sim.queue.QueueChecker;
import io.flotilla.sim.queue.QueueChecker.Source;
import io.flotilla.sim.queue.Queues;
import io.flotilla.sim.remote.RemoteChecker;
import io.flotilla.sim.remote.RemoteLoad;
import io.flotilla.sim.settings.SameOnEveryNode;
import io.flotilla.sim.settings.StoredOnAgreement;
import io.flotilla.sim.transaction.TransactionChecker;
import io.flotilla.sim.transaction.Transactions;
import io.flotilla.sim.trash.SimulatedTrash;
import io.flotilla.sim.upgrade.LevelEnforced;
import io.flotilla.sim.upgrade.NoEarlyFormat;
import io.flotilla.sim.upgrade.Upgrade;
import io.flotilla.sim.upgrade.UpgradePlan;
import io.flotilla.sim.world.Trace;
import io.flotilla.sim.world.World;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Random;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Runs one seed: draws a cluster, load and faults, checks the invariants throughout, then heals the faults and expects
 * the cluster to converge.
 */
public final class Simulation {
    /** The length of the fault phase, including the initial {@code CALM_NANOS} without faults. Half in a dense run. */
    public static final long FAULTS_NANOS = 120 * World.SECOND;

    private static final long CALM_NANOS = 6 * World.SECOND;
    private static final int WHOLE_LOG_EVENTS = 100;
    private static final int WHOLE_LOG_EVENTS_IF_DENSE = 1_000;
    /** The minimum free space in some runs. The disk-full fault leaves less, so such nodes reject writes early. */
    private static final long RESERVE_BYTES = 4_000;

    /** The loggers that report disk failures. */
    private static final List<String> DISK_PARTS = List.of(
            ReplicaManager.class.getSimpleName(),
            LogManager.class.getSimpleName(),
            "StartupRecovery",
            "LogBatches",
            "OfflineReplicas",
            "LogDirectories");
    /** Loggers whose errors are expected: a broker logs one when it is superseded or its disks are rejected. */
    private static final List<String> EXPECTED_PARTS = List.of("BrokerLifecycle");

    /**
     * Matches the errors about elections that may lose records, and about the resulting truncations. They do not fail
     * the seed, because the invariants decide whether such a loss is allowed.
     */
    private static final Pattern LOSS = Pattern.compile("possible data loss:|partition .* was truncated to offset");

    private final long seed;
    private final World world;
    private final Workload workload;
    private final Cluster cluster;
    private final List<Predicate> predicates;
    private final Clients clients;
    /** Empty in a run without groups. */
    private final Optional<GroupChecker> groupChecker;

    private final Optional<StaleCoordinator> staleCoordinator;
    private final DegradedNode degradedNode;
    private final Operator operator;
    private final int topics;
    private final FaultContext faultContext;
    private final Swarm swarm;
    /** Empty in a run that starts at the current feature level. */
    private final Optional<Upgrade> upgrade;

    /** Empty in a run whose nodes have equal files. */
    private final Optional<FileEditor> fileEditor;

    private final Counts counts;
    /** The number of events that changed state that the invariants check. */
    private long changes;

    private Queue<LoggedErrors.Line> errors = new ArrayDeque<>();

    /** @param lines receives a readable trace; null for none */
    public Simulation(long seed, @Nullable Consumer<String> lines) {
        this.seed = seed;
        this.world = new World(seed, new Trace(lines));
        Random random = world.random("plan");
        NodeSettings settings = drawSettings(random);
        this.workload = Workload.of(world);
        int initialLevel = UpgradePlan.initialLevel(seed);
        this.cluster = new Cluster(world, workload.applyTo(settings), initialLevel);
        this.operator = new Operator(world, cluster.machines(), cluster::image);
        StableTopics stableTopics = new StableTopics(cluster, operator);
        this.groupChecker = workload.grouped() || workload.stale()
                ? Optional.of(new GroupChecker(cluster, stableTopics, world.trace()))
                : Optional.empty();
        this.predicates = new ArrayList<>(Predicates.all(cluster));
        this.counts = new Counts(cluster.budget());
        Optional<TransactionChecker> transactionChecker =
                workload.transactional() ? Optional.of(new TransactionChecker(cluster)) : Optional.empty();
        transactionChecker.ifPresent(each -> predicates.addAll(each.predicates()));
        listen();
        List<TopicPlan> plans = workload.topics(seed, random, settings.nodes().size());
        plans.forEach(operator::want);
        this.topics = plans.size() + workload.otherTopics();
        List<PartitionName> names =
                plans.stream().flatMap(plan -> plan.names().stream()).toList();
        List<Endpoint> bootstrap =
                settings.nodes().stream().map(Node::clientEndpoint).toList();
        ClientContext context = new ClientContext(
                world,
                cluster.env().network().wire(),
                bootstrap,
                names,
                new ClientContext.Checks(cluster.observers(), cluster.histories()));
        Optional<GatewayClients> gateway =
                workload.stubs() ? Optional.of(gateway(context, stableTopics)) : Optional.empty();
        this.clients = new Clients(
                context,
                random,
                groupChecker
                        .filter(each -> workload.grouped())
                        .map(each -> new Groups(context, each, workload.stubs())),
                gateway,
                transactionChecker.map(each -> new Transactions(context, each, !workload.isDense())),
                workload.queues() ? Optional.of(queues(context)) : Optional.empty(),
                workload.kv() ? Optional.of(new SimulatedKv(context, cluster)) : Optional.empty(),
                mirror(context));
        addLoads();
        this.staleCoordinator = groupChecker
                .filter(each -> workload.stale())
                .map(each -> new StaleCoordinator(
                        context, each, cluster, cluster.env().network().links(), this::passUntil));
        this.degradedNode = new DegradedNode(cluster, context, this::passUntil);
        this.faultContext =
                new FaultContext(cluster.env(), cluster.machines(), operator, cluster.budget(), clients.machines());
        this.swarm = new Swarm(faultContext, workload.focus());
        this.upgrade = UpgradePlan.isUpgraded(seed)
                ? Optional.of(new Upgrade(context, cluster, swarm, counts::add))
                : Optional.empty();
        checkLevels(initialLevel);
        this.fileEditor = Family.of(seed) == Family.SETTINGS ? Optional.of(editFiles(context)) : Optional.empty();
    }

    private void addLoads() {
        if (!workload.isDense() && !workload.transactional()) {
            clients.addLeaderAcks(cluster);
        }
        clients.mirror().ifPresent(load -> predicates.addAll(load.invariants()));
        clients.kv().ifPresent(kv -> predicates.add(0, kv));
        if (workload.schemas()) {
            predicates.add(clients.addSchemas(cluster, operator));
        }
        if (workload.trash()) {
            SimulatedTrash trash = clients.addTrash(cluster, operator);
            predicates.add(0, trash);
            cluster.observers().add(trash);
        }
        if (workload.remote()) {
            RemoteLoad load = clients.addRemote(cluster, operator);
            RemoteChecker checker = load.checker();
            predicates.add(0, load.lostObjects());
            predicates.add(0, checker);
            cluster.observers().add(checker);
        }
    }

    private NodeSettings drawSettings(Random random) {
        NodeSettings drawn = NodeSettings.drawn(random);
        if (Family.of(seed) == Family.SETTINGS) {
            drawn = drawn.withCleaning(); // or a file's log.cleanup.policy could do no harm
        }
        NodeSettings scrubbed = world.random("scrub").nextBoolean() ? drawn : drawn.withoutScrub();
        return world.random("reserve").nextBoolean() ? scrubbed : scrubbed.withReserve(RESERVE_BYTES);
    }

    private GatewayClients gateway(ClientContext context, StableTopics stableTopics) {
        PublishedOnce published = new PublishedOnce();
        predicates.add(published);
        return new GatewayClients(context, stableTopics, published);
    }

    private Optional<MirrorLoad> mirror(ClientContext context) {
        return workload.mirror()
                ? Optional.of(MirrorLoad.start(context, cluster, cluster.env(), operator))
                : Optional.empty();
    }

    private void checkLevels(int initialLevel) {
        upgrade.ifPresent(each -> predicates.addAll(List.of(each, new NoEarlyFormat(cluster.machines(), counts::add))));
        var levelEnforced = new LevelEnforced(cluster, initialLevel, cluster.violations(), counts::add);
        predicates.add(levelEnforced);
        cluster.env().network().wire().observe(levelEnforced);
    }

    private FileEditor editFiles(ClientContext context) {
        List<Integer> voters = cluster.env().settings().voters();
        predicates.add(0, new StoredOnAgreement(cluster.machines(), voters, counts::add));
        predicates.add(new SameOnEveryNode(context, cluster, cluster.machines(), counts::add));
        groupChecker.ifPresent(GroupChecker::forbidExpiry);
        if (workload.grouped()) {
            new IdleGroup(context, () -> counts.add("settings: idle offsets committed")).commit();
        }
        return new FileEditor(faultContext, counts::add);
    }

    private Queues queues(ClientContext context) {
        Source source = workload.jobs() ? Source.QUEUE : workload.filters() ? Source.ORDERS : Source.TOPICS;
        var checker = new QueueChecker(
                cluster, world.random("share groups"), source, new ClockHistory(world, cluster.machines()));
        predicates.add(checker);
        if (source != Source.QUEUE) {
            operator.want(TopicPlan.DEAD_LETTERS);
        }
        if (source == Source.TOPICS) {
            return new Queues(context, checker, cluster, operator);
        }
        List<PartitionName> names = IntStream.rangeClosed(
                        0, world.random("queue partitions").nextInt(2))
                .mapToObj(number -> new PartitionName(workload.jobs() ? TopicPlan.QUEUE : TopicPlan.ORDERS, number))
                .toList();
        return new Queues(context.of(names, cluster.observers()), checker, cluster, operator);
    }

    /**
     * Invariants are notified before the history is updated, so that they can compare an event with the earlier state.
     */
    private void listen() {
        for (Predicate predicate : predicates) {
            if (predicate instanceof RunObserver observer) {
                cluster.observers().add(observer);
            }
        }
        cluster.observers().add(cluster.budget());
        cluster.observers().add(counts);
        groupChecker.ifPresent(cluster.observers()::add);
        cluster.observers().add(cluster.histories());
    }

    /** Builds and runs a seed. An exception during setup is also reported as a failure. */
    public static Outcome outcome(long seed, @Nullable Consumer<String> lines) {
        try {
            return new Simulation(seed, lines).run();
        } catch (RuntimeException | Error e) {
            return new Outcome(
                    seed, new Outcome.Extent(0, 0, 0), Map.of(), Map.of(), Optional.of(Outcome.Failure.of(e, 0)));
        }
    }

    /** Runs the seed. Any violation or exception becomes the outcome's failure. */
    public Outcome run() {
        Optional<Outcome.Failure> failure = Optional.empty();
        errors = LoggedErrors.capture();
        try {
            cluster.machines().forEach(Node::start);
            passUntil(CALM_NANOS);
            staleCoordinator.ifPresent(StaleCoordinator::run);
            if (DegradedNode.isEnabled(world, workload)) {
                List<Integer> all = cluster.machines().stream().map(Node::id).toList();
                new Convergence(cluster, clients, this::passUntil, all).awaitService();
                degradedNode.run(counts);
            }
            Mark calm = mark();
            swarm.begin();
            fileEditor.ifPresent(FileEditor::begin);
            clients.trash().ifPresent(trash -> trash.begin(new InterruptedRemoval(faultContext)::inject));
            long faultsNanos = (workload.isDense() ? FAULTS_NANOS / 2 : FAULTS_NANOS) - CALM_NANOS;
            upgrade.ifPresent(each -> each.beginWithin(faultsNanos / 2));
            passUntil(healMidway(world.nowNanos() + faultsNanos));
            recordActivitySince(calm);
            converge(heal());
        } catch (RuntimeException | Error e) {
            failure = Optional.of(Outcome.Failure.of(e, world.nowNanos()));
        }
        recordTotals();
        return new Outcome(
                seed,
                new Outcome.Extent(
                        world.events(), world.nowNanos(), world.trace().hash()),
                counts.all(),
                faultContext.countInjected(),
                failure);
    }

    private void recordTotals() {
        counts.set("isr changes", cluster.env().metadata().history().isrChanges());
        counts.set(
                "fencings by the probe timeout",
                cluster.env().metadata().history().probeTimeouts());
        counts.set("controller elections", cluster.env().metadata().log().elections());
        counts.set("revisions", cluster.image().revision());
        counts.set(
                "processes that ended themselves",
                cluster.machines().stream().mapToLong(Node::exits).sum());
        counts.set("records given up", clients.failed());
        counts.set(
                "logs compacted",
                cluster.machines().stream().mapToLong(Node::cleanings).sum());
        counts.set("batches read in Kafka's encoding", clients.kafkaBatchesRead());
        counts.set("answers with a damaged batch", clients.corruptResponses());
        groupChecker.ifPresent(each -> {
            counts.set("groups: records committed", each.recordCount());
            counts.set("groups: commits acknowledged", each.commits());
            counts.set("groups: commits and stubs' confirmations", each.commits() + each.confirmedRecords());
            counts.set("groups: partitions begun", each.partitionsStarted());
            counts.set("gateway: records confirmed", each.confirmedRecords());
        });
        clients.groups().ifPresent(groups -> counts.set("groups: classic generations", groups.classicGenerations()));
        clients.gateway().ifPresent(stubs -> stubs.count(counts::set));
        clients.transactions().ifPresent(transactions -> transactions.count(counts::set));
        clients.queues().ifPresent(queues -> queues.count(counts::set));
        clients.kv().ifPresent(kv -> kv.count(counts::set));
        clients.schemas().ifPresent(schemas -> schemas.count(counts::set));
        clients.trash().ifPresent(trash -> trash.count(counts::set));
        clients.mirror().ifPresent(mirror -> mirror.count(counts::set));
        clients.remote().ifPresent(remote -> remote.checker().count(counts::set));
        counts.set("partitions given up", cluster.budget().suspensions());
    }

    private record Mark(long changes, long guaranteed, long leaderChanges) {}

    private Mark mark() {
        return new Mark(changes, counts.of(Outcome.GUARANTEED), counts.of(Outcome.LEADER_CHANGES));
    }

    /**
     * Records the activity during the fault phase only. Acknowledged records count only if their durability was
     * guaranteed.
     */
    private void recordActivitySince(Mark calm) {
        Mark now = mark();
        counts.set(Outcome.CHANGES_UNDER_FAULTS, now.changes() - calm.changes());
        counts.set(Outcome.LEADER_CHANGES_UNDER_FAULTS, now.leaderChanges() - calm.leaderChanges());
        counts.set(Outcome.ACKED_UNDER_FAULTS, counts.of(Outcome.GUARANTEED) - calm.guaranteed());
        long promised =
                cluster.partitions().stream().filter(cluster.budget()::mustKeep).count();
        counts.set(Outcome.PROMISED, promised);
    }

    /**
     * In half of the runs, heals all faults once midway and requires recovery, so that a later fault cannot hide a
     * stuck cluster by unblocking it.
     *
     * @param endNanos when the faults were to end
     * @return the new end, postponed by the length of the pause
     */
    private long healMidway(long endNanos) {
        Random random = world.random("lulls");
        if (random.nextBoolean()) {
            return endNanos;
        }
        passUntil(world.nowNanos() + random.nextLong(endNanos - world.nowNanos()));
        long startNanos = world.nowNanos();
        swarm.setPaused(true);
        List<Integer> all = cluster.machines().stream().map(Node::id).toList();
        repair(all);
        new Convergence(cluster, clients, this::passUntil, all).awaitService();
        faultContext.unheal();
        swarm.setPaused(false);
        return endNanos + world.nowNanos() - startNanos;
    }

    /** Heals everything except, in some runs, one dispensable node. Returns the healed nodes. */
    private List<Integer> heal() {
        wholeLogs();
        swarm.end();
        clients.groups().ifPresent(Groups::heal);
        clients.transactions().ifPresent(Transactions::heal);
        clients.queues().ifPresent(Queues::heal);
        clients.remote().ifPresent(RemoteLoad::heal);
        boolean upgrading = upgrade.flatMap(Upgrade::unfinished).isPresent(); // level 17 needs every broker's file
        boolean needsAll = operator.isRecreating() || workload.remote() || workload.trash() || upgrading;
        int wanted = topics + clients.queues().map(Queues::boundQueueTopics).orElse(0);
        List<Integer> core = new HealedNodes(cluster, wanted, needsAll).drawn(world.random("core"));
        repair(core);
        return core;
    }

    private void repair(List<Integer> core) {
        faultContext.heal();
        cluster.env().network().links().heal();
        world.trace().say("run", "heals %s", core);
        for (Node node : cluster.machines()) {
            if (core.contains(node.id())) {
                node.drives().forEach(Drive::repair);
                node.powerOn();
                node.thaw();
                node.slowBy(1);
                node.restartIfDegraded();
                node.start();
            } else {
                node.powerOff();
            }
        }
    }

    private void converge(List<Integer> core) {
        Convergence convergence = new Convergence(cluster, clients, this::passUntil, core);
        upgrade.ifPresent(convergence::awaitUpgrade);
        convergence.await();
        wholeLogs();
        predicates.forEach(predicate -> predicate.healed(cluster));
        convergence.read();
        groupChecker.ifPresent(GroupChecker::healed);
        clients.gateway().ifPresent(convergence::disconnect);
        clients.queues().ifPresent(killed -> convergence.awaitRelease());
        clients.kv().ifPresent(killed -> convergence.awaitRelease());
        clients.schemas().ifPresent(killed -> convergence.awaitRelease());
    }

    // ---- time ----------------------------------------------------------------------------------------------------

    private void passUntil(long nanos) {
        while (world.step(nanos)) {
            check();
        }
    }

    private void check() {
        cluster.violations().throwFirst();
        for (LoggedErrors.Line line = errors.poll(); line != null; line = errors.poll()) {
            onLoggedError(line);
        }
        if (!cluster.changeCollector().isEmpty()) {
            changes++;
            EventChanges changed = cluster.changeCollector().take();
            if (changed.controller()) {
                cluster.budget().update();
            }
            for (Predicate predicate : predicates) {
                predicate.afterEvent(cluster, changed);
            }
        }
        if (world.events() % (workload.isDense() ? WHOLE_LOG_EVENTS_IF_DENSE : WHOLE_LOG_EVENTS) == 0) {
            cluster.budget().update();
            wholeLogs();
        }
    }

    /** Fails the seed on a logged error, unless an injected fault explains it. */
    private void onLoggedError(LoggedErrors.Line line) {
        counts.add("errors logged by " + line.part());
        world.trace().say("error", "%s: %s", line.part(), line.text());
        boolean disk =
                DISK_PARTS.contains(line.part()) && cluster.machines().stream().anyMatch(Node::mayLoseLogs);
        if (!disk
                && !EXPECTED_PARTS.contains(line.part())
                && !LOSS.matcher(line.text()).lookingAt()) {
            throw new Violation("NoErrors", line.part() + " logged: " + line.text());
        }
    }

    private void wholeLogs() {
        for (Predicate predicate : predicates) {
            predicate.wholeLogs(cluster);
        }
    }
}
