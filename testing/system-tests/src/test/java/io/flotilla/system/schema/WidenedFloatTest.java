package io.flotilla.system.schema;

import static io.flotilla.system.schema.JsonClient.json;
import static io.flotilla.system.schema.JsonClient.record;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.client.NewTopic;
import io.flotilla.model.id.InternalTopics;
import io.flotilla.proto.v1.ConsumedRecord;
import io.flotilla.proto.v1.SchemaType;
import io.flotilla.system.support.Command;
import io.flotilla.system.support.InProcessCluster;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The console producer and the gateway round a number only if the latest version of the subject asks for it. */
@Tag("system")
class WidenedFloatTest {
    private static final String THIRD = "{\"v\":0.3333333333333333}";
    private static final String ROUNDED = "{\"v\":0.33333334}";

    @RegisterExtension
    static final InProcessCluster CLUSTER = InProcessCluster.ofNodes(3, Map.of("schemas.replication.factor", "1"));

    private final String topic = UUID.randomUUID().toString();
    private int registry;
    private int broker;
    private JsonClient client;

    @BeforeEach
    void createATopicApartFromTheRegistry() {
        try (var first = new JsonClient(CLUSTER.address(1))) {
            first.register("first", JsonClient.AVRO);
        }
        registry = CLUSTER.leader(InternalTopics.SCHEMAS, 0);
        broker = registry % 3 + 1;
        CLUSTER.createTopic(new NewTopic(topic, 0, 0, Map.of(), Map.of(0, List.of(broker))));
        client = new JsonClient(CLUSTER.address(broker));
    }

    @AfterEach
    void closeClient() {
        client.close();
    }

    @Test
    void theFirstValueAfterTheWideningIsExact() {
        register("float", "");

        Command run = produce(List.of(() -> THIRD, () -> {
            register("double", "");
            return THIRD;
        }));

        assertThat(run.code()).as(run.output()).isZero();
        assertThat(stored()).containsExactly(ROUNDED, THIRD);
    }

    @Test
    void theGatewayUsesTheDoubleAtOnce() {
        for (String type : List.of("float", "double")) {
            register(type, "");
            client.publish(topic, record(THIRD));
        }

        assertThat(stored()).containsExactly(ROUNDED, THIRD);
    }

    @ParameterizedTest
    @ValueSource(strings = {"{'inner':{'v':%s}}", "{'any':{'@type':'type.googleapis.com/Inner','v':%s}}"})
    void aProtobufFloatIsWidenedToo(String value) {
        String proto = """
                syntax = "proto3";
                import "google/protobuf/any.proto";
                message Value { Inner inner = 1; google.protobuf.Any any = 2; }
                message Inner { %s v = %d; }
                """;
        String third = json(value.formatted(1.0 / 3));
        client.register(topic + "-value", SchemaType.SCHEMA_TYPE_PROTOBUF, proto.formatted("float", 1));

        Command run = produce(List.of(() -> third, () -> {
            client.register(topic + "-value", SchemaType.SCHEMA_TYPE_PROTOBUF, proto.formatted("double", 2));
            return third;
        }));

        assertThat(run.code()).as(run.output()).isZero();
        assertThat(stored()).containsExactly(json(value.formatted("0.33333334")), third);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 3})
    void aLineThatTheWiderVersionRefusesIsNotRounded(int exactLines) {
        register("float", ",{'name':'old','type':'double','default':0}");
        List<String> exact = List.of(THIRD, json("{'v':0.5,'old':1.0}"), THIRD).subList(0, exactLines);

        Command run = produce(List.of(() -> {
            register("double", "");
            return (String.join("\n", exact) + json("\n{'v':0.3333333333333333,'old':1}")).strip();
        }));

        assertThat(stored()).isEqualTo(exact);
        assertThat(run.code()).isEqualTo(1);
        assertThat(run.output()).contains("line " + (exact.size() + 1), "old", "would round", "--schema-id");
    }

    @Test
    void aLineKeepsItsFloatIfTheLatestVersionHasNoDouble() {
        register("float", ",{'name':'old','type':'int','default':0}");

        produce(List.of(() -> {
            register("float", "");
            return json("{'v':0.3333333333333333,'old':1}");
        }));

        assertThat(stored()).containsExactly(json("{'v':0.33333334,'old':1}"));
    }

    @Test
    void withoutTheRegistryOnlyAValueThatWouldBeRoundedFails(@TempDir Path folder) throws IOException {
        Path config = Files.writeString(folder.resolve("client.properties"), "default.api.timeout.ms=5000");
        register("float", ",{'name':'wide','type':'double','default':0}");
        String exact = json("{'v':0.1,'wide':0.3333333333333333}");
        client.publish(topic, record(exact));
        Command run;
        try {
            run = produce(
                    List.of(() -> {
                        register("double", "");
                        CLUSTER.stop(registry);
                        return exact + "\n" + THIRD;
                    }),
                    "--command-config=" + config);
            var streams = client.stubs.streams().withDeadlineAfter(1, TimeUnit.SECONDS);
            assertThatThrownBy(() -> streams.publish(
                            JsonClient.request(topic, record(THIRD)).build()))
                    .isInstanceOf(StatusRuntimeException.class);
        } finally {
            CLUSTER.start(List.of(registry));
        }

        assertThat(stored()).containsExactly(exact, exact);
        assertThat(run.code()).isEqualTo(1);
        assertThat(run.output()).contains("1 records were acknowledged", "line 2: a float would round", topic);
    }

    private void register(String type, String otherFields) {
        String avro = "{'type':'record','name':'Value','fields':[{'name':'v','type':'%s'}%s]}";
        client.register(topic + "-value", json(avro.formatted(type, otherFields)));
    }

    private List<String> stored() {
        return client.read(topic, true).stream()
                .map(ConsumedRecord::getValueJson)
                .toList();
    }

    /** Each supplier runs once the producer has stored the earlier lines, and gives the lines of its next read. */
    private Command produce(List<Supplier<String>> reads, String... options) {
        Iterator<Supplier<String>> remaining = reads.iterator();
        InputStream input = new InputStream() {
            @Override
            public int read() {
                throw new UnsupportedOperationException();
            }

            @Override
            public int read(byte[] target, int offset, int length) {
                if (!remaining.hasNext()) {
                    return -1;
                }
                byte[] lines = (remaining.next().get() + "\n").getBytes(UTF_8);
                System.arraycopy(lines, 0, target, offset, lines.length);
                return lines.length;
            }
        };
        String command = "console-producer --encode --sync --topic %s --bootstrap-server %s %s"
                .formatted(topic, CLUSTER.address(broker), String.join(" ", options));
        return Command.runWithInput(input, command.strip().split(" ", -1));
    }
}
