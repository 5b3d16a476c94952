package io.flotilla.system.gateway;

import static io.flotilla.proto.v1.AcknowledgeType.ACKNOWLEDGE_TYPE_ACCEPT;
import static io.flotilla.proto.v1.AcknowledgeType.ACKNOWLEDGE_TYPE_REJECT;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.flotilla.client.ConfigChange;
import io.flotilla.client.ConfigResource;
import io.flotilla.client.NewPartitions;
import io.flotilla.client.NewTopic;
import io.flotilla.client.OffsetSpec;
import io.flotilla.client.TopicPartition;
import io.flotilla.model.id.SchemaKey;
import io.flotilla.proto.v1.DescribeShareGroupRequest;
import io.flotilla.proto.v1.Header;
import io.flotilla.proto.v1.PublishRecord;
import io.flotilla.proto.v1.PublishRequest;
import io.flotilla.proto.v1.ReadRequest;
import io.flotilla.proto.v1.ReceivedRecord;
import io.flotilla.proto.v1.RedriveRequest;
import io.flotilla.proto.v1.RedriveResponse;
import io.flotilla.proto.v1.RegisterSchemaRequest;
import io.flotilla.proto.v1.Schema;
import io.flotilla.proto.v1.SchemaType;
import io.flotilla.proto.v1.ShareGroupsServiceGrpc;
import io.flotilla.proto.v1.SharePartitionDescription;
import io.flotilla.schema.SchemaHash;
import io.flotilla.schema.Schemas;
import io.flotilla.schema.api.SchemaFormat;
import io.flotilla.system.support.InProcessCluster;
import io.flotilla.testkit.internal.Await;
import io.grpc.StatusRuntimeException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.ToLongFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Share groups with a filter, on three brokers. Clients use broker 1. */
@Tag("slow")
@Timeout(180)
class ShareFilterTest {
    @RegisterExtension
    static final InProcessCluster CLUSTER = InProcessCluster.ofNodes(
            3,
            Map.of(
                    "offsets.topic.num.partitions", "1",
                    "transaction.state.log.num.partitions", "1",
                    "log.retention.check.interval.ms", "100",
                    "log.cleaner.backoff.ms", "100"));

    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final String PAID = "share.filter=type = 'paid'";

    private static final String LATE_SCHEMA = """
            {"type":"record","name":"Late","fields":[{"name":"n","type":"int"}]}""";

    private final String topic = "orders-" + UUID.randomUUID();
    private final QueueClient paid = new QueueClient(CLUSTER.address(1), topic + "-paid");
    private final QueueClient other = new QueueClient(CLUSTER.address(1), topic + "-other");

    @AfterEach
    void close() {
        paid.close();
        other.close();
    }

    /** apache/rocketmq#5605, allegro/hermes#515, nats-io/nats-server#2873 and antonwierenga/activemq-cli#24. */
    @Test
    void groupThatSelectsOneIn100000HasATrueDepthAndHoldsUpNeitherRetentionNorAnotherGroup() {
        paid.configure(PAID);
        other.configure("share.filter=type = 'refunded'");
        create(
                1,
                Map.of(
                        "retention.share.groups",
                        paid.name + "," + other.name,
                        "retention.ms",
                        "1",
                        "segment.bytes",
                        "1048576"));
        for (int i = 0; i < 2; i++) {
            publishViews(99_999);
            publish(record("paid", "p" + i));
        }
        publish(record("refunded", "r"));

        awaitCounts(paid, 2, 199_999);
        awaitCounts(other, 1, 200_000);
        Await.until("retention deletes skipped records", TIMEOUT, () -> logStart() > 0);
        assertThat(logStart()).isLessThan(100_000);
        assertThat(work(other, 1)).containsExactly("r");
        assertThat(work(paid, 2)).containsExactly("p0", "p1");
        Await.until("retention passes the finished records", TIMEOUT, () -> logStart() >= 100_000);

        publishViews(99_999);
        publish(record("paid", "p2"));
        assertThat(receive(paid)).extracting(ShareFilterTest::value).containsExactly("p2");
        awaitCounts(paid, 1, 299_998);
    }

    /** apache/pulsar#21177: left-out records used up a consumer's permits. apache/rocketmq#2954: two members. */
    @Test
    void kafkaShareConsumersGetOnlyTheMatchesOfCompressedTransactions() {
        paid.configure(
                "share.filter=type IN ('paid', 'refunded') AND region LIKE 'eu-%'",
                "share.auto.offset.reset=earliest", "share.partition.max.record.locks=10");
        create(2, Map.of());
        List<String> expected = new ArrayList<>();
        Map<String, Object> config = Map.of(
                "bootstrap.servers",
                CLUSTER.address(1),
                "transactional.id",
                topic,
                "compression.type",
                "zstd",
                "linger.ms",
                60_000);
        try (var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
            producer.initTransactions();
            for (boolean commits : List.of(true, false, true)) {
                producer.beginTransaction();
                for (int i = 0; i < 300; i++) {
                    var record = new ProducerRecord<String, String>(
                            topic, i % 2, null, UUID.randomUUID().toString());
                    record.headers().add("type", (i % 3 == 0 ? "paid" : "viewed").getBytes(UTF_8));
                    record.headers().add("region", (i % 5 == 0 ? "eu-west" : "us-east").getBytes(UTF_8));
                    var unused = producer.send(record);
                    if (commits && i % 15 == 0) {
                        expected.add(record.value());
                    }
                }
                producer.flush();
                (commits ? (Runnable) producer::commitTransaction : (Runnable) producer::abortTransaction).run();
            }
        }

        List<String> received = new ArrayList<>();
        try (var first = kafkaConsumer();
                var second = kafkaConsumer()) {
            Await.until("all matches arrive", TIMEOUT, () -> {
                Stream.of(first, second)
                        .forEach(consumer ->
                                consumer.poll(Duration.ofMillis(50)).forEach(record -> received.add(record.value())));
                return received.size() >= expected.size();
            });
            Stream.of(first, second).forEach(KafkaShareConsumer::commitSync);
        }
        assertThat(received).containsExactlyInAnyOrderElementsOf(expected);
        awaitCounts(paid, 0, 600 - expected.size());
    }

    /** apache/pulsar#22601: under load, the readers of one cached buffer got corrupt messages. */
    @ParameterizedTest
    @CsvSource({"none", "zstd"})
    void groupsThatReadTheSameBatchesAtOnceGetIntactRecords(String codec) throws Exception {
        create(1, Map.of());
        List<String> events = IntStream.range(0, 4_000)
                .mapToObj(i -> "{\"id\":%d,\"note\":\"%s\",\"user\":%d}".formatted(i, "x".repeat(50 + i % 99), i % 8))
                .toList();
        Map<String, Object> config = Map.of("bootstrap.servers", CLUSTER.address(1), "compression.type", codec);
        try (var workers = Executors.newCachedThreadPool();
                var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
            List<Future<List<String>>> received = IntStream.range(0, 8)
                    .mapToObj(user -> workers.submit(() -> {
                        try (var group = new QueueClient(CLUSTER.address(1), topic + "-" + user)) {
                            group.configure("share.filter=$value.user = " + user);
                            return work(group, events.size() / 8);
                        }
                    }))
                    .toList();
            for (String event : events) {
                var unused = producer.send(new ProducerRecord<>(topic, event));
            }

            for (int user = 0; user < received.size(); user++) {
                String end = ":" + user + "}";
                assertThat(received.get(user).get())
                        .isEqualTo(events.stream()
                                .filter(event -> event.endsWith(end))
                                .toList());
            }
        }
    }

    /** nats-io/nats-server#7760. */
    @Test
    void changedFilterAndCountsSurviveAFailover() {
        paid.configure(PAID);
        CLUSTER.createTopic(new NewTopic(topic, 1, 3).withConfigs(Map.of("retention.share.groups", paid.name)));
        publish(record("paid", "old"), record("refunded", "missed"));
        awaitCounts(paid, 1, 1);
        changeFilter("type = 'refunded'");

        var before = CLUSTER.partition(topic, 0);
        int leader = CLUSTER.leader(topic, 0);
        CLUSTER.stop(leader);
        CLUSTER.awaitOtherLeader(topic, before);
        CLUSTER.start(List.of(leader)).awaitFullIsr();
        publish(record("paid", "no longer"), record("refunded", "new"));

        assertThat(work(paid, 2)).containsExactly("old", "new");
        awaitCounts(paid, 0, 2);
    }

    /** apache/rocketmq#1855 expects a corrected filter to apply to earlier records, which takes a reset. */
    @Test
    void resetUndoesAMisspeltFilterAndAnEmptyFilterSelectsAll() {
        paid.configure("share.filter=typ = 'paid'");
        create(1, Map.of());
        resetToZero();
        publish(record("paid", "a"), record("viewed", "b"));
        awaitCounts(paid, 0, 2);

        changeFilter("type = 'paid'");
        resetToZero();
        assertThat(work(paid, 1)).containsExactly("a");
        awaitCounts(paid, 0, 1);

        changeFilter(""); // localstack/localstack#10009
        publish(record("viewed", "c"));
        assertThat(work(paid, 1)).containsExactly("c");
    }

    @Test
    void topicIsRetainedFor64GroupsWithFiltersOfTheLargestSize() {
        List<String> groups =
                IntStream.range(0, 64).mapToObj(i -> topic + "-" + i).toList();
        for (String group : groups) {
            try (var client = new QueueClient(CLUSTER.address(1), group)) {
                client.configure("share.filter="
                        + "type IN ('%s', '%%s')".formatted(group).formatted("x".repeat(1_024 - 16 - group.length())));
            }
        }
        create(1, Map.of("retention.share.groups", String.join(",", groups)));
        publish(groups.stream().map(group -> record(group, group)).toArray(PublishRecord.Builder[]::new));

        for (String group : groups) {
            try (var client = new QueueClient(CLUSTER.address(1), group)) {
                awaitCounts(client, 1, 63);
                assertThat(work(client, 1)).containsExactly(group);
            }
        }
    }

    @Test
    void idleGroupHasATrueDepthInAPartitionThatWasAddedLater() {
        paid.configure(PAID);
        create(1, Map.of());
        publish(record("paid", "a"));
        assertThat(work(paid, 1)).containsExactly("a");

        CLUSTER.admin().createPartitions(List.of(new NewPartitions(topic, 2)));
        CLUSTER.awaitLeader(topic, 1);
        publish(record("viewed", "b").setPartition(1), record("paid", "c").setPartition(1));
        awaitCounts(paid, 1, 1);
    }

    /** nats-io/nats-server#8571: the removal of other records moved a consumer past its own. */
    @Test
    void compactionOfSkippedRecordsLosesNoSelectedOne() {
        paid.configure(PAID, "share.partition.max.record.locks=1");
        create(
                1,
                Map.of(
                        "retention.share.groups",
                        paid.name,
                        "cleanup.policy",
                        "compact",
                        "segment.ms",
                        "100",
                        "min.cleanable.dirty.ratio",
                        "0"));
        var key = ByteString.copyFromUtf8("same");
        publish(record("paid", "a").setKey(key), record("paid", "b").setKey(key));
        List<ReceivedRecord> held = receive(paid);
        IntStream.range(0, 20).forEach(i -> publish(record("viewed", "v").setKey(key)));
        awaitCounts(paid, 2, 20);

        paid.acknowledge(ACKNOWLEDGE_TYPE_ACCEPT, held);
        assertThat(work(paid, 1)).containsExactly("b");
        awaitCounts(paid, 0, 20);
    }

    @Test
    void newGroupHasNotLostWhatWasCompactedBeforeItWasListed() {
        create(1, Map.of("cleanup.policy", "compact", "segment.ms", "100", "min.cleanable.dirty.ratio", "0"));
        var key = ByteString.copyFromUtf8("same");
        publish(record("paid", "first").setKey(ByteString.copyFromUtf8("first")));
        var read = ReadRequest.newBuilder().setTopic(topic).setStopAtEnd(true).build();
        Await.until("compaction leaves a gap", TIMEOUT, () -> {
            publish(record("viewed", "v").setKey(key));
            List<Long> offsets = new ArrayList<>();
            paid.stubs
                    .streams()
                    .read(read)
                    .forEachRemaining(
                            response -> response.getRecordsList().forEach(record -> offsets.add(record.getOffset())));
            return offsets.get(1) > 1;
        });
        paid.configure(PAID);
        CLUSTER.admin()
                .alterConfigs(Map.of(
                        ConfigResource.topic(topic), List.of(ConfigChange.set("retention.share.groups", paid.name))));
        Await.until(
                "a sweep creates the group",
                TIMEOUT,
                () -> CLUSTER.admin()
                        .shareGroups()
                        .listShareGroups()
                        .memberCounts()
                        .containsKey(paid.name));

        assertThat(work(paid, 1)).containsExactly("first");
        assertThat(shareGroups()
                        .describeShareGroup(DescribeShareGroupRequest.newBuilder()
                                .setGroup(paid.name)
                                .build())
                        .getPartitions(0)
                        .getLost())
                .isZero();
    }

    @Test
    void listedGroupWithoutAFilterHasADepthBeforeItsFirstConsumer() {
        create(1, Map.of("retention.share.groups", other.name));
        publish(record("paid", "a"), record("viewed", "b"));

        awaitCounts(other, 2, 0);
    }

    @Test
    void redriveDeliversADeadLetterThatTheFilterNoLongerSelects() {
        String dead = topic + "-dead";
        CLUSTER.createTopic(
                new NewTopic(dead, 1, 1).withConfigs(Map.of("errors.deadletterqueue.group.enable", "true")));
        paid.configure(PAID, "errors.deadletterqueue.topic.name=" + dead);
        create(1, Map.of());
        publish(record("viewed", "a"), record("paid", "b"));
        paid.acknowledge(ACKNOWLEDGE_TYPE_REJECT, receive(paid));
        awaitCounts(paid, 0, 1);
        changeFilter("type = 'none'");

        var redrive = RedriveRequest.newBuilder().setGroup(paid.name).setTopic(dead);
        assertThat(shareGroups().redrive(redrive.build()).getReopened()).isOne();
        assertThat(work(paid, 1)).containsExactly("b");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            SCHEMA_TYPE_AVRO | {"type":"record","name":"O","fields":[{"name":"n","type":["null","long"]}]}
            SCHEMA_TYPE_PROTOBUF | syntax = "proto3"; message O { int64 n = 1; }
            SCHEMA_TYPE_JSON | {"type":"object","properties":{"n":{"type":"integer"}}}
            """)
    void fieldIsReadWithTheValuesSchema(SchemaType type, String schema) {
        paid.configure("share.filter=$value.n = 0 OR $value.n > 9007199254740992");
        other.configure("share.filter=$value.n IS NULL");
        create(1, Map.of());
        register(type, schema);
        publish(json("0"), json("9007199254740992"), json("9007199254740993"));
        List<ReceivedRecord> selected = receive(paid);
        assertThat(selected).extracting(each -> each.getRecord().getOffset()).containsExactly(0L, 2L);

        ByteString stored = selected.get(1).getRecord().getValue();
        int prefix = SchemaKey.ID_BYTES + (type == SchemaType.SCHEMA_TYPE_PROTOBUF ? 1 : 0);
        ByteString unknownId = ByteString.copyFrom(ByteBuffer.allocate(5).putInt(1, 404));
        publish(
                PublishRecord.newBuilder()
                        .setValue(stored.substring(prefix))
                        .addHeaders(Header.newBuilder()
                                .setKey(SchemaKey.VALUE_HEADER)
                                .setValue(stored.substring(0, prefix))),
                PublishRecord.newBuilder().setValue(unknownId.concat(stored.substring(SchemaKey.ID_BYTES))),
                PublishRecord.newBuilder().setValue(stored.substring(0, stored.size() - 1)));
        assertThat(receive(paid))
                .extracting(each -> each.getRecord().getOffset())
                .containsExactly(3L);
        Await.until("the last two are unreadable for both", TIMEOUT, () -> {
            assertThat(other.receive(other.request().setTopics(0, topic).setWaitMs(100)))
                    .isEmpty();
            return deadLettering(paid) == 2 && deadLettering(other) == 2;
        });
    }

    @Test
    void recordWhoseSchemaIsImportedLaterIsADeadLetterAndItsRedriveAppliesTheFilter() {
        String dead = topic + "-dead";
        CLUSTER.createTopic(
                new NewTopic(dead, 1, 1).withConfigs(Map.of("errors.deadletterqueue.group.enable", "true")));
        paid.configure("share.filter=$value.n = 7", "errors.deadletterqueue.topic.name=" + dead);
        create(1, Map.of());
        UUID guid = lateGuid();
        publish(
                avro(guid, 6),
                avro(guid, 7),
                PublishRecord.newBuilder().setValue(ByteString.copyFromUtf8("{\"n\":7}")));
        assertThat(work(paid, 1)).containsExactly("{\"n\":7}");
        awaitCounts(paid, 0, 0);

        var redrive = RedriveRequest.newBuilder().setGroup(paid.name).setTopic(dead);
        assertThat(shareGroups().redrive(redrive.build()).getReopened()).isZero();
        awaitCounts(paid, 0, 0);

        register(SchemaType.SCHEMA_TYPE_AVRO, LATE_SCHEMA);
        RedriveResponse response = shareGroups().redrive(redrive.build());

        assertThat(List.of(response.getReopened(), response.getSkipped())).containsExactly(1, 1);
        assertThat(receive(paid))
                .extracting(each -> each.getRecord().getOffset())
                .containsExactly(1L);
    }

    /** A schema's GUID depends only on its text. */
    private static UUID lateGuid() {
        ByteBuffer hash = ByteBuffer.wrap(
                SchemaHash.of(Schemas.parse(SchemaFormat.AVRO, LATE_SCHEMA, List.of()), new TreeMap<>()));
        return new UUID(hash.getLong(), hash.getLong());
    }

    private static PublishRecord.Builder avro(UUID schema, int n) {
        ByteBuffer value = ByteBuffer.allocate(SchemaKey.GUID_BYTES + 1)
                .put((byte) 1)
                .putLong(schema.getMostSignificantBits())
                .putLong(schema.getLeastSignificantBits())
                .put((byte) (2 * n));
        return PublishRecord.newBuilder().setValue(ByteString.copyFrom(value.flip()));
    }

    private void register(SchemaType type, String schema) {
        CLUSTER.admin()
                .schemas()
                .register(RegisterSchemaRequest.newBuilder()
                        .setSubject(topic + "-value")
                        .setSchema(Schema.newBuilder().setType(type).setText(schema))
                        .build());
    }

    private long deadLettering(QueueClient group) {
        var request = DescribeShareGroupRequest.newBuilder().setGroup(group.name);
        return sum(
                shareGroups().describeShareGroup(request.build()).getPartitionsList(),
                SharePartitionDescription::getDeadLettering);
    }

    private void create(int partitions, Map<String, String> configs) {
        CLUSTER.createTopic(new NewTopic(topic, partitions, 1).withConfigs(configs));
    }

    private void changeFilter(String filter) {
        paid.configure("share.filter=" + filter);
    }

    private void resetToZero() {
        CLUSTER.admin().shareGroups().alterShareGroupOffsets(paid.name, Map.of(new TopicPartition(topic, 0), 0L));
    }

    private long logStart() {
        var partition = new TopicPartition(topic, 0);
        return CLUSTER.admin()
                .listOffsets(Map.of(partition, OffsetSpec.earliest()))
                .get(partition);
    }

    private static PublishRecord.Builder record(String type, String value) {
        return PublishRecord.newBuilder()
                .setValue(ByteString.copyFromUtf8(value))
                .addHeaders(Header.newBuilder().setKey("type").setValue(ByteString.copyFromUtf8(type)));
    }

    private static PublishRecord.Builder json(String number) {
        return PublishRecord.newBuilder().setValueJson("{\"n\":" + number + "}");
    }

    private void publishViews(int count) {
        for (int left = count; left > 0; left -= 5_000) {
            publish(Stream.generate(() -> record("viewed", "a view"))
                    .limit(Math.min(left, 5_000))
                    .toArray(PublishRecord.Builder[]::new));
        }
    }

    private void publish(PublishRecord.Builder... records) {
        var request = PublishRequest.newBuilder().setTopic(topic);
        Stream.of(records).forEach(request::addRecords);
        assertThat(paid.stubs
                        .streams()
                        .withWaitForReady()
                        .publish(request.build())
                        .getError()
                        .getMessage())
                .isEmpty();
    }

    /** One call, which waits. */
    private List<ReceivedRecord> receive(QueueClient group) {
        return group.receive(group.request().setTopics(0, topic).setWaitMs(QueueClient.WAIT_MS));
    }

    /** Receives and accepts at least so many records, and returns their values. */
    private List<String> work(QueueClient group, int count) {
        List<String> values = new ArrayList<>();
        while (values.size() < count) {
            List<ReceivedRecord> records = receive(group);
            assertThat(records).as("records after %s", values).isNotEmpty();
            group.acknowledge(ACKNOWLEDGE_TYPE_ACCEPT, records);
            records.forEach(record -> values.add(value(record)));
        }
        return values;
    }

    private static String value(ReceivedRecord record) {
        return record.getRecord().getValue().toStringUtf8();
    }

    private KafkaShareConsumer<String, String> kafkaConsumer() {
        Map<String, Object> config = Map.of("bootstrap.servers", CLUSTER.address(1), "group.id", paid.name);
        var consumer = new KafkaShareConsumer<>(config, new StringDeserializer(), new StringDeserializer());
        consumer.subscribe(List.of(topic));
        return consumer;
    }

    private ShareGroupsServiceGrpc.ShareGroupsServiceBlockingStub shareGroups() {
        return ShareGroupsServiceGrpc.newBlockingStub(paid.stubs.channel());
    }

    private void awaitCounts(QueueClient group, long depth, long skipped) {
        Await.untilNoneMissing(TIMEOUT, () -> {
            List<SharePartitionDescription> partitions;
            try {
                partitions = shareGroups()
                        .describeShareGroup(DescribeShareGroupRequest.newBuilder()
                                .setGroup(group.name)
                                .build())
                        .getPartitionsList();
            } catch (StatusRuntimeException e) { // the first sweep creates the group
                return e.getMessage();
            }
            boolean exact = sum(partitions, SharePartitionDescription::getDepth) == depth
                    && sum(partitions, SharePartitionDescription::getSkipped) == skipped
                    && sum(partitions, SharePartitionDescription::getLost) == 0;
            return exact ? "" : "depth " + depth + " and " + skipped + " skipped, instead of " + partitions;
        });
    }

    private static long sum(
            List<SharePartitionDescription> partitions, ToLongFunction<SharePartitionDescription> count) {
        return partitions.stream().mapToLong(count).sum();
    }
}
