package io.flotilla.sim.fault;

import io.flotilla.sim.rpc.LateCalls;
import io.flotilla.sim.world.World;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;

/**
 * Schedules the faults of one run. Each run draws a subset of the fault kinds and a rate, so that runs differ more than
 * if each had every kind (swarm testing).
 */
public final class Swarm {
    private static final int KINDS_MIN = 3;
    private static final String STREAM = "swarm";

    private static final List<Fault> ALL = List.of(
            new KilledProcess(),
            new CrashedMachine(),
            new PowerCut(),
            new FrozenProcess(),
            new CutLink(),
            new IsolatedNode(),
            new DelayedLink(),
            new ResetConnections(),
            new FalseRefusal(),
            new SlowMachine(),
            new ClockJump(120_000),
            new FullDisk(),
            DiskFailure.WRITES,
            DiskFailure.SYNCS,
            DiskReplacement.EMPTY,
            DiskReplacement.OLDER_COPY,
            new FlippedBit(),
            new ControllerElection(),
            new UnreliableMetadataLog(),
            new ControlledShutdown(),
            new RecreatedTopic(),
            new ChangedMinIsr());

    /**
     * A fault kind that is scheduled by its own random generator, so adding one does not change the seeds without it.
     *
     * @param stream the name of that generator
     * @param runsOneIn one in this many runs has the fault
     * @param pauseMsMax longest time between two injections
     */
    private record Independent(Fault fault, String stream, int runsOneIn, int pauseMsMax) {}

    /** An independent fault that a run has drawn, and the generator that times its injections. */
    private record Scheduled(Independent independent, Random random) {}

    private static final List<Independent> INDEPENDENT = List.of(
            new Independent(new DeletedRecords(), "deletions", 3, 8_000),
            new Independent(new CorruptLeader(), "spoiled leaders", 2, 12_000),
            new Independent(new RestartedJoiner(), "restarted joiners", 3, 15_000),
            new Independent(new FailoverTwice(), "failovers twice", 3, 15_000),
            new Independent(new CorruptTail(), "spoiled tails", 4, 25_000),
            new Independent(new LostFeed(), "lost feeds", 4, 12_000),
            new Independent(new LateRequests(), "late requests", 3, 15_000),
            new Independent(LostCoordinator.OF_GROUPS, "lost coordinators", 3, 20_000),
            new Independent(new LateResponse(), "late answers", 3, 10_000),
            new Independent(new MovedReplicas(), "moved replicas", 3, 12_000),
            new Independent(new ElectedPreferred(), "preferred leaders", 3, 8_000),
            new Independent(new CorruptTruncation(), "spoiled cuts", 4, 15_000),
            new Independent(new ChangedDefaultMinIsr(), "cluster defaults", 4, 12_000),
            new Independent(new DeposedLeader(), "deposed leaders", 4, 25_000),
            new Independent(new StalledFlush(), "stalled flushes 68", 8, 4_000),
            new Independent(new UnregisteredIncarnation(), "unheard runs", 2, 6_000),
            new Independent(new ChangedUser(), "users", 8, 8_000),
            new Independent(new AutoBalanced(), "auto balance", 5, 15_000),
            new Independent(new WrongClock(), "wrong clocks", 4, 30_000),
            new Independent(new LateIsrChange(), "lagging isr changes", 8, 15_000),
            new Independent(new LateDivergingFetch(), "delayed diverging followers", 8, 12_000),
            new Independent(new FalseSuspicion(), "false suspicions", 2, 20_000));

    /** Only in runs with transactions. */
    private static final List<Independent> TRANSACTIONAL = List.of(
            new Independent(LostCoordinator.OF_TRANSACTIONS, "lost transaction coordinators", 3, 40_000),
            new Independent(LostTail.COORDINATOR_RECORD, "lost transaction records", 1, 30_000),
            new Independent(LostTail.MARKER, "lost markers", 2, 30_000),
            new Independent(DiskReplacement.OLDER_COPY, "rolled back disks", 3, 15_000),
            new Independent(new LateTransactionCalls(), "late transaction calls", 1, 10_000));

    /** Only in runs with share groups. */
    private static final List<Independent> OF_QUEUES = List.of(
            new Independent(LostCoordinator.OF_GROUPS, "lost share coordinators", 2, 40_000),
            new Independent(new DeposedLeader(), "deposed share leaders", 2, 40_000),
            new Independent(new ElectedPreferred(), "moved share leaders", 2, 10_000),
            new Independent(
                    new LatePeerCalls("share-calls-late", LateCalls.Method.SHARE), "late share calls", 1, 12_000));

    /** Only in runs with the key-value store. */
    private static final List<Independent> OF_KV = List.of(
            new Independent(LostCoordinator.OF_KV, "lost kv leaders", 1, 30_000),
            new Independent(new ElectedPreferred(), "moved kv leaders", 2, 10_000),
            new Independent(new LatePeerCalls("kv-calls-late", LateCalls.Method.KV), "late kv calls", 1, 12_000),
            new Independent(
                    new LatePeerCalls("init-calls-late", LateCalls.Method.FORWARD), "late init calls", 1, 8_000));

    /** Only in runs with the schema registry. */
    private static final List<Independent> OF_SCHEMAS = List.of(
            new Independent(LostCoordinator.OF_SCHEMAS, "lost schema coordinators", 1, 30_000),
            new Independent(new ElectedPreferred(), "moved schema coordinators", 2, 10_000),
            new Independent(
                    new LatePeerCalls("schema-calls-late", LateCalls.Method.SCHEMA), "late schema calls", 1, 12_000));

    /** Only in runs with remote storage. */
    private static final List<Independent> OF_REMOTE = List.of(
            new Independent(BucketFault.UNRELIABLE, "unreliable bucket", 1, 8_000),
            new Independent(BucketFault.OUTAGE, "bucket outages", 2, 50_000),
            new Independent(LostCoordinator.OF_MANIFESTS, "lost manifest coordinators", 3, 50_000),
            new Independent(new SlowCheckpoints(), "slow checkpoints", 1, 8_000),
            new Independent(new OfflinePartition(), "offline partitions", 1, 12_000),
            new Independent(new UncleanElection(), "unclean elections", 1, 40_000),
            new Independent(new ElectedPreferred(), "moved uploaders", 2, 10_000),
            new Independent(new DeletedRecords(), "remote deletions", 3, 20_000),
            new Independent(new RecreatedTopic(), "recreated tiered topics", 3, 50_000),
            new Independent(DiskReplacement.EMPTY, "lost local tails", 3, 40_000),
            new Independent(
                    new LatePeerCalls("manifest-calls-late", LateCalls.Method.MANIFEST),
                    "late manifest calls",
                    1,
                    20_000),
            new Independent(
                    new LatePeerCalls("checkpoint-calls-late", LateCalls.Method.CHECKPOINT),
                    "late checkpoint calls",
                    2,
                    15_000));

    /** Only in runs that check the trash. */
    private static final List<Independent> OF_TRASH =
            List.of(new Independent(new CrowdedDisk(), "crowded disks", 2, 20_000));

    /** Locks and delays follow the leader's clock, so a queue takes as much longer to drain as that is set back. */
    private static final Fault SMALL_CLOCK_JUMP = new ClockJump(1_000);

    /** The faults that a workload adds. They thin out the others, because it needs many partitions at once. */
    public enum Focus {
        NONE,
        TRANSACTIONS,
        QUEUES,
        KV,
        SCHEMAS,
        REMOTE,
        TRASH
    }

    private final FaultContext context;
    private final Random random;

    private final List<Fault> chosen;
    private final long pauseMsMax;
    private final Focus focus;
    private boolean paused;
    private boolean ended;

    public Swarm(FaultContext context, Focus focus) {
        this.focus = focus;
        this.context = context;
        this.random = context.env().world().random(STREAM);
        this.chosen = drawGeneral(random, focus);
        this.pauseMsMax = (focus == Focus.NONE ? 500L : 2_000L) << random.nextInt(5);
    }

    private static List<Fault> drawGeneral(Random random, Focus focus) {
        List<Fault> chosen = new ArrayList<>();
        while (chosen.size() < KINDS_MIN) {
            chosen.clear();
            ALL.stream().filter(fault -> random.nextBoolean()).forEach(chosen::add);
        }
        chosen.replaceAll(fault -> focus == Focus.QUEUES && fault instanceof ClockJump ? SMALL_CLOCK_JUMP : fault);
        return chosen;
    }

    /** The kinds of fault that the world's seed tries to inject. Does not run the seed. */
    public static List<String> kindsOf(World world, Focus focus) {
        return Stream.concat(
                        drawGeneral(world.random(STREAM), focus).stream(),
                        drawIndependent(world, focus)
                                .map(each -> each.independent().fault()))
                .map(Fault::kind)
                .toList();
    }

    public static List<String> kinds() {
        return Stream.concat(
                        ALL.stream(),
                        Stream.of(INDEPENDENT, TRANSACTIONAL, OF_QUEUES, OF_KV, OF_SCHEMAS, OF_REMOTE, OF_TRASH)
                                .flatMap(List::stream)
                                .map(Independent::fault))
                .map(Fault::kind)
                .distinct()
                .toList();
    }

    /** Starts injecting faults, until {@link #end}. */
    public void begin() {
        context.env().world().at(0, this::inject);
        drawIndependent(context.env().world(), focus)
                .forEach(each -> injectIndependently(each.independent(), each.random()));
    }

    private static Stream<Scheduled> drawIndependent(World world, Focus focus) {
        List<Independent> focused = switch (focus) {
            case NONE -> List.of();
            case TRANSACTIONS -> TRANSACTIONAL;
            case QUEUES -> OF_QUEUES;
            case KV -> OF_KV;
            case SCHEMAS -> OF_SCHEMAS;
            case REMOTE -> OF_REMOTE;
            case TRASH -> OF_TRASH;
        };
        return Stream.concat(draw(world, INDEPENDENT, focus == Focus.NONE ? 1 : 2), draw(world, focused, 1));
    }

    private static Stream<Scheduled> draw(World world, List<Independent> faults, int rarity) {
        return faults.stream()
                .map(each -> new Scheduled(each, world.random(each.stream())))
                .filter(each ->
                        each.random().nextInt(rarity * each.independent().runsOneIn()) == 0);
    }

    private void injectIndependently(Independent independent, Random own) {
        context.env().world().at((1 + own.nextLong(independent.pauseMsMax())) * World.MS, () -> {
            if (!ended) {
                injectOnce(independent.fault());
                injectIndependently(independent, own);
            }
        });
    }

    private void inject() {
        if (ended) {
            return;
        }
        injectAny();
        context.env().world().at((1 + random.nextLong(pauseMsMax)) * World.MS, this::inject);
    }

    /** Injects one of the run's general faults now, unless injection is paused or has ended. */
    public void injectAny() {
        if (!ended) {
            injectOnce(chosen.get(random.nextInt(chosen.size())));
        }
    }

    /** Whether an injected fault has not been repaired yet. */
    public boolean hasActiveFault() {
        return context.hasPendingRepair();
    }

    private void injectOnce(Fault fault) {
        if (!paused && !OfflinePartition.excludes(fault, context) && fault.inject(context)) {
            context.countInjected(fault.kind());
        }
    }

    /** Suspends or resumes fault injection. */
    public void setPaused(boolean pause) {
        paused = pause;
    }

    /** Stops fault injection permanently. */
    public void end() {
        ended = true;
    }
}
