package io.flotilla.system.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.flotilla.client.ConfigChange;
import io.flotilla.client.ConfigResource;
import io.flotilla.client.OffsetAndMetadata;
import io.flotilla.client.OperationResult;
import io.flotilla.model.record.BatchLayout;
import io.flotilla.model.record.Codec;
import io.flotilla.proto.v1.AcknowledgeRequest;
import io.flotilla.proto.v1.ConsumeRequest;
import io.flotilla.proto.v1.ConsumedRecord;
import io.flotilla.proto.v1.FetchRequest;
import io.flotilla.proto.v1.FetchResponse;
import io.flotilla.proto.v1.Header;
import io.flotilla.proto.v1.ListOffsetsQuery;
import io.flotilla.proto.v1.ListOffsetsRequest;
import io.flotilla.proto.v1.OffsetSpec;
import io.flotilla.proto.v1.ReadRequest;
import io.flotilla.proto.v1.ReceiveRequest;
import io.flotilla.proto.v1.Record;
import io.flotilla.proto.v1.RecordBatch;
import io.flotilla.proto.v1.StreamServiceGrpc;
import io.flotilla.proto.v1.Subscribe;
import io.flotilla.proto.v1.TopicRef;
import io.flotilla.system.compatibility.MixedWriter.Written;
import io.flotilla.system.support.Release;
import io.flotilla.system.support.Scrape;
import io.flotilla.system.support.StubClient;
import io.flotilla.testkit.internal.Await;
import io.flotilla.testkit.internal.LocalCluster;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;

/**
 * Reads partition 0 of a topic through every protocol, and through the Java clients of the releases. The cluster needs
 * the HTTP API. Owned by one test.
 */
final class EveryReader {
    private static final ObjectMapper JSON = new ObjectMapper();

    private final LocalCluster<?> cluster;
    private final Map<String, Reader> readers = new LinkedHashMap<>();

    /** Reads from the first record at or after a timestamp, at least up to an offset. */
    private interface Reader {
        List<?> read(String topic, long fromMs, long lastOffset) throws Exception;
    }

    /** Compiles those of the releases that are not cached. */
    EveryReader(LocalCluster<?> cluster, List<String> releaseCommits) throws Exception {
        this.cluster = cluster;
        String servers = cluster.layout().bootstrapServers();
        readers.put("the Java client", (topic, fromMs, last) -> JavaClientReader.read(servers, topic, fromMs, last));
        readers.put("Kafka's consumer", this::kafka);
        if (KcatReader.isExpected()) {
            readers.put("kcat", (topic, fromMs, last) -> KcatReader.read(servers, topic, fromMs));
        }
        readers.put("a Fetch stub", this::fetch);
        readers.put("a Read stub", this::read);
        readers.put("a Consume stub", this::consume);
        readers.put("the HTTP API", this::http);
        for (String commit : releaseCommits) {
            ClassLoader loader = Release.of(commit).clientLoader();
            var read = loader.loadClass(JavaClientReader.class.getName())
                    .getMethod("read", String.class, String.class, long.class, long.class);
            readers.put("the Java client of " + commit, (topic, fromMs, last) ->
                    (List<?>) read.invoke(null, servers, topic, fromMs, last));
        }
    }

    /** Waits until the leader serves reads; a stub does not retry. */
    void awaitLeader(String topic) {
        Await.untilNoneMissing(Duration.ofMinutes(2), () -> {
            try (StubClient stub = atLeader(topic)) {
                return stub.fetch(request(topic, 0).setMaxBytes(1)).getError().getMessage();
            }
        });
    }

    /** Asserts that every reader gets exactly these records. Later records in the log are ignored. */
    void assertAllRead(String topic, List<Written> expected) throws Exception {
        assertAllReadFrom(topic, 0, expected);
    }

    /** Asserts that every reader gets the records of {@code log}, from the first at or after the timestamp. */
    void assertAllReadFrom(String topic, long fromMs, List<Written> log) throws Exception {
        List<String> expected = log.stream()
                .dropWhile(record -> record.timestampMs() < fromMs)
                .map(Written::text)
                .toList();
        assertThat(expected).isNotEmpty();
        long lastOffset = log.get(log.size() - 1).offset();
        for (var reader : readers.entrySet()) {
            assertThat(reader.getValue().read(topic, fromMs, lastOffset).stream()
                            .map(String.class::cast)
                            .filter(record -> RecordText.offset(record) <= lastOffset))
                    .as("%s from timestamp %d through %s", topic, fromMs, reader.getKey())
                    .containsExactlyElementsOf(expected);
        }
    }

    /** Asserts that Receive and Kafka's share consumer deliver exactly these records, which must be the whole log. */
    void assertShareGroupsReceive(String topic, List<Written> log) {
        List<String> expected = log.stream().map(Written::text).toList();
        long lastOffset = log.get(log.size() - 1).offset();
        assertThat(receive(topic, lastOffset)).containsExactlyElementsOf(expected);
        assertThat(shareFetch(topic, lastOffset)).containsExactlyElementsOf(expected);
    }

    /** The encodings and codecs in the leader's log, named as by {@link #formats}. */
    Set<String> storedFormats(String topic) {
        return storedFormats(topic, batch -> true);
    }

    /** The formats of the batches from which compaction has removed some records, but not all. */
    Set<String> compactedFormats(String topic) {
        return storedFormats(
                topic, batch -> batch.getRecordCount() > 0 && batch.getRecordCount() <= batch.getLastOffsetDelta());
    }

    private Set<String> storedFormats(String topic, Predicate<RecordBatch> included) {
        Set<String> formats = new TreeSet<>();
        try (StubClient stub = atLeader(topic)) {
            long offset = 0;
            for (long end = 1; offset < end; ) {
                FetchResponse response = stub.fetch(request(topic, offset).setAcceptKafkaEncoding(true));
                assertThat(response.getError().getMessage()).isEmpty();
                for (RecordBatch batch : response.getBatchesList()) {
                    if (included.test(batch)) {
                        formats.add(((batch.getAttributes() & BatchLayout.KAFKA_ENCODING) == 0 ? "protobuf " : "kafka ")
                                + Codec.withId(batch.getAttributes() & BatchLayout.CODEC_MASK));
                    }
                    offset = batch.getBaseOffset() + batch.getLastOffsetDelta() + 1;
                }
                end = response.getHighWatermark();
            }
        }
        return formats;
    }

    /** Each of the encodings, "kafka" or "protobuf", with each codec. */
    static Set<String> formats(String... encodings) {
        Set<String> formats = new TreeSet<>();
        for (String encoding : encodings) {
            Arrays.stream(Codec.values()).forEach(codec -> formats.add(encoding + " " + codec));
        }
        return formats;
    }

    private List<String> kafka(String topic, long fromMs, long lastOffset) {
        var partition = new TopicPartition(topic, 0);
        Map<String, Object> config = Map.of(
                "bootstrap.servers",
                cluster.layout().bootstrapServers(),
                "isolation.level",
                "read_committed",
                "fetch.max.wait.ms",
                "20"); // close waits for the last fetch
        List<String> records = new ArrayList<>();
        try (var consumer = new KafkaConsumer<>(config, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
            consumer.assign(List.of(partition));
            consumer.seek(
                    partition,
                    consumer.offsetsForTimes(Map.of(partition, fromMs))
                            .get(partition)
                            .offset());
            while (!RecordText.reaches(records, lastOffset)) {
                consumer.poll(Duration.ofSeconds(1)).forEach(record -> records.add(text(record)));
            }
        }
        return records;
    }

    private List<String> shareFetch(String topic, long lastOffset) {
        String group = UUID.randomUUID().toString();
        var earliest = ConfigChange.set("share.auto.offset.reset", "earliest");
        cluster.admin()
                .alterConfigs(Map.of(ConfigResource.group(group), List.of(earliest)))
                .forEach(OperationResult::orThrow);
        Map<String, Object> config =
                Map.of("bootstrap.servers", cluster.layout().bootstrapServers(), "group.id", group);
        List<String> records = new ArrayList<>();
        try (var consumer =
                new KafkaShareConsumer<>(config, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
            consumer.subscribe(List.of(topic));
            while (!RecordText.reaches(records, lastOffset)) {
                consumer.poll(Duration.ofSeconds(1)).forEach(record -> records.add(text(record)));
            }
        }
        return records;
    }

    private List<String> receive(String topic, long lastOffset) {
        var request = ReceiveRequest.newBuilder()
                .setGroup(UUID.randomUUID().toString())
                .addTopics(topic)
                .setMaxRecords(1_000)
                .setWaitMs(1_000);
        List<String> records = new ArrayList<>();
        try (StubClient stub = atLeader(topic)) {
            while (!RecordText.reaches(records, lastOffset)) {
                var accept = AcknowledgeRequest.newBuilder().setGroup(request.getGroup());
                for (var received : stub.streams().receive(request.build()).getRecordsList()) {
                    records.add(text(received.getRecord()));
                    accept.addAcknowledgementsBuilder().setReceipt(received.getReceipt());
                }
                if (accept.getAcknowledgementsCount() > 0) {
                    stub.streams().acknowledge(accept.build());
                }
            }
        }
        return records;
    }

    /** Follows docs/develop/low-level-api.md. */
    private List<String> fetch(String topic, long fromMs, long lastOffset) throws IOException {
        List<String> records = new ArrayList<>();
        try (StubClient stub = atLeader(topic)) {
            for (long position = offsetAt(topic, fromMs); position <= lastOffset; ) {
                FetchResponse response = stub.fetch(request(topic, position));
                assertThat(response.getError().getMessage()).isEmpty();
                for (RecordBatch batch : response.getBatchesList()) {
                    for (Record record : StubClient.records(batch)) {
                        if (batch.getBaseOffset() + record.getOffsetDelta() >= position) {
                            records.add(text(batch, record));
                        }
                    }
                    position = batch.getBaseOffset() + batch.getLastOffsetDelta() + 1;
                }
            }
        }
        return records;
    }

    private List<String> read(String topic, long fromMs, long lastOffset) {
        var request = ReadRequest.newBuilder().setTopic(topic).setTimestampMs(fromMs);
        List<String> records = new ArrayList<>();
        try (StubClient stub = atLeader(topic)) {
            var responses = stub.streams().read(request.build());
            while (!RecordText.reaches(records, lastOffset)) {
                responses.next().getRecordsList().forEach(record -> records.add(text(record)));
            }
        }
        return records;
    }

    private List<String> consume(String topic, long fromMs, long lastOffset) throws Exception {
        String group = UUID.randomUUID().toString();
        var start =
                Map.of(new io.flotilla.client.TopicPartition(topic, 0), new OffsetAndMetadata(offsetAt(topic, fromMs)));
        try (var consumer = new io.flotilla.client.Consumer(cluster.config(Map.of("group.id", group)))) {
            consumer.commitSync(start);
        }
        List<String> records = new ArrayList<>();
        try (StubClient stub = new StubClient(cluster.layout().client(nonLeader(topic)))) {
            var call = StreamServiceGrpc.newBlockingV2Stub(stub.streams().getChannel())
                    .consume();
            call.write(ConsumeRequest.newBuilder()
                    .setSubscribe(Subscribe.newBuilder().setGroup(group).addTopics(topic))
                    .build());
            while (!RecordText.reaches(records, lastOffset)) {
                var response = call.read(1, TimeUnit.MINUTES);
                response.getRecordsList().forEach(record -> records.add(text(record)));
                if (response.getRecordsCount() > 0) {
                    call.write(ConsumeRequest.newBuilder()
                            .setAck(response.getDeliveryId())
                            .build());
                }
            }
        }
        return records;
    }

    private List<String> http(String topic, long fromMs, long lastOffset) throws IOException {
        String path = "/v1/topics/" + topic + "/records?encoding=base64&max_records=1000&";
        List<String> records = new ArrayList<>();
        for (String start = "timestamp_ms=" + fromMs; !RecordText.reaches(records, lastOffset); ) {
            Scrape.Response response = Scrape.get(cluster.layout().http(nonLeader(topic)), path + start);
            assertThat(response.status()).as(response.body()).isEqualTo(200);
            JsonNode page = JSON.readTree(response.body());
            for (JsonNode record : page.path("records")) {
                List<String> headers = new ArrayList<>();
                for (JsonNode header : record.path("headers")) {
                    headers.add(RecordText.header(
                            header.get("key").asText(), header.path("value").binaryValue()));
                }
                records.add(RecordText.of(
                        record.get("offset").asLong(),
                        record.get("timestamp_ms").asLong(),
                        record.path("key").binaryValue(),
                        record.path("value").binaryValue(),
                        headers));
            }
            start = "cursor=" + page.get("cursor").asText();
        }
        return records;
    }

    private long offsetAt(String topic, long timestampMs) {
        var query = ListOffsetsQuery.newBuilder()
                .setTopic(TopicRef.newBuilder().setName(topic))
                .setSpec(OffsetSpec.OFFSET_SPEC_TIMESTAMP)
                .setTimestampMs(timestampMs);
        try (StubClient stub = atLeader(topic)) {
            var result = stub.log()
                    .listOffsets(
                            ListOffsetsRequest.newBuilder().addQueries(query).build())
                    .getResults(0);
            assertThat(result.getError().getMessage()).isEmpty();
            return result.getOffset();
        }
    }

    private static FetchRequest.Builder request(String topic, long offset) {
        return FetchRequest.newBuilder()
                .setTopic(TopicRef.newBuilder().setName(topic))
                .setOffset(offset);
    }

    private StubClient atLeader(String topic) {
        return new StubClient(cluster.layout().client(cluster.leader(topic, 0)));
    }

    /** A broker other than the leader, if any, so that its gateway has to fetch from the leader's internal listener. */
    private int nonLeader(String topic) {
        return cluster.leader(topic, 0) == 1 && cluster.layout().ids().size() > 1 ? 2 : 1;
    }

    private static String text(RecordBatch batch, Record record) {
        return RecordText.of(
                batch.getBaseOffset() + record.getOffsetDelta(),
                (batch.getAttributes() & BatchLayout.APPEND_TIMESTAMPS) != 0
                        ? batch.getMaxTimestampMs()
                        : batch.getBaseTimestampMs() + record.getTimestampDeltaMs(),
                record.hasKey() ? record.getKey().toByteArray() : null,
                record.hasValue() ? record.getValue().toByteArray() : null,
                text(record.getHeadersList()));
    }

    private static String text(ConsumerRecord<byte[], byte[]> record) {
        List<String> headers = Arrays.stream(record.headers().toArray())
                .map(header -> RecordText.header(header.key(), header.value()))
                .toList();
        return RecordText.of(record.offset(), record.timestamp(), record.key(), record.value(), headers);
    }

    private static String text(ConsumedRecord record) {
        return RecordText.of(
                record.getOffset(),
                record.getTimestampMs(),
                record.hasKey() ? record.getKey().toByteArray() : null,
                record.hasValue() ? record.getValue().toByteArray() : null,
                text(record.getHeadersList()));
    }

    private static List<String> text(List<Header> headers) {
        return headers.stream()
                .map(header -> RecordText.header(
                        header.getKey(), header.hasValue() ? header.getValue().toByteArray() : null))
                .toList();
    }
}
