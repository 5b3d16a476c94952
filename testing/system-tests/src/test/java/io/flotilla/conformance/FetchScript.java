package io.flotilla.conformance;

import io.flotilla.system.support.KafkaRequests;
import io.flotilla.system.support.KafkaSocket;
import io.flotilla.testkit.internal.Await;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.quota.ClientQuotaAlteration;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.common.record.internal.CompressionType;
import org.apache.kafka.common.requests.FetchResponse;
import org.jspecify.annotations.Nullable;

/** How partitions share a fetch response, and the responses to readers that are over their quota. */
final class FetchScript extends KafkaScript {
    private static final String TOPIC = "fetch-full";
    private static final int PARTITIONS = 5;
    private static final int VALUE_BYTES = 100_000;
    private static final int MIB = 1 << 20;

    FetchScript() {
        super("fetch");
    }

    @Override
    void run() throws Exception {
        fill();
        transcript.add("50 MiB over five full partitions, served: "
                + batches(fetch(50 * MIB)).stream().map(count -> count > 0).toList());
        transcript.add("450,000 bytes, batches: " + batches(fetch(450_000)));
        transcript.add("1 byte, batches: " + batches(fetch(1)));

        // The first batch is served despite the quota, and at 1 byte/s it uses up the quota for more than a day.
        setConsumerByteRate(1.0);
        try {
            Await.until("the quota applies", TIMEOUT, () -> fetch(50 * MIB).throttleTimeMs() > 0);
            for (int reader = 1; reader <= 10; reader++) {
                FetchResponseData response = fetch(50 * MIB);
                transcript.add("reader " + reader + " over the quota: " + Errors.forCode(response.errorCode()) + ", "
                        + bytes(response) + " bytes, throttled " + (response.throttleTimeMs() > 0));
            }
        } finally {
            setConsumerByteRate(null);
        }
        Await.until("the quota is gone", TIMEOUT, () -> bytes(fetch(1)) > 0);
        transcript.add("without the quota, batches: " + batches(fetch(1)));
    }

    /** Fills each partition with more than one fetch can return. */
    private void fill() throws Exception {
        // Its records are dated 1970.
        admin.createTopics(List.of(new NewTopic(TOPIC, PARTITIONS, (short) 1).configs(Map.of("retention.ms", "-1"))))
                .all()
                .get();
        Await.until(
                "every partition has a leader",
                TIMEOUT,
                () -> partitions(fetch(1)).stream().allMatch(partition -> partition.errorCode() == 0));
        try (var socket = new KafkaSocket(bootstrap)) {
            for (int i = 0; i < 12 * PARTITIONS; i++) {
                ProduceRequestData request =
                        KafkaRequests.produce(TOPIC, -1, KafkaRequests.records(CompressionType.NONE, VALUE_BYTES));
                request.topicData().iterator().next().partitionData().get(0).setIndex(i % PARTITIONS);
                socket.call(request, 11, ProduceResponseData.class);
            }
        }
    }

    private void setConsumerByteRate(@Nullable Double rate) throws Exception {
        var everyClient = new ClientQuotaEntity(Collections.singletonMap(ClientQuotaEntity.CLIENT_ID, null));
        var change = new ClientQuotaAlteration.Op("consumer_byte_rate", rate);
        admin.alterClientQuotas(List.of(new ClientQuotaAlteration(everyClient, List.of(change))))
                .all()
                .get();
    }

    /** Each fetch has its own connection, as a short-lived reader does. */
    private FetchResponseData fetch(int maxBytes) {
        FetchRequestData request = KafkaRequests.fetch(TOPIC, Uuid.ZERO_UUID, 0).setMaxBytes(maxBytes);
        request.topics()
                .get(0)
                .setPartitions(IntStream.range(0, PARTITIONS)
                        .mapToObj(i -> new FetchPartition().setPartition(i).setPartitionMaxBytes(MIB))
                        .toList());
        try (var socket = new KafkaSocket(bootstrap)) {
            return socket.call(request, 12, FetchResponseData.class);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static List<PartitionData> partitions(FetchResponseData response) {
        return response.responses().stream()
                .flatMap(topic -> topic.partitions().stream())
                .toList();
    }

    private static int bytes(FetchResponseData response) {
        return partitions(response).stream()
                .mapToInt(FetchResponse::recordsSize)
                .sum();
    }

    /** Counts whole batches; Kafka may add part of another. */
    private static List<Integer> batches(FetchResponseData response) {
        return partitions(response).stream()
                .map(partition -> FetchResponse.recordsSize(partition) / VALUE_BYTES)
                .toList();
    }
}
