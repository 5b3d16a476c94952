package io.flotilla.system.grpc;

import static org.assertj.core.api.Assertions.assertThat;

import com.github.luben.zstd.Zstd;
import com.google.protobuf.ByteString;
import io.flotilla.fuzz.ForeignBatches;
import io.flotilla.model.record.Codec;
import io.flotilla.proto.v1.CreateTopicsRequest;
import io.flotilla.proto.v1.Header;
import io.flotilla.proto.v1.ListOffsetsRequest;
import io.flotilla.proto.v1.OffsetSpec;
import io.flotilla.proto.v1.ReadRequest;
import io.flotilla.proto.v1.Record;
import io.flotilla.proto.v1.RecordBatch;
import io.flotilla.proto.v1.RecordSet;
import io.flotilla.proto.v1.TopicRef;
import io.flotilla.system.support.StubClient;
import io.flotilla.system.support.TestCluster;
import io.flotilla.testkit.internal.Await;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Compressed batches on a node with a small heap and an unusable temporary directory. */
@Tag("process")
class DecompressionLimitsTest {
    @RegisterExtension
    static final TestCluster CLUSTER =
            TestCluster.ofNodes(1, Map.of("log.cleaner.backoff.ms", "200", "http.api.enable", "true"));

    static {
        CLUSTER.node(1).withJvmOptions(List.of("-Xmx256m", "-Djava.io.tmpdir=/dev/null"));
    }

    private final StubClient client = new StubClient(CLUSTER.client(1));

    @AfterEach
    void close() {
        client.close();
    }

    @Test
    void nativeCodecsNeedNoTemporaryDirectory() throws Exception {
        create("codecs", Map.of());
        produce("codecs", ForeignBatches.linkedLz4());
        produce("codecs", ForeignBatches.xerialSnappy());
        produce("codecs", zstd(Record.newBuilder()));
    }

    @Test
    void concurrentTimestampLookupsAndProducesOfLargeBatchesDoNotExhaustTheHeap() {
        create("large", Map.of());
        create("recompressed", Map.of("compression.type", "lz4"));
        var batch = zstd(Record.newBuilder().setValue(ByteString.copyFrom(new byte[63 << 20])));
        produce("large", batch);
        var request = ListOffsetsRequest.newBuilder();
        for (int i = 0; i < 16; i++) {
            request.addQueriesBuilder()
                    .setTopic(TopicRef.newBuilder().setName("large"))
                    .setSpec(OffsetSpec.OFFSET_SPEC_TIMESTAMP)
                    .setTimestampMs(1);
        }
        var lookups = CompletableFuture.supplyAsync(() -> client.log().listOffsets(request.build()));
        for (int i = 0; i < 4; i++) {
            produce("recompressed", batch);
            produce("large", batch);
        }
        assertThat(lookups.join().getResultsList())
                .hasSize(16)
                .allMatch(result -> !result.hasError() && result.getOffset() == 0);
    }

    @Test
    void aRecordWithMillionsOfHeadersIsCompacted() {
        create("headers", Map.of("cleanup.policy", "compact", "segment.ms", "1000", "min.cleanable.dirty.ratio", "0"));
        var record = Record.newBuilder().setKey(ByteString.copyFromUtf8("key")).setValue(ByteString.EMPTY);
        var large = record.clone().addAllHeaders(Collections.nCopies(10_000_000, Header.getDefaultInstance()));
        produce("headers", zstd(large).setBaseTimestampMs(1));
        produce("headers", zstd(record).setBaseTimestampMs(1));
        produce("headers", zstd(record)); // rolls the segment
        Await.until(
                "the first record is removed",
                Duration.ofSeconds(30),
                () -> client.fetch("headers", 0).getBatchesList().stream()
                        .anyMatch(batch -> batch.getBaseOffset() == 0 && batch.getRecordCount() == 0));
    }

    @Test
    void theGatewayReadsRecordsWhoseObjectsOrJsonWouldExceedTheHeap() throws Exception {
        create("wide", Map.of());
        produce("wide", zstd(Record.newBuilder().setValue(ByteString.copyFrom(new byte[63 << 20]))));
        produce(
                "wide",
                zstd(Record.newBuilder().addAllHeaders(Collections.nCopies(2_000_000, Header.getDefaultInstance()))));

        var request =
                ReadRequest.newBuilder().setTopic("wide").setStopAtEnd(true).setMaxMessageBytes(65 << 20);
        List<Integer> sizes = new ArrayList<>();
        client.streams()
                .withMaxInboundMessageSize(65 << 20)
                .read(request.build())
                .forEachRemaining(response -> response.getRecordsList()
                        .forEach(record -> sizes.add(record.getValue().size() + record.getHeadersCount())));
        assertThat(sizes).containsExactly(63 << 20, 2_000_000);
        assertThat(pageBytes("wide", 0)).isGreaterThan(84 << 20);
        assertThat(pageBytes("wide", 1)).isGreaterThan(48_000_000);
    }

    private static long pageBytes(String topic, long offset) throws IOException {
        URI page = URI.create("http://" + CLUSTER.http(1) + "/v1/topics/" + topic + "/records?offset=" + offset);
        try (InputStream body = page.toURL().openStream()) {
            return body.transferTo(OutputStream.nullOutputStream());
        }
    }

    private void create(String topic, Map<String, String> configs) {
        var request = CreateTopicsRequest.newBuilder();
        request.addTopicsBuilder()
                .setName(topic)
                .putAllConfigs(configs)
                .addAssignmentsBuilder()
                .addBrokerIds(1);
        var result = client.admin().createTopics(request.build()).getResults(0);
        assertThat(result.getError().getMessage()).isEmpty();
    }

    private void produce(String topic, RecordBatch.Builder batch) {
        var response = client.produce(StubClient.request(topic, batch));
        assertThat(response.getError().getMessage()).isEmpty();
    }

    private static RecordBatch.Builder zstd(Record.Builder record) {
        byte[] records = RecordSet.newBuilder().addRecords(record).build().toByteArray();
        return StubClient.batch(List.of(""))
                .setAttributes(Codec.ZSTD.id())
                .setUncompressedSize(records.length)
                .setPayload(ByteString.copyFrom(Zstd.compress(records)));
    }
}
