package io.flotilla.system.libraries;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.Consumer;
import io.flotilla.client.NewTopic;
import io.flotilla.client.Producer;
import io.flotilla.client.ProducerRecord;
import io.flotilla.client.RecordMetadata;
import io.flotilla.client.TopicPartition;
import io.flotilla.system.support.ClientProcess;
import io.flotilla.system.support.InProcessCluster;
import io.flotilla.system.support.TcpProxy;
import io.flotilla.testkit.internal.Await;
import io.flotilla.testkit.internal.ClusterLayout;
import io.flotilla.testkit.internal.FreePorts;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** The Java client on a slow link, with dropped connections, and in a JVM that exits. The node advertises a proxy. */
@Tag("process")
class JavaClientDeploymentTest {
    private static final long NANOS_PER_BYTE_AT_1_MBIT = 8_000;
    private static final ClusterLayout LAYOUT = ClusterLayout.combined(1);
    private static final int PORT = FreePorts.take(1).get(0);
    private static final String SERVERS = "127.0.0.1:" + PORT;
    private static final TcpProxy LINK =
            new TcpProxy(PORT, Integer.parseInt(LAYOUT.client(1).replaceFirst(".*:", "")));

    @RegisterExtension
    static final InProcessCluster CLUSTER = InProcessCluster.of(
            LAYOUT, Map.of("advertised.listeners", "CLIENT://" + SERVERS + ",INTERNAL://" + LAYOUT.internal(1)));

    private final String topic = UUID.randomUUID().toString();

    @TempDir
    private Path folder;

    /** Sends 1,000 records, and returns without closing its producer. */
    static final class Forgetful {
        private Forgetful() {}

        public static void main(String[] arguments) {
            var producer = new Producer(Map.of("bootstrap.servers", arguments[0], "linger.ms", "20000"));
            for (int count = 0; count < 1_000; count++) {
                var unused = producer.send(new ProducerRecord(arguments[1], 0, null, new byte[1]));
            }
        }
    }

    @BeforeEach
    void createTopic() {
        LINK.filter(TcpProxy.Filter.NONE);
        CLUSTER.createTopic(new NewTopic(topic, 1, 1));
    }

    @AfterAll
    static void closeLink() {
        LINK.close();
    }

    /**
     * An upload and a download, each on its own connection, take longer than the 15 s after which a ping behind them
     * would count as lost.
     */
    @Test
    void slowLinkIsNotTakenForADeadBroker() {
        String uploaded = topic + "-uploaded";
        CLUSTER.createTopic(new NewTopic(uploaded, 1, 1));
        send(topic, 3_000);
        LINK.filter((toTarget, bytes, length) -> LockSupport.parkNanos(length * NANOS_PER_BYTE_AT_1_MBIT));

        var upload = CompletableFuture.supplyAsync(() -> send(uploaded, 3_000), task -> new Thread(task).start());

        assertReads(3_000);
        assertThat(upload.join().get("record-retry-total")).isZero();
    }

    @Test
    void droppedConnectionsLoseAndRepeatNothing() {
        var bytesSoFar = new AtomicLong();
        LINK.filter((toTarget, bytes, length) -> {
            long after = bytesSoFar.addAndGet(length);
            if (after / 7_000_000 > (after - length) / 7_000_000) {
                LINK.reset();
            }
        });

        assertThat(send(topic, 20_000).get("record-retry-total")).isPositive();
        assertReads(20_000);
    }

    @Test
    void exitFlushesAProducerThatWasNotClosed() throws Exception {
        try (ClientProcess program = startForgetful(SERVERS)) {
            program.finish();
            assertThat(program.errors()).doesNotContain("may be lost");
        }
        assertReads(1_000);
    }

    @Test
    void exitThatCannotFlushCountsTheRecords() throws Exception {
        try (ClientProcess program =
                startForgetful("127.0.0.1:" + FreePorts.take(1).get(0))) {
            program.awaitExit();
            assertThat(program.errors()).contains("flotilla: 1000 records are not acknowledged");
        }
    }

    private ClientProcess startForgetful(String servers) throws Exception {
        String command = "java -cp '%s' '%s' %s %s"
                .formatted(System.getProperty("java.class.path"), Forgetful.class.getName(), servers, topic);
        return new ClientProcess(command, folder.resolve("program.out"));
    }

    /** Returns the producer's metrics. */
    private static Map<String, Double> send(String topic, int records) {
        try (var producer = new Producer(Map.of("bootstrap.servers", SERVERS))) {
            List<CompletableFuture<RecordMetadata>> sent = IntStream.range(0, records)
                    .mapToObj(number -> producer.send(new ProducerRecord(topic, 0, null, new byte[1_000])))
                    .toList();
            assertThat(sent.get(records - 1).join().offset()).isEqualTo(records - 1);
            return producer.metrics();
        }
    }

    private void assertReads(int records) {
        List<Long> offsets = new ArrayList<>();
        try (var consumer = new Consumer(Map.of("bootstrap.servers", SERVERS, "auto.offset.reset", "earliest"))) {
            consumer.assign(List.of(new TopicPartition(topic, 0)));
            Await.until("it has read every record", ClientProcess.TIMEOUT, () -> {
                consumer.poll(Duration.ofMillis(100)).forEach(record -> offsets.add(record.offset()));
                return offsets.size() >= records;
            });
        }
        assertThat(offsets).isEqualTo(LongStream.range(0, records).boxed().toList());
    }
}
