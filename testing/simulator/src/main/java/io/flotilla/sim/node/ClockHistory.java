package io.flotilla.sim.node;

import io.flotilla.sim.world.OsProcess;
import io.flotilla.sim.world.World;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.LongStream;

/**
 * Bounds the times that brokers may have read, for the invariants that compare times. A wrong clock, one that is off by
 * more than brokers tolerate, widens a bound only while it can have an effect. Times are milliseconds since the Unix
 * epoch. Confined to the simulation's thread.
 */
public final class ClockHistory {
    /** A broker that distrusts its clock uses a peer's report, which is off by up to half of a round trip. */
    private static final long REPORT_ERROR_MS = 1_000;

    /** How long after its correction a report of a wrong clock can start to affect a broker's time. */
    private static final long REPORT_AGE_MS = 10_000;

    private final World world;
    private final List<Node> nodes;

    /** The sum of the sizes of all jumps to and from wrong clocks, at the last call of {@link #errorMsSince}. */
    private long wrongJumpsMs;

    private boolean wasWrong;
    private long wrongUntilMs;

    public ClockHistory(World world, List<Node> nodes) {
        this.world = world;
        this.nodes = nodes;
    }

    /** The true time. */
    public long nowMs() {
        return OsProcess.WALL_MS + world.nowNanos() / World.MS;
    }

    /** No broker may have expired data by a later time. */
    public long latestTrustedMs() {
        return nowMs() + skews().filter(skew -> !isWrong(skew)).max().orElseThrow();
    }

    /** The earliest true time, from {@code notBeforeMs} on, at which a broker can have read {@code wallMs}. */
    public long earliestReadingMs(long wallMs, long notBeforeMs) {
        long errorMs = skews().anyMatch(ClockHistory::isWrong) ? REPORT_ERROR_MS : 0;
        return skews().map(skew -> wallMs - skew)
                .filter(trueMs -> trueMs + errorMs >= notBeforeMs)
                .map(trueMs -> Math.max(notBeforeMs, trueMs - errorMs))
                .min()
                .orElse(notBeforeMs);
    }

    /** Bounds the difference between two readings since {@code sinceMs}, less the true time between them. */
    public long errorMsSince(long sinceMs) {
        long smallMs = jumps().filter(jump -> !isWrong(jump)).sum();
        long wrongMs = jumps().sum() - smallMs;
        if (wrongMs == 0) {
            return smallMs;
        }
        boolean wrong = nodes.stream().anyMatch(this::readsAWrongTime);
        if (wrong || wasWrong || wrongMs != wrongJumpsMs) {
            wrongUntilMs = nowMs() + REPORT_AGE_MS;
        }
        wasWrong = wrong;
        wrongJumpsMs = wrongMs;
        return smallMs + (sinceMs <= wrongUntilMs ? wrongMs : 2 * REPORT_ERROR_MS);
    }

    /** A broker that has reached only a peer with a wrong clock follows it, even after that was corrected. */
    private boolean readsAWrongTime(Node node) {
        NodeWiring run = node.run();
        return isWrong(node.skewMs()) || (run != null && isWrong(run.brokerWallMs() - nowMs()));
    }

    private LongStream skews() {
        return nodes.stream().flatMap(node -> node.skewsMs().stream()).mapToLong(Long::longValue);
    }

    private LongStream jumps() {
        return nodes.stream()
                .map(Node::skewsMs)
                .flatMapToLong(skews ->
                        IntStream.range(1, skews.size()).mapToLong(i -> Math.abs(skews.get(i) - skews.get(i - 1))));
    }

    private static boolean isWrong(long errorMs) {
        return Math.abs(errorMs) > NodeSettings.CLOCK_SKEW_MS_MAX;
    }
}
