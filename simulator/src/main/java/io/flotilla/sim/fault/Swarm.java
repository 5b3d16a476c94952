package io.flotilla.sim.fault;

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

    private static final List<Fault> ALL = List.of(
            new KilledProcess(),
            new CrashedMachine(),
            new PowerCut(),
            new FrozenProcess(),
            new CutLink(),
            new IsolatedNode(),
            new CloggedLink(),
            new ResetConnections(),
            new FalseRefusal(),
            new SlowMachine(),
            new ClockJump(),
            new FullDisk(),
            new FailedWrites(),
            new FailedSyncs(),
            new EmptiedDisk(),
            new RolledBackDisk(),
            new FlippedBit(),
            new ControllerElection(),
            new CarelessLog(),
            new ControlledShutdown(),
            new RecreatedTopic(),
            new ChangedMinIsr());

    /**
     * A fault kind with its own random generator, so that adding one does not change the runs that lack it.
     *
     * @param stream the name of that generator
     * @param runsOneIn one in this many runs has the fault
     * @param pauseMsMax longest time between two injections
     */
    private record Aside(Fault fault, String stream, int runsOneIn, int pauseMsMax) {}

    private static final List<Aside> ASIDE = List.of(
            new Aside(new DeletedRecords(), "deletions", 3, 8_000),
            new Aside(new SpoiledLeader(), "spoiled leaders", 2, 12_000),
            new Aside(new RestartedJoiner(), "restarted joiners", 3, 15_000),
            new Aside(new FailoverTwice(), "failovers twice", 3, 15_000),
            new Aside(new SpoiledTail(), "spoiled tails", 4, 25_000),
            new Aside(new LostFeed(), "lost feeds", 4, 12_000),
            new Aside(new LateRequests(), "late requests", 3, 15_000),
            new Aside(new LostCoordinator(), "lost coordinators", 3, 20_000),
            new Aside(new LateResponse(), "late answers", 3, 10_000),
            new Aside(new MovedReplicas(), "moved replicas", 3, 12_000),
            new Aside(new ElectedPreferred(), "preferred leaders", 3, 8_000),
            new Aside(new SpoiledCut(), "spoiled cuts", 4, 15_000),
            new Aside(new ChangedDefaultMinIsr(), "cluster defaults", 4, 12_000),
            new Aside(new DeposedLeader(), "deposed leaders", 4, 25_000),
            new Aside(new StalledFlush(), "stalled flushes 68", 8, 4_000),
            new Aside(new UnheardRun(), "unheard runs", 2, 6_000),
            new Aside(new ChangedUser(), "users", 8, 8_000),
            new Aside(new WrongClock(), "wrong clocks", 4, 30_000));

    private final Site site;
    private final Random random;

    private final List<Fault> chosen = new ArrayList<>();
    private final long pauseMsMax;
    private boolean resting;
    private boolean over;

    public Swarm(Site site) {
        this.site = site;
        this.random = site.around().world().random("swarm");
        while (chosen.size() < KINDS_MIN) {
            chosen.clear();
            ALL.stream().filter(fault -> random.nextBoolean()).forEach(chosen::add);
        }
        this.pauseMsMax = 500L << random.nextInt(5);
    }

    /** The names of all fault kinds. */
    public static List<String> kinds() {
        return Stream.concat(ALL.stream(), ASIDE.stream().map(Aside::fault))
                .map(Fault::kind)
                .toList();
    }

    /** Starts injecting faults, until {@link #end}. */
    public void begin() {
        site.around().world().at(0, this::strike);
        for (Aside aside : ASIDE) {
            Random own = site.around().world().random(aside.stream());
            if (own.nextInt(aside.runsOneIn()) == 0) {
                strikeAside(aside, own);
            }
        }
    }

    private void strikeAside(Aside aside, Random own) {
        site.around().world().at((1 + own.nextLong(aside.pauseMsMax())) * World.MS, () -> {
            if (!over) {
                strikeOnce(aside.fault());
                strikeAside(aside, own);
            }
        });
    }

    private void strike() {
        if (over) {
            return;
        }
        strikeOnce(chosen.get(random.nextInt(chosen.size())));
        site.around().world().at((1 + random.nextLong(pauseMsMax)) * World.MS, this::strike);
    }

    private void strikeOnce(Fault fault) {
        if (!resting && fault.strike(site)) {
            site.struck(fault.kind());
        }
    }

    /** Suspends or resumes fault injection. */
    public void rest(boolean rests) {
        resting = rests;
    }

    /** Stops fault injection permanently. */
    public void end() {
        over = true;
    }
}
