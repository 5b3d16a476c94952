package io.flotilla.testkit.internal;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Finds unused loopback ports. They lie below the ephemeral range, so that an outgoing connection cannot take the port
 * of a stopped node.
 */
public final class FreePorts {
    private static final int FIRST = 12_000;
    private static final int END = 32_000;

    /** Only advances, so that clusters in one JVM never share a port that is not bound yet. */
    private static int candidate = ThreadLocalRandom.current().nextInt(FIRST, END);

    private FreePorts() {}

    /** Distinct ports that were free a moment ago. */
    public static synchronized List<Integer> take(int count) {
        List<Integer> ports = new ArrayList<>();
        for (int tried = 0; ports.size() < count; tried++) {
            if (tried > END - FIRST) {
                throw new IllegalStateException("no " + count + " free ports from " + FIRST + " to " + END);
            }
            if (isFree(candidate)) {
                ports.add(candidate);
            }
            candidate = candidate + 1 < END ? candidate + 1 : FIRST;
        }
        return ports;
    }

    /** The first of {@code count} consecutive ports that were free a moment ago. */
    public static int takeConsecutive(int count) {
        List<Integer> ports = take(count);
        return ports.get(count - 1) - ports.get(0) == count - 1 ? ports.get(0) : takeConsecutive(count);
    }

    private static boolean isFree(int port) {
        try (ServerSocket socket = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
            return socket.isBound();
        } catch (IOException e) {
            return false;
        }
    }
}
