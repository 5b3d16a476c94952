package io.flotilla.system.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.storage.file.LogFileNames;
import io.flotilla.client.NewTopic;
import io.flotilla.system.support.KafkaRequests;
import io.flotilla.system.support.KafkaSocket;
import io.flotilla.system.support.NodeProcess;
import io.flotilla.system.support.Scrape;
import io.flotilla.system.support.TestCluster;
import io.flotilla.testkit.internal.Await;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Short-lived idempotent producers on a node with a 64 MiB heap. */
@Tag("process")
@Tag("slow")
class ProducerChurnTest {
    private static final int PARTITIONS = 100;
    private static final List<String> SMALL_HEAP = List.of("-Xms64m", "-Xmx64m");

    @RegisterExtension
    static final TestCluster CLUSTER = TestCluster.ofNodes(1);

    private static final NodeProcess NODE = CLUSTER.node(1).withJvmOptions(SMALL_HEAP);

    @Test
    void successiveProducersOnManyPartitionsFitInTheHeapAlsoDuringRecovery() throws IOException {
        CLUSTER.createTopic(new NewTopic("wide", PARTITIONS, 1).withConfigs(Map.of("durability", "replicated")));
        produce(0, 1_200);
        assertWithinBudget();
        NODE.kill();
        restartAndRetry(1_199);

        // Leaves snapshots of 240,000 producers, as version 0.3.0 could, and in its format.
        NODE.stop();
        NODE.withJvmOptions(List.of("-Xmx512m"));
        restartAndRetry(1_199);
        produce(1_200, 2_400);
        NODE.stop();
        try (var files = Files.walk(NODE.data())) {
            assertThat(files.filter(file -> file.endsWith(LogFileNames.name(2_400, LogFileNames.PRODUCERS))))
                    .hasSize(PARTITIONS);
        }
        NODE.withJvmOptions(SMALL_HEAP);
        restartAndRetry(2_399);
        assertThat(metric("producer_state_evictions_total")).isGreaterThan(100_000);
        produce(2_400, 2_410);
    }

    private static void restartAndRetry(int producer) throws IOException {
        NODE.start();
        CLUSTER.awaitFullIsr();
        produce(producer, producer + 1);
        assertWithinBudget();
    }

    /** Producer N writes one record to each partition, which must get offset N. */
    private static void produce(int from, int to) throws IOException {
        try (var kafka = new KafkaSocket(CLUSTER.client(1))) {
            Await.untilNoneMissing(
                    Duration.ofSeconds(30),
                    () -> send(kafka, from).stream()
                            .filter(result -> result.errorCode() != 0)
                            .map(Object::toString)
                            .findFirst()
                            .orElse(""));
            IntStream.range(from, to)
                    .forEach(id -> assertThat(send(kafka, id)).allMatch(result -> result.baseOffset() == id));
        }
    }

    private static List<PartitionProduceResponse> send(KafkaSocket kafka, int id) {
        var records = MemoryRecords.withIdempotentRecords(
                Compression.NONE, 1L + id, (short) 0, 0, new SimpleRecord(new byte[1]));
        var request = KafkaRequests.produce("wide", -1, records);
        request.topicData()
                .iterator()
                .next()
                .setPartitionData(IntStream.range(0, PARTITIONS)
                        .mapToObj(i -> new PartitionProduceData()
                                .setIndex(i)
                                .setRecords(MemoryRecords.readableRecords(records.buffer())))
                        .toList());
        try {
            return kafka.call(request, 11, ProduceResponseData.class)
                    .responses()
                    .iterator()
                    .next()
                    .partitionResponses();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static void assertWithinBudget() {
        assertThat(NODE.output()).doesNotContain("OutOfMemoryError");
        assertThat(metric("producer_state_bytes")).isBetween(1.0, metric("producer_state_limit_bytes"));
        assertThat(metric("producer_state_rejections_total")).isZero();
    }

    private static double metric(String name) {
        return Scrape.of(CLUSTER.http(1)).value("flotilla_" + name);
    }
}
