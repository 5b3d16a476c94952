package io.flotilla.testkit.internal;

import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.SocketException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Finds unused loopback ports. They lie below the ephemeral range, so that an outgoing connection cannot take the port
 * of a stopped node. Test JVMs that run in parallel take them from different blocks.
 */
public final class FreePorts {
    private static final int FIRST = 12_000;
    private static final int END = 32_000;
    private static final int BLOCK_PORTS = 100;
    private static final int BLOCKS_HELD_MAX = 20;

    /** A JVM holds a block by binding its first port for UDP, until the JVM exits or has taken many more blocks. */
    private static final Deque<DatagramSocket> HELD = new ArrayDeque<>();

    /** Only advances, so that clusters in one JVM never share a port that is not bound yet. */
    private static int candidate =
            BLOCK_PORTS * ThreadLocalRandom.current().nextInt(FIRST / BLOCK_PORTS, END / BLOCK_PORTS);

    private FreePorts() {}

    /** Distinct ports that were free a moment ago. */
    public static synchronized List<Integer> take(int count) {
        List<Integer> ports = new ArrayList<>();
        for (int tried = 0; ports.size() < count; tried++) {
            if (tried > END - FIRST) {
                throw new IllegalStateException("no " + count + " free ports from " + FIRST + " to " + END);
            }
            int step = 1;
            if (candidate % BLOCK_PORTS == 0 && !holdBlock(candidate)) {
                step = BLOCK_PORTS;
            } else if (isFree(candidate)) {
                ports.add(candidate);
            }
            candidate = candidate + step < END ? candidate + step : FIRST;
        }
        return ports;
    }

    /** The first of {@code count} consecutive ports that were free a moment ago. */
    public static int takeConsecutive(int count) {
        List<Integer> ports = take(count);
        return ports.get(count - 1) - ports.get(0) == count - 1 ? ports.get(0) : takeConsecutive(count);
    }

    private static boolean holdBlock(int firstPort) {
        try {
            HELD.add(new DatagramSocket(firstPort, InetAddress.getLoopbackAddress()));
        } catch (SocketException e) {
            return false;
        }
        if (HELD.size() > BLOCKS_HELD_MAX) {
            HELD.remove().close();
        }
        return true;
    }

    private static boolean isFree(int port) {
        try (ServerSocket socket = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
            return socket.isBound();
        } catch (IOException e) {
            return false;
        }
    }
}
