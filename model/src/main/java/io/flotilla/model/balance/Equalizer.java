package io.flotilla.model.balance;

import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;

/**
 * Shifts units of load between brokers until no two differ by more than one, or no chain of shifts would bring any two
 * closer. Each chain lowers the sum of the squared loads, so the search ends, and finds nothing to do in its own
 * result. Source: the cost-reducing paths of Harvey et al., "Semi-matchings for bipartite graphs and load balancing".
 */
final class Equalizer {
    private final int[] load;
    private final Shifts shifts;

    /** The shifts that were impossible earlier in this pass, by source. Finding that out takes a full scan. */
    private final boolean[][] blocked;

    /** The units to balance. Brokers are indexes of the loads. */
    interface Shifts {
        boolean isPossible(int from, int to);

        /** Shifts one unit if that is possible, and updates the loads. */
        boolean shift(int from, int to);
    }

    /** @param load by broker; only {@code shifts} changes it */
    Equalizer(int[] load, Shifts shifts) {
        this.load = load;
        this.shifts = shifts;
        this.blocked = new boolean[load.length][];
    }

    void run() {
        boolean improved = true;
        while (improved) {
            improved = false;
            Arrays.setAll(blocked, from -> new boolean[load.length]);
            boolean[] exhausted = new boolean[load.length];
            for (int from = mostLoaded(exhausted); from >= 0; from = mostLoaded(exhausted)) {
                if (relieve(from)) {
                    improved = true;
                } else {
                    exhausted[from] = true;
                }
            }
        }
    }

    private int mostLoaded(boolean[] excluded) {
        int most = -1;
        for (int broker = 0; broker < load.length; broker++) {
            if (!excluded[broker] && (most < 0 || load[broker] > load[most])) {
                most = broker;
            }
        }
        return most;
    }

    /** Finds the shortest chain from the source to a broker with at least two units less, and shifts along it. */
    private boolean relieve(int source) {
        int loadMax = load[source] - 2;
        if (shiftToLeastLoaded(source, loadMax)) {
            return true;
        } else if (Arrays.stream(load).noneMatch(units -> units <= loadMax)) {
            return false;
        }
        int[] previous = new int[load.length];
        Arrays.fill(previous, -1);
        previous[source] = source;
        Deque<Integer> reached = new ArrayDeque<>(List.of(source));
        while (!reached.isEmpty()) {
            int from = reached.remove();
            for (int to = 0; to < load.length; to++) {
                if (previous[to] >= 0 || blocked[from][to]) {
                    continue;
                } else if (!shifts.isPossible(from, to)) {
                    blocked[from][to] = true;
                    continue;
                }
                previous[to] = from;
                if (shiftToLeastLoaded(to, loadMax)) {
                    return shiftBackwards(previous, to);
                }
                reached.add(to);
            }
        }
        return false;
    }

    private boolean shiftToLeastLoaded(int from, int loadMax) {
        while (true) {
            int least = -1;
            for (int to = 0; to < load.length; to++) {
                if (load[to] <= loadMax && !blocked[from][to] && (least < 0 || load[to] < load[least])) {
                    least = to;
                }
            }
            if (least < 0 || shifts.shift(from, least)) {
                return least >= 0;
            }
            blocked[from][least] = true;
        }
    }

    private boolean shiftBackwards(int[] previous, int last) {
        for (int to = last; previous[to] != to; to = previous[to]) {
            if (!shifts.shift(previous[to], to)) {
                return false;
            }
        }
        return true;
    }
}
