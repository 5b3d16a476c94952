package io.flotilla.chaos.fault;

import io.flotilla.chaos.cluster.Capability;
import io.flotilla.chaos.cluster.ContainerNode;
import io.flotilla.chaos.fault.Target.Victim;
import java.io.IOException;
import java.io.InputStream;
import java.net.Proxy;
import java.net.URI;
import java.net.URLConnection;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Map;
import java.util.Set;

/**
 * Sets a node's wall clock a year ahead for 15 s. The node must report that it has paused time-based expiry, and later
 * that it has resumed. The final read detects any record that it wrongly deleted.
 */
public record ClockJump(Target target) implements Fault {
    /** Makes sure that retention runs during the fault. */
    public static final Map<String, String> ENVIRONMENT = Map.of("FLOTILLA_LOG_RETENTION_CHECK_INTERVAL_MS", "1000");

    private static final int HOLD_MS = 15_000;
    private static final int HTTP_TIMEOUT_MS = 30_000;

    @Override
    public void run(Nemesis nemesis) throws IOException, InterruptedException {
        Victim victim = nemesis.find(target);
        ContainerNode node = nemesis.cluster().node(victim.node());
        nemesis.inject(
                victim.fault("clock jump"),
                () -> node.setClockOffset(Duration.ofDays(365)),
                () -> {
                    awaitPausedOnly(nemesis, Set.of(node.id()));
                    nemesis.pause(HOLD_MS, HOLD_MS + 1);
                    nemesis.awaitFailover();
                },
                () -> {
                    node.setClockOffset(Duration.ZERO);
                    awaitPausedOnly(nemesis, Set.of());
                });
    }

    private static void awaitPausedOnly(Nemesis nemesis, Set<Integer> paused) throws IOException, InterruptedException {
        for (ContainerNode node : nemesis.cluster().nodes()) {
            String sample = "flotilla_clock_expiry_paused " + (paused.contains(node.id()) ? 1 : 0);
            nemesis.await(() -> metrics(node).lines().anyMatch(line -> line.startsWith(sample))
                    ? ""
                    : "node " + node.id() + " does not report " + sample);
        }
    }

    private static String metrics(ContainerNode node) throws IOException {
        URLConnection connection =
                URI.create("http://" + node.address() + ":9095/metrics").toURL().openConnection(Proxy.NO_PROXY);
        connection.setConnectTimeout(HTTP_TIMEOUT_MS);
        connection.setReadTimeout(HTTP_TIMEOUT_MS);
        try (InputStream body = connection.getInputStream()) {
            return new String(body.readAllBytes(), StandardCharsets.UTF_8);
        }
    }

    @Override
    public Set<Capability> requires() {
        return Set.of(Capability.FAKE_TIME);
    }
}
