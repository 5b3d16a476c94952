package io.flotilla.system.recovery;

import static io.flotilla.system.recovery.BackupTool.succeeds;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.flotilla.broker.remote.backup.CheckpointKey;
import io.flotilla.client.Consumer;
import io.flotilla.client.Kv;
import io.flotilla.client.KvLease;
import io.flotilla.client.KvLock;
import io.flotilla.client.KvUpdate;
import io.flotilla.client.KvWatch;
import io.flotilla.client.LogTruncationException;
import io.flotilla.client.NewTopic;
import io.flotilla.client.Producer;
import io.flotilla.client.ProducerRecord;
import io.flotilla.client.TopicPartition;
import io.flotilla.proto.v1.AcknowledgeType;
import io.flotilla.proto.v1.ReadRequest;
import io.flotilla.proto.v1.ReceivedRecord;
import io.flotilla.system.support.ClientProcess;
import io.flotilla.system.support.InProcessCluster;
import io.flotilla.system.support.RemoteFixture;
import io.flotilla.system.support.Repository;
import io.flotilla.system.support.Shell;
import io.flotilla.system.support.StubClient;
import io.flotilla.system.support.StubQueue;
import io.flotilla.testkit.internal.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.AfterParameterizedClassInvocation;
import org.junit.jupiter.params.BeforeParameterizedClassInvocation;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;

/** The table "Clients that keep running" of docs/operate/backup.md. All clients go through one restore. */
@Tag("process")
@ParameterizedClass
@EnumSource(RunningClientsTest.Backup.class)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class RunningClientsTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(90);
    private static final Duration POLL = Duration.ofMillis(100);
    private static final String PYTHON = "target/python-confluent-kafka/bin/python";

    /** kcat reads its input in blocks of 1 KiB, and skips empty lines. */
    private static final String PADDING = "\n".repeat(1024);

    enum Backup {
        CHECKPOINT,
        OFFLINE
    }

    @Parameter
    Backup backup;

    private final Deque<AutoCloseable> opened = new ArrayDeque<>();
    private InProcessCluster cluster;
    private BackupTool tool;
    private Path folder;

    private Producer producer;
    private KafkaProducer<String, String> kafkaProducer;
    private ClientProcess kcat;
    private ClientProcess confluent;
    private Producer transactional;
    private StubQueue jobs;
    private List<ReceivedRecord> staleReceipts;
    private Kv kv;
    private KvLease savedLease;
    private KvLock lostLock;
    private KvWatch watch;

    /** By the client and its auto.offset.reset. Each returns the values of one poll. */
    private final Map<String, Supplier<List<String>>> consumers = new TreeMap<>();

    @BeforeParameterizedClassInvocation(injectArguments = false)
    void restoreUnderRunningClients(@TempDir Path temporary) throws Exception {
        assumeTrue(
                (Shell.run(Map.of(), "command -v kcat").code() == 0 && Files.exists(Repository.ROOT.resolve(PYTHON)))
                        || System.getenv("CI") != null,
                "kcat or confluent-kafka is not installed; run scripts/dev/check-examples.sh");
        folder = temporary;
        start();
        startClients();
        sendWithAll("saved");
        transactional.beginTransaction();
        send(transactional, "bills", "saved");
        jobs.publish("saved");
        savedLease = kv.lease(Duration.ofHours(1));
        kv.put("/owner", "saved", savedLease);
        kv.put("/rate", "saved");

        String checkpoint = backUp();
        loseWork();
        cluster.stop(1);
        confluent.send("during");
        tool.loseDisk(1);
        succeeds(
                backup == Backup.OFFLINE
                        ? tool.restore(1, folder.resolve("backup"), "--generation=1")
                        : tool.onCheckpoint("restore", 1, checkpoint));
        cluster.start();
        for (String value : List.of("new 1", "new 2")) {
            send(producer, "events", value);
        }
    }

    @AfterParameterizedClassInvocation(injectArguments = false)
    void close() throws Exception {
        while (!opened.isEmpty()) {
            opened.pop().close();
        }
    }

    @Test
    void javaProducersContinue() throws Exception {
        send(producer, "flotilla", "new");
        sendWithKafka("new");

        assertThat(read("flotilla", 0)).containsExactly("saved", "new");
        assertThat(read("kafka", 0)).containsExactly("saved", "new");
    }

    @Test
    void kcatContinues() throws IOException {
        kcat.send("new" + PADDING);

        awaitStored(kcat, "kcat", "new");
        assertThat(read("kcat", 0)).containsExactly("saved", "new");
    }

    @Test
    void confluentKafkaContinuesWithTheRecordThatWaited() throws IOException {
        confluent.send("new");

        awaitStored(confluent, "confluent", "new");
        assertThat(read("confluent", 0)).containsExactly("saved", "during", "new");
    }

    @Test
    void transactionIsAbortedOrCommitsWithoutItsLostRecords() {
        if (backup == Backup.OFFLINE) {
            transactional.commitTransaction();
            assertThat(read("bills", 0)).containsExactly("saved");
        } else {
            assertThatThrownBy(transactional::commitTransaction).hasMessageContaining("billing");
        }
    }

    @Test
    void javaConsumersRewindToTheEndOfTheBackup() {
        assertThat(poll(consumers.get("flotilla earliest"), 2)).containsExactly("new 1", "new 2");
        assertThat(poll(consumers.get("kafka earliest"), 2)).containsExactly("new 1", "new 2");
    }

    @Test
    void javaConsumersWithoutAResetPolicyFail() {
        assertThat(failureOf(consumers.get("flotilla none"))).isInstanceOf(LogTruncationException.class);
        assertThat(failureOf(consumers.get("kafka none")))
                .isInstanceOf(org.apache.kafka.clients.consumer.LogTruncationException.class);
    }

    @Test
    void readerThatIgnoresLeaderEpochsSkipsNewRecords() {
        assertThat(read("events", 2))
                .as("from its position after 'saved' and 'lost'")
                .containsExactly("new 2");
    }

    @Test
    void finishedJobIsDeliveredAgainAndLaterReceiptsAreInvalid() {
        jobs.publish("new");

        assertThat(poll(() -> StubQueue.describe(jobs.receive(jobs.name, 1_000)), 2))
                .containsExactly("saved#1", "new#1");
        assertThat(jobs.acknowledge(staleReceipts, AcknowledgeType.ACKNOWLEDGE_TYPE_ACCEPT, ""))
                .hasSize(1);
    }

    @Test
    void lockHolderLosesItsLockToAHigherToken() throws Exception {
        lostLock.lost().get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);

        assertThat(kv.lock("/leader", kv.lease(TIMEOUT)).token()).isGreaterThan(lostLock.token());
    }

    @Test
    void revokedLeaseOfTheBackupReturns() {
        assertThat(kv.get("/owner").orElseThrow().lease()).isEqualTo(savedLease.id());
    }

    @Test
    void watcherIsNotToldThatAKeyWentBack() {
        assertThat(kv.get("/rate").orElseThrow().text()).isEqualTo("saved");
        kv.put("/rate-limit", "new");

        assertThat(poll(this::watched, 1)).containsExactly("new");
    }

    private void start() throws IOException {
        Map<String, String> properties = new TreeMap<>(Map.of(
                "cluster.id", "shop",
                "offsets.topic.num.partitions", "1",
                "transaction.state.log.num.partitions", "1"));
        if (backup == Backup.CHECKPOINT) {
            properties.putAll(RemoteFixture.properties(Files.createDirectory(folder.resolve("bucket"))));
            properties.put("backup.interval.ms", "1000");
        }
        cluster = open(InProcessCluster.ofNodes(1));
        tool = new BackupTool(cluster);
        tool.configure(1, false, properties);
        cluster.start();
        List.of("events", "bills", "flotilla", "kafka", "kcat", "confluent")
                .forEach(topic -> cluster.createTopic(new NewTopic(topic, 1, 1)));
    }

    private void startClients() throws IOException {
        producer = open(new Producer(cluster.config(Map.of())));
        kafkaProducer = open(new KafkaProducer<>(
                new HashMap<>(cluster.config(Map.of())), new StringSerializer(), new StringSerializer()));
        kcat = open(new ClientProcess(
                "kcat -E -P -X reconnect.backoff.max.ms=1000 -X enable.idempotence=true -t kcat -b "
                        + cluster.address(1),
                folder.resolve("kcat.out")));
        confluent = open(new ClientProcess(
                PYTHON + " testing/system-tests/src/test/clients/with_confluent_kafka.py " + cluster.address(1)
                        + " confluent",
                folder.resolve("confluent.out")));
        transactional = open(new Producer(
                cluster.config(Map.of("transactional.id", "billing", "transaction.timeout.ms", "900000"))));
        transactional.initTransactions();
        jobs = open(new StubQueue(cluster, "jobs"));
        jobs.configure("share.auto.offset.reset", "earliest");
        kv = open(new Kv(cluster.config(Map.of())));
    }

    /** Returns the id of the checkpoint, if it is one. */
    private String backUp() throws IOException {
        if (backup == Backup.OFFLINE) {
            cluster.stop(1);
            succeeds(tool.create(1, folder.resolve("backup")));
            cluster.start();
            return "";
        }
        long nowMs = System.currentTimeMillis();
        Path bucket = folder.resolve("bucket");
        Supplier<List<String>> ids = () -> RemoteFixture.objects(bucket, "checkpoints").stream()
                .flatMap(object -> CheckpointKey.parse(object.toString())
                        .filter(key -> key.timeMs() > nowMs)
                        .map(key -> bucket.relativize(object).getName(1) + "/" + key.number())
                        .stream())
                .toList();
        return poll(ids, 1).get(0);
    }

    private void loseWork() throws Exception {
        sendWithAll("lost");
        send(transactional, "bills", "lost");
        for (String reset : List.of("earliest", "none")) {
            consumers.put("flotilla " + reset, flotillaConsumer(reset));
            consumers.put("kafka " + reset, kafkaConsumer(reset));
        }
        consumers.values().forEach(consumer -> assertThat(poll(consumer, 2)).containsExactly("saved", "lost"));
        jobs.finish(1, AcknowledgeType.ACKNOWLEDGE_TYPE_ACCEPT);
        jobs.publish("lost");
        staleReceipts = poll(() -> jobs.receive(jobs.name, 1_000), 1);
        savedLease.close();
        assertThat(kv.get("/owner")).isEmpty();
        lostLock = kv.lock("/leader", kv.lease(Duration.ofSeconds(60)));
        kv.put("/rate", "lost");
        watch = kv.watch("/rate");
        assertThat(poll(this::watched, 1)).containsExactly("lost");
    }

    private void sendWithAll(String value) throws Exception {
        kcat.send(value + PADDING);
        confluent.send(value);
        send(producer, "events", value);
        send(producer, "flotilla", value);
        sendWithKafka(value);
        awaitStored(kcat, "kcat", value);
        awaitStored(confluent, "confluent", value);
    }

    private static void send(Producer producer, String topic, String value) {
        producer.send(ProducerRecord.of(topic, null, value)).join();
    }

    private void sendWithKafka(String value) throws Exception {
        kafkaProducer
                .send(new org.apache.kafka.clients.producer.ProducerRecord<>("kafka", value))
                .get();
    }

    private void awaitStored(ClientProcess client, String topic, String value) {
        Await.untilNoneMissing(TIMEOUT, () -> {
            assertThat(client.errors()).doesNotContainIgnoringCase("fatal");
            return read(topic, 0).contains(value) ? "" : "no " + value + " from " + client;
        });
    }

    private List<String> read(String topic, long offset) {
        var request = ReadRequest.newBuilder()
                .setTopic(topic)
                .setPartition(0)
                .setOffset(offset)
                .setStopAtEnd(true);
        List<String> values = new ArrayList<>();
        try (var stub = new StubClient(cluster.address(1))) {
            stub.streams()
                    .read(request.build())
                    .forEachRemaining(response -> response.getRecordsList()
                            .forEach(record -> values.add(record.getValue().toStringUtf8())));
        }
        return values;
    }

    private Supplier<List<String>> flotillaConsumer(String reset) {
        Consumer consumer = open(new Consumer(cluster.config(Map.of("auto.offset.reset", reset))));
        var events = new TopicPartition("events", 0);
        consumer.assign(List.of(events));
        consumer.seek(events, 0);
        return () -> StreamSupport.stream(consumer.poll(POLL).spliterator(), false)
                .map(record -> new String(record.value(), UTF_8))
                .toList();
    }

    private Supplier<List<String>> kafkaConsumer(String reset) {
        Map<String, Object> config = new HashMap<>(cluster.config(Map.of("auto.offset.reset", reset)));
        var consumer = open(new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer()));
        var events = new org.apache.kafka.common.TopicPartition("events", 0);
        consumer.assign(List.of(events));
        consumer.seek(events, 0);
        return () -> consumer.poll(POLL).records(events).stream()
                .map(record -> record.value())
                .toList();
    }

    private List<String> watched() {
        return watch.poll(POLL).map(KvUpdate::events).orElse(List.of()).stream()
                .map(event -> event.entry().text())
                .toList();
    }

    private static <T> List<T> poll(Supplier<List<T>> source, int count) {
        List<T> values = new ArrayList<>();
        Await.untilNoneMissing(TIMEOUT, () -> {
            values.addAll(source.get());
            return values.size() >= count ? "" : "only " + values;
        });
        return values;
    }

    private static Throwable failureOf(Supplier<List<String>> consumer) {
        return poll(() -> Stream.ofNullable(catchThrowable(consumer::get)).toList(), 1)
                .get(0);
    }

    private <T extends AutoCloseable> T open(T resource) {
        opened.push(resource);
        return resource;
    }
}
