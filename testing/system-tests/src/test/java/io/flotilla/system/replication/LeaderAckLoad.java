package io.flotilla.system.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.Consumer;
import io.flotilla.client.Producer;
import io.flotilla.client.TopicPartition;
import io.flotilla.proto.v1.Acks;
import io.flotilla.proto.v1.LogServiceGrpc;
import io.flotilla.proto.v1.ProduceRequest;
import io.flotilla.proto.v1.ProduceResponse;
import io.flotilla.system.support.StubClient;
import io.flotilla.system.support.TestCluster;
import io.flotilla.testkit.internal.Await;
import io.grpc.stub.StreamObserver;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * Writes to one partition with acks=1, through Kafka's producer and a stub's stream to the present leader. Neither
 * learns of a failover before that leader responds. The test's thread controls and closes it.
 */
final class LeaderAckLoad implements AutoCloseable {
    private static final Duration TIMEOUT = Duration.ofSeconds(90);

    private final TestCluster cluster;
    private final String topic;
    private final KafkaProducer<String, String> kafka;
    private final StubClient stub;
    private final StreamObserver<ProduceRequest> stream;
    private final Set<String> acked = ConcurrentHashMap.newKeySet();
    private final AtomicInteger inFlight = new AtomicInteger();
    private int sent;

    LeaderAckLoad(TestCluster cluster, String topic, int leader) {
        this.cluster = cluster;
        this.topic = topic;
        this.kafka = new KafkaProducer<>(
                Map.of("bootstrap.servers", cluster.client(leader), "acks", "1", "linger.ms", "0"),
                new StringSerializer(),
                new StringSerializer());
        this.stub = new StubClient(cluster.client(leader));
        this.stream = LogServiceGrpc.newStub(stub.channel()).produce(new StreamObserver<>() {
            @Override
            public void onNext(ProduceResponse response) {
                complete("stub-" + response.getCorrelationId(), !response.hasError());
            }

            @Override
            public void onError(Throwable failure) {}

            @Override
            public void onCompleted() {}
        });
    }

    /** Sends this many records on each protocol, without waiting. */
    void send(int records) {
        for (int i = 0; i < records; i++, sent++) {
            String value = "kafka-" + sent;
            inFlight.addAndGet(2);
            var unused = kafka.send(
                    new ProducerRecord<>(topic, 0, null, value), (ack, failure) -> complete(value, failure == null));
            stream.onNext(StubClient.request(topic, StubClient.batch(List.of("stub-" + sent)))
                    .setAcks(Acks.ACKS_LEADER)
                    .setCorrelationId(sent)
                    .build());
        }
    }

    private void complete(String value, boolean success) {
        if (success) {
            acked.add(value);
        }
        inFlight.decrementAndGet();
    }

    /** Waits for all responses, and checks that the acknowledged records get committed. Kafka's producer retries. */
    void assertNoneLost() {
        Await.until("every record has a response", TIMEOUT, () -> inFlight.get() == 0);
        assertThat(acked).hasSizeGreaterThanOrEqualTo(sent);
        String last = "last-" + sent;
        try (Producer producer = new Producer(cluster.config(Map.of()))) {
            producer.send(io.flotilla.client.ProducerRecord.of(topic, "", last)).join();
        }
        Set<String> stored = new HashSet<>();
        try (Consumer consumer = new Consumer(cluster.config(Map.of("auto.offset.reset", "earliest")))) {
            consumer.assign(List.of(new TopicPartition(topic, 0)));
            Await.until("the last record is read", TIMEOUT, () -> {
                consumer.poll(Duration.ofMillis(100))
                        .forEach(record -> stored.add(new String(record.value(), StandardCharsets.UTF_8)));
                return stored.contains(last);
            });
        }
        assertThat(acked.stream().filter(value -> !stored.contains(value)))
                .as("lost records")
                .isEmpty();
    }

    @Override
    public void close() {
        kafka.close(Duration.ZERO);
        stub.close();
    }
}
