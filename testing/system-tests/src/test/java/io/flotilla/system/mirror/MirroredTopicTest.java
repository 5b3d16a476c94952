package io.flotilla.system.mirror;

import static com.google.common.util.concurrent.Futures.getUnchecked;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.client.NewTopic;
import io.flotilla.proto.v1.MirrorSettings;
import io.flotilla.proto.v1.PublishRequest;
import io.flotilla.proto.v1.TransactRequest;
import io.flotilla.system.support.InProcessCluster;
import io.flotilla.system.support.StubClient;
import io.flotilla.testkit.internal.Await;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.PolicyViolationException;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** What clients can do with a mirrored topic. A test's mirror and topic share one name. */
@Tag("slow")
class MirroredTopicTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    @RegisterExtension
    static final InProcessCluster SOURCE = InProcessCluster.ofNodes(1);

    @RegisterExtension
    static final InProcessCluster TARGET = InProcessCluster.ofNodes(1, Map.of("http.api.enable", "true"));

    /** The fixture's own client times out after 5 s. */
    @AutoClose
    private final io.flotilla.client.Admin operator = new io.flotilla.client.Admin(TARGET.config(Map.of()));

    @Test
    void everyWriteIsRejectedWithTheRemedy() throws Exception {
        String remedy = "flotilla mirror --promote --name jobs";
        try (var admin = new io.flotilla.client.Admin(SOURCE.config(Map.of()))) {
            admin.queues().createQueue("jobs", 1, 1, Map.of());
        }
        mirror("jobs");
        TARGET.awaitLeader("jobs.dlq", 0);
        var transact = TransactRequest.newBuilder().setTransactionalId("t").setSequence(0);
        var record = transact.addTopicsBuilder().setTopic("jobs").addRecordsBuilder();
        var publish = PublishRequest.newBuilder().setTopic("jobs").addRecords(record);
        var post = HttpRequest.newBuilder(URI.create("http://" + TARGET.layout().http(1) + "/v1/topics/jobs/records"))
                .header("Content-Type", "application/json")
                .POST(HttpRequest.BodyPublishers.ofString("{\"records\": [{\"value\": \"v\"}]}"));

        try (var stub = new StubClient(TARGET.address(1));
                var producer = producer(TARGET, Map.of());
                var admin = Admin.create(config(TARGET))) {
            assertThatThrownBy(() -> send(producer, "jobs"))
                    .hasCauseInstanceOf(PolicyViolationException.class)
                    .hasMessageContaining(remedy);
            assertThatThrownBy(() -> admin.deleteRecords(
                                    Map.of(new TopicPartition("jobs", 0), RecordsToDelete.beforeOffset(0)))
                            .all()
                            .get())
                    .hasCauseInstanceOf(PolicyViolationException.class);
            assertThat(stub.produce(StubClient.request("jobs", StubClient.batch(List.of("v"))))
                            .getError()
                            .getMessage())
                    .contains(remedy);
            assertThatThrownBy(() -> stub.streams().publish(publish.build())).hasMessageContaining(remedy);
            assertThatThrownBy(() -> stub.streams().transact(transact.build())).hasMessageContaining(remedy);
        }
        var response = HttpClient.newHttpClient().send(post.build(), HttpResponse.BodyHandlers.ofString());
        assertThat(response.statusCode()).isBetween(400, 428);
        assertThat(response.body()).contains(remedy);
        assertThatThrownBy(() -> operator.queues().purgeQueue("jobs")).hasMessageContaining(remedy);
        assertThatThrownBy(() -> operator.queues().purgeDeadLetters("jobs")).hasMessageContaining(remedy);
        assertThatThrownBy(() -> operator.queues().redriveQueue("jobs")).hasMessageContaining(remedy);
    }

    @Test
    void readersPassFillersAndRejectedProducersWorkAfterThePromotion() throws Exception {
        SOURCE.createTopic(new NewTopic("orders", 1, 1));
        try (var producer = transactional(SOURCE)) {
            sendInTransaction(producer);
            producer.abortTransaction();
            assertThat(sendInTransaction(producer)).isEqualTo(2);
            producer.commitTransaction();
        }
        mirror("orders");

        assertThat(read(0, 4)).containsExactly(2L);
        assertThat(read(3, 4)).isEmpty();
        var get = HttpRequest.newBuilder(URI.create("http://" + TARGET.layout().http(1) + "/v1/topics/orders/records"));
        assertThat(HttpClient.newHttpClient()
                        .send(get.build(), HttpResponse.BodyHandlers.ofString())
                        .body())
                .containsOnlyOnce("paid");

        try (var idempotent = producer(TARGET, Map.of());
                var transactional = transactional(TARGET)) {
            assertThatThrownBy(() -> send(idempotent, "orders")).hasCauseInstanceOf(PolicyViolationException.class);
            assertThatThrownBy(() -> sendInTransaction(transactional))
                    .hasCauseInstanceOf(PolicyViolationException.class);
            transactional.abortTransaction();

            operator.mirrors().promoteMirror("orders", "", true);

            assertThat(send(idempotent, "orders")).isEqualTo(4);
            assertThat(sendInTransaction(transactional)).isEqualTo(5);
            transactional.commitTransaction();
        }
        assertThat(read(0, 7)).containsExactly(2L, 4L, 5L);
    }

    private void mirror(String name) {
        operator.mirrors()
                .createMirror(
                        name,
                        MirrorSettings.newBuilder()
                                .setSourceBootstrapServers(SOURCE.address(1))
                                .setTopics(name + ".*")
                                .build());
        TARGET.awaitLeader(name, 0);
    }

    private static List<Long> read(long from, long to) {
        var partition = new TopicPartition("orders", 0);
        Map<String, Object> config = config(TARGET);
        config.put("isolation.level", "read_committed");
        List<Long> offsets = new ArrayList<>();
        try (var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
            consumer.assign(List.of(partition));
            consumer.seek(partition, from);
            Await.until("the position is " + to, TIMEOUT, () -> {
                consumer.poll(Duration.ofMillis(50)).forEach(record -> offsets.add(record.offset()));
                return consumer.position(partition) == to;
            });
        }
        return offsets;
    }

    private static long sendInTransaction(KafkaProducer<String, String> producer) {
        producer.beginTransaction();
        return send(producer, "orders");
    }

    private static long send(KafkaProducer<String, String> producer, String topic) {
        return getUnchecked(producer.send(new ProducerRecord<>(topic, "paid"))).offset();
    }

    private static KafkaProducer<String, String> transactional(InProcessCluster cluster) {
        var producer = producer(cluster, Map.of("transactional.id", "orders"));
        producer.initTransactions();
        return producer;
    }

    private static KafkaProducer<String, String> producer(InProcessCluster cluster, Map<String, String> overrides) {
        Map<String, Object> config = config(cluster);
        config.putAll(overrides);
        return new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
    }

    private static Map<String, Object> config(InProcessCluster cluster) {
        return new HashMap<>(Map.of("bootstrap.servers", cluster.address(1)));
    }
}
