package io.flotilla.conformance;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.github.luben.zstd.Zstd;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.flotilla.client.Consumer;
import io.flotilla.client.ConsumerRecord;
import io.flotilla.client.NewTopic;
import io.flotilla.client.TopicPartition;
import io.flotilla.model.record.Codec;
import io.flotilla.proto.v1.ConsumeRequest;
import io.flotilla.proto.v1.ConsumedRecord;
import io.flotilla.proto.v1.Header;
import io.flotilla.proto.v1.LogServiceGrpc;
import io.flotilla.proto.v1.Position;
import io.flotilla.proto.v1.ProduceRequest;
import io.flotilla.proto.v1.PublishRecord;
import io.flotilla.proto.v1.PublishRequest;
import io.flotilla.proto.v1.ReadRequest;
import io.flotilla.proto.v1.Record;
import io.flotilla.proto.v1.RecordSet;
import io.flotilla.proto.v1.StreamServiceGrpc;
import io.flotilla.proto.v1.Subscribe;
import io.flotilla.system.support.InProcessCluster;
import io.flotilla.system.support.KafkaRequests;
import io.flotilla.system.support.KafkaSocket;
import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The largest records that any protocol accepts can be read through all of them, with the minimum memory budget. */
@Timeout(value = 180, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Tag("slow")
class CrossProtocolTest {
    @RegisterExtension
    static final InProcessCluster NODE =
            InProcessCluster.ofNodes(1, Map.of("http.api.enable", "true", "network.memory.max.bytes", "67108864"));

    private static final HttpClient HTTP = HttpClient.newHttpClient();
    private static final ObjectMapper JSON = new ObjectMapper(JsonFactory.builder()
            .streamReadConstraints(StreamReadConstraints.builder()
                    .maxStringLength(Integer.MAX_VALUE)
                    .build())
            .build());

    private final ManagedChannel channel = ManagedChannelBuilder.forTarget(NODE.address(1))
            .usePlaintext()
            .maxInboundMessageSize(Integer.MAX_VALUE)
            .build();

    /** The sizes that identify a record in this test; all its headers are equal. */
    private record Shape(int valueBytes, int headers, int headerKeyBytes) {
        static final Shape SMALL = new Shape(1, 0, 0);

        static Shape of(ConsumedRecord record) {
            int headers = record.getHeadersCount();
            return new Shape(
                    record.getValue().size(),
                    headers,
                    headers == 0 ? 0 : record.getHeaders(0).getKey().length());
        }

        byte[] value() {
            byte[] value = new byte[valueBytes];
            Arrays.fill(value, (byte) 0xFF);
            return value;
        }

        String headerKey() {
            return "h".repeat(headerKeyBytes);
        }
    }

    @AfterEach
    void close() {
        channel.shutdownNow();
    }

    @ParameterizedTest
    @CsvSource({
        "publish, 1, 100001, 0",
        "publish, 1, 240000, 0",
        "publish, 16777000, 0, 0",
        "http, 6000000, 0, 0",
        "http, 1, 100000, 1",
        "kafka, 16777000, 0, 0",
        "kafka, 1, 65536, 250",
        "kafka, 15000000, 0, 0", // small enough to be stored in Kafka's encoding
        "kafka, 2, 65536, 200",
        "produce, 67108000, 0, 0",
        "produce, 1, 1, 20000000"
    })
    void everyProtocolReadsTheLargestRecords(String writer, int valueBytes, int headers, int headerKeyBytes)
            throws Exception {
        Shape large = new Shape(valueBytes, headers, headerKeyBytes);
        String topic = String.join("-", writer, "" + valueBytes, "" + headers);
        NODE.createTopic(new NewTopic(topic, 1, 1).withConfigs(Map.of("max.message.bytes", "16777216")));
        publish(topic, Shape.SMALL);
        switch (writer) {
            case "publish" -> publish(topic, large);
            case "http" -> post(topic, large);
            case "kafka" -> kafkaProduce(topic, large);
            default -> produce(topic, large);
        }
        publish(topic, Shape.SMALL);

        List<Shape> written = List.of(Shape.SMALL, large, Shape.SMALL);
        assertThat(read(topic)).as("Read").isEqualTo(written);
        assertThat(consume(topic)).as("Consume").isEqualTo(written);
        assertThat(pages(topic)).as("HTTP pages").isEqualTo(written);
        assertThat(tail(topic)).as("HTTP tail").isEqualTo(written);
        assertThat(fetch(topic)).as("Fetch").isEqualTo(written);
        assertThat(kafkaFetch(topic)).as("Kafka").isEqualTo(written);
    }

    private void publish(String topic, Shape shape) {
        Header header = Header.newBuilder().setKey(shape.headerKey()).build();
        var record = PublishRecord.newBuilder()
                .setValue(ByteString.copyFrom(shape.value()))
                .addAllHeaders(Collections.nCopies(shape.headers(), header));
        var request = PublishRequest.newBuilder().setTopic(topic).addRecords(record);
        assertThat(StreamServiceGrpc.newBlockingStub(channel)
                        .publish(request.build())
                        .hasError())
                .isFalse();
    }

    private static void post(String topic, Shape shape) throws Exception {
        var record = Map.of(
                "value_base64",
                shape.value(),
                "headers",
                Collections.nCopies(shape.headers(), Map.of("key", shape.headerKey())));
        call(to(topic, "")
                .POST(BodyPublishers.ofByteArray(JSON.writeValueAsBytes(Map.of("records", List.of(record))))));
    }

    private static void kafkaProduce(String topic, Shape shape) throws IOException {
        var headers = new RecordHeader[shape.headers()];
        Arrays.fill(headers, new RecordHeader(shape.headerKey(), (byte[]) null));
        MemoryRecords records = MemoryRecords.withRecords(
                Compression.zstd().build(), new SimpleRecord(1_000, null, ByteBuffer.wrap(shape.value()), headers));
        try (KafkaSocket socket = NODE.connect(1)) {
            var response = socket.call(KafkaRequests.produce(topic, -1, records), 9, ProduceResponseData.class);
            assertThat(response.responses().iterator().next().partitionResponses())
                    .allMatch(partition -> partition.errorCode() == 0);
        }
    }

    private void produce(String topic, Shape shape) throws Exception {
        Header header = Header.newBuilder().setKey(shape.headerKey()).build();
        byte[] records = RecordSet.newBuilder()
                .addRecords(Record.newBuilder()
                        .setValue(UnsafeByteOperations.unsafeWrap(shape.value()))
                        .addAllHeaders(Collections.nCopies(shape.headers(), header)))
                .build()
                .toByteArray();
        var request = ProduceRequest.newBuilder();
        request.getTopicBuilder().setName(topic);
        request.addBatchesBuilder()
                .setAttributes(Codec.ZSTD.id())
                .setLastOffsetDelta(0)
                .setRecordCount(1)
                .setUncompressedSize(records.length)
                .setProducerId(-1)
                .setProducerEpoch(-1)
                .setBaseSequence(-1)
                .setBaseTimestampMs(1_000)
                .setMaxTimestampMs(1_000)
                .setPayload(ByteString.copyFrom(Zstd.compress(records)));
        var call = LogServiceGrpc.newBlockingV2Stub(channel).produce();
        call.write(request.build());
        assertThat(call.read().getError().getMessage()).isEmpty();
        call.halfClose();
    }

    private List<Shape> read(String topic) {
        var request =
                ReadRequest.newBuilder().setTopic(topic).setStopAtEnd(true).setMaxMessageBytes(Integer.MAX_VALUE);
        List<Shape> read = new ArrayList<>();
        StreamServiceGrpc.newBlockingStub(channel)
                .read(request.build())
                .forEachRemaining(response -> response.getRecordsList().forEach(record -> read.add(Shape.of(record))));
        return read;
    }

    private List<Shape> consume(String topic) throws Exception {
        var call = StreamServiceGrpc.newBlockingV2Stub(channel).consume();
        call.write(ConsumeRequest.newBuilder()
                .setSubscribe(Subscribe.newBuilder()
                        .setGroup(topic)
                        .addTopics(topic)
                        .setPosition(Position.POSITION_EARLIEST)
                        .setMaxUnackedRecords(3)
                        .setMaxMessageBytes(Integer.MAX_VALUE))
                .build());
        List<Shape> read = new ArrayList<>();
        while (read.size() < 3) {
            call.read().getRecordsList().forEach(record -> read.add(Shape.of(record)));
        }
        call.halfClose();
        return read;
    }

    private static List<Shape> pages(String topic) throws Exception {
        List<Shape> read = new ArrayList<>();
        for (String query = ""; ; ) {
            JsonNode page = JSON.readTree(call(to(topic, query)));
            addShapes(page, read);
            if (page.get("at_end").asBoolean()) {
                return read;
            }
            query = "?cursor=" + page.get("cursor").asText();
        }
    }

    private static List<Shape> tail(String topic) throws Exception {
        var request = to(topic, "?max_records=3").header("Accept", "text/event-stream");
        List<Shape> read = new ArrayList<>();
        for (String line : new String(call(request), UTF_8).split("\n", -1)) {
            if (line.startsWith("data: ")) {
                addShapes(JSON.readTree(line.substring("data: ".length())), read);
            }
        }
        return read;
    }

    private static void addShapes(JsonNode response, List<Shape> read) throws IOException {
        for (JsonNode record : response.path("records")) {
            read.add(new Shape(
                    record.get("value_base64").binaryValue().length,
                    record.get("headers").size(),
                    record.at("/headers/0/key").asText().length()));
        }
    }

    private static List<Shape> fetch(String topic) {
        List<Shape> read = new ArrayList<>();
        try (Consumer consumer = new Consumer(NODE.config(Map.of("auto.offset.reset", "earliest")))) {
            consumer.assign(List.of(new TopicPartition(topic, 0)));
            while (read.size() < 3) {
                for (ConsumerRecord record : consumer.poll(Duration.ofSeconds(1))) {
                    var headers = record.headers();
                    read.add(new Shape(
                            record.value().length,
                            headers.size(),
                            headers.isEmpty() ? 0 : headers.get(0).key().length()));
                }
            }
        }
        return read;
    }

    private static List<Shape> kafkaFetch(String topic) throws IOException {
        List<Shape> read = new ArrayList<>();
        try (KafkaSocket socket = NODE.connect(1)) {
            while (read.size() < 3) {
                var partition = socket.call(
                                KafkaRequests.fetch(topic, Uuid.ZERO_UUID, read.size()), 12, FetchResponseData.class)
                        .responses()
                        .get(0)
                        .partitions()
                        .get(0);
                assertThat(partition.errorCode()).isZero();
                for (var record : ((MemoryRecords) partition.records()).records()) {
                    var headers = record.headers();
                    read.add(new Shape(
                            record.valueSize(),
                            headers.length,
                            headers.length == 0 ? 0 : headers[0].key().length()));
                }
            }
        }
        return read;
    }

    private static HttpRequest.Builder to(String topic, String query) {
        return HttpRequest.newBuilder(
                URI.create("http://" + NODE.layout().http(1) + "/v1/topics/" + topic + "/records" + query));
    }

    private static byte[] call(HttpRequest.Builder request) throws Exception {
        HttpResponse<byte[]> response = HTTP.send(request.build(), BodyHandlers.ofByteArray());
        assertThat(response.statusCode())
                .withFailMessage(() -> new String(response.body(), UTF_8))
                .isEqualTo(200);
        return response.body();
    }
}
