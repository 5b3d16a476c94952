package io.flotilla.sim.quorum;

import io.flotilla.sim.world.World;
import java.util.Random;

/**
 * The fault rates of the simulated metadata log, as fractions of the submitted commands. Immutable.
 *
 * @param refused rejected although they reached the leader
 * @param lost reported with an unknown outcome, and never applied
 * @param doubtful reported with an unknown outcome, but applied, now or later
 * @param doubled applied twice, the copy at once or up to two seconds later
 */
public record LogFaults(double refused, double lost, double doubtful, double doubled, Sizes sizes) {
    /**
     * The limits on snapshots and lag.
     *
     * @param snapshotEntries a voter takes a snapshot after this many entries
     * @param keptEntries entries before the leader's snapshot that are kept for lagging voters
     * @param lagNanosMax longest delay before a voter applies committed entries
     */
    public record Sizes(int snapshotEntries, int keptEntries, long lagNanosMax) {}

    public static LogFaults none() {
        return new LogFaults(0, 0, 0, 0, new Sizes(100, 50, 5 * World.MS));
    }

    /** No command fails, but entries are purged early and voters apply them late. */
    public static LogFaults lagging(Random random, long lagNanosMax) {
        return new LogFaults(0, 0, 0, 0, new Sizes(5 + random.nextInt(20), random.nextInt(5), lagNanosMax));
    }

    /** Random rates; each is zero in half of the draws. */
    public static LogFaults drawn(Random random) {
        return new LogFaults(
                share(random),
                share(random),
                share(random),
                share(random),
                new Sizes(
                        5 + random.nextInt(60),
                        random.nextInt(40),
                        random.nextBoolean() ? 5 * World.MS : random.nextInt(400) * World.MS));
    }

    /** Usually low, but sometimes high enough that several consecutive commands are affected. */
    private static double share(Random random) {
        return random.nextBoolean() ? 0 : random.nextDouble() * (random.nextInt(4) == 0 ? 0.25 : 0.05);
    }
}
