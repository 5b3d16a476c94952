package io.flotilla.system.schema;

import static io.flotilla.schema.api.SchemaLimits.DEPTH_MAX;
import static io.flotilla.schema.api.SchemaLimits.JSON_BYTES_MAX;
import static io.flotilla.schema.api.SchemaLimits.REFERENCES_MAX;
import static io.flotilla.schema.api.SchemaLimits.REFERENCE_DEPTH_MAX;
import static io.flotilla.schema.api.SchemaLimits.TEXT_BYTES_MAX;
import static io.flotilla.schema.api.SchemaLimits.TOTAL_BYTES_MAX;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.flotilla.client.Producer;
import io.flotilla.client.ProducerRecord;
import io.flotilla.model.id.Endpoint;
import io.flotilla.proto.v1.ConsumedRecord;
import io.flotilla.proto.v1.DeleteSchemasRequest;
import io.flotilla.proto.v1.GetSchemaRequest;
import io.flotilla.proto.v1.PublishRecord;
import io.flotilla.proto.v1.PublishRequest;
import io.flotilla.proto.v1.ReadRequest;
import io.flotilla.proto.v1.RegisterSchemaRequest;
import io.flotilla.proto.v1.Schema;
import io.flotilla.proto.v1.SchemaServiceGrpc;
import io.flotilla.system.support.StubClient;
import io.flotilla.system.support.TestCluster;
import io.flotilla.testkit.internal.Await;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Input far above and just below the schema registry's limits, on a heap of 256 MiB, beside a producer. */
@Tag("process")
@Tag("slow")
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class SchemaLimitsTest {
    @RegisterExtension
    static final TestCluster CLUSTER = TestCluster.ofNodes(1, Map.of("http.api.enable", "true"));

    static {
        CLUSTER.node(1).withJvmOptions(List.of("-Xmx256m"));
    }

    private static final Duration QUICKLY = Duration.ofSeconds(10);
    private static final Duration TIMEOUT = Duration.ofMinutes(2);
    private static final int REGISTRY_BYTES = 32 << 20;
    private static final int CLIENTS = 48;
    private static final int WIDE_SCHEMAS = 24;
    private static final int BYSTANDER_PAUSE_MS = 10;
    private static final String OK = "OK";
    private static final String TOO_LARGE = "413|INVALID_ARGUMENT: the request has \\d+ bytes, the limit is .*";
    private static final String OK_OR_BUSY = "(?s)OK|(429|503|RESOURCE_EXHAUSTED).*retry.*";

    /** Large schemas are parsed one at a time. */
    private static final String OK_OR_LATE = OK_OR_BUSY + "|.*timed out.*";

    private static final ExecutorService THREADS = Executors.newCachedThreadPool();
    private static final List<Integer> WIDE_IDS = new ArrayList<>();
    private static final ScheduledExecutorService SENDER = Executors.newSingleThreadScheduledExecutor();
    private static final AtomicInteger ACKED = new AtomicInteger();
    private static Producer producer;

    /** Ends at the first send that fails. */
    private static Future<?> bystander;

    private static StubClient stub;

    /** Each call returns {@link #OK}, or the status and text of the error. */
    private enum Protocol {
        REST,
        GRPC;

        String register(String subject, Schema schema) {
            if (this == GRPC) {
                return grpc(() -> idOf(subject, schema));
            }
            String references = schema.getReferencesList().stream()
                    .map(each -> "{\"name\":\"%s\",\"subject\":\"%s\",\"version\":1}"
                            .formatted(each.getName(), each.getSubject()))
                    .collect(Collectors.joining(","));
            return http(
                    "POST /subjects/" + subject + "/versions",
                    "{\"schemaType\":\"%s\",\"references\":[%s],\"schema\":\"%s\"}"
                            .formatted(
                                    schema.getType().name().replace("SCHEMA_TYPE_", ""),
                                    references,
                                    schema.getText().replace("\"", "\\\"")));
        }

        String get(int id) {
            return this == REST
                    ? http("GET /schemas/ids/" + id, "")
                    : grpc(() -> schemas()
                            .getSchema(GetSchemaRequest.newBuilder().setId(id).build()));
        }

        String publish(String topic, int id, String json) {
            return this == REST
                    ? http(
                            "POST /v1/topics/" + topic + "/records",
                            "{\"records\":[{\"schema_id\":" + id + ",\"value_json\":" + json + "}]}")
                    : grpc(() -> send(
                            topic, PublishRecord.newBuilder().setSchemaId(id).setValueJson(json)));
        }

        String decode(String topic) {
            return this == REST
                    ? http("GET /v1/topics/" + topic + "/records?offset=0&decode=true", "")
                    : grpc(() -> read(topic));
        }
    }

    @BeforeAll
    static void startBystander() {
        stub = new StubClient(CLUSTER.client(1));
        CLUSTER.createTopic("bystander", 1, 1);
        idOf("bystander-value", LargeSchemas.AVRO.recursive());
        producer = new Producer(CLUSTER.config(Map.of("linger.ms", "2", "delivery.timeout.ms", "120000")));
        Runnable send = () -> {
            producer.send(ProducerRecord.of("bystander", null, "value")).join();
            ACKED.incrementAndGet();
        };
        bystander = SENDER.scheduleWithFixedDelay(send, 0, BYSTANDER_PAUSE_MS, TimeUnit.MILLISECONDS);
    }

    @AfterEach
    void bystanderGoesOn() throws Exception {
        assertThat(CLUSTER.node(1).isRunning()).isTrue();
        int wanted = ACKED.get() + 10;
        Await.until("the bystander goes on", TIMEOUT, () -> bystander.isDone() || ACKED.get() >= wanted);
        if (bystander.isDone()) {
            bystander.get(); // throws the error of the send
        }
        assertThat(Protocol.REST.register("bystander-value", LargeSchemas.AVRO.recursive()))
                .isEqualTo(OK);
        assertThat(CLUSTER.node(1).output()).doesNotContain("StackOverflowError", "OutOfMemoryError");
    }

    @AfterAll
    static void stopBystander() {
        THREADS.shutdownNow();
        SENDER.shutdownNow();
        stub.close();
        producer.close();
    }

    @ParameterizedTest
    @EnumSource
    void largeAndDeepSchemasAreRefused(LargeSchemas format) {
        for (Protocol protocol : Protocol.values()) {
            assertThat(register(protocol, format.wide("Large", 10 * TEXT_BYTES_MAX)))
                    .matches(TOO_LARGE + "|(?s).*limit is " + TEXT_BYTES_MAX + ".*");
            assertThat(register(protocol, format.wide("Large", 2 * TEXT_BYTES_MAX)))
                    .contains("" + TEXT_BYTES_MAX);
            assertThat(register(protocol, format.nested(10 * DEPTH_MAX))).contains(" " + DEPTH_MAX);
            assertThat(register(protocol, format.nested(400 * DEPTH_MAX))).contains(" " + DEPTH_MAX);
            assertThat(quickly(() -> protocol.register("s".repeat(10_240), format.recursive())))
                    .containsPattern("1,?024");
        }
    }

    @ParameterizedTest
    @EnumSource
    void manyAndDeepReferencesAreRefused(LargeSchemas format) {
        List<String> leaves = names("Leaf", 10 * REFERENCES_MAX);
        leaves.subList(0, REFERENCES_MAX + 1)
                .forEach(name -> idOf(format.subject(name), format.referencing(name, List.of())));
        idOf(format.subject("Left"), format.referencing("Left", leaves.subList(0, 50)));
        idOf(format.subject("Right"), format.referencing("Right", leaves.subList(50, REFERENCES_MAX + 1)));
        String last = leaves.get(0);
        for (String name : names("Link", REFERENCE_DEPTH_MAX)) {
            idOf(format.subject(name), format.referencing(name, List.of(last)));
            last = name;
        }

        for (Protocol protocol : Protocol.values()) {
            assertThat(register(protocol, format.referencing("Many", leaves))).contains(" " + REFERENCES_MAX);
            assertThat(register(protocol, format.referencing("Indirect", List.of("Left", "Right"))))
                    .contains(" " + REFERENCES_MAX);
            assertThat(register(protocol, format.referencing("Deep", List.of(last))))
                    .contains(" " + REFERENCE_DEPTH_MAX);
        }
    }

    @ParameterizedTest
    @EnumSource
    void referencesThatAreLargeTogetherAreRefused(LargeSchemas format) {
        List<String> parts = names("Part", 10 * TOTAL_BYTES_MAX / TEXT_BYTES_MAX);
        parts.forEach(name -> idOf(format.subject(name), format.padded(name, TEXT_BYTES_MAX)));
        try {
            for (Protocol protocol : Protocol.values()) {
                assertThat(register(protocol, format.referencing("Whole", parts)))
                        .contains("" + TOTAL_BYTES_MAX);
            }
        } finally {
            parts.forEach(name -> purge(format.subject(name)));
        }
    }

    @ParameterizedTest
    @EnumSource
    void largeAndDeepJsonIsRefused(LargeSchemas format) {
        String topic = format.subject("json");
        CLUSTER.createTopic(topic, 1, 1);
        int id = idOf(topic + "-value", format.recursive());

        for (Protocol protocol : Protocol.values()) {
            String huge = wideJson(10 * JSON_BYTES_MAX);
            assertThat(quickly(() -> protocol.publish(topic, id, huge))).matches(TOO_LARGE);
            assertThat(quickly(() -> protocol.publish(topic, id, wideJson(JSON_BYTES_MAX + 1_000))))
                    .contains("" + JSON_BYTES_MAX);
            for (int depth : List.of(10 * DEPTH_MAX, 1_000 * DEPTH_MAX)) {
                assertThat(quickly(() -> protocol.publish(topic, id, deepJson(depth))))
                        .contains(" " + DEPTH_MAX);
            }
        }
        assertThat(read(topic)).isEmpty();
    }

    @ParameterizedTest
    @EnumSource
    void deepRecordsKeepTheirBytes(LargeSchemas format) {
        String topic = format.subject("deep");
        CLUSTER.createTopic(topic, 1, 1);
        int id = idOf(topic + "-value", format.recursive());
        ByteString prefix = prefix(id);
        List<ByteString> values = List.of(
                prefix.concat(deepRecord(format, 10 * DEPTH_MAX)), prefix.concat(deepRecord(format, 500 * DEPTH_MAX)));
        values.forEach(value -> send(topic, PublishRecord.newBuilder().setValue(value)));
        send(topic, PublishRecord.newBuilder().setValueJson(deepJson(2)));

        List<ConsumedRecord> records = quickly(() -> read(topic));

        assertThat(records.subList(0, 2))
                .allSatisfy(record -> assertThat(record.getDecodeError()).contains(" " + DEPTH_MAX))
                .extracting(ConsumedRecord::getValue)
                .isEqualTo(values);
        assertThat(records.get(2).getValueJson()).startsWith("{\"next\":[{\"next\":[");
        assertThat(quickly(() -> Protocol.REST.decode(topic))).isEqualTo(OK);
    }

    /** Runs last, because it leaves the registry full. */
    @Test
    @Order(Integer.MAX_VALUE)
    void aFullRegistryServesManyRequestsJustBelowTheLimits() throws Exception {

        List<Integer> recursive = new ArrayList<>();
        for (LargeSchemas format : LargeSchemas.values()) {
            CLUSTER.createTopic(format.subject("full"), 1, 1);
            recursive.add(idOf(format.subject("full-value"), format.recursive()));
        }
        List<Integer> wide = wideIds();
        List<String> filled = new ArrayList<>();
        for (String name : names("Fill", 10 * REGISTRY_BYTES / TEXT_BYTES_MAX)) {
            Protocol protocol = protocol(filled.size());
            filled.add(quickly(() -> protocol.register(name, LargeSchemas.AVRO.padded(name, TEXT_BYTES_MAX))));
        }
        assertThat(filled.get(0)).isEqualTo(OK);
        assertThat(filled.subList(REGISTRY_BYTES / TEXT_BYTES_MAX, filled.size()))
                .allSatisfy(result -> assertThat(result).contains("schemas.max.bytes"));

        concurrently(
                8 * CLIENTS,
                OK_OR_BUSY,
                i -> (i < CLIENTS ? Protocol.REST : Protocol.GRPC).get(wide.get(i % WIDE_SCHEMAS)));
        concurrently(
                CLIENTS,
                OK_OR_LATE + "|.*schemas.max.bytes.*",
                i -> protocol(i).register("more" + i, format(i).wide("More" + i, TEXT_BYTES_MAX)));
        String json = wideJson(JSON_BYTES_MAX - 1_000);
        concurrently(
                CLIENTS,
                OK_OR_BUSY + "|413|.*(max.message.bytes|bytes of memory when parsed).*",
                i -> protocol(i).publish(format(i).subject("full"), recursive.get(i % 3), json));
        for (int i = 0; i < 3; i++) { // the largest whose decoded form fits too
            send(format(i).subject("full"), PublishRecord.newBuilder().setValueJson(wideJson(900_000)));
        }
        concurrently(CLIENTS, OK_OR_BUSY, i -> protocol(i).decode(format(i).subject("full")));
    }

    /** When parsed, the schemas are larger than the heap together. */
    @Test
    @Order(Integer.MAX_VALUE - 1)
    void smallRequestsUseManyLargeSchemas() throws Exception {
        List<Integer> ids = wideIds();
        concurrently(
                WIDE_SCHEMAS,
                OK_OR_LATE + "|.*" + TOTAL_BYTES_MAX + ".*",
                i -> protocol(i)
                        .register(
                                "user" + i,
                                LargeSchemas.JSON.referencing(
                                        "User",
                                        IntStream.range(i, i + 3)
                                                .mapToObj(next -> "Wide" + next % WIDE_SCHEMAS)
                                                .toList())));

        assertThat(Protocol.GRPC.register("user", LargeSchemas.JSON.referencing("User", List.of("Wide0"))))
                .isEqualTo(OK);
        CLUSTER.createTopic("mixed", 1, 1);
        var all = PublishRequest.newBuilder().setTopic("mixed");
        ids.forEach(id -> all.addRecordsBuilder().setSchemaId(id).setValueJson("{}"));
        assertThat(grpc(() -> stub.streams().withDeadlineAfter(TIMEOUT).publish(all.build())))
                .contains("split it");

        concurrently(
                WIDE_SCHEMAS,
                OK_OR_LATE + "|INVALID_ARGUMENT.*does not match.*",
                i -> grpc(() -> send(
                        "mixed",
                        PublishRecord.newBuilder()
                                .setKeySchemaId(ids.get(i))
                                .setKeyJson("{}")
                                .setSchemaId(ids.get((i + 1) % WIDE_SCHEMAS))
                                .setValueJson("{}"))));
        ids.forEach(id ->
                send("mixed", PublishRecord.newBuilder().setValue(prefix(id).concat(ByteString.copyFromUtf8("{}")))));
        concurrently(2, OK_OR_LATE, i -> protocol(i).decode("mixed"));
    }

    /** JSON schemas, which are the quickest to parse. */
    private static List<Integer> wideIds() {
        if (WIDE_IDS.isEmpty()) {
            for (String name : names("Wide", WIDE_SCHEMAS)) {
                WIDE_IDS.add(idOf(LargeSchemas.JSON.subject(name), LargeSchemas.JSON.wide(name, TEXT_BYTES_MAX)));
            }
        }
        return WIDE_IDS;
    }

    private static Protocol protocol(int number) {
        return Protocol.values()[number % 2];
    }

    private static LargeSchemas format(int number) {
        return LargeSchemas.values()[number % 3];
    }

    /** The bystander must make progress meanwhile, and the node must do more than refuse the calls as overloaded. */
    private static void concurrently(int calls, String expected, IntFunction<String> call) throws Exception {
        int acked = ACKED.get();
        List<String> results = new ArrayList<>();
        for (Future<String> result : THREADS.invokeAll(IntStream.range(0, calls)
                .<Callable<String>>mapToObj(i -> () -> call.apply(i))
                .toList())) {
            results.add(result.get());
        }
        assertThat(CLUSTER.node(1).isRunning()).isTrue();
        assertThat(results).filteredOn(result -> !result.matches(expected)).isEmpty();
        assertThat(results).anyMatch(result -> result.equals(OK) || !result.matches(OK_OR_BUSY));
        assertThat(ACKED.get()).isGreaterThan(acked);
    }

    private static String register(Protocol protocol, Schema schema) {
        return quickly(() -> protocol.register("refused", schema));
    }

    private static <T> T quickly(Supplier<T> call) {
        long startNanos = System.nanoTime();
        T result = call.get();
        assertThat(Duration.ofNanos(System.nanoTime() - startNanos)).isLessThan(QUICKLY);
        return result;
    }

    private static List<String> names(String prefix, int count) {
        return IntStream.range(0, count).mapToObj(i -> prefix + i).toList();
    }

    /** At the largest size, it has nearly the largest number of values too. */
    private static String wideJson(int bytes) {
        String element = "{\"text\":\"" + "x".repeat(31) + "\"},";
        return "{\"next\":[" + element.repeat(bytes / element.length()) + "{}]}";
    }

    private static String deepJson(int depth) {
        return "{\"next\":[".repeat(depth) + "]}".repeat(depth);
    }

    private static ByteString prefix(int id) {
        return ByteString.copyFrom(ByteBuffer.allocate(5).putInt(1, id));
    }

    /** What follows the id in a record of {@link LargeSchemas#recursive}. */
    private static ByteString deepRecord(LargeSchemas format, int depth) {
        return switch (format) {
            case AVRO -> ByteString.copyFromUtf8("\2".repeat(depth) + "\0".repeat(2 * (depth + 1)));
            case JSON -> ByteString.copyFromUtf8(deepJson(depth));
            case PROTOBUF -> {
                ByteString message = ByteString.EMPTY;
                for (int i = 0; i < depth; i++) {
                    var header = ByteBuffer.allocate(6).put((byte) '\n'); // field 1, with a length
                    int length = message.size();
                    for (; length > 0x7f; length >>= 7) {
                        header.put((byte) (length | 0x80));
                    }
                    message = ByteString.copyFrom(header.put((byte) length).flip())
                            .concat(message);
                }
                yield ByteString.copyFromUtf8("\0").concat(message);
            }
        };
    }

    private static SchemaServiceGrpc.SchemaServiceBlockingStub schemas() {
        return SchemaServiceGrpc.newBlockingStub(stub.channel()).withDeadlineAfter(TIMEOUT);
    }

    private static int idOf(String subject, Schema schema) {
        var request = RegisterSchemaRequest.newBuilder().setSubject(subject).setSchema(schema);
        return schemas().registerSchema(request.build()).getVersion().getId();
    }

    private static void purge(String subject) {
        var request = DeleteSchemasRequest.newBuilder().setSubject(subject);
        var unused = schemas().deleteSchemas(request.build());
        unused = schemas().deleteSchemas(request.setPermanent(true).build());
    }

    private static void send(String topic, PublishRecord.Builder record) {
        var request = PublishRequest.newBuilder().setTopic(topic).addRecords(record);
        assertThat(stub.streams()
                        .withDeadlineAfter(TIMEOUT)
                        .publish(request.build())
                        .toString())
                .doesNotContain("error");
    }

    private static List<ConsumedRecord> read(String topic) {
        var request =
                ReadRequest.newBuilder().setTopic(topic).setStopAtEnd(true).setDecode(true);
        List<ConsumedRecord> records = new ArrayList<>();
        stub.streams()
                .withDeadlineAfter(TIMEOUT)
                .read(request.build())
                .forEachRemaining(response -> records.addAll(response.getRecordsList()));
        return records;
    }

    private static String grpc(Runnable call) {
        try {
            call.run();
            return OK;
        } catch (StatusRuntimeException e) {
            return e.getMessage();
        }
    }

    /** Reads the response while it sends, as curl does: the node refuses a large body without reading it. */
    private static String http(String request, String body) {
        byte[] bytes = body.getBytes(UTF_8);
        String head = request + " HTTP/1.1\r\nHost: " + CLUSTER.http(1) + "\r\nConnection: close\r\n"
                + "Content-Type: application/json\r\nContent-Length: " + bytes.length + "\r\n\r\n";
        Endpoint node = Endpoint.parse(CLUSTER.http(1));
        try (var socket = new Socket(node.host(), node.port())) {
            socket.setSoTimeout((int) TIMEOUT.toMillis());
            socket.getOutputStream().write(head.getBytes(UTF_8));
            var unused = THREADS.submit(() -> {
                socket.getOutputStream().write(bytes);
                return null;
            });
            String status = new String(socket.getInputStream().readNBytes("HTTP/1.1 200".length()), UTF_8);
            if (status.endsWith("413")) {
                return "413";
            }
            String rest = new String(socket.getInputStream().readAllBytes(), UTF_8);
            return status.endsWith("200")
                    ? OK
                    : status.replace("HTTP/1.1 ", "") + " "
                            + rest.substring(rest.indexOf("\r\n\r\n")).strip();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
