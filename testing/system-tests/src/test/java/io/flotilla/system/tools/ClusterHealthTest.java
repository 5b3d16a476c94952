package io.flotilla.system.tools;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.flotilla.model.id.Endpoint;
import io.flotilla.proto.v1.AcknowledgeType;
import io.flotilla.system.security.CertificateAuthority;
import io.flotilla.system.support.Command;
import io.flotilla.system.support.InProcessCluster;
import io.flotilla.system.support.Scrape;
import io.flotilla.system.support.StubQueue;
import io.flotilla.system.support.TcpProxy;
import io.flotilla.testkit.internal.Await;
import io.flotilla.testkit.internal.ClusterLayout;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code flotilla cluster health} on clusters that are healthy, damaged or gone. */
@Tag("system")
class ClusterHealthTest {
    private static final Duration TIMEOUT = Duration.ofMinutes(2);
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final int UNKNOWN = 1;
    private static final int DEGRADED = 3;
    private static final int UNAVAILABLE = 4;

    @TempDir
    Path folder;

    @Test
    void theVerdictFollowsTheClusterDownAndUp() throws Exception {
        try (var cluster =
                InProcessCluster.ofNodes(3, Map.of("http.api.enable", "true")).start()) {
            String broker = cluster.address(1);
            run(broker, "topics --create --topic orders");
            for (int id = 1; id <= 3; id++) {
                assertThat(await(cluster.address(id), 0, "Healthy")).containsPattern("backups +not used");
            }

            cluster.stop(3);
            assertThat(await(broker, DEGRADED, "1 broker down", "1 partition under-replicated", "1 controller down"))
                    .contains("orders-0", "flotilla explain partition orders-0")
                    .containsPattern("disks +unknown");
            JsonNode printed =
                    JSON.readTree(run(broker, "cluster health --output json").output());
            JsonNode served = get("http://" + cluster.layout().http(2) + "/v1/cluster/health");
            assertThat(printed.get("status").asText()).isEqualTo("DEGRADED");
            assertThat(served.get("summary")).isEqualTo(printed.get("summary"));
            assertThat(served.get("checks")).isEqualTo(printed.get("checks"));

            cluster.stop(2);
            // It accepts connections and never responds, as the process of a hung node does.
            try (var hung = listen(cluster.layout().internalPort(2))) {
                String both = "127.0.0.1:" + hung.getLocalPort() + "," + broker;
                await(both, UNAVAILABLE, "no active controller");
                long beganNanos = System.nanoTime();
                Command lost = run(both, "cluster health --bundle " + folder.resolve("lost.zip"));
                assertThat(Duration.ofNanos(System.nanoTime() - beganNanos)).isLessThan(Duration.ofSeconds(30));
                assertThat(lost.output()).contains("node 2 did not respond", "may be out of date");
                Map<String, String> files = unzip(folder.resolve("lost.zip"));
                assertThat(files).containsKeys("health.json", "topics.json", "node-1/threads.txt");
                assertThat(files.get("README.txt")).contains("node-2", "node-3");
            }

            cluster.start(List.of(2, 3));
            await(broker, 0, "Healthy");
        }
    }

    @Test
    void withoutAnyBrokerTheVerdictIsUnknown() throws Exception {
        try (var hung = listen(0)) {
            Command result = run("127.0.0.1:" + hung.getLocalPort(), "cluster health --output json --timeout-ms 500");

            assertThat(result.code()).isEqualTo(UNKNOWN);
            assertThat(JSON.readTree(result.output()).get("status").asText()).isEqualTo("UNKNOWN");
        }
    }

    @Test
    void withoutAVerdictEachAddressIsNamed() throws Exception {
        try (var first = listen(0);
                var second = listen(0)) {
            String one = "127.0.0.1:" + first.getLocalPort();
            String other = "127.0.0.1:" + second.getLocalPort();

            assertThat(run(one + "," + other, "cluster health --timeout-ms 500").output())
                    .contains("- " + one + ": ", "- " + other + ": ", "client listener");
            assertThat(run(one, "cluster health --bundle " + folder.resolve("missing/report.zip"))
                            .output())
                    .contains("its directory does not exist");
        }
    }

    /** The brokers advertise an address that never responds, as it is for a client outside their network. */
    @Test
    void aProxyToAnAddedNodeIsEnoughForTheBundle() throws Exception {
        try (var unreachable = listen(0);
                var cluster = InProcessCluster.ofBrokers(1, 2);
                var proxy = new TcpProxy(
                        cluster.layout().proxyPort(2),
                        Endpoint.parse(cluster.address(2)).port())) {
            for (int id = 1; id <= 2; id++) {
                Map<String, String> properties = cluster.layout().properties(id, cluster.home(id), false);
                properties.put("advertised.listeners", "CLIENT://127.0.0.1:" + unreachable.getLocalPort());
                if (id == 1) {
                    properties.put("log.retention.ms", "123456789");
                }
                cluster.put(id, InProcessCluster.newNode(properties));
            }
            cluster.startInOrder(1, 2);
            proxy.accept();
            String address = "127.0.0.1:" + cluster.layout().proxyPort(2);
            await(address, 0, "Healthy");

            Command result = run(address, "cluster health --bundle " + folder.resolve("report.zip"));
            assertThat(result.code()).as(result.output()).isZero();
            Map<String, String> files = unzip(folder.resolve("report.zip"));
            assertThat(files).containsKeys("quorum.json", "node-1/threads.txt", "node-2/threads.txt");
            assertThat(files.get("node-2/cluster-settings.txt")).contains("log.retention.ms=123456789");
        }
    }

    @Test
    void aControllersCertificateAndAnotherBrokersDiskShowOnEveryBroker() throws Exception {
        var authority = new CertificateAuthority(folder.resolve("secrets"));
        var layout = new ClusterLayout(List.of(1), List.of(1), List.of(2, 3), false);
        try (var cluster = InProcessCluster.of(layout, Map.of())) {
            for (int id : layout.ids()) {
                Map<String, String> properties = layout.properties(id, cluster.home(id), false);
                Path keys = authority.issueNode(id, "127.0.0.1", id == 1 ? 10 : 90);
                properties.putAll(Map.of(
                        "listener.security.protocol.map",
                        id == 1 ? "INTERNAL:SSL" : "CLIENT:PLAINTEXT,INTERNAL:SSL",
                        "ssl.keystore.type",
                        "PEM",
                        "ssl.keystore.location",
                        keys.toString(),
                        "ssl.truststore.type",
                        "PEM",
                        "ssl.truststore.location",
                        authority.ca().toString()));
                if (id == 3) {
                    properties.put("log.free.bytes.min", Long.toString(1L << 50));
                }
                cluster.put(id, InProcessCluster.newNode(properties));
            }
            cluster.nodes().parallelStream().forEach(node -> node.start());

            assertThat(await(cluster.address(2), UNAVAILABLE, "disk full", "expires in 9 days"))
                    .containsPattern("node 1: the certificate CN=node-1")
                    .containsPattern("node 3: " + cluster.data(3))
                    .contains("security.md#rotation", "recovery.md#full-disk");
        }
    }

    @Test
    void theBundleHasNoSecretsAndNoRecords() throws Exception {
        Path bucket = Files.createDirectory(folder.resolve("bucket"));
        var authority = new CertificateAuthority(folder.resolve("secrets"));
        String privateKey =
                Files.readAllLines(authority.issueNode(1, "127.0.0.1", 90)).get(1);
        Map<String, String> settings = Map.of(
                "remote.storage.uri", bucket.toUri().toString(),
                "backup.interval.ms", "1000",
                "listener.security.protocol.map", "CLIENT:PLAINTEXT,INTERNAL:SSL",
                "ssl.keystore.location",
                        authority.pkcs12("node-1", "PLANTED-store").toString(),
                "ssl.keystore.type", "PKCS12",
                "ssl.keystore.password", "PLANTED-store",
                "ssl.key.password", "PLANTED-store",
                "ssl.truststore.type", "PEM",
                "ssl.truststore.location", authority.ca().toString(),
                "broker.rack", "east ssl.truststore.password=PLANTED-joined");
        try (var cluster = InProcessCluster.ofNodes(1, settings).start()) {
            String broker = cluster.address(1);
            run(broker, "topics --create --topic orders");
            var produced = Command.runWithInput(
                    "PLANTED-record\n", "console-producer", "--topic", "orders", "--bootstrap-server", broker);
            assertThat(produced.code()).isZero();
            assertThat(run(broker, "kv put PLANTED-name PLANTED-value").code()).isZero();
            assertThat(await(broker, 0, "Healthy")).containsPattern("backups +healthy");

            Path bundle = folder.resolve("bundle.zip");
            assertThat(run(broker, "cluster health --bundle " + bundle).code()).isZero();
            Map<String, String> files = unzip(bundle);
            assertThat(files.get("node-1/config.txt")).contains("backup.interval.ms=1000", "ssl.key.password=");
            assertThat(files.get("node-1/metrics.txt")).contains("flotilla_messages_in_total");
            assertThat(files.get("node-1/threads.txt")).contains("broker-control");
            assertThat(files.get("topics.json")).contains("orders");
            assertThat(files)
                    .allSatisfy((name, text) -> assertThat(text).as(name).doesNotContain("PLANTED", privateKey));

            Command again = run(broker, "cluster health --bundle " + bundle);
            assertThat(again.output()).contains("already exists");
            assertThat(unzip(bundle)).isEqualTo(files);
        }
    }

    @Test
    void aMirrorThatHasLostItsSourceIsReported() {
        try (var source = InProcessCluster.ofNodes(1).start();
                var target = InProcessCluster.ofNodes(1).start()) {
            run(source.address(1), "topics --create --topic orders");
            Command created = run(
                    target.address(1),
                    "mirror --create --name old --topics orders --source-bootstrap-server " + source.address(1));
            assertThat(created.code()).as(created.output()).isZero();
            assertThat(await(target.address(1), 0, "Healthy")).containsPattern("mirrors +healthy");

            source.stop(1);
            await(target.address(1), DEGRADED, "failing partitions of mirror old: 1", "mirrors.md#lag");
        }
    }

    @Test
    void aFileThatDiffersIsNamedWithBothValues() {
        try (var cluster = InProcessCluster.ofBrokers(1, 2)) {
            Map<String, String> properties = cluster.layout().properties(2, cluster.home(2), false);
            properties.put("log.cleanup.policy", "compact");
            cluster.put(2, InProcessCluster.newNode(properties));
            cluster.startInOrder(1, 2);

            Command result = run(cluster.address(1), "cluster health");
            assertThat(result.code()).as(result.output()).isEqualTo(DEGRADED);
            assertThat(result.output())
                    .contains("node 2 has log.cleanup.policy=compact, but the cluster uses delete; correct the file");
        }
    }

    @Test
    void pausesAndFailedRecordsAreNotesThatLeaveTheVerdictHealthy() throws Exception {
        var settings = Map.of("http.api.enable", "true", "offsets.topic.num.partitions", "1");
        try (var cluster = InProcessCluster.ofNodes(1, settings).start();
                var group = new StubQueue(cluster, "parcels")) {
            String broker = cluster.address(1);
            String http = cluster.layout().http(1);
            run(broker, "queues --create --queue eu --from parcels");
            run(broker, "queues --pause --queue eu");
            group.configure("share.filter", "$value.total > 1");
            group.publish("{\"total\": 2}", "{\"total\": ");
            group.finish(1, AcknowledgeType.ACKNOWLEDGE_TYPE_REJECT);
            await(broker, 0, "note: 1 share group with failed records", "records of parcels: 2", "--redrive");
            group.configure("errors.deadletterqueue.topic.name", "");
            group.configure("share.paused", "true");

            await(broker, 0, "2 queues or share groups paused", "- queue eu", "- share group parcels", "--resume");
            assertThat(get("http://" + http + "/v1/cluster/health").findValuesAsText("code"))
                    .contains("queue-paused", "failed-records-waiting");
            String series = "flotilla_share_group_%s{group=\"%s\",partition=\"0\",topic=\"parcels\"}";
            assertThat(Scrape.of(http).value(series.formatted("unreadable_total", "parcels")))
                    .isOne();
            assertThat(Scrape.of(http).value(series.formatted("paused", "eu"))).isOne();

            run(broker, "queues --resume --queue eu");
            group.configure("share.paused", "false");
            group.createDeadLetterTopic(Map.of(StubQueue.OPT_IN, "true"));
            group.configure("errors.deadletterqueue.topic.name", group.deadLetterTopic);
            Await.until(
                    "no note is left",
                    TIMEOUT,
                    () -> !await(broker, 0, "Healthy").contains("note:"));
            assertThat(Scrape.of(http).value(series.formatted("paused", "eu"))).isZero();
        }
    }

    private static JsonNode get(String url) throws IOException {
        try (var body = URI.create(url).toURL().openStream()) {
            return JSON.readTree(body);
        }
    }

    private static ServerSocket listen(int port) throws IOException {
        return new ServerSocket(port, 50, InetAddress.getLoopbackAddress());
    }

    private static Map<String, String> unzip(Path archive) throws IOException {
        Map<String, String> files = new TreeMap<>();
        try (var zip = new ZipInputStream(Files.newInputStream(archive))) {
            for (ZipEntry entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
                files.put(entry.getName(), new String(zip.readAllBytes(), UTF_8));
            }
        }
        return files;
    }

    private static String await(String brokers, int code, String... texts) {
        var last = new AtomicReference<>("");
        Await.untilNoneMissing(TIMEOUT, () -> {
            Command result = run(brokers, "cluster health");
            assertThat(result.code()).as(result.output()).isNotEqualTo(2);
            last.set(result.output());
            return result.code() == code && Stream.of(texts).allMatch(result.output()::contains)
                    ? ""
                    : "exit code " + code + " and " + List.of(texts) + " in " + result;
        });
        return String.valueOf(last.get());
    }

    private static Command run(String brokers, String command) {
        return Command.run((command + " --bootstrap-server " + brokers).split(" ", -1));
    }
}
