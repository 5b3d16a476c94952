package io.flotilla.chaos.fault;

import io.flotilla.chaos.cluster.Capability;
import io.flotilla.chaos.cluster.ContainerNode;
import io.flotilla.chaos.fault.Target.Victim;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.Set;

/** Freezes a node's file system. Its writes block, while its process and network keep working. */
public record HungDisk(Target target) implements Fault {
    private static final String STALLED = "is stalled";
    private static final String METRIC = "flotilla_log_directory_stalled";

    @Override
    public void run(Nemesis nemesis) throws IOException, InterruptedException {
        Victim victim = nemesis.find(target);
        ContainerNode node = nemesis.cluster().node(victim.node());
        HttpClient http =
                HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
        int logOffset = node.log().length();
        nemesis.inject(
                victim.fault("hung disk"),
                node.disk()::freeze,
                () -> {
                    nemesis.awaitFailover();
                    nemesis.await(() -> missingSignal(http, node, logOffset));
                },
                node.disk()::thaw);
    }

    /** An operator must be able to see the stall in the readiness check, the metrics and the log. */
    private static String missingSignal(HttpClient http, ContainerNode node, int logOffset)
            throws InterruptedException {
        String name = "node " + node.id();
        try {
            HttpResponse<String> ready = get(http, node, "/health/ready");
            if (ready.statusCode() != 503 || !ready.body().contains(STALLED)) {
                return name + " responds to /health/ready with " + ready.statusCode() + " "
                        + ready.body().strip();
            }
            if (get(http, node, "/metrics").body().lines().noneMatch(line -> line.matches(METRIC + ".* 1(\\.0)?"))) {
                return name + " does not report " + METRIC + " 1";
            }
        } catch (IOException e) {
            return name + " does not respond over HTTP: " + e;
        }
        return node.log().indexOf(STALLED, logOffset) >= 0 ? "" : name + " has not logged the stall";
    }

    private static HttpResponse<String> get(HttpClient http, ContainerNode node, String path)
            throws IOException, InterruptedException {
        URI uri = URI.create("http://" + node.address() + ":9095" + path);
        return http.send(
                HttpRequest.newBuilder(uri).timeout(Duration.ofSeconds(10)).build(),
                HttpResponse.BodyHandlers.ofString());
    }

    @Override
    public Set<Capability> requires() {
        return Set.of(Capability.LOOP_DISKS);
    }
}
