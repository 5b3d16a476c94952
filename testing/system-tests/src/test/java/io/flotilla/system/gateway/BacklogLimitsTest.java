package io.flotilla.system.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.base.Stopwatch;
import com.google.protobuf.ByteString;
import io.flotilla.client.NewTopic;
import io.flotilla.client.Producer;
import io.flotilla.client.ProducerRecord;
import io.flotilla.model.security.QuotaKey;
import io.flotilla.proto.v1.PublishRecord;
import io.flotilla.proto.v1.PublishRequest;
import io.flotilla.proto.v1.StreamServiceGrpc;
import io.flotilla.system.support.InProcessCluster;
import io.flotilla.system.support.Scrape;
import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import io.grpc.Metadata;
import io.grpc.stub.MetadataUtils;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.function.IntConsumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** A backlog makes the requests of the gateway and the Java producer grow. A broker's limits still apply to them. */
@Timeout(180)
class BacklogLimitsTest {
    private static final int BUDGET_BYTES = 64 << 20;

    @RegisterExtension
    static final InProcessCluster NODE =
            InProcessCluster.ofNodes(1, Map.of("network.memory.max.bytes", String.valueOf(BUDGET_BYTES)));

    private static final String VALUE = "x".repeat(50_000);
    private static final int QUOTA_BYTES_PER_SECOND = 2_000_000;
    private static final int METERED_RECORDS = 6 * QUOTA_BYTES_PER_SECOND / VALUE.length();

    /** Six seconds, less the burst of one second and the last request. */
    private static final Duration METERED_MIN = Duration.ofSeconds(4);

    @Test
    void publishStreamIsSlowedByItsQuota() throws Exception {
        createMetered("stream");
        Stopwatch time = Stopwatch.createStarted();

        publish("stream", METERED_RECORDS, sent -> {});

        assertThat(time.elapsed()).isGreaterThan(METERED_MIN);
    }

    @Test
    void producerIsSlowedByItsQuotaWithoutARetry() {
        createMetered("producer");
        try (var producer = new Producer(NODE.config(Map.of("client.id", "producer")))) {
            Stopwatch time = Stopwatch.createStarted();

            var sent = Stream.generate(() -> producer.send(ProducerRecord.of("producer", null, VALUE)))
                    .limit(METERED_RECORDS)
                    .toList();

            assertThat(sent).map(result -> result.join().offset()).isSorted().endsWith(METERED_RECORDS - 1L);
            assertThat(time.elapsed()).isGreaterThan(METERED_MIN);
            assertThat(producer.metrics()).containsEntry("record-retry-total", 0.0);
        }
    }

    @Test
    void publishStreamBeyondTheMemoryBudgetWaitsInTheClient() throws Exception {
        NODE.createTopic(new NewTopic("backlog", 1, 1));
        List<Double> usedBytes = new ArrayList<>();

        publish("backlog", 2 * BUDGET_BYTES / VALUE.length(), sent -> {
            if (sent % 500 == 499) {
                usedBytes.add(Scrape.of(NODE.layout().http(1)).value("flotilla_network_memory_bytes"));
            }
        });

        assertThat(Collections.max(usedBytes)).isLessThan(BUDGET_BYTES / 2.0);
    }

    /** Once the topic is online, the broker has also applied the quota for the client id of the same name. */
    private static void createMetered(String name) {
        var quota = new QuotaKey("", name, QuotaKey.Type.PRODUCER_BYTE_RATE);
        NODE.admin().security().alterQuotas(Map.of(quota, OptionalLong.of(QUOTA_BYTES_PER_SECOND)));
        NODE.createTopic(new NewTopic(name, 1, 1));
    }

    /** Sends every request before it reads a response. The client id is the topic's name. */
    private static void publish(String topic, int records, IntConsumer onSent) throws Exception {
        Metadata clientId = new Metadata();
        clientId.put(Metadata.Key.of("flotilla-client-id", Metadata.ASCII_STRING_MARSHALLER), topic);
        PublishRequest request = PublishRequest.newBuilder()
                .setTopic(topic)
                .addRecords(PublishRecord.newBuilder().setValue(ByteString.copyFromUtf8(VALUE)))
                .build();
        ManagedChannel channel = ManagedChannelBuilder.forTarget(NODE.address(1))
                .usePlaintext()
                .intercept(MetadataUtils.newAttachHeadersInterceptor(clientId))
                .build();
        try {
            var call = StreamServiceGrpc.newBlockingV2Stub(channel).publishStream();
            for (int i = 0; i < records; i++) {
                call.write(request);
                onSent.accept(i);
            }
            call.halfClose();
            for (int offset = 0; offset < records; offset++) {
                var response = call.read();
                assertThat(response.hasError()).as("%s", response).isFalse();
                assertThat(response.getResults(0).getOffset()).isEqualTo(offset);
            }
        } finally {
            channel.shutdownNow();
        }
    }
}
