package io.flotilla.system.tools;

import static io.flotilla.proto.v1.AcknowledgeType.ACKNOWLEDGE_TYPE_ACCEPT;
import static io.flotilla.proto.v1.AcknowledgeType.ACKNOWLEDGE_TYPE_REJECT;
import static io.flotilla.system.support.StubQueue.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.util.concurrent.Futures;
import com.google.protobuf.ByteString;
import io.flotilla.cli.Main;
import io.flotilla.client.Admin;
import io.flotilla.client.DeadLetterId;
import io.flotilla.client.NewTopic;
import io.flotilla.client.QueueAdmin;
import io.flotilla.client.QueueConsumer;
import io.flotilla.client.TopicPartition;
import io.flotilla.model.record.share.DeadLetterHeaders;
import io.flotilla.proto.v1.AcknowledgeRequest;
import io.flotilla.proto.v1.AcknowledgeResult;
import io.flotilla.proto.v1.AcknowledgeType;
import io.flotilla.proto.v1.CancelJobRequest;
import io.flotilla.proto.v1.DescribeQueueRequest;
import io.flotilla.proto.v1.PublishRequest;
import io.flotilla.proto.v1.QueuesServiceGrpc;
import io.flotilla.proto.v1.ReceiveRequest;
import io.flotilla.proto.v1.ReceivedRecord;
import io.flotilla.proto.v1.RedriveDeadLetterRequest;
import io.flotilla.proto.v1.StreamServiceGrpc;
import io.flotilla.proto.v1.TransactRequest;
import io.flotilla.system.support.InProcessCluster;
import io.flotilla.system.support.StubQueue;
import io.flotilla.testkit.internal.Await;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Adoption of topics, full queues, workers, and commands for one job or dead letter. */
@Tag("slow")
class QueueOperationsTest {
    @RegisterExtension
    static final InProcessCluster CLUSTER = InProcessCluster.ofNodes(
            1, Map.of("offsets.topic.num.partitions", "1", "auto.create.topics.enable", "true"));

    private final ManagedChannel channel = Grpc.newChannelBuilder(
                    CLUSTER.address(1), InsecureChannelCredentials.create())
            .build();
    private final StreamServiceGrpc.StreamServiceBlockingStub stream = StreamServiceGrpc.newBlockingStub(channel);
    private final Admin admin = new Admin(CLUSTER.config(Map.of()));
    private final QueueAdmin queues = admin.queues();

    @AfterEach
    void closeClients() {
        admin.close();
        channel.shutdownNow();
    }

    @Test
    void transactionWithTheKeyAsItsIdPublishesAJobAtMostOnce() {
        queues.createQueue("invoices");
        var request =
                TransactRequest.newBuilder().setTransactionalId("invoices:17").setSequence(1);
        request.addTopicsBuilder().setTopic("invoices").addRecords(StubQueue.record("send"));

        assertThat(stream.transact(request.build()).getDuplicate()).isFalse();
        assertThat(stream.transact(request.build()).getDuplicate()).isTrue();
        request.getTopicsBuilder(0).setRecords(0, StubQueue.record("send again"));
        assertThatThrownBy(() -> stream.transact(request.build())).hasMessageContaining("INVALID_");

        Await.until(
                "one job",
                TIMEOUT,
                () -> queues.describeQueue("invoices").depth().orElse(0) == 1);
    }

    @Test
    void autoCreatedTopicIsAdoptedWithItsRecordsAndTheProgressOfItsWorkers() {
        produce("early", "done", "dropped", "held", "ready");
        acknowledge("early", receive("early", 1), ACKNOWLEDGE_TYPE_ACCEPT);
        acknowledge("early", receive("early", 1), ACKNOWLEDGE_TYPE_REJECT);
        List<ReceivedRecord> held = receive("early", 1);

        String create = "--create --queue early --partitions 2 --config share.retry.backoff.ms=5";
        assertThat(run(0, create)).contains("adopted", "dropped 1 ", "no size limit");
        assertThat(run(0, create)).contains("exists");

        acknowledge("early", held, ACKNOWLEDGE_TYPE_REJECT);
        Await.until(
                "a dead letter",
                TIMEOUT,
                () -> queues.describeQueue("early").deadLetters().orElse(0) == 1);
        assertThat(StubQueue.describe(receive("early", 9))).containsExactly("ready#1");
        assertThat(queues.describeQueue("early").configs()).doesNotContainKey("partition.max.bytes");
    }

    @Test
    void topicWithAnotherUseIsAdoptedOnlyOnRequestAndKeepsItsRetention() {
        CLUSTER.createTopic(new NewTopic("made", 1, 1));
        List.of("made", "read", "shared").forEach(topic -> produce(topic, "job"));
        admin.groups().alterConsumerGroupOffsets("billing", Map.of(new TopicPartition("read", 0), 0L));
        admin.shareGroups().alterShareGroupOffsets("audit", Map.of(new TopicPartition("shared", 0), 0L));

        Map.of("made", "is not a queue", "read", "'billing'", "shared", "'audit'")
                .forEach((topic, reason) -> {
                    assertThat(run(1, "--create --queue " + topic)).contains(reason, "--adopt");
                    assertThat(run(0, "--create --adopt --queue " + topic)).contains("adopted", "no size limit");
                    assertThat(queues.describeQueue(topic).depth()).hasValue(1);
                    assertThat(queues.describeQueue(topic).configs())
                            .doesNotContainKeys("retention.ms", "partition.max.bytes");
                });
    }

    @Test
    void refusedAdoptionChangesNothing() {
        CLUSTER.createTopic(new NewTopic("table", 2, 1).withConfigs(Map.of("cleanup.policy", "compact")));
        assertThat(run(1, "--create --adopt --queue table")).contains("cleanup.policy=delete");
        String adopt = "--create --adopt --queue table --config cleanup.policy=delete";
        assertThat(run(1, adopt + " --partitions 1")).contains("has 2 partitions");
        assertThat(run(1, adopt + " --config retention.ms=soon")).contains("soon");
        assertThat(run(1, adopt + " --config share.ordering=fifo")).contains("fifo");
        CLUSTER.createTopic(new NewTopic("other", 1, 1));
        admin.shareGroups().alterShareGroupOffsets("table", Map.of(new TopicPartition("other", 0), 0L));
        assertThat(run(1, adopt)).contains("reads other topics");
        assertThat(run(1, "--create --adopt --queue __consumer_offsets")).contains("internal");
        assertThat(admin.listTopics().toString()).contains("table").doesNotContain("table.dlq");
    }

    @Test
    void repeatingCompletesAnInterruptedAdoption() {
        queues.createQueue("torn");
        admin.deleteTopics(List.of("torn")); // leaves the parts that an adoption makes first
        produce("torn", "job");
        assertThat(run(0, "--create --queue torn --config share.retry.backoff.ms=5"))
                .contains("adopted");
        assertThat(queues.describeQueue("torn").configs()).containsEntry("share.retry.backoff.ms", "5");
        assertThat(StubQueue.describe(receive("torn", 9))).containsExactly("job#1");
    }

    @Test
    void fullQueueWarnsUntilItHasRoom() {
        fill("brim");
        assertThat(run(0, "--describe --queue brim")).contains("brim-0 is full", "partition.max.bytes");
        run(0, "--alter --queue brim --delete-config partition.max.bytes");
        Await.until(
                "no warning",
                TIMEOUT,
                () -> queues.describeQueue("brim").warnings().isEmpty());
    }

    @Test
    void fullQueueIsNamedToItsProducer() {
        fill("named");
        assertThatThrownBy(() -> produce("named", "job")).hasMessageContaining("partition named-0 is full");
    }

    @Test
    void recordsDeletedBeforeAnAdoptionAreNotLostJobs() {
        produce("aged", "old", "new");
        admin.deleteRecords(Map.of(new TopicPartition("aged", 0), 1L));
        queues.createQueue("aged");
        var queue = QueuesServiceGrpc.newBlockingStub(channel)
                .describeQueue(DescribeQueueRequest.newBuilder().setName("aged").build());
        assertThat(queue.getDepth()).isOne();
        assertThat(queue.getSharePartitions(0).getLost()).isZero();
    }

    @Test
    void jobIsCancelledOnceEvenIfAWorkerHoldsIt() {
        queues.createQueue("mail", 1, 1, Map.of());
        produce("mail", "held", "kept", "ready");
        receive("mail", 1);

        String cancel = "--cancel --queue mail --partition 0 --offset ";
        assertThat(run(0, cancel + 0)).contains("cancelled", "a worker held");
        assertThat(run(0, cancel + 2)).contains("cancelled").doesNotContain("worker");
        assertThat(run(1, cancel + 2)).contains("already finished");
        assertThat(run(1, cancel + 3)).contains("OFFSET_OUT_OF_RANGE");
        assertThat(run(1, cancel + -1)).contains("the offset is -1");
        assertThat(run(1, "--cancel --queue mail --partition 1 --offset 1")).contains("the partition is 1");
        assertThat(run(2, "--purge --queue mail --offset 1")).contains("requires --cancel");
        assertThat(queues.describeQueue("mail").depth()).hasValue(1);
        assertThat(StubQueue.describe(receive("mail", 9))).containsExactly("kept#1");
    }

    @Test
    void fullRedriveRepeatsNoLetterThatWasRedrivenOrDeletedAlone() {
        queues.createQueue("post", 1, 1, Map.of());
        produce("post.dlq", "a", "b", "c", "d");

        assertThat(run(0, "--redrive --queue post --offset 2")).containsPattern("post +1");
        assertThat(StubQueue.describe(receive("post", 9))).containsExactly("c#1");
        run(0, "--cancel --dead-letters --queue post --offset 1");
        assertThat(run(1, "--redrive --queue post --offset 2")).contains("already");
        assertThat(run(1, "--redrive --queue post --offset 1")).contains("already");
        assertThat(run(1, "--redrive --queue post --offset 4")).contains("below 4");
        assertThat(queues.oldestDeadLetters("post"))
                .extracting(DeadLetterId::offset)
                .containsExactly(0L, 3L);

        assertThat(queues.redriveQueue("post")).isEqualTo(2);
        assertThat(StubQueue.describe(receive("post", 9))).containsExactly("a#1", "d#1");
    }

    @Test
    void requestWithTheTopicIdOfADeletedQueueSparesTheLetterOfItsSuccessor() {
        var stub = QueuesServiceGrpc.newBlockingStub(channel);
        var describe = DescribeQueueRequest.newBuilder().setName("again").build();
        queues.createQueue("again", 1, 1, Map.of());
        String oldId = stub.describeQueue(describe).getDeadLetterTopicId();
        queues.deleteQueue("again");
        queues.createQueue("again", 1, 1, Map.of());
        produce("again.dlq", "letter");
        var redrive = RedriveDeadLetterRequest.newBuilder()
                .setName("again")
                .setOffset(0)
                .setTopicId(oldId);
        var cancel = CancelJobRequest.newBuilder()
                .setName("again")
                .setDeadLetter(true)
                .setOffset(0)
                .setTopicId(oldId);

        assertThatThrownBy(() -> stub.redriveDeadLetter(redrive.build())).hasMessageContaining("created again");
        assertThatThrownBy(() -> stub.cancelJob(cancel.build())).hasMessageContaining("created again");

        cancel.setTopicId(stub.describeQueue(describe).getDeadLetterTopicId());
        assertThat(stub.cancelJob(cancel.build()).getCancelled()).isTrue();
    }

    @Test
    void letterThatTheQueueRefusesStays() {
        fill("tight");
        produce("tight.dlq", "letter");
        assertThat(run(1, "--redrive --queue tight --offset 0")).contains("is full");
        assertThat(queues.describeQueue("tight").deadLetters()).hasValue(1);
    }

    @Test
    void foreignLetterIsRefusedWithTheCommandThatDeletesItAlone() {
        queues.createQueue("own", 1, 1, Map.of());
        produce("own.dlq", "kept");
        var letter = StubQueue.record("foreign");
        letter.addHeadersBuilder().setKey(DeadLetterHeaders.GROUP).setValue(ByteString.copyFromUtf8("audit"));
        stream.publish(PublishRequest.newBuilder()
                .setTopic("own.dlq")
                .addRecords(letter)
                .build());

        String remedy = "--cancel --dead-letters --queue own --partition 0 --offset 1";
        assertThat(run(1, "--redrive --queue own --offset 1")).contains(remedy);
        run(0, remedy);
        assertThat(queues.describeQueue("own").deadLetters()).hasValue(1);
    }

    @Test
    void runningJobOfAnOrderedKeyIsNotCancelled() {
        queues.createQueue("serial", 1, 1, Map.of("share.ordering", "key"));
        var job = StubQueue.record("job").setKey(ByteString.copyFromUtf8("key"));
        stream.publish(PublishRequest.newBuilder()
                .setTopic("serial")
                .addRecords(job)
                .addRecords(job)
                .build());
        List<ReceivedRecord> held = receive("serial", 1);

        String cancel = "--cancel --queue serial --partition 0 --offset 0";
        assertThat(run(1, cancel)).contains("a worker holds", "INVALID_RECORD_STATE");
        acknowledge("serial", held, AcknowledgeType.ACKNOWLEDGE_TYPE_RELEASE);
        assertThat(run(0, cancel)).contains("cancelled");
    }

    @Test
    void largeLetterIsRedrivenAlone() {
        queues.createQueue("large");
        stream.publish(PublishRequest.newBuilder()
                .setTopic("large.dlq")
                .addRecords(StubQueue.record("x".repeat(3 << 20)))
                .build());
        assertThat(queues.redriveDeadLetter("large", new DeadLetterId(0, 0))).isTrue();
        assertThat(receive("large", 1).get(0).getRecord().getValue().size()).isEqualTo(3 << 20);
    }

    @Test
    void workersOfBothProtocolsAreListed() {
        queues.createQueue("crew", 1, 1, Map.of());
        produce("crew", "a", "b");
        assertThat(queues.listWorkers("crew")).isEmpty();
        receive("crew", 1);
        Map<String, Object> config =
                Map.of("bootstrap.servers", CLUSTER.address(1), "group.id", "crew", "client.id", "mailer");
        try (var consumer = new KafkaShareConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
            consumer.subscribe(List.of("crew"));
            assertThat(consumer.poll(TIMEOUT)).hasSize(1);
        }
        assertThat(queues.listWorkers("crew"))
                .map(worker -> worker.protocol() + " " + worker.clientId() + "@" + worker.host())
                .containsExactly("Kafka mailer@127.0.0.1", "gRPC @127.0.0.1");
    }

    @Test
    void workersWithOneHostAndClientIdAreListedApart() {
        queues.createQueue("twins", 1, 1, Map.of());
        for (int i = 0; i < 2; i++) {
            try (var consumer = new QueueConsumer(CLUSTER.config(Map.of()))) {
                consumer.subscribe(List.of("twins"));
                for (String job : List.of("first", "second")) {
                    produce("twins", job);
                    consumer.acknowledge(consumer.poll(TIMEOUT).getFirst());
                }
            }
            produce("twins", "third");
            Map<String, Object> config =
                    Map.of("bootstrap.servers", CLUSTER.address(1), "group.id", "twins", "client.id", "mailer");
            try (var consumer = new KafkaShareConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
                consumer.subscribe(List.of("twins"));
                assertThat(consumer.poll(TIMEOUT)).isNotEmpty();
                consumer.commitSync();
            }
        }
        assertThat(queues.listWorkers("twins"))
                .map(worker -> worker.protocol())
                .containsExactlyInAnyOrder("gRPC", "gRPC", "Kafka", "Kafka");
    }

    private void fill(String queue) {
        queues.createQueue(queue, 1, 1, Map.of("partition.max.bytes", "1000"));
        produce(queue, "x".repeat(2_000));
    }

    private static void produce(String topic, String... values) {
        Map<String, Object> config = Map.of("bootstrap.servers", CLUSTER.address(1));
        try (var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
            for (String value : values) {
                Futures.getUnchecked(producer.send(new ProducerRecord<>(topic, 0, null, value)));
            }
        }
    }

    private List<ReceivedRecord> receive(String queue, int count) {
        var request =
                ReceiveRequest.newBuilder().setGroup(queue).setMaxRecords(count).setWaitMs(20_000);
        return stream.receive(request.build()).getRecordsList();
    }

    private void acknowledge(String queue, List<ReceivedRecord> jobs, AcknowledgeType type) {
        var request = AcknowledgeRequest.newBuilder().setGroup(queue);
        jobs.forEach(job -> request.addAcknowledgementsBuilder()
                .setReceipt(job.getReceipt())
                .setType(type));
        assertThat(stream.acknowledge(request.build()).getResultsList()).noneMatch(AcknowledgeResult::hasError);
    }

    private static String run(int expectedCode, String arguments) {
        var output = new StringWriter();
        int code = Main.commandLine()
                .setOut(new PrintWriter(output))
                .setErr(new PrintWriter(output))
                .execute(("queues " + arguments + " --bootstrap-server " + CLUSTER.address(1)).split(" ", -1));
        assertThat(code).as(output.toString()).isEqualTo(expectedCode);
        return output.toString();
    }
}
