package io.flotilla.system.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.flotilla.client.Consumer;
import io.flotilla.client.NewTopic;
import io.flotilla.client.Producer;
import io.flotilla.client.TopicDescription.PartitionDescription;
import io.flotilla.model.record.RecordHeader;
import io.flotilla.system.support.Command;
import io.flotilla.system.support.NodeProcess;
import io.flotilla.system.support.Segments;
import io.flotilla.system.support.TestCluster;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.Future;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Kafka's Java client and kcat, with their default settings, against three nodes. */
@Tag("process")
@Tag("ci")
class KafkaClientsTest {
    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    private static final List<Row> ROWS = List.of(
            new Row(0, 5_000, "key", "value ".repeat(200), List.of("h=1", "=null", "h=", "键=2")),
            new Row(1, 4_000, null, null, List.of()),
            new Row(2, 9_000, "", "", List.of()));

    @RegisterExtension
    static final TestCluster CLUSTER = TestCluster.ofNodes(
            3,
            Map.of("log.scrub.bytes.per.second", "0", "log.retention.ms", "-1", "offsets.topic.num.partitions", "3"));

    /** A record in a form that is independent of the client. Each header is "key=value". */
    private record Row(long offset, long timestampMs, String key, String value, List<String> headers) {}

    @ParameterizedTest
    @ValueSource(strings = {"none", "gzip", "snappy", "lz4", "zstd"})
    void recordsOfEitherProtocolAreReadByBoth(String codec) throws Exception {
        CLUSTER.createTopic(codec, 2, 3);
        Map<String, String> settings = Map.of("compression.type", codec, "linger.ms", "60000");
        try (var kafka = producer(settings);
                var flotilla = new Producer(CLUSTER.config(settings))) {
            List<Future<?>> sent = new ArrayList<>();
            for (Row row : ROWS) {
                var record = new ProducerRecord<>(codec, 0, row.timestampMs(), row.key(), row.value());
                List<RecordHeader> headers = new ArrayList<>();
                for (String header : row.headers()) {
                    String[] pair = header.split("=", -1);
                    byte[] value = pair[1].equals("null") ? null : bytes(pair[1]);
                    record.headers().add(pair[0], value);
                    headers.add(new RecordHeader(pair[0], value == null ? null : ByteBuffer.wrap(value)));
                }
                sent.add(kafka.send(record));
                sent.add(flotilla.send(new io.flotilla.client.ProducerRecord(
                        codec, 1, row.timestampMs(), bytes(row.key()), bytes(row.value()), headers)));
            }
            kafka.flush();
            flotilla.flush();
            for (Future<?> each : sent) {
                each.get();
            }
        }

        for (int partition = 0; partition < 2; partition++) {
            assertThat(readWithKafka(new TopicPartition(codec, partition), ROWS.size()))
                    .isEqualTo(ROWS);
            assertThat(readWithFlotilla(codec, partition, ROWS.size())).isEqualTo(ROWS);
        }
    }

    @Test
    void producerAndConsumerSurviveALeaderKillWithoutLossOrDuplicates() throws Exception {
        CLUSTER.createTopic("failover", 1, 3);
        int leader = CLUSTER.leader("failover", 0);
        int count = 30_000;
        List<Future<RecordMetadata>> sent = new ArrayList<>();
        List<String> received = new ArrayList<>();
        try (var producer = producer(Map.of());
                var consumer = consumer(Map.of())) {
            consumer.assign(List.of(new TopicPartition("failover", 0)));
            for (int i = 0; i < count; i++) {
                sent.add(producer.send(new ProducerRecord<>("failover", Integer.toString(i))));
                while (i == count / 3 && received.isEmpty()) {
                    consumer.poll(TIMEOUT).forEach(record -> received.add(record.value()));
                }
                if (i == count / 2) {
                    CLUSTER.node(leader).kill();
                }
            }
            for (int i = 0; i < count; i++) {
                assertThat(sent.get(i).get().offset()).isEqualTo(i);
            }
            while (received.size() < count) {
                consumer.poll(TIMEOUT).forEach(record -> received.add(record.value()));
            }
        }
        CLUSTER.node(leader).start();
        CLUSTER.awaitFullIsr();

        assertThat(received)
                .isEqualTo(IntStream.range(0, count).mapToObj(Integer::toString).toList());
    }

    @Test
    void bothProtocolsShareCommittedOffsets() {
        CLUSTER.createTopic("shared", 2, 3);
        var first = new TopicPartition("shared", 0);
        var second = new TopicPartition("shared", 1);
        var nativeFirst = new io.flotilla.client.TopicPartition("shared", 0);
        try (var kafka = consumer(Map.of("group.id", "shared"));
                var flotilla = new Consumer(CLUSTER.config(Map.of("group.id", "shared")))) {
            kafka.commitSync(Map.of(first, new OffsetAndMetadata(7, "note")));

            var committed = flotilla.committed(Set.of(nativeFirst)).get(nativeFirst);
            assertThat(List.<Object>of(committed.offset(), committed.metadata()))
                    .containsExactly(7L, "note");
            flotilla.commitSync(
                    Map.of(nativeFirst, new io.flotilla.client.OffsetAndMetadata(9, OptionalInt.empty(), "")));
            assertThat(kafka.committed(Set.of(first, second)))
                    .containsEntry(first, new OffsetAndMetadata(9))
                    .containsEntry(second, null);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"RangeAssignor", "CooperativeStickyAssignor"})
    void classicMembersSplitATopicAndAStaticOneRestartsWithoutARebalance(String assignor) {
        CLUSTER.createTopic(assignor, 4, 3);
        Function<String, KafkaConsumer<String, String>> member = instance -> {
            var consumer = consumer(Map.of(
                    "group.id",
                    assignor,
                    "group.instance.id",
                    instance,
                    "heartbeat.interval.ms",
                    "100",
                    "partition.assignment.strategy",
                    "org.apache.kafka.clients.consumer." + assignor));
            consumer.subscribe(List.of(assignor));
            return consumer;
        };
        try (var staying = member.apply("staying")) {
            pollUntil(() -> staying.assignment().size() == 4, List.of(staying));
            Set<TopicPartition> moved;
            int generation;
            try (var joining = member.apply("joining")) {
                pollUntil(
                        () -> staying.assignment().size() == 2
                                && joining.assignment().size() == 2,
                        List.of(staying, joining));
                moved = joining.assignment();
                generation = joining.groupMetadata().generationId();
            }

            try (var restarted = member.apply("joining")) {
                pollUntil(() -> !restarted.assignment().isEmpty(), List.of(staying, restarted));

                assertThat(restarted.assignment()).isEqualTo(moved).doesNotContainAnyElementsOf(staying.assignment());
                assertThat(restarted.groupMetadata().generationId()).isEqualTo(generation);
            }
            assertThat(Command.run(
                                    "consumer-groups",
                                    "--bootstrap-server",
                                    CLUSTER.client(1),
                                    "--describe",
                                    "--members",
                                    "--group",
                                    assignor)
                            .output())
                    .contains(staying.groupMetadata().memberId());
        }
    }

    @Test
    void aKip848ConsumerSharesAGroupWithANativeOne() {
        CLUSTER.createTopic("mixed", 4, 3);
        try (var kafka = consumer(Map.of("group.id", "mixed", "group.protocol", "consumer"));
                var flotilla = new Consumer(CLUSTER.config(Map.of("group.id", "mixed")))) {
            kafka.subscribe(List.of("mixed"));
            flotilla.subscribe(List.of("mixed"));

            pollUntil(
                    () -> flotilla.poll(Duration.ZERO).isEmpty()
                            && flotilla.assignment().size() == 2
                            && kafka.assignment().size() == 2,
                    List.of(kafka));

            assertThat(kafka.assignment())
                    .noneMatch(owned -> flotilla.assignment()
                            .contains(new io.flotilla.client.TopicPartition("mixed", owned.partition())));
        }
    }

    @Test
    void kip848ConsumerWithAnUnknownAssignorGetsAClearError() {
        try (var kafka =
                consumer(Map.of("group.id", "bad", "group.protocol", "consumer", "group.remote.assignor", "x"))) {
            kafka.subscribe(List.of("any"));

            assertThatThrownBy(() -> pollUntil(() -> false, List.of(kafka))).hasStackTraceContaining("uniform, range");
        }
    }

    /** The test's timeout bounds the loop. */
    private static void pollUntil(BooleanSupplier condition, List<KafkaConsumer<String, String>> consumers) {
        while (!condition.getAsBoolean()) {
            consumers.forEach(consumer -> consumer.poll(Duration.ofMillis(20)));
        }
    }

    @Test
    void logAppendTimeIsReturnedToTheProducerTheConsumerAndOffsetsForTimes() throws Exception {
        CLUSTER.createTopic(
                new NewTopic("stamped", 1, 3).withConfigs(Map.of("message.timestamp.type", "LogAppendTime")));
        var partition = new TopicPartition("stamped", 0);
        try (var producer = producer(Map.of());
                var consumer = consumer(Map.of())) {
            long stampedMs = producer.send(new ProducerRecord<>("stamped", 0, 5L, "k", "v"))
                    .get()
                    .timestamp();

            assertThat(stampedMs).isGreaterThan(5);
            assertThat(readWithKafka(partition, 1).get(0).timestampMs()).isEqualTo(stampedMs);
            assertThat(consumer.offsetsForTimes(Map.of(partition, 6L))
                            .get(partition)
                            .timestamp())
                    .isEqualTo(stampedMs);
            assertThat(consumer.offsetsForTimes(Map.of(partition, stampedMs + 1)))
                    .containsEntry(partition, null);
        }
    }

    @Test
    void aCorruptBatchIsNeverServedWithANewChecksum() throws Exception {
        CLUSTER.createTopic("corrupt", 1, 3);
        try (var producer = producer(Map.of())) {
            producer.send(new ProducerRecord<>("corrupt", "intact")).get();
        }
        CLUSTER.awaitEqualReplicas("corrupt");
        PartitionDescription before = CLUSTER.awaitLeader("corrupt", 0);
        Path segment = Segments.of(CLUSTER.node(before.leader()), "corrupt-0").get(0);
        Segments.flipBit(segment, Segments.size(segment) - 1);

        assertThat(readWithKafka(new TopicPartition("corrupt", 0), 1))
                .extracting(Row::value)
                .containsExactly("intact");
        CLUSTER.awaitRepaired("corrupt", before);
    }

    @ParameterizedTest
    @ValueSource(strings = {"none", "gzip", "snappy", "lz4", "zstd"})
    void kcatListsProducesAndConsumes(String codec) throws Exception {
        String topic = "kcat-" + codec;
        String lines = IntStream.range(0, 100).mapToObj(i -> i + ":value\n").collect(Collectors.joining());
        CLUSTER.createTopic(topic, 1, 3);

        assertThat(kcat("", "-L", "-t", topic).output()).contains("3 brokers", "with 1 partitions");
        assertThat(kcat(lines, "-P", "-t", topic, "-K:", "-z", codec, "-X", "enable.idempotence=true"))
                .isEqualTo(new Command(0, ""));
        assertThat(kcat("", "-C", "-t", topic, "-K:", "-e", "-q")).isEqualTo(new Command(0, lines));
    }

    @Test
    void fileSentWithKcatSurvivesALeaderKillAndIsStoredInKafkasEncoding() throws Exception {
        CLUSTER.createTopic("kcat-file", 1, 3);
        int leader = CLUSTER.leader("kcat-file", 0);
        NodeProcess survivor = CLUSTER.node(leader % 3 + 1);
        byte[] file = Files.readAllBytes(Path.of(KafkaProducer.class
                .getProtectionDomain()
                .getCodeSource()
                .getLocation()
                .toURI()));
        byte[] lines = Base64.getMimeEncoder(1_000, bytes("\n")).encode(file);

        Process producer = kcatCommand(
                        leader, "-P", "-E", "-t", "kcat-file", "-z", "zstd", "-X", "enable.idempotence=true")
                .start();
        try (OutputStream stdin = producer.getOutputStream()) {
            stdin.write(lines, 0, lines.length / 2);
            stdin.flush();
            readWithKafka(new TopicPartition("kcat-file", 0), 1);
            CLUSTER.node(leader).kill();
            stdin.write(lines, lines.length / 2, lines.length - lines.length / 2);
        }
        Command produced = Command.end(producer);
        Command consumed = Command.end(kcatCommand(leader % 3 + 1, "-C", "-E", "-t", "kcat-file", "-e", "-q")
                .redirectErrorStream(false)
                .redirectError(ProcessBuilder.Redirect.DISCARD)
                .start());
        CLUSTER.node(leader).start();
        CLUSTER.awaitFullIsr();

        assertThat(produced.code()).as(produced.output()).isZero();
        assertThat(consumed.code()).isZero();
        assertThat(sha256(Base64.getMimeDecoder().decode(consumed.output()))).isEqualTo(sha256(file));
        Path segment = Segments.of(survivor, "kcat-file-0").get(0);
        assertThat(Command.run("dump-log", "--output", "json", segment.toString())
                        .output())
                .contains("\"codec\":\"zstd\"", "\"encoding\":\"kafka\"")
                .doesNotContain("\"encoding\":\"protobuf\"");
    }

    private static String sha256(byte[] bytes) throws NoSuchAlgorithmException {
        return HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(bytes));
    }

    private static ProcessBuilder kcatCommand(int bootstrapNode, String... arguments) {
        boolean installed = Files.isExecutable(Path.of("/usr/bin/kcat"));
        assumeTrue(installed || System.getenv("CI") != null, "kcat is not installed");
        var builder = new ProcessBuilder("kcat", "-b", CLUSTER.client(bootstrapNode)).redirectErrorStream(true);
        builder.command().addAll(List.of(arguments));
        return builder;
    }

    private static Command kcat(String input, String... arguments) throws IOException {
        Process process = kcatCommand(1, arguments).start();
        try (OutputStream stdin = process.getOutputStream()) {
            stdin.write(bytes(input));
        }
        return Command.end(process);
    }

    private static List<Row> readWithKafka(TopicPartition partition, int count) {
        List<Row> rows = new ArrayList<>();
        try (var consumer = consumer(Map.of())) {
            consumer.assign(List.of(partition));
            while (rows.size() < count) {
                for (var record : consumer.poll(TIMEOUT)) {
                    List<String> headers = Stream.of(record.headers().toArray())
                            .map(header -> header.key() + "=" + text(header.value()))
                            .toList();
                    rows.add(new Row(record.offset(), record.timestamp(), record.key(), record.value(), headers));
                }
            }
        }
        return rows;
    }

    private static List<Row> readWithFlotilla(String topic, int partition, int count) {
        List<Row> rows = new ArrayList<>();
        try (var consumer = new Consumer(CLUSTER.config(Map.of("auto.offset.reset", "earliest")))) {
            consumer.assign(List.of(new io.flotilla.client.TopicPartition(topic, partition)));
            while (rows.size() < count) {
                for (var record : consumer.poll(TIMEOUT)) {
                    List<String> headers = record.headers().stream()
                            .map(header -> header.key() + "="
                                    + (header.value() == null ? null : StandardCharsets.UTF_8.decode(header.value())))
                            .toList();
                    rows.add(new Row(
                            record.offset(), record.timestampMs(), text(record.key()), text(record.value()), headers));
                }
            }
        }
        return rows;
    }

    private static KafkaProducer<String, String> producer(Map<String, String> settings) {
        return new KafkaProducer<>(
                new HashMap<String, Object>(CLUSTER.config(settings)), new StringSerializer(), new StringSerializer());
    }

    private static KafkaConsumer<String, String> consumer(Map<String, String> settings) {
        Map<String, Object> config = new HashMap<>(CLUSTER.config(settings));
        config.put("auto.offset.reset", "earliest");
        return new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer());
    }

    private static byte[] bytes(String text) {
        return text == null ? null : text.getBytes(StandardCharsets.UTF_8);
    }

    private static String text(byte[] bytes) {
        return bytes == null ? null : new String(bytes, StandardCharsets.UTF_8);
    }
}
