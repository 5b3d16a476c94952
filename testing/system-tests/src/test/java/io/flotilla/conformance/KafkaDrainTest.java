package io.flotilla.conformance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import io.flotilla.client.NewTopic;
import io.flotilla.system.support.InProcessCluster;
import io.flotilla.system.support.KafkaRequests;
import io.flotilla.system.support.KafkaSocket;
import io.flotilla.testkit.internal.Await;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.record.internal.CompressionType;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Before the broker closes a connection, it responds to every request that it has started. */
class KafkaDrainTest {
    private static final Duration TIMEOUT = Duration.ofMinutes(1);
    private static final int PRODUCE_VERSION = 9;

    @RegisterExtension
    static final InProcessCluster CLUSTER = InProcessCluster.ofNodes(1);

    @Test
    void earlierRequestsAreAnsweredBeforeAnInvalidFrameClosesTheConnection() throws IOException {
        CLUSTER.createTopic(new NewTopic("rejected", 1, 1));
        byte[] produce = KafkaSocket.frame(produce("rejected"), PRODUCE_VERSION, 1);
        try (KafkaSocket socket = CLUSTER.connect(1)) {
            socket.write(ByteBuffer.allocate(produce.length + Integer.BYTES)
                    .put(produce)
                    .putInt(-1)
                    .array());

            assertThat(socket.readFrame().getInt()).as("correlation id").isEqualTo(1);
            assertThat(socket.awaitClosed()).isZero();
        }
    }

    @Test
    void everyRecordStoredDuringAShutdownIsAcknowledged() throws IOException {
        CLUSTER.createTopic(new NewTopic("busy", 1, 1));
        var acknowledged = new AtomicInteger();
        Map<String, Object> config = Map.of(
                "bootstrap.servers", CLUSTER.address(1),
                "enable.idempotence", false,
                "retries", 0,
                "batch.size", 0,
                "max.block.ms", 1_000,
                "max.in.flight.requests.per.connection", 100);
        var producer = new KafkaProducer<>(config, new ByteArraySerializer(), new ByteArraySerializer());
        var stopped = new CompletableFuture<Void>();
        var window = new Semaphore(200);
        CompletableFuture<Void> load = CompletableFuture.runAsync(
                () -> {
                    while (!stopped.isDone()) {
                        window.acquireUninterruptibly();
                        var unused = producer.send(new ProducerRecord<>("busy", new byte[10]), (stored, failure) -> {
                            acknowledged.addAndGet(failure == null ? 1 : 0);
                            window.release();
                        });
                    }
                },
                task -> new Thread(task, "producer").start());
        try {
            Await.until("the producer is busy", TIMEOUT, () -> acknowledged.get() > 500);
            CLUSTER.node(1).shutDown();
        } finally {
            stopped.complete(null);
            window.release();
            load.join();
            producer.close(Duration.ofSeconds(1));
        }

        restart();
        // The metadata names a leader before the replica serves requests, and a raw socket does not retry.
        Await.until(
                "the leader serves offsets",
                Duration.ofSeconds(60),
                () -> assertDoesNotThrow(() -> endOffset("busy")) >= 0);
        assertThat(endOffset("busy")).isEqualTo(acknowledged.get());
    }

    @Test
    void aShutdownDoesNotWaitForALongPoll() throws IOException {
        CLUSTER.createTopic(new NewTopic("idle", 1, 1));
        try (KafkaSocket socket = CLUSTER.connect(1)) {
            socket.call(produce("idle"), PRODUCE_VERSION, ProduceResponseData.class);
            socket.send(KafkaRequests.fetch("idle", Uuid.ZERO_UUID, 1).setMaxWaitMs(600_000), 12);
            CLUSTER.node(1).shutDown();
        }
        restart();
        assertThat(CLUSTER.log()).noneMatch(line -> line.contains("did not drain"));
    }

    private static void restart() {
        CLUSTER.node(1).start();
        CLUSTER.awaitNodeReady(1);
    }

    private static ProduceRequestData produce(String topic) {
        return KafkaRequests.produce(topic, -1, KafkaRequests.records(CompressionType.NONE, 1));
    }

    private static long endOffset(String topic) throws IOException {
        try (KafkaSocket socket = CLUSTER.connect(1)) {
            return socket.call(KafkaRequests.listOffsets(topic, -1), 6, ListOffsetsResponseData.class)
                    .topics()
                    .get(0)
                    .partitions()
                    .get(0)
                    .offset();
        }
    }
}
