package io.flotilla.system.remote;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.MoreCollectors;
import io.flotilla.client.Consumer;
import io.flotilla.client.NewTopic;
import io.flotilla.client.Producer;
import io.flotilla.client.ProducerRecord;
import io.flotilla.client.TopicPartition;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.proto.v1.FetchResponse;
import io.flotilla.system.support.InProcessCluster;
import io.flotilla.system.support.RemoteFixture;
import io.flotilla.system.support.SeaweedFs;
import io.flotilla.system.support.StubClient;
import io.flotilla.testkit.internal.Await;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** One node, whose S3 store fails or loses objects. */
@Tag("slow")
class BucketOutageTest {
    private static final Duration WAIT = Duration.ofSeconds(90);
    private static final Duration POLL = Duration.ofMillis(20);

    /** Records that fill more than two segments. */
    private static final int ROUND = 10;

    @Order(1)
    @RegisterExtension
    static final SeaweedFs S3 = new SeaweedFs();

    @Order(2)
    @RegisterExtension
    static final InProcessCluster CLUSTER = InProcessCluster.ofNodes(1, S3.properties(Map.of()));

    private final CompletableFuture<Void> healed = new CompletableFuture<>();
    private final StubClient stub = new StubClient(CLUSTER.address(1));

    @AfterEach
    void close() {
        heal();
        stub.close();
    }

    private void heal() {
        S3.heal();
        healed.complete(null);
    }

    @ParameterizedTest
    @ValueSource(strings = {"down", "stalled", "refusing"})
    void outageOnlyDelaysOldRecords(String topic) {
        createWithRemoteRecords(topic);
        switch (topic) {
            case "down" -> {
                S3.proxy().refuse();
                S3.proxy().filter((toStore, bytes, length) -> {
                    throw new IOException("down");
                });
            }
            case "stalled" -> S3.proxy().filter((toStore, bytes, length) -> healed.join());
            default -> S3.refuseCredentials();
        }
        List<Long> ownOffsets = new ArrayList<>();
        List<Long> kafkaOffsets = new ArrayList<>();
        var config = CLUSTER.config(Map.of("auto.offset.reset", "latest"));
        try (var own = new Consumer(config);
                var kafka = new KafkaConsumer<>(
                        Map.<String, Object>copyOf(config), new StringDeserializer(), new StringDeserializer())) {
            own.assign(List.of(new TopicPartition(topic, 0)));
            own.seek(new TopicPartition(topic, 0), 0);
            kafka.assign(List.of(new org.apache.kafka.common.TopicPartition(topic, 0)));
            kafka.assignment().forEach(partition -> kafka.seek(partition, 0));
            Runnable poll = () -> {
                own.poll(POLL).forEach(record -> ownOffsets.add(record.offset()));
                kafka.poll(POLL).forEach(record -> kafkaOffsets.add(record.offset()));
            };
            Await.until("Kafka's consumer has had two responses", WAIT, () -> {
                poll.run();
                return kafka.metrics().entrySet().stream()
                        .anyMatch(metric -> metric.getKey().name().equals("fetch-total")
                                && (double) metric.getValue().metricValue() >= 2);
            });

            produce(topic);
            awaitRetention(topic + "-local");

            assertThat(localStart(topic)).isLessThanOrEqualTo(ROUND);
            assertThat(stub.fetch(topic, ROUND).getBatches(0).getBaseOffset()).isEqualTo(ROUND);
            assertThat(ownOffsets).isEmpty();
            heal();
            Await.until("both consumers reach the end", WAIT, () -> {
                poll.run();
                return ownOffsets.size() >= 2 * ROUND && kafkaOffsets.size() >= 2 * ROUND;
            });
        }
        assertThat(ownOffsets)
                .isEqualTo(kafkaOffsets)
                .isEqualTo(LongStream.range(0, 2 * ROUND).boxed().toList());
        Await.until("uploads resume", WAIT, () -> localStart(topic) > ROUND);
        assertThat(CLUSTER.log()).noneMatch(line -> line.contains(SeaweedFs.SECRET));
    }

    @Test
    void nodeRestartsDuringAnOutage() {
        createWithRemoteRecords("restart");
        S3.refuseCredentials();
        CLUSTER.stop(1);
        CLUSTER.startInOrder(1);

        produce("restart");
        awaitRetention("restart-local");

        assertThat(localStart("restart")).isLessThanOrEqualTo(ROUND);
        awaitRecords("restart", ROUND);
        awaitError("restart", "InvalidAccessKeyId");
        heal();
        awaitRecords("restart", 0);
    }

    @ParameterizedTest
    @ValueSource(strings = {"missing", "truncated", "corrupt-batch", "corrupt-footer"})
    void errorNamesADamagedObjectUntilItIsReplaced(String topic) {
        List<String> others = S3.tieredObjects();
        createWithRemoteRecords(topic);
        String key = S3.tieredObjects().stream()
                .filter(object -> !others.contains(object) && object.contains("/" + "0".repeat(20)))
                .collect(MoreCollectors.onlyElement());
        try (var store = S3.open()) {
            byte[] intact =
                    store.get(key, 0, Long.MAX_VALUE, InputStream::readAllBytes).join();
            byte[] flipped = intact.clone();
            flipped[topic.equals("corrupt-batch") ? 1_000 : intact.length - 20] ^= 1;
            switch (topic) {
                case "missing" -> store.delete(key).join();
                case "truncated" -> store.put(key, Arrays.copyOf(intact, 1_000)).join();
                default -> store.put(key, flipped).join();
            }

            awaitError(topic, store.uri(key));
            awaitRecords(topic, ROUND / 2);

            store.put(key, intact).join();
            awaitRecords(topic, 0);
        }
    }

    private void awaitError(String topic, String text) {
        Await.untilNoneMissing(WAIT, () -> {
            FetchResponse response = stub.fetch(topic, 0);
            assertThat(response.getBatchesCount()).isZero();
            assertThat(response.getError().getCode()).isNotEqualTo(ErrorCode.OFFSET_OUT_OF_RANGE.number());
            return response.getError().getMessage().contains(text) ? "" : "no " + text + " in " + response;
        });
    }

    private void awaitRecords(String topic, long offset) {
        Await.untilNoneMissing(WAIT, () -> {
            FetchResponse response = stub.fetch(topic, offset);
            return response.getBatchesCount() > 0 ? "" : "no records in " + response;
        });
    }

    private static void createWithRemoteRecords(String topic) {
        RemoteFixture.createTieredTopic(CLUSTER, topic, 1, 1, Map.of());
        produce(topic);
        Await.until("the first records are only remote", WAIT, () -> localStart(topic) > ROUND / 2);
    }

    /** Shows that retention has run, on a topic that is not tiered. */
    private static void awaitRetention(String topic) {
        CLUSTER.createTopic(
                new NewTopic(topic, 1, 1).withConfigs(Map.of("segment.bytes", "1048576", "retention.bytes", "1")));
        produce(topic);
        Await.until("retention runs", WAIT, () -> localStart(topic) > ROUND / 2);
    }

    private static void produce(String topic) {
        try (var producer = new Producer(CLUSTER.config(Map.of("compression.type", "none")))) {
            for (int i = 0; i < ROUND; i++) {
                producer.send(new ProducerRecord(topic, 0, null, new byte[250_000]))
                        .join();
            }
        }
    }

    private static long localStart(String topic) {
        return RemoteFixture.localStart(CLUSTER, 1, topic, 0);
    }
}
