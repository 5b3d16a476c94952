package io.flotilla.conformance;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.flotilla.proto.v1.PublishRequest;
import io.flotilla.proto.v1.ReceiveRequest;
import io.flotilla.proto.v1.StreamServiceGrpc;
import io.flotilla.system.support.InProcessCluster;
import io.flotilla.system.support.KafkaSocket;
import io.flotilla.system.support.ShareRequests;
import io.flotilla.system.support.ShareRequests.Range;
import io.flotilla.testkit.internal.Await;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.message.ShareAcknowledgeResponseData;
import org.apache.kafka.common.message.ShareFetchRequestData;
import org.apache.kafka.common.message.ShareFetchResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.quota.ClientQuotaAlteration;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Kafka's share consumer against a broker in this process. */
@Timeout(180)
class KafkaShareConsumerTest {
    @RegisterExtension
    static final InProcessCluster NODE = InProcessCluster.ofNodes(
            1,
            Map.of(
                    "authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
                    "allow.everyone.if.no.acl.found", "true",
                    "offsets.topic.num.partitions", "1",
                    "transaction.state.log.num.partitions", "1"));

    private static final Duration TIMEOUT = Duration.ofSeconds(90);

    /** The name of the topic and the group. */
    private final String name = "jobs-" + UUID.randomUUID();

    private final Admin admin = Admin.create(Map.of("bootstrap.servers", NODE.address(1)));

    @AfterEach
    void close() {
        admin.close();
        assertThat(NODE.log()).noneMatch(line -> line.startsWith("[ERROR]"));
    }

    @Test
    void implicitConsumerGetsEachCommittedRecordOnceAndNoAbortedOne() throws Exception {
        create(3);
        List<String> committed = new ArrayList<>();
        try (var producer = producer(Map.of("transactional.id", name, "compression.type", "lz4"))) {
            producer.initTransactions();
            for (int round = 0; round < 5; round++) {
                producer.beginTransaction();
                for (int i = 0; i < 300; i++) {
                    var unused = producer.send(new ProducerRecord<>(name, i % 3, null, round + "-" + i));
                    if (round % 2 == 0) {
                        committed.add(round + "-" + i + "#1");
                    }
                }
                producer.flush();
                if (round % 2 == 0) {
                    producer.commitTransaction();
                } else {
                    producer.abortTransaction();
                }
            }
        }

        try (var consumer = consumer(Map.of())) {
            assertThat(describe(poll(consumer, committed.size()))).containsExactlyInAnyOrderElementsOf(committed);
            assertThat(consumer.commitSync().values()).containsOnly(Optional.empty());
        }
        send("last");
        try (var consumer = consumer(Map.of())) {
            assertThat(describe(poll(consumer, 1))).containsExactly("last#1");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"none", "zstd"})
    void recordLacksItsDelaySoThatAResultCanCopyItsHeaders(String codec) throws Exception {
        create(1);
        try (var producer = producer(Map.of("linger.ms", 60_000, "compression.type", codec))) {
            for (String header : List.of("other", "flotilla.delay.ms")) {
                var job = new ProducerRecord<>(name, 0, 5L, "key", "job");
                job.headers().add(header, new byte[] {'1'}).add("trace", null);
                var unused = producer.send(job);
            }
        }
        send("plain");
        try (var producer = new io.flotilla.client.Producer(Map.of("bootstrap.servers", NODE.address(1)))) {
            var job = new io.flotilla.client.ProducerRecord(name, null, "own".getBytes(StandardCharsets.UTF_8));
            producer.send(job.withDelay(Duration.ofMillis(1))).get();
        }

        try (var consumer = consumer(Map.of())) {
            assertThat(poll(consumer, 4))
                    .map(job -> job.offset() + " " + job.key() + " " + job.value() + " " + (job.timestamp() == 5) + " "
                            + Stream.of(job.headers().toArray())
                                    .map(Header::key)
                                    .toList())
                    .containsExactlyInAnyOrder(
                            "0 key job true [other, trace]",
                            "1 key job true [trace]",
                            "2 null plain false []",
                            "3 null own false []");
        }
    }

    @Test
    void explicitConsumerAcceptsReleasesRejectsAndRenews() throws Exception {
        create(1);
        send("a", "b", "c", "d", "e");
        try (var consumer = consumer(Map.of(
                "share.acknowledgement.mode",
                "explicit",
                "share.acquire.mode",
                "record_limit",
                "max.poll.records",
                4))) {
            List<ConsumerRecord<String, String>> first = poll(consumer, 4);
            assertThat(describe(first)).containsExactly("a#1", "b#1", "c#1", "d#1");
            List<AcknowledgeType> types = List.of(
                    AcknowledgeType.ACCEPT, AcknowledgeType.RELEASE, AcknowledgeType.REJECT, AcknowledgeType.RENEW);
            first.forEach(record -> consumer.acknowledge(record, types.get((int) record.offset())));
            assertThat(consumer.commitSync().values()).containsExactly(Optional.empty());

            // The client may already have fetched "e", so the order and the number of polls vary.
            List<ConsumerRecord<String, String>> rest = new ArrayList<>();
            while (rest.size() < 3) {
                List<ConsumerRecord<String, String>> polled = poll(consumer, 1);
                polled.forEach(consumer::acknowledge);
                assertThat(consumer.commitSync().values()).containsExactly(Optional.empty());
                rest.addAll(polled);
            }
            assertThat(describe(rest)).containsExactlyInAnyOrder("d#1", "b#2", "e#1");
            send("f");
            assertThat(describe(poll(consumer, 1))).containsExactly("f#1");
        }
        try (var consumer = consumer(Map.of())) {
            assertThat(describe(poll(consumer, 1))).as("released on close").containsExactly("f#2");
        }
    }

    @Test
    void kafkaConsumerAndReceiveShareAGroup() throws Exception {
        create(1);
        ManagedChannel channel = Grpc.newChannelBuilder(NODE.address(1), InsecureChannelCredentials.create())
                .build();
        try (var consumer = consumer(Map.of("share.acknowledgement.mode", "explicit"))) {
            var stub = StreamServiceGrpc.newBlockingStub(channel);
            var publish = PublishRequest.newBuilder().setTopic(name);
            Stream.of("a", "b", "c")
                    .forEach(value -> publish.addRecordsBuilder().setValue(ByteString.copyFromUtf8(value)));
            assertThat(stub.publish(publish.build()).hasError()).isFalse();
            var receive = ReceiveRequest.newBuilder()
                    .setGroup(name)
                    .addTopics(name)
                    .setWaitMs(20_000)
                    .setLockMs(600_000);
            assertThat(stub.receive(receive.setMaxRecords(1).build())
                            .getRecords(0)
                            .getRecord()
                            .getOffset())
                    .isZero();

            List<ConsumerRecord<String, String>> rest = poll(consumer, 2);
            assertThat(describe(rest)).containsExactly("b#1", "c#1");
            consumer.acknowledge(rest.get(0), AcknowledgeType.ACCEPT);
            consumer.acknowledge(rest.get(1), AcknowledgeType.RELEASE);
            assertThat(consumer.commitSync().values()).containsExactly(Optional.empty());

            assertThat(stub.receive(receive.setMaxRecords(9).build()).getRecordsList())
                    .extracting(each -> each.getRecord().getValue().toStringUtf8() + "#" + each.getDeliveryCount())
                    .containsExactly("c#2");
        } finally {
            channel.shutdownNow();
        }
    }

    @Test
    void consumerContinuesAfterARestartWithoutTheRecordsThatItAccepted() throws Exception {
        create(1);
        send("before");
        try (var consumer = consumer(Map.of())) {
            poll(consumer, 1);
            assertThat(consumer.commitSync().values()).containsExactly(Optional.empty());

            NODE.stop(1);
            NODE.startInOrder(1);
            send("after");

            assertThat(describe(poll(consumer, 1))).containsExactly("after#1");
            Await.until(
                    "the member is readmitted",
                    TIMEOUT,
                    () -> admin.describeShareGroups(List.of(name))
                                    .all()
                                    .toCompletionStage()
                                    .toCompletableFuture()
                                    .join()
                                    .get(name)
                                    .members()
                                    .size()
                            == 1);
        }
    }

    @Test
    void recordsThatDoNotFitTheResponseDoNotCountAsDelivered() throws Exception {
        ShareRequests member = create(1);
        for (String value : List.of("a", "b", "c")) {
            send(value);
        }
        try (KafkaSocket socket = NODE.connect(1)) {
            // The records are within 100 bytes, but their batches are not.
            assertThat(fetch(socket, member.fetch(0, 9).setMaxBytes(100))).containsExactly("0#1");
            assertThat(fetch(socket, member.fetch(1, 9))).containsExactly("1#1", "2#1");
        }
    }

    @Test
    void closingAnOldConnectionKeepsTheLocksOfTheMembersNewOne() throws Exception {
        ShareRequests member = create(1);
        send("a", "b");
        try (KafkaSocket current = NODE.connect(1)) {
            try (KafkaSocket old = NODE.connect(1)) {
                assertThat(fetch(old, member.fetch(0, 1))).containsExactly("0#1");
                assertThat(fetch(current, member.fetch(0, 1))).containsExactly("1#1");
            }
            send("c");
            assertThat(fetch(current, member.fetch(1, 9))).containsExactly("2#1");
        }
        try (KafkaSocket socket = NODE.connect(1)) {
            assertThat(fetch(socket, member.fetch(0, 9).setMemberId("next"))).contains("0#2");
        }
    }

    @Test
    void waitingFetchTakesNoRecordsOnceAnotherConnectionHasClosedItsSession() throws Exception {
        ShareRequests member = create(1);
        send("a");
        try (KafkaSocket fetches = NODE.connect(1);
                KafkaSocket acks = NODE.connect(1)) {
            assertThat(fetch(fetches, member.fetch(0, 1))).containsExactly("0#1");
            fetches.send(member.fetch(1, 1), 2);
            Errors error;
            do { // until the fetch has used epoch 1
                error = Errors.forCode(acks.call(member.acknowledge(2), 2, ShareAcknowledgeResponseData.class)
                        .errorCode());
            } while (error == Errors.INVALID_SHARE_SESSION_EPOCH);
            assertThat(error).isEqualTo(Errors.NONE);

            acks.call(member.acknowledge(-1), 2, ShareAcknowledgeResponseData.class);

            assertThat(ShareRequests.acquired(fetches.receive(ShareFetchResponseData.class)))
                    .isEmpty();
            assertThat(fetch(acks, member.fetch(0, 1).setMemberId("next"))).containsExactly("0#2");
        }
    }

    @Test
    void connectionHasAtMostSixteenSessions() throws Exception {
        ShareRequests member = create(1);
        try (KafkaSocket socket = NODE.connect(1)) {
            for (int i = 0; i <= 16; i++) {
                short code = socket.call(member.fetch(0, 0).setMemberId("m" + i), 2, ShareFetchResponseData.class)
                        .errorCode();
                assertThat(Errors.forCode(code)).isEqualTo(i < 16 ? Errors.NONE : Errors.SHARE_SESSION_LIMIT_REACHED);
            }
        }
    }

    @Test
    void fetchAndAcknowledgeNeedReadOnTheTopic() throws Exception {
        ShareRequests member = create(1);
        send("a", "b");
        try (KafkaSocket socket = NODE.connect(1)) {
            assertThat(fetch(socket, member.fetch(0, 1))).containsExactly("0#1");
            admin.createAcls(List.of(new AclBinding(
                            new ResourcePattern(ResourceType.TOPIC, name, PatternType.LITERAL),
                            new AccessControlEntry(
                                    "User:ANONYMOUS", "*", AclOperation.DESCRIBE, AclPermissionType.ALLOW))))
                    .all()
                    .get();

            var denied = socket.call(member.fetch(1, 1, Range.of(0, 0, 1)), 2, ShareFetchResponseData.class)
                    .responses()
                    .find(member.topicId())
                    .partitions()
                    .get(0);

            assertThat(List.of(denied.errorCode(), denied.acknowledgeErrorCode()))
                    .containsOnly(Errors.TOPIC_AUTHORIZATION_FAILED.code());
            assertThat(denied.currentLeader().leaderId())
                    .as("franz-go follows a leader hint after any error")
                    .isEqualTo(-1);
            assertThat(denied.records().sizeInBytes()).isZero();
        }
    }

    @Test
    void clientOverItsByteQuotaIsThrottledAndLocksNothing() throws Exception {
        ShareRequests member = create(1);
        send("x".repeat(100_000));
        send("b");
        var user = new ClientQuotaEntity(Map.of(ClientQuotaEntity.USER, "ANONYMOUS"));
        admin.alterClientQuotas(List.of(new ClientQuotaAlteration(
                        user, List.of(new ClientQuotaAlteration.Op("consumer_byte_rate", 1_000.0)))))
                .all()
                .get();
        try (KafkaSocket first = NODE.connect(1);
                KafkaSocket second = NODE.connect(1)) {
            var response = first.call(member.fetch(0, 9), 2, ShareFetchResponseData.class);

            assertThat(ShareRequests.acquired(response)).containsExactly("0#1");
            assertThat(response.throttleTimeMs()).isPositive();
            assertThat(fetch(second, member.fetch(0, 9))).isEmpty();
        } finally {
            admin.alterClientQuotas(List.of(new ClientQuotaAlteration(
                            user, List.of(new ClientQuotaAlteration.Op("consumer_byte_rate", null)))))
                    .all()
                    .get();
        }
    }

    /** Creates the topic, makes the group start at its beginning, and waits for the group's coordinator. */
    private ShareRequests create(int partitions) throws Exception {
        Uuid id = admin.createTopics(List.of(new NewTopic(name, partitions, (short) 1)))
                .topicId(name)
                .get();
        var earliest =
                new AlterConfigOp(new ConfigEntry("share.auto.offset.reset", "earliest"), AlterConfigOp.OpType.SET);
        admin.incrementalAlterConfigs(Map.of(new ConfigResource(ConfigResource.Type.GROUP, name), List.of(earliest)))
                .all()
                .get();
        admin.listConsumerGroupOffsets(name).all().get();
        return new ShareRequests(name, "member", name, id);
    }

    private static List<String> fetch(KafkaSocket socket, ShareFetchRequestData request) throws IOException {
        return ShareRequests.acquired(socket.call(request, 2, ShareFetchResponseData.class));
    }

    private static KafkaProducer<String, String> producer(Map<String, Object> overrides) {
        Map<String, Object> config = new HashMap<>(overrides);
        config.put("bootstrap.servers", NODE.address(1));
        return new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
    }

    /** Writes one batch to partition 0. */
    private void send(String... values) {
        try (var producer = producer(Map.of("linger.ms", 60_000))) {
            Stream.of(values).forEach(value -> {
                var unused = producer.send(new ProducerRecord<>(name, 0, null, value));
            });
        }
    }

    private KafkaShareConsumer<String, String> consumer(Map<String, Object> overrides) {
        Map<String, Object> config = new HashMap<>(overrides);
        config.putAll(Map.of("bootstrap.servers", NODE.address(1), "group.id", name));
        var consumer = new KafkaShareConsumer<>(config, new StringDeserializer(), new StringDeserializer());
        consumer.subscribe(List.of(name));
        return consumer;
    }

    private static List<ConsumerRecord<String, String>> poll(KafkaShareConsumer<String, String> consumer, int count) {
        List<ConsumerRecord<String, String>> records = new ArrayList<>();
        Await.until(count + " records arrive", TIMEOUT, () -> {
            consumer.poll(Duration.ofMillis(100)).forEach(records::add);
            return records.size() >= count;
        });
        return records;
    }

    private static List<String> describe(List<ConsumerRecord<String, String>> records) {
        return records.stream()
                .map(record -> record.value() + "#" + record.deliveryCount().orElseThrow())
                .toList();
    }
}
