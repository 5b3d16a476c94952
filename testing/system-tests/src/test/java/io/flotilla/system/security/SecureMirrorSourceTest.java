package io.flotilla.system.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.ThrowableProxyUtil;
import ch.qos.logback.core.AppenderBase;
import io.flotilla.client.Admin;
import io.flotilla.client.NewTopic;
import io.flotilla.client.Producer;
import io.flotilla.client.ProducerRecord;
import io.flotilla.proto.v1.MirrorPartition;
import io.flotilla.proto.v1.MirrorSettings;
import io.flotilla.system.support.InProcessCluster;
import io.flotilla.testkit.internal.Await;
import io.flotilla.testkit.internal.ClusterLayout;
import io.flotilla.testkit.internal.FreePorts;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Predicate;
import javax.management.ObjectName;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** A mirror whose source requires TLS and SCRAM. */
class SecureMirrorSourceTest {
    private static final String SECRET = "s3cret-";
    private static final Duration TIMEOUT = Duration.ofSeconds(90);

    private final String address = "127.0.0.1:" + FreePorts.take(1).get(0);
    private final Logger kafkaLogger = (Logger) LoggerFactory.getLogger("org.apache.kafka");
    private final Queue<String> output = new ConcurrentLinkedQueue<>();
    private final AppenderBase<ILoggingEvent> appender = new AppenderBase<>() {
        @Override
        protected void append(ILoggingEvent event) {
            output.add(event + ThrowableProxyUtil.asString(event.getThrowableProxy()));
        }
    };

    @TempDir
    private Path folder;

    @BeforeEach
    void captureKafkasLog() {
        appender.start();
        kafkaLogger.addAppender(appender);
        kafkaLogger.setAdditive(false);
        kafkaLogger.setLevel(Level.TRACE);
    }

    @AfterEach
    void restoreKafkasLog() {
        kafkaLogger.setLevel(null);
        kafkaLogger.setAdditive(true);
        kafkaLogger.detachAppender(appender);
    }

    @Test
    void mistakesAreExplainedAndARotatedPasswordNeedsNoRestart() throws Exception {
        var authority = new CertificateAuthority(folder.resolve("ca"));
        var client = new TlsClient(authority.ca(), null);
        try (var source = newSource(address, authority.issueNode(1, "127.0.0.1", 1))
                        .start();
                var target = InProcessCluster.ofNodes(1, Map.of("mirror.credentials.dir", folder.toString()))
                        .start();
                var admin = new Admin(target.config(Map.of()));
                var sourceAdmin = new Admin(source.config(Map.of()));
                var producer = new Producer(source.config(Map.of()))) {
            sourceAdmin.security().setPassword("mirror", SECRET + 1, 4096);
            source.createTopic(new NewTopic("orders", 1, 1));
            producer.send(ProducerRecord.of("orders", null, "first")).join();

            assertRejected(admin, "requires TLS", "no .properties file in " + folder);
            write(Map.of("bootstrap.servers", address, "security.protocol", "SSL"));
            assertRejected(admin, "the TLS handshake failed", "trust store");
            write(client.config(address));
            assertRejected(admin, "requires TLS or SASL");
            write(client.config(address, "SCRAM-SHA-256", "mirror", SECRET + "wrong"));
            assertRejected(admin, "the login was rejected", "old.properties");
            write(client.config(address, "SCRAM-SHA-256", "mirror", SECRET + 1));
            create(admin);
            await(admin, partition -> partition.getEndOffset() == 1);

            sourceAdmin.security().setPassword("mirror", SECRET + 2, 4096);
            source.stop(1);
            source.startInOrder(1);
            await(admin, partition -> partition.getError().contains("the login was rejected"));
            producer.send(ProducerRecord.of("orders", null, "second")).join();
            write(client.config(address, "SCRAM-SHA-256", "mirror", SECRET + 2));
            await(admin, partition -> partition.getEndOffset() == 2);

            var beans = new ObjectName("kafka.*:id=flotilla-mirror,*");
            Await.until(
                    "the clients have no beans",
                    TIMEOUT,
                    () -> ManagementFactory.getPlatformMBeanServer()
                            .queryNames(beans, null)
                            .isEmpty());
            output.addAll(target.log());
            assertThat(output).anyMatch(line -> line.startsWith("[DEBUG]")).noneMatch(line -> line.contains(SECRET));
        }
    }

    static InProcessCluster newSource(String address, Path certificate) {
        ClusterLayout layout = ClusterLayout.combined(1);
        return InProcessCluster.of(
                layout,
                Map.of(
                        "listeners",
                        "CLIENT://%s,INTERNAL://%s,SECURE://%s"
                                .formatted(layout.client(1), layout.internal(1), address),
                        "listener.security.protocol.map",
                        "SECURE:SASL_SSL",
                        "listener.name.secure.ssl.keystore.type",
                        "PEM",
                        "listener.name.secure.ssl.keystore.location",
                        certificate.toString()));
    }

    private void write(Map<String, String> config) throws IOException {
        Files.write(
                folder.resolve("old.properties"),
                config.entrySet().stream().map(Object::toString).toList());
    }

    private void create(Admin admin) {
        admin.mirrors()
                .createMirror(
                        "old",
                        MirrorSettings.newBuilder()
                                .setSourceBootstrapServers(address)
                                .build());
    }

    private void assertRejected(Admin admin, String... parts) {
        assertThatThrownBy(() -> create(admin)).hasMessageContainingAll(parts).hasMessageNotContaining(SECRET);
    }

    private void await(Admin admin, Predicate<MirrorPartition> condition) {
        Await.untilNoneMissing(TIMEOUT, () -> {
            var mirror =
                    admin.mirrors().describeMirrors("old", List.of("orders")).get(0);
            output.add(mirror.toString());
            return mirror.getTopicsList().stream()
                            .flatMap(topic -> topic.getPartitionsList().stream())
                            .anyMatch(condition)
                    ? ""
                    : mirror.toString();
        });
    }
}
