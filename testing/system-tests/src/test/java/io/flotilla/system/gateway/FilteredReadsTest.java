package io.flotilla.system.gateway;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.flotilla.client.Admin;
import io.flotilla.client.NewTopic;
import io.flotilla.client.Producer;
import io.flotilla.client.ProducerRecord;
import io.flotilla.client.TopicReader;
import io.flotilla.model.security.QuotaKey;
import io.flotilla.proto.v1.IsolationLevel;
import io.flotilla.proto.v1.ReadRequest;
import io.flotilla.proto.v1.ReadResponse;
import io.flotilla.proto.v1.StreamServiceGrpc;
import io.flotilla.system.support.HttpApiSpec;
import io.flotilla.system.support.InProcessCluster;
import io.flotilla.system.support.InProcessCommand;
import io.flotilla.system.support.Scrape;
import io.flotilla.testkit.internal.Await;
import io.grpc.Server;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Filtered reads through the Java client, the console consumer and HTTP. */
@Timeout(120)
class FilteredReadsTest {
    @RegisterExtension
    static final InProcessCluster CLUSTER =
            InProcessCluster.ofNodes(1, Map.of("http.api.enable", "true", "transaction.state.log.num.partitions", "1"));

    private static final int RECORDS = 150_000;
    private static final Duration POLL = Duration.ofMillis(100);
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    @BeforeAll
    static void fill() {
        create("numbers");
        try (Producer producer = new Producer(config())) {
            IntStream.range(0, RECORDS).forEach(number -> send(producer, "numbers", number));
        }
    }

    @Test
    void abortedRecordsAreNeitherSelectedNorCounted() {
        create("paid");
        try (Producer producer =
                new Producer(Map.of("bootstrap.servers", CLUSTER.address(1), "transactional.id", "t"))) {
            producer.initTransactions();
            producer.beginTransaction();
            List.of(1, 7).forEach(number -> send(producer, "paid", number));
            producer.flush();
            producer.abortTransaction();
            producer.beginTransaction();
            List.of(2, 8).forEach(number -> send(producer, "paid", number));
            producer.commitTransaction();
        }
        var request = request("paid", "$value > 5");
        try (var committed = new TopicReader(config(), request.setMaxRecords(1).build());
                var all = new TopicReader(
                        config(),
                        request.setMaxRecords(2)
                                .setIsolationLevel(IsolationLevel.ISOLATION_LEVEL_READ_UNCOMMITTED)
                                .build())) {
            assertThat(readToEnd(committed)).containsExactly("8");
            assertThat(committed.skippedRecords()).isOne();
            assertThat(readToEnd(all)).containsExactly("7", "8");
        }
    }

    @Test
    void aReaderResumesAfterItsBrokerRestarts() {
        create("resumed");
        try (Producer producer = new Producer(config());
                var reader = new TopicReader(
                        config(),
                        request("resumed", "$value > 5").setMaxRecords(2).build())) {
            List.of(7, 1).forEach(number -> send(producer, "resumed", number));
            List<String> values = new ArrayList<>();
            Await.until("one is skipped", TIMEOUT, () -> poll(reader, values).skippedRecords() == 1);

            CLUSTER.stop(1);
            CLUSTER.startInOrder(1);
            List.of(2, 8, 9).forEach(number -> send(producer, "resumed", number));

            values.addAll(readToEnd(reader));
            assertThat(values).containsExactly("7", "8");
            assertThat(reader.skippedRecords()).isEqualTo(2);
            assertThat(reader.nextOffsets()).isEqualTo(Map.of(0, 4L));
        }
    }

    @Test
    void aPageEndsAtTheScanLimitAndTheNextContinues() throws Exception {
        String query = "filter=%24value+%3D+" + (RECORDS - 1);
        JsonNode first = new ObjectMapper().readTree(page(query).body());
        JsonNode second = new ObjectMapper()
                .readTree(
                        page(query + "&cursor=" + first.get("cursor").asText()).body());

        assertThat(first.get("records")).isEmpty();
        assertThat(first.get("at_end").asBoolean()).isFalse();
        assertThat(second.get("records")).hasSize(1);
        assertThat(first.get("skipped").asInt() + second.get("skipped").asInt()).isEqualTo(RECORDS - 1);
    }

    @Test
    void skippedRecordsCountAgainstTheQuota() throws Exception {
        var quota = new QuotaKey("ANONYMOUS", "", QuotaKey.Type.CONSUMER_BYTE_RATE);
        try (Admin admin = new Admin(config())) {
            admin.security().alterQuotas(Map.of(quota, OptionalLong.of(1_000)));
            assertThat(admin.security().describeQuotas()).containsKey(quota);
            try (var reader = new TopicReader(
                    config(),
                    request("numbers", "$value = 2000").setMaxRecords(1).build())) {
                assertThat(readToEnd(reader)).containsExactly("2000");
                assertThat(page("max_records=1").statusCode()).isEqualTo(429);
            } finally {
                admin.security().alterQuotas(Map.of(quota, OptionalLong.empty()));
                assertThat(admin.security().describeQuotas()).isEmpty();
            }
        }
    }

    @Test
    void theConsoleConsumerCountsWhatItSkips() {
        InProcessCommand command = consume(CLUSTER.address(1), "--partition=0", "--offset=90", "--max-messages=2");
        assertThat(command.code()).isZero();
        assertThat(command.output()).contains("a total of 2 messages", "The filter skipped 109 messages");
    }

    @Test
    void theConsoleConsumerNamesWhatItCannotReadAndFails() {
        InProcessCommand command = InProcessCommand.run(
                "console-consumer",
                CLUSTER.address(1),
                "--topic=numbers",
                "--from-beginning",
                "--max-messages=1",
                "--filter=$value = 2 OR $value > '2027-01-01'");

        assertThat(command.code()).isOne();
        assertThat(command.output())
                .contains("cannot read offset 1 of partition 0: $value is not a time", "could not read 2 messages");
    }

    @Test
    void pagesListEachUnreadableRecordOnce() throws Exception {
        String query = "max_records=1&filter=" + URLEncoder.encode("$value = 5000 OR $value > '2027-01-01'", UTF_8);
        var spec = new HttpApiSpec(
                Scrape.get(CLUSTER.layout().http(1), "/v1/openapi.yaml").body());
        List<Long> offsets = new ArrayList<>();
        JsonNode page = null;
        while (page == null || page.get("records").isEmpty()) {
            String cursor = page == null ? "" : "&cursor=" + page.get("cursor").asText();
            page = new ObjectMapper().readTree(page(query + cursor).body());
            spec.checkResponse("GET", "/v1/topics/numbers/records", 200, page);
            page.path("unreadable")
                    .forEach(record -> offsets.add(record.get("offset").asLong()));
        }

        assertThat(offsets).isEqualTo(LongStream.range(0, 5_000).boxed().toList());
    }

    @Test
    void aBrokerThatIgnoresTheFilterFailsTheRead() throws IOException {
        Server old = NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
                .addService(new StreamServiceGrpc.StreamServiceImplBase() {
                    @Override
                    public void read(ReadRequest request, StreamObserver<ReadResponse> responses) {
                        responses.onNext(
                                ReadResponse.newBuilder().putNextOffsets(0, 0).build());
                    }
                })
                .build()
                .start();
        try {
            Map<String, String> config = Map.of("bootstrap.servers", "127.0.0.1:" + old.getPort());
            try (var reader =
                    new TopicReader(config, request("numbers", "a = 1").build())) {
                assertThatThrownBy(() -> reader.poll(TIMEOUT)).hasMessageContaining("the broker ignored the filter");
            }
        } finally {
            old.shutdownNow();
        }
    }

    @ParameterizedTest
    @CsvSource({
        "missing, --from-beginning, UNKNOWN_TOPIC_OR_PARTITION",
        "missing, --partition=0, UNKNOWN_TOPIC_OR_PARTITION",
        "numbers, --partition=1, has no partition 1",
        "numbers, --consumer-property=auto.offset.reset=none, needs a start"
    })
    void consoleConsumerFailsIfItCannotStart(String topic, String option, String error) {
        InProcessCommand command = InProcessCommand.run(
                "console-consumer",
                CLUSTER.address(1),
                "--topic=" + topic,
                option,
                "--filter=a = 1",
                "--timeout-ms=1000");

        assertThat(command.code()).isNotZero();
        assertThat(command.output()).contains(error);
    }

    @Test
    void consoleConsumerTimesOutAtTheEndOfATopic() {
        InProcessCommand command = consume(CLUSTER.address(1), "--timeout-ms=100");

        assertThat(command.code()).isZero();
        assertThat(command.output()).contains("a total of 0 messages");
    }

    @Test
    void aMalformedFilterIsNotRetried() {
        try (var reader = new TopicReader(config(), request("numbers", "a=").build())) {
            assertThatThrownBy(() -> reader.poll(TIMEOUT)).hasMessageContaining("invalid filter at position 3");
        }
    }

    private static InProcessCommand consume(String broker, String... options) {
        List<String> arguments = new ArrayList<>(List.of(options));
        arguments.addAll(List.of("--topic=numbers", "--filter=$value LIKE '%00'", "--formatter=NoOpMessageFormatter"));
        return InProcessCommand.run("console-consumer", broker, arguments.toArray(String[]::new));
    }

    private static HttpResponse<String> page(String query) throws Exception {
        URI uri = URI.create("http://" + CLUSTER.layout().http(1) + "/v1/topics/numbers/records?" + query);
        return HttpClient.newHttpClient()
                .send(HttpRequest.newBuilder(uri).build(), HttpResponse.BodyHandlers.ofString());
    }

    private static List<String> readToEnd(TopicReader reader) {
        List<String> values = new ArrayList<>();
        Await.until("the read ends", TIMEOUT, () -> poll(reader, values).isAtEnd());
        return values;
    }

    private static TopicReader poll(TopicReader reader, List<String> values) {
        reader.poll(POLL).forEach(record -> values.add(record.getValue().toStringUtf8()));
        return reader;
    }

    private static ReadRequest.Builder request(String topic, String filter) {
        return ReadRequest.newBuilder().setTopic(topic).setFilter(filter);
    }

    private static void create(String topic) {
        CLUSTER.createTopic(new NewTopic(topic, 1, 1));
    }

    private static void send(Producer producer, String topic, int number) {
        var unused = producer.send(
                new ProducerRecord(topic, null, Integer.toString(number).getBytes(UTF_8)));
    }

    private static Map<String, String> config() {
        return Map.of("bootstrap.servers", CLUSTER.address(1));
    }
}
