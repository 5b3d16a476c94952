package io.flotilla.system.gateway;

import static io.flotilla.proto.v1.AcknowledgeType.ACKNOWLEDGE_TYPE_ACCEPT;
import static io.flotilla.proto.v1.AcknowledgeType.ACKNOWLEDGE_TYPE_REJECT;
import static io.flotilla.proto.v1.AcknowledgeType.ACKNOWLEDGE_TYPE_RELEASE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.client.Admin;
import io.flotilla.client.NewTopic;
import io.flotilla.proto.v1.DeleteShareGroupRequest;
import io.flotilla.proto.v1.DescribeShareGroupRequest;
import io.flotilla.proto.v1.ListShareGroupsRequest;
import io.flotilla.proto.v1.MirrorSettings;
import io.flotilla.proto.v1.ReceivedRecord;
import io.flotilla.proto.v1.RedriveRequest;
import io.flotilla.proto.v1.ShareGroupsServiceGrpc;
import io.flotilla.system.support.InProcessCluster;
import io.flotilla.system.support.InProcessCommand;
import io.flotilla.testkit.internal.Await;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Queues and share groups on a mirror's copy. A test's mirror, topic and group share one name. */
@Tag("slow")
class QueueStandbyTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final int HOUR_MS = 3_600_000;

    @RegisterExtension
    static final InProcessCluster SOURCE =
            InProcessCluster.ofNodes(1, Map.of("log.retention.check.interval.ms", "200"));

    @RegisterExtension
    static final InProcessCluster TARGET = InProcessCluster.ofNodes(1);

    private final Admin source = new Admin(SOURCE.config(Map.of()));
    private final Admin target = new Admin(TARGET.config(Map.of()));
    private String name;
    private QueueClient there;
    private QueueClient here;

    @BeforeEach
    void connect(TestInfo test) {
        name = test.getTestMethod().orElseThrow().getName();
        there = new QueueClient(SOURCE.address(1), name);
        here = new QueueClient(TARGET.address(1), name);
    }

    @AfterEach
    void close() {
        there.close();
        here.close();
        source.close();
        target.close();
    }

    @Test
    void jobsThatFinishedAfterADelayedOneStayFinished() {
        createQueue(Map.of());
        there.publish(Stream.of(QueueClient.record("tomorrow").setDelayMs(24L * HOUR_MS)));
        finish(1_000);
        there.publish("retried", "backing off");
        List<ReceivedRecord> failed = there.expect("retried#1", "backing off#1");
        release(failed.get(0), 0);
        release(failed.get(1), HOUR_MS);
        there.publish("new");
        mirror();

        promote();

        assertThat(target.queues().describeQueue(name).depth()).hasValue(4);
        assertThat(QueueClient.describe(take(here, 2))).containsExactly("retried#2", "new#1");
        here.expect();
    }

    @Test
    void delayOfAnUnscannedJobCountsFromItsAppendInTheSource() {
        createQueue(Map.of());
        there.publish(Stream.of(QueueClient.record("due").setDelayMs(8_000)));
        long dueMs = System.currentTimeMillis() + 8_000;
        Await.until("the job is due", TIMEOUT, () -> System.currentTimeMillis() > dueMs);
        mirror();

        promote();

        here.expect("due#1");
    }

    @Test
    void waitingWorkerStartsAtThePromotion() {
        createQueue(Map.of());
        there.publish("job");
        mirror();
        awaitDepth(1);

        var waiting = CompletableFuture.supplyAsync(() -> take(here, 1));
        assertThat(here.receive(here.request().setWaitMs(1_500))).isEmpty();
        assertThat(waiting).isNotDone();
        promote();

        assertThat(QueueClient.describe(waiting.join())).containsExactly("job#1");
    }

    @Test
    void kafkaConsumerWaitsWithoutHoldingUpTheCopy() {
        createQueue(Map.of());
        there.publish("finished");
        mirror();
        awaitDepth(1);
        Map<String, Object> config = Map.of("bootstrap.servers", TARGET.address(1), "group.id", name);
        try (var consumer = new KafkaShareConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
            consumer.subscribe(List.of(name));
            assertThat(consumer.poll(Duration.ofSeconds(3))).isEmpty();
            there.acknowledge(ACKNOWLEDGE_TYPE_ACCEPT, take(there, 1));
            there.publish("open");

            promote();

            assertThat(consumer.poll(TIMEOUT)).extracting(job -> job.value()).containsExactly("open");
        }
    }

    @Test
    void forcedPromotionContinuesFromTheLastPass() {
        createQueue(Map.of());
        there.publish(Stream.of(QueueClient.record("tomorrow").setDelayMs(24L * HOUR_MS)));
        finish(1_000);
        there.publish("open");
        mirror();
        awaitDepth(2);
        pause(true);
        there.acknowledge(ACKNOWLEDGE_TYPE_ACCEPT, take(there, 1));
        finish(10);

        target.mirrors().promoteMirror(name, "", true);

        here.publish("new");
        assertThat(QueueClient.describe(take(here, 2))).containsExactly("open#1", "new#1");
        assertThatThrownBy(this::promote).hasMessageContaining("jobs:" + name).hasMessageNotContaining("workers");
    }

    @Test
    void missingDeadLetterTopicIsNamedAfterAPause() {
        mirrorWithoutDeadLetters();

        assertThat(run(TARGET, "--promote --force")).contains("no dead-letter topic");
    }

    @Test
    void missingDeadLetterTopicIsNamedAfterARestartWithoutTheSource() {
        try (var standby = InProcessCluster.ofNodes(1).start()) {
            try (var lost = InProcessCluster.ofNodes(1).start();
                    var admin = new Admin(lost.config(Map.of()))) {
                admin.queues().createQueue(name, 1, 1, Map.of());
                mirrorOnlyTheQueue(lost, standby);
                standby.stop(1);
            }
            standby.start(List.of(1));

            assertThat(run(standby, "--promote --force")).contains("no dead-letter topic");
        }
    }

    @Test
    void configsAreComparedAfterAForcedPromotion() {
        mirrorWithoutDeadLetters();
        there.configure("share.delivery.count.limit=3");
        target.mirrors().promoteMirror(name, "", true);

        assertThatThrownBy(this::promote)
                .hasMessageContainingAll("config:" + name, ".dlq is not mirrored", "limit is '10' here and '3'");

        TARGET.createTopic(
                new NewTopic(name + ".dlq", 1, 1, Map.of("errors.deadletterqueue.group.enable", "true"), Map.of()));
        here.configure("share.delivery.count.limit=3", "errors.deadletterqueue.topic.name=" + name + ".dlq");
        promote();
    }

    private void mirrorWithoutDeadLetters() {
        createQueue(Map.of());
        mirrorOnlyTheQueue(SOURCE, TARGET);
        pause(true);
    }

    private void mirrorOnlyTheQueue(InProcessCluster from, InProcessCluster to) {
        run(to, "--create --source-bootstrap-server " + from.address(1) + " --topics " + name);
        Await.until(
                "the configs are compared", TIMEOUT, () -> run(to, "--describe").contains(".dlq is not mirrored"));
    }

    private String run(InProcessCluster cluster, String arguments) {
        return InProcessCommand.run("mirror", cluster.address(1), (arguments + " --name " + name).split(" "))
                .output();
    }

    @Test
    void unstartedGroupGetsItsConfigs() {
        SOURCE.createTopic(new NewTopic(name, 1, 1));
        there.configure("share.auto.offset.reset=latest");
        there.publish("skipped");
        mirror();

        assertThat(run(TARGET, "--promote")).doesNotContain("BLOCKING", "latest is not copied");

        here.expect();
        here.publish("new");
        here.expect("new#1");
    }

    @Test
    void unstartedGroupKeepsTheConfigsThatItHasHere() {
        SOURCE.createTopic(new NewTopic(name, 1, 1));
        here.configure("share.ordering=none");
        there.configure("share.ordering=key");
        mirror();

        assertThatThrownBy(this::promote).hasMessageContainingAll("config:" + name, "'none' here and 'key'");

        here.configure("share.ordering=key");
        promote();
    }

    @Test
    void checkDoesNotAdviseDeletingAPromotedTopic() {
        createQueue(Map.of());
        mirror();
        promote();

        var check = InProcessCommand.run(
                "mirror",
                TARGET.address(1),
                "--check",
                "--source-bootstrap-server",
                SOURCE.address(1),
                "--topics",
                name);

        assertThat(check.output()).contains("already promoted").doesNotContain("delete it here");
    }

    @Test
    void copyContinuesAfterTheSourceHasDeletedFinishedJobs() {
        createQueue(Map.of("retention.ms", "1", "segment.ms", "100"));
        there.publish("first");
        mirror();
        awaitDepth(1);
        pause(true);
        there.acknowledge(ACKNOWLEDGE_TYPE_ACCEPT, take(there, 1));
        finish(10);
        try (var consumer = new io.flotilla.client.Consumer(SOURCE.config(Map.of()))) {
            var partitions = List.of(new io.flotilla.client.TopicPartition(name, 0));
            Await.until(
                    "they are deleted",
                    TIMEOUT,
                    () -> consumer.beginningOffsets(partitions).containsValue(11L));
        }
        there.publish("open");
        pause(false);

        promote();

        here.expect("open#1");
    }

    @Test
    void jobThatIsRunningInTheSourceIsADifference() {
        createQueue(Map.of("share.ordering", "key")); // stores a lock before the delivery
        there.publish("running");
        List<ReceivedRecord> running = take(there, 1);
        mirror();

        assertThatThrownBy(this::promote).hasMessageContaining("jobs:" + name);

        there.acknowledge(ACKNOWLEDGE_TYPE_ACCEPT, running);
        promote();
        here.expect();
    }

    @Test
    void groupThatTheSourceHasDeletedStartsAgain() {
        SOURCE.createTopic(new NewTopic(name, 1, 1));
        finish(1);
        mirror();
        Await.until(
                "the group is copied",
                TIMEOUT,
                () -> groups(here)
                        .listShareGroups(ListShareGroupsRequest.getDefaultInstance())
                        .toString()
                        .contains(name));
        groups(there)
                .deleteShareGroup(
                        DeleteShareGroupRequest.newBuilder().setGroup(name).build());

        promote();

        here.expect("finished#1");
    }

    @Test
    void startOffsetThatOnlyTheStandbyHasIsADifference() {
        SOURCE.createTopic(new NewTopic(name, 1, 1));
        there.publish("unread");
        mirror();
        Await.until("the group is reset", TIMEOUT, () -> alterHere("--reset-offsets --to-latest --execute") == 0);

        assertThatThrownBy(this::promote).hasMessageContaining("jobs:" + name);

        assertThat(alterHere("--delete-offsets")).isZero();
        promote();
        here.expect("unread#1");
    }

    private int alterHere(String action) {
        String arguments = "--group " + name + " --topic " + name + " " + action;
        var result = InProcessCommand.run("share-groups", TARGET.address(1), arguments.split(" "));
        return result.code();
    }

    @Test
    void queueRedrivesOnlyTheRemainingDeadLetters() {
        createQueue(Map.of());
        reject("redriven");
        assertThat(source.queues().redriveQueue(name)).isEqualTo(1);
        there.acknowledge(ACKNOWLEDGE_TYPE_ACCEPT, take(there, 1));
        reject("dead");
        mirror();

        promote();

        assertThat(target.queues().redriveQueue(name)).isEqualTo(1);
        here.expect("dead#1");
    }

    @Test
    void shareGroupRedrivesOnlyTheRemainingDeadLetters() {
        SOURCE.createTopic(new NewTopic(name, 1, 1));
        SOURCE.createTopic(
                new NewTopic(name + "-dead", 1, 1, Map.of("errors.deadletterqueue.group.enable", "true"), Map.of()));
        there.configure("errors.deadletterqueue.topic.name=" + name + "-dead");
        var redrive = RedriveRequest.newBuilder()
                .setGroup(name)
                .setTopic(name + "-dead")
                .build();
        reject("redriven");
        assertThat(groups(there).redrive(redrive).getReopened()).isEqualTo(1);
        there.acknowledge(ACKNOWLEDGE_TYPE_ACCEPT, take(there, 1));
        reject("dead");
        mirror();

        promote();

        assertThat(groups(here).redrive(redrive).getReopened()).isEqualTo(1);
        here.expect("dead#1");
    }

    private static ShareGroupsServiceGrpc.ShareGroupsServiceBlockingStub groups(QueueClient client) {
        return ShareGroupsServiceGrpc.newBlockingStub(client.stubs.admin().getChannel());
    }

    private void createQueue(Map<String, String> configs) {
        source.queues().createQueue(name, 1, 1, configs);
    }

    private void finish(int count) {
        there.publish(Stream.generate(() -> QueueClient.record("finished")).limit(count));
        there.acknowledge(ACKNOWLEDGE_TYPE_ACCEPT, take(there, count));
    }

    private void release(ReceivedRecord job, int delayMs) {
        assertThat(there.tryAcknowledge(
                        QueueClient.ack(job, ACKNOWLEDGE_TYPE_RELEASE).setDelayMs(delayMs)))
                .containsOnly("");
    }

    private void reject(String job) {
        there.publish(job);
        there.acknowledge(ACKNOWLEDGE_TYPE_REJECT, take(there, 1));
        var describe = DescribeShareGroupRequest.newBuilder().setGroup(name).build();
        Await.until(
                "it is dead-lettered",
                TIMEOUT,
                () -> groups(there)
                                .describeShareGroup(describe)
                                .getPartitions(0)
                                .getDepth()
                        == 0);
    }

    private static List<ReceivedRecord> take(QueueClient client, int count) {
        List<ReceivedRecord> jobs = new ArrayList<>();
        Await.until(count + " jobs are received", TIMEOUT, () -> {
            jobs.addAll(client.receive(client.request().setWaitMs(QueueClient.WAIT_MS)));
            return jobs.size() >= count;
        });
        return jobs;
    }

    private void mirror() {
        var settings = MirrorSettings.newBuilder()
                .setSourceBootstrapServers(SOURCE.address(1))
                .setTopics(name + ".*");
        target.mirrors().createMirror(name, settings.build());
    }

    private void pause(boolean paused) {
        target.mirrors()
                .alterMirror(name, MirrorSettings.newBuilder().setPaused(paused).build());
    }

    private void awaitDepth(long depth) {
        Await.until(
                "the standby has " + depth + " jobs",
                TIMEOUT,
                () -> target.queues().listQueues().contains(name)
                        && target.queues().describeQueue(name).depth().orElse(-1) == depth);
    }

    private void promote() {
        target.mirrors().promoteMirror(name, "", false);
    }
}
