package io.flotilla.system.tools;

import static io.flotilla.proto.v1.AcknowledgeType.ACKNOWLEDGE_TYPE_REJECT;
import static io.flotilla.proto.v1.AcknowledgeType.ACKNOWLEDGE_TYPE_RELEASE;
import static io.flotilla.system.support.StubQueue.TIMEOUT;
import static io.flotilla.system.support.StubQueue.record;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.util.concurrent.Futures;
import com.google.protobuf.ByteString;
import io.flotilla.cli.Main;
import io.flotilla.client.Admin;
import io.flotilla.client.ConfigChange;
import io.flotilla.client.ConfigResource;
import io.flotilla.client.NewTopic;
import io.flotilla.client.QueueAdmin;
import io.flotilla.client.QueueDescription;
import io.flotilla.client.TopicPartition;
import io.flotilla.model.record.share.DeadLetterHeaders;
import io.flotilla.proto.v1.AcknowledgeRequest;
import io.flotilla.proto.v1.AcknowledgeResult;
import io.flotilla.proto.v1.AcknowledgeType;
import io.flotilla.proto.v1.CreateQueueRequest;
import io.flotilla.proto.v1.Header;
import io.flotilla.proto.v1.PublishRecord;
import io.flotilla.proto.v1.PublishRequest;
import io.flotilla.proto.v1.PurgeQueueRequest;
import io.flotilla.proto.v1.PurgeQueueResponse;
import io.flotilla.proto.v1.QueuesServiceGrpc;
import io.flotilla.proto.v1.ReceiveRequest;
import io.flotilla.proto.v1.ReceivedRecord;
import io.flotilla.proto.v1.RedriveQueueRequest;
import io.flotilla.proto.v1.StreamServiceGrpc;
import io.flotilla.system.support.InProcessCluster;
import io.flotilla.system.support.StubQueue;
import io.flotilla.testkit.internal.Await;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.InetSocketAddress;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** flotilla queues, and the calls behind it. The tool's broker is not the one that the workers use. */
@Tag("slow")
class QueueToolsTest {
    @RegisterExtension
    static final InProcessCluster CLUSTER = InProcessCluster.ofNodes(3, Map.of("offsets.topic.num.partitions", "1"));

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
    void newQueueCountsItsJobsWithoutWorkersAndARepeatedCreateKeepsItsState() {
        String create = "--create --queue jobs --partitions 3 --config share.retry.backoff.ms=5";
        assertThat(run(0, create)).contains("created");
        publish("jobs", IntStream.range(0, 3).mapToObj(n -> record("j").setPartition(n)));
        assertThat(queues.describeQueue("jobs").depth()).hasValue(3);
        List<ReceivedRecord> held = receive("jobs");

        assertThat(run(0, create)).contains("exists");
        assertThat(queues.createQueue("jobs")).isFalse();
        acknowledge("jobs", held, AcknowledgeType.ACKNOWLEDGE_TYPE_ACCEPT);
        assertThat(run(0, "--describe --queue jobs --verbose"))
                .containsPattern("jobs +2 ")
                .contains("share.retry.backoff.ms=5");
        assertThat(run(0, "--list")).contains("jobs").doesNotContain(".dlq");
        assertThat(run(1, "--create --queue jobs --partitions 2 --config share.ordering=key"))
                .contains("differs in partitions, share.ordering");
    }

    @Test
    void concurrentCreatesMakeOneQueue() {
        var stub = QueuesServiceGrpc.newFutureStub(channel);
        var request = CreateQueueRequest.newBuilder().setName("raced").build();
        var calls = Stream.generate(() -> stub.createQueue(request)).limit(5).toList();
        assertThat(calls.stream().map(call -> Futures.getUnchecked(call).getCreated()))
                .containsOnlyOnce(true);
    }

    @ParameterizedTest
    @CsvSource({
        "1, --create --queue bad --config share.ordering=fifo, fifo",
        "1, --create --queue bad --config retention.mss=1, retention.mss",
        "1, --create --queue bad --config share.auto.offset.reset=latest, omit that config",
        "1, --create --queue bad --config retention.share.groups=other, must include",
        "1, --create --queue bad --config cleanup.policy=compact, needs cleanup.policy=delete",
        "1, --create --queue bad --replication-factor 9, INVALID_REPLICATION_FACTOR",
        "1, --create --queue bad.dlq, names a dead-letter topic",
        "1, --describe --queue bad, there is no queue",
        "1, --purge --queue bad, there is no queue",
        "1, --redrive --queue bad, there is no queue",
        "1, --delete --queue bad, there is no queue",
        "2, --delete --queue bad --dead-letters, requires --purge",
        "2, --purge, specify --queue"
    })
    void badInputIsNamedAndLeavesNothing(int code, String arguments, String message) {
        assertThat(run(code, arguments)).contains(message);
        assertThat(queues.deleteQueue("bad")).isFalse();
    }

    @Test
    void topicsAndGroupsOfOthersAreNeitherAdoptedNorDeleted() {
        CLUSTER.createTopic(new NewTopic("plain", 1, 1));
        CLUSTER.createTopic(new NewTopic("half.dlq", 1, 1));
        var offsets = Map.of(new TopicPartition("plain", 0), 0L);
        admin.shareGroups().alterShareGroupOffsets("sharers", offsets);
        admin.groups().alterConsumerGroupOffsets("readers", offsets);

        assertThat(run(1, "--create --queue plain")).contains("is not a queue");
        assertThat(run(1, "--create --queue half")).contains("does not belong to a queue");
        assertThat(run(1, "--create --queue sharers")).contains("reads other topics");
        assertThat(run(1, "--create --queue readers")).contains("is a consumer group");
        assertThat(run(1, "--delete --queue plain")).contains("is not a queue");
        assertThat(List.of("half", "sharers", "readers")).noneMatch(queues::deleteQueue);

        queues.createQueue("busy");
        admin.shareGroups().alterShareGroupOffsets("busy", offsets);
        assertThat(run(1, "--delete --queue busy")).contains("also reads other topics");
        assertThat(queues.listQueues()).contains("busy");
    }

    @Test
    void repeatingCompletesAnInterruptedCreateOrDelete() {
        queues.createQueue("torn", 1, 1, Map.of("share.ordering", "key"));
        admin.deleteTopics(List.of("torn"));
        assertThat(queues.createQueue("torn")).isTrue();
        assertThat(queues.describeQueue("torn").configs()).doesNotContainKey("share.ordering");

        admin.deleteTopics(List.of("torn"));
        assertThat(queues.deleteQueue("torn")).isTrue();
        assertThat(run(0, "--delete --queue torn --if-exists")).contains("absent");
        assertThat(admin.shareGroups().listShareGroups().memberCounts()).doesNotContainKeys("torn", "torn.dlq");
        assertThat(admin.describeConfigs(ConfigResource.group("torn")))
                .noneMatch(entry -> entry.value().equals("torn.dlq"));
    }

    @Test
    void alterAppliesAllOrNothingAndRestoresTheDefaultsOfAQueue() {
        queues.createQueue("tuned", 1, 1, Map.of("share.retry.backoff.ms", "5"));
        String alter =
                "--alter --queue tuned --partitions 2 --delete-config share.retry.backoff.ms --config retention.ms=";
        QueueDescription before = queues.describeQueue("tuned");
        run(1, alter + "soon");
        assertThat(queues.describeQueue("tuned")).isEqualTo(before);

        run(0, alter + "7");
        publish("tuned", Stream.of(record("j").setPartition(1)));
        assertThat(queues.describeQueue("tuned").depth()).hasValue(1);
        assertThat(queues.describeQueue("tuned").configs())
                .containsEntry("share.retry.backoff.ms", "1000")
                .containsEntry("retention.ms", "7");
    }

    @Test
    void purgeRemovesEitherTheJobsOrTheDeadLetters() {
        withDeadLetters("purged", 2, record("dead"));
        publish("purged", Stream.of(record("locked")));
        receive("purged");
        assertThat(run(0, "--purge --queue purged")).containsPattern("purged +1");
        publish("purged", Stream.of(record("kept")));
        assertThat(run(0, "--purge --queue purged --dead-letters")).containsPattern("purged +2");
        assertThat(queues.redriveQueue("purged")).isZero();
        assertThat(StubQueue.describe(receive("purged"))).containsExactly("kept#1");
    }

    @Test
    void purgeWhoseResponseIsLostSparesLaterJobs() throws IOException {
        queues.createQueue("retried", 1, 1, Map.of());
        publish("retried", Stream.of(record("old")));
        purgeAndLoseTheResponse("retried", () -> publish("retried", Stream.of(record("new"))));
        assertThat(queues.describeQueue("retried").depth()).hasValue(1);
        assertThat(StubQueue.describe(receive("retried"))).containsExactly("new#1");

        assertThatThrownBy(() -> purgeAndLoseTheResponse("retried", () -> {
                    queues.deleteQueue("retried");
                    queues.createQueue("retried", 1, 1, Map.of());
                    publish("retried", Stream.of(record("successor")));
                }))
                .hasMessageContaining("created again");
        assertThat(queues.describeQueue("retried").depth()).hasValue(1);
    }

    private void purgeAndLoseTheResponse(String queue, Runnable beforeRetry) throws IOException {
        var lost = new AtomicBoolean();
        var service = new QueuesServiceGrpc.QueuesServiceImplBase() {
            @Override
            public void purgeQueue(PurgeQueueRequest request, StreamObserver<PurgeQueueResponse> client) {
                try {
                    var response = QueuesServiceGrpc.newBlockingStub(channel).purgeQueue(request);
                    if (response.getPurged() > 0 && !lost.getAndSet(true)) {
                        beforeRetry.run();
                        throw Status.UNAVAILABLE.asRuntimeException();
                    }
                    client.onNext(response);
                    client.onCompleted();
                } catch (StatusRuntimeException e) {
                    client.onError(e);
                }
            }
        };
        Server proxy = NettyServerBuilder.forAddress(new InetSocketAddress("127.0.0.1", 0))
                .addService(service)
                .build()
                .start();
        try (Admin proxied = new Admin(Map.of("bootstrap.servers", "127.0.0.1:" + proxy.getPort()))) {
            proxied.queues().purgeQueue(queue);
        } finally {
            proxy.shutdownNow();
        }
    }

    @Test
    void jobThatFitsItsQueueOnlyCompressedIsRedriven() {
        queues.createQueue("packed", 1, 1, Map.of());
        publish("packed.dlq", Stream.of(record("x".repeat(3 << 20))));
        assertThat(queues.redriveQueue("packed")).isOne();
        assertThat(receive("packed").get(0).getRecord().getValue())
                .isEqualTo(ByteString.copyFromUtf8("x".repeat(3 << 20)));
    }

    @Test
    void letterThatIsTooLargeStaysAndHoldsUpNoOther() {
        queues.createQueue("mixed", 1, 1, Map.of("max.message.bytes", "1000"));
        byte[] noise = new byte[2_000];
        new Random(1).nextBytes(noise);
        publish("mixed.dlq", Stream.of(record("a"), record("").setValue(ByteString.copyFrom(noise)), record("b")));

        assertThat(run(1, "--redrive --queue mixed")).contains("after 2 dead letters", "offset 1", "max.message.bytes");
        assertThat(StubQueue.describe(receive("mixed"))).containsExactly("a#1", "b#1");
        assertThat(queues.describeQueue("mixed").deadLetters()).hasValue(1);

        run(0, "--alter --queue mixed --delete-config max.message.bytes");
        Awaitility.await().atMost(TIMEOUT).ignoreExceptions().until(() -> queues.redriveQueue("mixed") == 1);
    }

    @Test
    void lettersOfAnotherGroupOrTopicStay() {
        queues.createQueue("own", 1, 1, Map.of());
        publish("own.dlq", Stream.of(letter("audit", "own"), letter("own", "own"), letter("own", "orders")));

        assertThat(run(1, "--redrive --queue own")).contains("offset 0", "another group or topic");
        assertThat(run(1, "--redrive --queue own")).contains("another group or topic");
        assertThat(StubQueue.describe(receive("own"))).containsExactly("own/own#1");
        assertThat(queues.describeQueue("own").deadLetters()).hasValue(2);
    }

    private static PublishRecord.Builder letter(String group, String topic) {
        PublishRecord.Builder letter = record(group + "/" + topic);
        letter.addHeadersBuilder().setKey(DeadLetterHeaders.GROUP).setValue(ByteString.copyFromUtf8(group));
        letter.addHeadersBuilder().setKey(DeadLetterHeaders.TOPIC).setValue(ByteString.copyFromUtf8(topic));
        return letter;
    }

    @Test
    void queueLosesItsGroupOnlyTogetherWithANewRetention() {
        queues.createQueue("undone", 1, 1, Map.of());
        var removal = ConfigChange.delete("retention.share.groups");
        for (String topic : List.of("undone", "undone.dlq")) {
            assertThatThrownBy(() -> alterTopic(topic, removal, ConfigChange.delete("retention.ms")))
                    .hasMessageContaining("set retention.ms");
            assertThatThrownBy(() -> alterTopic(topic, ConfigChange.set("retention.share.groups", "other")))
                    .hasMessageContaining("set retention.ms");
            alterTopic(topic, ConfigChange.set("retention.share.groups", "other, " + topic));
            alterTopic(topic, removal, ConfigChange.set("retention.ms", "-1"));
        }
        assertThat(queues.listQueues()).doesNotContain("undone");
    }

    private void alterTopic(String topic, ConfigChange... changes) {
        admin.alterConfigs(Map.of(ConfigResource.topic(topic), List.of(changes)))
                .get(0)
                .orThrow();
    }

    @Test
    void redriveRestoresTheJobAndEndsAtTheLettersOfItsStart() {
        withDeadLetters(
                "again",
                1,
                record("v")
                        .setKey(ByteString.copyFromUtf8("k"))
                        .addHeaders(Header.newBuilder().setKey("trace").setValue(ByteString.copyFromUtf8("t"))));
        publish("again.dlq", Stream.of(record("newer")));
        var response = QueuesServiceGrpc.newBlockingStub(channel)
                .redriveQueue(RedriveQueueRequest.newBuilder()
                        .setName("again")
                        .addEndOffsets(1)
                        .build());
        assertThat(response.getRedriven()).isEqualTo(1);

        List<ReceivedRecord> jobs = receive("again");
        assertThat(StubQueue.describe(jobs)).containsExactly("v#1");
        assertThat(jobs.get(0).getRecord().getKey().toStringUtf8()).isEqualTo("k");
        assertThat(StubQueue.headers(jobs.get(0).getRecord())).containsExactly("trace=t");
        assertThat(run(0, "--redrive --queue again")).containsPattern("again +1");
    }

    @Test
    void redrivenJobIsNotDelayedAgain() {
        queues.createQueue("late", 1, 1, Map.of("share.delivery.delay.ms", "600000"));
        publish("late.dlq", Stream.of(record("j")));
        assertThat(queues.redriveQueue("late")).isOne();
        assertThat(StubQueue.describe(receive("late"))).containsExactly("j#1");
    }

    @Test
    void concurrentRedrivesMoveEachLetterOnce() {
        withDeadLetters("many", 2_500, record("j"));
        var other = CompletableFuture.supplyAsync(() -> queues.redriveQueue("many"));
        assertThat(queues.redriveQueue("many") + other.join()).isEqualTo(2_500);
        assertThat(queues.describeQueue("many").depth()).hasValue(2_500);
        assertThat(queues.describeQueue("many").deadLetters()).hasValue(0);
    }

    @Test
    void deadLetterOutlivesFailedDeliveriesAndARefusedRedrive() {
        withDeadLetters("refused", 1, record("x".repeat(500)));
        for (int attempt = 0; attempt < 6; attempt++) {
            acknowledge("refused.dlq", receive("refused.dlq"), ACKNOWLEDGE_TYPE_RELEASE);
        }
        queues.alterQueue("refused", 0, List.of(ConfigChange.set("max.message.bytes", "50")));
        assertThatThrownBy(() -> queues.redriveQueue("refused")).hasMessageContaining("max.message.bytes");
        assertThat(queues.describeQueue("refused").deadLetters()).hasValue(1);
    }

    @Test
    void redriveIntoAFullQueueKeepsTheLettersUntilThereIsRoom() {
        withDeadLetters("full", 3, record("dead"));
        publish("full", Stream.of(record("x".repeat(2_000))));
        queues.alterQueue("full", 0, List.of(ConfigChange.set("partition.max.bytes", "1000")));
        Awaitility.await()
                .atMost(TIMEOUT)
                .untilAsserted(() -> assertThatThrownBy(() -> publish("full", Stream.of(record("j"))))
                        .hasMessageContaining("partition.max.bytes"));

        assertThat(run(1, "--redrive --queue full")).contains("partition.max.bytes");
        assertThat(queues.describeQueue("full").deadLetters()).hasValue(3);

        run(0, "--alter --queue full --delete-config partition.max.bytes");
        Awaitility.await()
                .atMost(TIMEOUT)
                .ignoreExceptions()
                .untilAsserted(() -> publish("full", Stream.of(record("j"))));
        assertThat(queues.redriveQueue("full")).isEqualTo(3);
    }

    private void withDeadLetters(String queue, int count, PublishRecord.Builder job) {
        queues.createQueue(queue, 1, 1, Map.of());
        publish(queue, Collections.nCopies(count, job).stream());
        for (int left = count; left > 0; ) {
            List<ReceivedRecord> jobs = receive(queue);
            acknowledge(queue, jobs, ACKNOWLEDGE_TYPE_REJECT);
            left -= jobs.size();
        }
        Await.until(
                "all jobs are dead letters",
                TIMEOUT,
                () -> queues.describeQueue(queue).depth().orElse(-1) == 0);
        assertThat(queues.describeQueue(queue).deadLetters()).hasValue(count);
    }

    private void publish(String topic, Stream<PublishRecord.Builder> records) {
        var request = PublishRequest.newBuilder().setTopic(topic);
        records.forEach(request::addRecords);
        assertThat(stream.publish(request.build()).hasError()).isFalse();
    }

    private List<ReceivedRecord> receive(String queue) {
        var request =
                ReceiveRequest.newBuilder().setGroup(queue).setMaxRecords(1_000).setWaitMs(20_000);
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
                .execute(("queues " + arguments + " --bootstrap-server " + CLUSTER.address(2)).split(" ", -1));
        assertThat(code).as(output.toString()).isEqualTo(expectedCode);
        return output.toString();
    }
}
