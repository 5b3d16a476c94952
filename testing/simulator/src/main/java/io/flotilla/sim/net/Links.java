package io.flotilla.sim.net;

import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The state and latency of each directed link between hosts. A host without power sends and receives nothing. Confined
 * to the simulation's thread.
 */
public final class Links {
    private static final long MICRO = 1_000L;
    private static final int SLOW_ONE_IN = 40;
    private static final int SLOW_MICROS_MAX = 40_000;

    private record Link(int from, int to) implements Comparable<Link> {
        @Override
        public int compareTo(Link other) {
            return from != other.from ? Integer.compare(from, other.from) : Integer.compare(to, other.to);
        }
    }

    private final Random random;
    private final TreeSet<Integer> poweredOff = new TreeSet<>();
    /** For each link, the number of faults that currently cut it. */
    private final Map<Link, Integer> cuts = new TreeMap<>();

    private final Map<Link, Long> extraDelayNanos = new TreeMap<>();
    /** Links on which a firewall refuses new connections. */
    private final TreeSet<Link> refusals = new TreeSet<>();

    /** The (client, server) pairs for whose connections a firewall drops all packets. */
    private final TreeSet<Link> dropped = new TreeSet<>();

    /** @param random used only by the network */
    public Links(Random random) {
        this.random = random;
    }

    /** Whether a packet sent now would arrive. A host always reaches itself. */
    public boolean isOpen(int from, int to) {
        return !poweredOff.contains(from)
                && !poweredOff.contains(to)
                && (from == to || cuts.isEmpty() || !cuts.containsKey(new Link(from, to)));
    }

    public boolean isOpenBothWays(int one, int other) {
        return isOpen(one, other) && isOpen(other, one);
    }

    /** Cuts one direction. Cuts are counted, so each needs its own {@link #join}. */
    public void cut(int from, int to) {
        cuts.merge(new Link(from, to), 1, Integer::sum);
    }

    /** Undoes one cut. */
    public void join(int from, int to) {
        cuts.computeIfPresent(new Link(from, to), (way, count) -> count > 1 ? count - 1 : null);
    }

    public boolean isPoweredOff(int host) {
        return poweredOff.contains(host);
    }

    public void power(int host, boolean on) {
        if (on) {
            poweredOff.remove(host);
        } else {
            poweredOff.add(host);
        }
    }

    /** Adds this delay to one direction; 0 removes it. */
    public void delay(int from, int to, long nanos) {
        if (nanos > 0) {
            extraDelayNanos.put(new Link(from, to), nanos);
        } else {
            extraDelayNanos.remove(new Link(from, to));
        }
    }

    /** Starts or stops refusing new connections in one direction, although the server is listening. */
    public void refuse(int from, int to, boolean refused) {
        if (refused) {
            refusals.add(new Link(from, to));
        } else {
            refusals.remove(new Link(from, to));
        }
    }

    /** Drops the packets of connections from client to server, as a firewall does. Reverse connections still work. */
    public void drop(int client, int server, boolean drop) {
        if (drop) {
            dropped.add(new Link(client, server));
        } else {
            dropped.remove(new Link(client, server));
        }
    }

    public boolean drops(int client, int server) {
        return !dropped.isEmpty() && dropped.contains(new Link(client, server));
    }

    public boolean refuses(int from, int to) {
        return !refusals.isEmpty() && refusals.contains(new Link(from, to));
    }

    /** How long a packet sent now takes. */
    public long delayNanos(int from, int to) {
        if (from == to) {
            return (5 + random.nextInt(30)) * MICRO;
        }
        boolean slow = random.nextInt(SLOW_ONE_IN) == 0;
        long micros = slow ? random.nextInt(SLOW_MICROS_MAX) : 30 + random.nextInt(600);
        return micros * MICRO + (extraDelayNanos.isEmpty() ? 0 : extraDelayNanos.getOrDefault(new Link(from, to), 0L));
    }

    /** Clears all cuts, delays and firewall rules. */
    public void heal() {
        cuts.clear();
        extraDelayNanos.clear();
        refusals.clear();
        dropped.clear();
    }
}
