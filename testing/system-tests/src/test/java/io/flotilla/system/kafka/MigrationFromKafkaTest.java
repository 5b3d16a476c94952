package io.flotilla.system.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.util.concurrent.Futures;
import io.flotilla.system.support.ApacheKafka;
import io.flotilla.system.support.ClientProcess;
import io.flotilla.system.support.Command;
import io.flotilla.system.support.InProcessCommand;
import io.flotilla.system.support.TestCluster;
import io.flotilla.testkit.internal.Await;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.admin.RemoveMembersFromConsumerGroupOptions;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.GroupState;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.serialization.BytesDeserializer;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.apache.kafka.common.utils.Bytes;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Moves topics, a group and a Streams application from a live Kafka with {@code flotilla mirror}. */
@Tag("process")
class MigrationFromKafkaTest {
    private static final Duration TIMEOUT = TopicReader.TIMEOUT;
    private static final List<String> CODECS = List.of("none", "gzip", "snappy", "lz4", "zstd");
    private static final List<String> WORDS = List.of("all", "streams", "lead", "to", "flotilla");
    private static final String ORDERS = "orders";
    private static final String COMPACTED = "compacted";
    private static final String TRIMMED = "trimmed";
    private static final String APPEND_TIME = "append-time";
    private static final String INPUT = "streams-plaintext-input";
    private static final String OUTPUT = "streams-wordcount-output";
    private static final List<String> TOPICS = List.of(ORDERS, COMPACTED, TRIMMED, APPEND_TIME, INPUT, OUTPUT);
    private static final int BATCH_RECORDS = 8;

    /** Inside a batch. */
    private static final long LOG_START = BATCH_RECORDS + 3;

    @RegisterExtension
    static final TestCluster CLUSTER = TestCluster.ofNodes(
            3, Map.of("offsets.topic.num.partitions", "1", "transaction.state.log.num.partitions", "1"));

    @TempDir
    Path folder;

    @AutoClose
    private KafkaBroker kafka;

    /** Leads every topic of {@link #TOPICS} until it is killed. */
    @AutoClose
    private KafkaBroker kafkaLeader;

    @AutoClose
    private ClientProcess streams;

    private final String flotilla = CLUSTER.layout().bootstrapServers();
    private final List<KafkaProducer<String, String>> producers = new ArrayList<>();
    private final List<Future<?>> sends = new ArrayList<>();
    private final List<Row> consumedByGroup = new ArrayList<>();
    private KafkaProducer<String, String> transactional;

    /** Each adds one line to the application's input. */
    private final AtomicInteger rounds = new AtomicInteger();

    private record Row(long offset, String key, Bytes value, List<Header> headers, long timestamp, TimestampType type) {
        Row(ConsumerRecord<String, Bytes> record) {
            this(
                    record.offset(),
                    record.key(),
                    record.value(),
                    List.of(record.headers().toArray()),
                    record.timestamp(),
                    record.timestampType());
        }
    }

    @AfterEach
    void closeProducers() {
        producers.forEach(producer -> producer.close(Duration.ZERO));
        producers.clear();
    }

    @Test
    @Timeout(value = 15, unit = TimeUnit.MINUTES)
    void recordsOffsetsAndCountsSurviveTheMoveWhileLeadersDieOnBothSides() throws Exception {
        startKafka();
        writeBacklog();
        startStreams(kafka.address());
        awaitExactCounts(kafka.address());

        mirror("--create", "--source-bootstrap-server", kafka.address());
        killLeadersUnderLoad();
        consumeAsGroup(kafka.address(), read(kafka.address(), ORDERS).size() - 3);
        awaitExactCounts(kafka.address());
        stopStreams();
        writeRound(); // the application counts this line after the move
        closeProducers();
        mirror("--promote");

        for (String topic : TOPICS) {
            assertThat(read(flotilla, topic)).as(topic).isNotEmpty().isEqualTo(read(kafka.address(), topic));
        }
        assertThat(read(flotilla, TRIMMED).get(0).offset()).isEqualTo(LOG_START);
        assertThat(read(flotilla, APPEND_TIME)).allMatch(row -> row.type() == TimestampType.LOG_APPEND_TIME);
        kafka.close();

        connectProducers(flotilla);
        writeRound();
        List<Row> orders = read(flotilla, ORDERS);
        consumeAsGroup(flotilla, orders.size());
        assertThat(consumedByGroup).isEqualTo(orders).hasSize(rounds.get() * (CODECS.size() + 1) * BATCH_RECORDS);
        startStreams(flotilla);
        awaitExactCounts(flotilla);
    }

    private void startKafka() throws Exception {
        kafka = new KafkaBroker(folder);
        try (Admin admin = Admin.create(config(kafka.address(), Map.of()))) {
            // The coordinators have one replica, so they are created before the broker that is killed.
            admin.listConsumerGroupOffsets("billing").all().get();
            connectProducers(kafka.address());
            kafkaLeader = kafka.startSecond(Files.createDirectory(folder.resolve("second")));
            Await.until(
                    "both brokers serve",
                    TIMEOUT,
                    () -> Futures.getUnchecked(admin.describeCluster().nodes()).size() == 2);
            Map<String, Map<String, String>> configs = Map.of(
                    COMPACTED,
                            Map.of(
                                    "cleanup.policy",
                                    "compact",
                                    "segment.ms",
                                    "60000",
                                    "min.cleanable.dirty.ratio",
                                    "0"),
                    APPEND_TIME, Map.of("message.timestamp.type", "LogAppendTime"));
            admin.createTopics(TOPICS.stream()
                            .map(topic -> new NewTopic(topic, Map.of(0, List.of(2, 1))).configs(configs.get(topic)))
                            .toList())
                    .all()
                    .get();
        }
    }

    private void connectProducers(String servers) {
        CODECS.forEach(codec -> addProducer(servers, "compression.type", codec));
        transactional = addProducer(servers, "transactional.id", "shop");
        transactional.initTransactions();
    }

    private KafkaProducer<String, String> addProducer(String servers, String key, String value) {
        Map<String, Object> config = config(servers, Map.of(key, value, "linger.ms", "10000"));
        producers.add(new KafkaProducer<>(config, new StringSerializer(), new StringSerializer()));
        return producers.get(producers.size() - 1);
    }

    /** Compaction removes the first, a middle and the last record of a batch of each codec. Later keys are unique. */
    private void writeBacklog() throws Exception {
        long anHourAgo = System.currentTimeMillis() - TimeUnit.HOURS.toMillis(1); // the next write rolls the segment
        for (int i = 0; i < CODECS.size(); i++) {
            for (String key : List.of("replaced", "kept-" + i, "replaced", "deleted-" + i, "replaced")) {
                sends.add(producers
                        .get(i)
                        .send(new ProducerRecord<>(
                                COMPACTED, 0, anHourAgo, key, key.startsWith("deleted") ? null : key)));
            }
            producers.get(i).flush();
        }
        writeRound();
        try (Admin admin = Admin.create(config(kafka.address(), Map.of()))) {
            admin.deleteRecords(Map.of(new TopicPartition(TRIMMED, 0), RecordsToDelete.beforeOffset(LOG_START)))
                    .all()
                    .get();
        }
        awaitCompaction();
    }

    private void awaitCompaction() {
        Await.until(
                "Kafka has compacted",
                TIMEOUT,
                () -> read(kafka.address(), COMPACTED).stream()
                                .filter(row -> row.key().equals("replaced"))
                                .count()
                        == 1);
    }

    /** Writes a batch of each codec inside a committed transaction, and ends the logs with an aborted one. */
    private void writeRound() {
        sends.add(producers.get(0).send(new ProducerRecord<>(INPUT, String.join(" ", WORDS))));
        transactional.beginTransaction();
        writeBatches(transactional, "committed");
        for (int i = 0; i < CODECS.size(); i++) {
            writeBatches(producers.get(i), CODECS.get(i));
        }
        transactional.commitTransaction();
        transactional.beginTransaction();
        writeBatches(transactional, "aborted");
        transactional.abortTransaction();
        sends.forEach(Futures::getUnchecked);
        sends.clear();
        rounds.incrementAndGet();
    }

    private void writeBatches(KafkaProducer<String, String> producer, String label) {
        for (String topic : List.of(ORDERS, COMPACTED, TRIMMED, APPEND_TIME)) {
            for (int i = 0; i < BATCH_RECORDS; i++) {
                String key = i == 1 && !topic.equals(COMPACTED) ? null : label + "-" + rounds + "-" + i;
                var record = new ProducerRecord<>(
                        topic, 0, System.currentTimeMillis() - i, key, i == 2 ? null : label.repeat(i));
                record.headers().add("index", new byte[] {(byte) i}).add("index", null);
                sends.add(producer.send(record));
            }
        }
        producer.flush();
    }

    private void killLeadersUnderLoad() throws Exception {
        CountDownLatch done = new CountDownLatch(1);
        FutureTask<Void> load = new FutureTask<>(() -> {
            while (!done.await(200, TimeUnit.MILLISECONDS)) {
                writeRound();
            }
            return null;
        });
        new Thread(load, "load").start();
        try {
            Await.until(
                    "the topics exist",
                    TIMEOUT,
                    () -> CLUSTER.admin().describeTopics().keySet().containsAll(TOPICS));
            awaitNewRecordsCopied();
            CLUSTER.awaitFullIsr();
            CLUSTER.awaitVotersInSync();
            int leader = CLUSTER.leader(ORDERS, 0);
            CLUSTER.node(leader).kill();
            awaitNewRecordsCopied();
            kafkaLeader.close();
            CLUSTER.node(leader).start();
            awaitNewRecordsCopied();
            CLUSTER.awaitNodeReady(leader);
            CLUSTER.awaitFullIsr();
        } finally {
            done.countDown();
            load.get();
        }
        awaitCompaction(); // on the new leader
    }

    private void awaitNewRecordsCopied() {
        String key = "committed-" + (rounds.get() + 1) + "-0";
        Await.untilNoneMissing(
                TIMEOUT,
                () -> read(flotilla, ORDERS).stream().anyMatch(row -> key.equals(row.key()))
                        ? ""
                        : key + " is not copied: "
                                + InProcessCommand.run("mirror", flotilla, "--describe")
                                        .output());
    }

    private void mirror(String... arguments) {
        Command result = Command.run(Stream.concat(
                        Stream.of("mirror", "--bootstrap-server", flotilla, "--name", "old"), Stream.of(arguments))
                .toArray(String[]::new));
        assertThat(result.code()).as(result.output()).isZero();
    }

    /** The commit carries the leader epoch of the last record. */
    private void consumeAsGroup(String servers, int total) {
        try (var consumer = consumer(servers, Map.of("group.id", "billing", "max.poll.records", "1"))) {
            consumer.subscribe(List.of(ORDERS));
            while (consumedByGroup.size() < total) {
                var polled = consumer.poll(TIMEOUT);
                assertThat(polled.nextOffsets())
                        .as("progress after %d records", consumedByGroup.size())
                        .isNotEmpty();
                polled.forEach(record -> consumedByGroup.add(new Row(record)));
            }
            consumer.commitSync();
        }
    }

    /** With an empty state directory, so that the counts come from the changelog. */
    private void startStreams(String servers) throws IOException {
        Path file = Files.writeString(folder.resolve("streams.properties"), """
                bootstrap.servers=%s
                state.dir=%s
                processing.guarantee=exactly_once_v2
                replication.factor=2
                transaction.timeout.ms=60000
                session.timeout.ms=15000
                repartition.purge.interval.ms=1000
                """.formatted(
                        servers, Files.createTempDirectory(folder, "state")));
        streams = ApacheKafka.start(
                folder,
                "-Djava.io.tmpdir=" + folder + " org.apache.kafka.streams.examples.wordcount.WordCountDemo " + file);
    }

    /** Streams does not leave its group, and a promotion is refused while a group has members in the source. */
    private void stopStreams() {
        streams.terminate();
        streams.awaitExit();
        try (Admin admin = Admin.create(config(kafka.address(), Map.of()))) {
            // The result is ignored, because it is an error if the session has already expired.
            admin.removeMembersFromConsumerGroup("streams-wordcount", new RemoveMembersFromConsumerGroupOptions());
            Await.until(
                    "the groups are empty",
                    TIMEOUT,
                    () -> Futures.getUnchecked(admin.listGroups().all()).stream()
                            .allMatch(group -> group.groupState().orElseThrow() == GroupState.EMPTY));
        }
    }

    /** The demo has no cache, so it emits every count of a word. */
    private void awaitExactCounts(String servers) {
        Await.untilNoneMissing(TIMEOUT, () -> {
            streams.assertRunning();
            return read(servers, OUTPUT).size() >= rounds.get() * WORDS.size() ? "" : "counts are missing; " + streams;
        });
        assertThat(read(servers, OUTPUT))
                .map(row -> row.key() + "=" + ByteBuffer.wrap(row.value().get()).getLong())
                .isEqualTo(IntStream.rangeClosed(1, rounds.get())
                        .boxed()
                        .flatMap(count -> WORDS.stream().map(word -> word + "=" + count))
                        .toList());
    }

    /** The committed records, once every transaction below the current high watermark has ended. */
    private static List<Row> read(String servers, String topic) {
        TopicPartition partition = new TopicPartition(topic, 0);
        List<Row> rows = new ArrayList<>();
        try (var uncommitted = consumer(servers, Map.of("isolation.level", "read_uncommitted"));
                var consumer = consumer(servers, Map.of("max.poll.records", "100000"))) {
            long end = uncommitted.endOffsets(List.of(partition)).get(partition);
            consumer.assign(List.of(partition));
            Await.until(partition + " is read up to " + end, TIMEOUT, () -> {
                consumer.poll(Duration.ofMillis(500)).forEach(record -> rows.add(new Row(record)));
                return consumer.position(partition) >= end;
            });
        }
        return rows;
    }

    private static KafkaConsumer<String, Bytes> consumer(String servers, Map<String, String> more) {
        Map<String, Object> config = config(
                servers,
                Map.of(
                        "isolation.level",
                        "read_committed",
                        "auto.offset.reset",
                        "earliest",
                        "enable.auto.commit",
                        "false",
                        "allow.auto.create.topics",
                        "false"));
        config.putAll(more);
        return new KafkaConsumer<>(config, new StringDeserializer(), new BytesDeserializer());
    }

    private static Map<String, Object> config(String servers, Map<String, String> more) {
        Map<String, Object> config = new TreeMap<>(more);
        config.put("bootstrap.servers", servers);
        config.put("default.api.timeout.ms", Long.toString(TIMEOUT.toMillis()));
        return config;
    }
}
