package io.flotilla.system.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.NewTopic;
import io.flotilla.client.Producer;
import io.flotilla.client.ProducerRecord;
import io.flotilla.proto.v1.CreateProducerTokenRequest;
import io.flotilla.proto.v1.PublishRecord;
import io.flotilla.proto.v1.PublishRequest;
import io.flotilla.system.support.InProcessCluster;
import io.flotilla.system.support.KafkaRequests;
import io.flotilla.system.support.KafkaSocket;
import io.flotilla.system.support.Scrape;
import io.flotilla.system.support.StubClient;
import io.flotilla.testkit.internal.Await;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What clients see of the expiry and the limit of producer state. */
@Tag("slow")
class ProducerExpiryTest {
    private static final ProducerRecord RECORD = new ProducerRecord("t", 0, 1L, new byte[1], new byte[1], List.of());

    private InProcessCluster cluster;

    @AfterEach
    void close() {
        cluster.close();
    }

    @Test
    void sixThousandProducersWriteOneRecordEach() throws IOException {
        start(Map.of());
        try (var kafka = cluster.connect(1)) {
            for (int number = 0; number < 6_000; number++) {
                assertThat(firstBatch(kafka, number).baseOffset()).isEqualTo(number);
            }
            assertThat(firstBatch(kafka, 0).baseOffset()).as("a retry").isZero();
        }
    }

    @Test
    void fullStateRejectsOnlyTheClientThatFilledIt() throws IOException {
        start(Map.of("producer.state.max.bytes", "65536", "producer.state.min.idle.ms", "600000"));
        try (var kafka = cluster.connect(1);
                var bystander = new Producer(cluster.config(Map.of()))) {
            for (int number = 0; number < 200; number++) {
                firstBatch(kafka, number);
            }

            assertThat(firstBatch(kafka, 200).errorCode()).isEqualTo(Errors.NOT_ENOUGH_REPLICAS.code());
            assertThat(firstBatch(kafka, 0).baseOffset()).as("a retry").isZero();
            assertThat(bystander.send(RECORD)).succeedsWithin(Duration.ofMinutes(1));
        }
        assertThat(metric("producer_state_rejections_total")).isPositive();
        assertThat(cluster.log()).anyMatch(line -> line.contains("Rejecting new producers of anonymous"));
    }

    @Test
    void everyKindOfProducerContinuesAfterItHasExpired() throws Exception {
        start(Map.of("producer.id.expiration.ms", "2000", "transaction.state.log.num.partitions", "1"));
        var record = new org.apache.kafka.clients.producer.ProducerRecord<String, String>("t", "v");
        try (var ours = new Producer(cluster.config(Map.of()));
                var oursTransactional = new Producer(cluster.config(Map.of("transactional.id", "ours")));
                var kafka = kafkaProducer(Map.of());
                var kafkaTransactional = kafkaProducer(Map.of("transactional.id", "kafka"));
                var stubs = new StubClient(cluster.address(1))) {
            oursTransactional.initTransactions();
            kafkaTransactional.initTransactions();
            var publish = PublishRequest.newBuilder()
                    .setTopic("t")
                    .addRecords(PublishRecord.getDefaultInstance())
                    .setProducerToken(stubs.streams()
                            .createProducerToken(CreateProducerTokenRequest.newBuilder()
                                    .setTopic("t")
                                    .build())
                            .getProducerToken());

            for (long offset = 0; offset < 14; offset += 7) { // five records and two markers
                Await.until(
                        "all producers have expired", Duration.ofMinutes(1), () -> metric("producer_state_bytes") == 0);
                oursTransactional.beginTransaction();
                kafkaTransactional.beginTransaction();
                assertThat(List.of(
                                ours.send(RECORD).get().offset(),
                                kafka.send(record).get().offset(),
                                stubs.streams()
                                        .publish(publish.setSequence(offset).build())
                                        .getResults(0)
                                        .getOffset(),
                                oursTransactional.send(RECORD).get().offset(),
                                kafkaTransactional.send(record).get().offset()))
                        .containsExactly(offset, offset + 1, offset + 2, offset + 3, offset + 4);
                assertThat(metric("producer_state_bytes")).isPositive();
                oursTransactional.commitTransaction();
                kafkaTransactional.commitTransaction();
            }
        }
    }

    private void start(Map<String, String> settings) {
        cluster = InProcessCluster.ofNodes(1, settings).start();
        cluster.createTopic(new NewTopic("t", 1, 1).withConfigs(Map.of("durability", "replicated")));
    }

    private KafkaProducer<String, String> kafkaProducer(Map<String, String> more) {
        var config = new HashMap<String, Object>(more);
        config.put("bootstrap.servers", cluster.address(1));
        config.put("enable.metrics.push", "false");
        return new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
    }

    private static PartitionProduceResponse firstBatch(KafkaSocket kafka, int producer) throws IOException {
        var records = MemoryRecords.withIdempotentRecords(
                Compression.NONE, 1_000_000L + producer, (short) 0, 0, new SimpleRecord(new byte[1]));
        return kafka.call(KafkaRequests.produce("t", -1, records), 11, ProduceResponseData.class)
                .responses()
                .iterator()
                .next()
                .partitionResponses()
                .get(0);
    }

    private double metric(String name) {
        return Scrape.of(cluster.layout().http(1)).value("flotilla_" + name);
    }
}
