package io.flotilla.bench.cluster;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The kernel's counts of TCP payload bytes, in both directions, on the open connections that a cluster's nodes
 * accepted: from clients and from each other.
 *
 * @param byConnection keyed by local and peer address
 */
public record WireBytes(Map<String, Long> byConnection) {
    private static final Pattern CONNECTION = Pattern.compile("(?m)^\\d+ +\\d+ +(\\S+) +(\\S+) *\\n(.*)");
    private static final Pattern COUNTER = Pattern.compile("\\bbytes_(?:acked|received):(\\d+)");

    /** Runs {@code ss}, from iproute2, for the connections whose local port is in the inclusive range. */
    static WireBytes of(int firstPort, int lastPort) throws IOException {
        String filter = "sport >= :" + firstPort + " and sport <= :" + lastPort;
        Process ss = new ProcessBuilder("ss", "-Htin", "state", "established", filter)
                .redirectErrorStream(true)
                .start();
        String output = new String(ss.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        if (ss.onExit().join().exitValue() != 0) {
            throw new IOException("ss failed: " + output.strip());
        }
        return parse(output);
    }

    static WireBytes parse(String output) {
        Map<String, Long> bytes = new HashMap<>();
        Matcher connection = CONNECTION.matcher(output);
        while (connection.find()) {
            bytes.put(
                    connection.group(1) + " " + connection.group(2),
                    COUNTER.matcher(connection.group(3))
                            .results()
                            .mapToLong(counter -> Long.parseLong(counter.group(1)))
                            .sum());
        }
        return new WireBytes(bytes);
    }

    /** The bytes transferred since the earlier sample, excluding connections that have closed since. */
    public long since(WireBytes earlier) {
        return byConnection.entrySet().stream()
                .mapToLong(now -> now.getValue() - earlier.byConnection.getOrDefault(now.getKey(), 0L))
                .sum();
    }
}
