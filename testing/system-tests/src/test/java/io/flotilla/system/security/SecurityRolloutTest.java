package io.flotilla.system.security;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Sets;
import io.flotilla.client.ConfigResource;
import io.flotilla.client.Consumer;
import io.flotilla.client.ConsumerRecord;
import io.flotilla.client.NewTopic;
import io.flotilla.client.Producer;
import io.flotilla.client.ProducerRecord;
import io.flotilla.client.TopicPartition;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.system.support.AckedLoad;
import io.flotilla.system.support.NodeProcess;
import io.flotilla.system.support.Scrape;
import io.flotilla.testkit.internal.Await;
import io.flotilla.testkit.internal.ClusterLayout;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Three nodes under load move from plaintext to TLS, and then to another CA, without losing a record. */
@Tag("process")
class SecurityRolloutTest {
    private static final String TOPIC = "rollout";
    private static final String USER = "loader";
    private static final String STORE_PASSWORD = SecureCluster.password("store");
    private static final String EXPIRY = "flotilla_tls_certificate_expiry_timestamp_seconds{certificate=\"node\"} ";
    private static final List<Integer> IDS = List.of(1, 2, 3);
    private static final int PARTITIONS = 3;
    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    private final TlsCluster cluster = new TlsCluster(
            ClusterLayout.combined(IDS.size()),
            Path.of("target", "process", UUID.randomUUID().toString().substring(0, 8))
                    .toAbsolutePath());
    private final CertificateAuthority oldCa =
            new CertificateAuthority(cluster.folder().resolve("old"));
    private final CertificateAuthority newCa =
            new CertificateAuthority(cluster.folder().resolve("new"));
    private final Path bothCas = cluster.folder().resolve("both.pem");
    private final Set<Integer> acked = ConcurrentHashMap.newKeySet();
    private final Queue<FlotillaException> failures = new ConcurrentLinkedQueue<>();
    private final AtomicInteger numbers = new AtomicInteger();

    @Test
    void everyAcknowledgedRecordSurvivesTheMoveToTlsACaRotationAndALeaderKill() throws Exception {
        try {
            issueCertificates();
            cluster.nodes().forEach(NodeProcess::start);
            cluster.awaitReady(IDS.size());
            cluster.createTopic(new NewTopic(TOPIC, PARTITIONS, 3));
            try (var plaintext = new Load()) {
                roll("prepare", plaintext);
                roll("switch", plaintext);
                cluster.admin().security().setPassword(USER, SecureCluster.password(USER), 4096);
            }
            cluster.useClientConfig(new TlsClient(bothCas, null)
                    .config(cluster.layout().bootstrapServers(), "SCRAM-SHA-256", USER, SecureCluster.password(USER)));
            cluster.awaitFullIsr();
            try (var secure = new Load()) {
                roll("none", secure);
                assertPlaintextIsRefused();
                rotateCa(secure);
                killALeader(secure);
            }
            assertThat(failures).isEmpty();
            List<Integer> stored = readAll();
            assertThat(new HashSet<>(stored)).as("the distinct records").hasSize(stored.size());
            assertThat(Sets.symmetricDifference(acked, new HashSet<>(stored))).isEmpty();
            assertStorePasswordIsHidden();
        } catch (Exception | AssertionError e) {
            cluster.reportFailure();
            throw e;
        } finally {
            cluster.close();
        }
    }

    private void issueCertificates() throws Exception {
        Files.createDirectories(cluster.folder());
        for (CertificateAuthority ca : List.of(oldCa, newCa)) {
            ca.issueClient("admin", 1);
        }
        Files.writeString(bothCas, Files.readString(oldCa.ca()) + Files.readString(newCa.ca()));
        for (int id : IDS) {
            oldCa.issueNode(id, "127.0.0.1", 2);
            newCa.issueNode(id, "127.0.0.1", 20);
            install(oldCa.pkcs12("node-" + id, STORE_PASSWORD), keyStore(id));
            install(oldCa.ca(), trustStore(id));
        }
    }

    private void roll(String phase, Load load) {
        for (int id : IDS) {
            NodeProcess node = cluster.node(id);
            load.during(node::stop);
            settings(id, phase).forEach(node::setProperty);
            restart(id);
            load.awaitMore();
        }
    }

    private Map<String, String> settings(int id, String phase) {
        String anonymous = phase.equals("none") ? "" : ";User:ANONYMOUS";
        return Map.of(
                "security.migration.phase",
                phase,
                "listener.security.protocol.map",
                "CLIENT:SASL_SSL,INTERNAL:SSL",
                "ssl.client.auth",
                "requested",
                "ssl.keystore.type",
                "PKCS12",
                "ssl.keystore.location",
                keyStore(id).toString(),
                "ssl.keystore.password",
                STORE_PASSWORD,
                "ssl.truststore.type",
                "PEM",
                "ssl.truststore.location",
                trustStore(id).toString(),
                "authorizer.class.name",
                "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
                "super.users",
                "User:CN=admin;User:" + USER + anonymous);
    }

    private void restart(int id) {
        cluster.node(id).start();
        Await.until("node " + id + " is ready", TIMEOUT, () -> {
            assertThat(cluster.node(id).isRunning()).as("node %d runs", id).isTrue();
            return serves(new TlsClient(bothCas, null), id, "/health/ready");
        });
        cluster.awaitFullIsr();
        cluster.awaitVotersInSync();
    }

    private void assertPlaintextIsRefused() {
        for (int id : IDS) {
            assertThat(Scrape.get(cluster.layout().http(id), "/metrics").status())
                    .isEqualTo(401);
        }
    }

    private void rotateCa(Load load) throws Exception {
        var oldAdmin = new TlsClient(bothCas, oldCa.pem("admin"));
        var newAdmin = new TlsClient(bothCas, newCa.pem("admin"));
        for (int id : IDS) {
            install(bothCas, trustStore(id));
        }
        awaitEachNode("trusts both CAs", id -> serves(newAdmin, id, "/metrics") && serves(oldAdmin, id, "/metrics"));

        for (int id : IDS) {
            install(newCa.pkcs12("node-" + id, STORE_PASSWORD), keyStore(id));
        }
        long inTenDays = Instant.now().plus(Duration.ofDays(10)).getEpochSecond();
        awaitEachNode("reports its new certificate", id -> expirySeconds(newAdmin, id) > inTenDays);
        var trustsNewCa = new TlsClient(newCa.ca(), null);
        awaitEachNode("presents its new certificate", id -> serves(trustsNewCa, id, "/health/live"));
        load.awaitMore();

        for (int id : IDS) {
            install(newCa.ca(), trustStore(id));
        }
        awaitEachNode("drops the old CA", id -> !serves(oldAdmin, id, "/metrics") && serves(newAdmin, id, "/metrics"));
        load.awaitMore();
    }

    /** The restarted node can rejoin only through new connections, which use the new certificates. */
    private void killALeader(Load load) {
        var before = cluster.awaitLeader(TOPIC, 0);
        load.during(cluster.node(before.leader())::kill);
        cluster.awaitOtherLeader(TOPIC, before);
        load.awaitMore();
        restart(before.leader());
        load.awaitMore();
    }

    private void assertStorePasswordIsHidden() {
        for (int id : IDS) {
            assertThat(cluster.node(id).output() + cluster.admin().describeConfigs(ConfigResource.broker(id)))
                    .doesNotContain(SecureCluster.PASSWORD_PREFIX);
        }
    }

    private static void awaitEachNode(String condition, IntPredicate holds) {
        IDS.forEach(id -> Await.until("node " + id + " " + condition, TIMEOUT, () -> holds.test(id)));
    }

    private boolean serves(TlsClient client, int id, String path) {
        try {
            return client.https(cluster.layout().http(id), path, "").status() == 200;
        } catch (UncheckedIOException refused) {
            return false;
        }
    }

    private double expirySeconds(TlsClient client, int id) {
        return client.https(cluster.layout().http(id), "/metrics", "")
                .body()
                .lines()
                .filter(line -> line.startsWith(EXPIRY))
                .mapToDouble(line -> Double.parseDouble(line.substring(EXPIRY.length())))
                .findFirst()
                .orElse(0);
    }

    private Path keyStore(int id) {
        return cluster.home(id).resolve("node.p12");
    }

    private Path trustStore(int id) {
        return cluster.home(id).resolve("ca.pem");
    }

    private static void install(Path source, Path target) throws IOException {
        Files.createDirectories(target.getParent());
        Path staged = Files.copy(source, target.resolveSibling("staged"));
        Files.move(staged, target, StandardCopyOption.ATOMIC_MOVE);
    }

    private List<Integer> readAll() {
        List<TopicPartition> partitions = IntStream.range(0, PARTITIONS)
                .mapToObj(partition -> new TopicPartition(TOPIC, partition))
                .toList();
        List<Integer> stored = new ArrayList<>();
        try (var consumer = new Consumer(cluster.config(Map.of("max.poll.records", "10000")))) {
            consumer.assign(partitions);
            consumer.seekToBeginning(partitions);
            long total = consumer.endOffsets(partitions).values().stream()
                    .mapToLong(Long::longValue)
                    .sum();
            Await.until("all " + total + " records are read", TIMEOUT, () -> {
                for (ConsumerRecord record : consumer.poll(Duration.ofSeconds(1))) {
                    stored.add(Integer.valueOf(new String(Objects.requireNonNull(record.value()), UTF_8)));
                }
                return stored.size() >= total;
            });
        }
        return stored;
    }

    /** Sends numbered records with the current client settings, because {@link AckedLoad} supports only plaintext. */
    private final class Load implements AutoCloseable {
        private static final int PERIOD_MS = 100;
        private static final int FAULT_PERIOD_MS = 10;
        private static final int PROGRESS = 2 * PARTITIONS;

        private final Producer producer = new Producer(cluster.config(Map.of("delivery.timeout.ms", "120000")));
        private final ScheduledExecutorService sender = Executors.newSingleThreadScheduledExecutor();
        private final Future<?> sending =
                sender.scheduleWithFixedDelay(this::send, PERIOD_MS, PERIOD_MS, TimeUnit.MILLISECONDS);

        private void send() {
            int number = numbers.getAndIncrement();
            byte[] value = Integer.toString(number).getBytes(UTF_8);
            var unused = producer.send(new ProducerRecord(TOPIC, number % PARTITIONS, null, value), (done, failure) -> {
                if (failure == null) {
                    acked.add(number);
                } else {
                    failures.add(failure);
                }
            });
        }

        /** Sends more often from shortly before the fault until it returns, so that it hits requests in flight. */
        void during(Runnable fault) {
            Future<?> more = sender.scheduleWithFixedDelay(this::send, 0, FAULT_PERIOD_MS, TimeUnit.MILLISECONDS);
            try {
                awaitMore();
                fault.run();
            } finally {
                more.cancel(false);
            }
        }

        /** Waits until the next two records of every partition are sent and acknowledged. */
        void awaitMore() {
            int first = numbers.get();
            Await.until("records from " + first + " on are acknowledged", TIMEOUT, () -> {
                assertThat(sending).isNotDone();
                assertThat(failures).isEmpty();
                return IntStream.range(first, first + PROGRESS).allMatch(acked::contains);
            });
        }

        @Override
        public void close() {
            sender.shutdown();
            Await.until("the sender stops", TIMEOUT, sender::isTerminated);
            producer.flush();
            producer.close();
        }
    }
}
