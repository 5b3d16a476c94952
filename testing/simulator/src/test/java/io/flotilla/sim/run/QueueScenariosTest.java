package io.flotilla.sim.run;

import static io.flotilla.proto.v1.AcknowledgeType.ACKNOWLEDGE_TYPE_ACCEPT;
import static io.flotilla.proto.v1.AcknowledgeType.ACKNOWLEDGE_TYPE_REJECT;
import static io.flotilla.proto.v1.AcknowledgeType.ACKNOWLEDGE_TYPE_RELEASE;
import static io.flotilla.proto.v1.QueuesServiceGrpc.getCreateQueueMethod;
import static io.flotilla.proto.v1.QueuesServiceGrpc.getDeleteQueueMethod;
import static io.flotilla.proto.v1.QueuesServiceGrpc.getPurgeQueueMethod;
import static io.flotilla.proto.v1.QueuesServiceGrpc.getRedriveQueueMethod;
import static io.flotilla.sim.run.QueueFixture.LETTERS;
import static io.flotilla.sim.run.QueueFixture.QUEUE;
import static io.flotilla.sim.run.QueueFixture.creation;
import static io.flotilla.sim.run.QueueFixture.job;
import static io.flotilla.sim.run.QueueFixture.redrive;
import static io.flotilla.sim.run.QueueFixture.values;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.flotilla.broker.coordinator.share.core.Receipt;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.id.InternalTopics;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.Durability;
import io.flotilla.model.record.share.DeadLetterHeaders;
import io.flotilla.proto.v1.AcknowledgeRequest;
import io.flotilla.proto.v1.DeleteQueueRequest;
import io.flotilla.proto.v1.DeleteShareGroupOffsetsRequest;
import io.flotilla.proto.v1.DeleteShareGroupRequest;
import io.flotilla.proto.v1.DescribeShareGroupRequest;
import io.flotilla.proto.v1.Header;
import io.flotilla.proto.v1.PublishRecord;
import io.flotilla.proto.v1.PurgeQueueRequest;
import io.flotilla.proto.v1.ReceiveRequest;
import io.flotilla.proto.v1.ReceiveResponse;
import io.flotilla.proto.v1.ReceivedRecord;
import io.flotilla.proto.v1.ResetShareGroupOffsetsRequest;
import io.flotilla.proto.v1.ShareGroupsServiceGrpc;
import io.flotilla.proto.v1.SharePartitionDescription;
import io.flotilla.proto.v1.ShareStartOffset;
import io.flotilla.proto.v1.StreamServiceGrpc;
import io.flotilla.proto.v1.TransactRequest;
import io.flotilla.sim.client.TopicPlan;
import io.flotilla.sim.node.Node;
import io.flotilla.sim.rpc.LateCalls;
import io.flotilla.sim.world.OsProcess;
import io.flotilla.sim.world.World;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Scripted runs of a queue with its defaults, in simulated time. */
@Tag("slow")
class QueueScenariosTest {
    private static final DeleteQueueRequest DELETION =
            DeleteQueueRequest.newBuilder().setName(QUEUE).build();

    private final QueueFixture queue = new QueueFixture();

    @Test
    void allJobsAreDoneAfterAnHourOfFailuresAndARedrive() {
        queue.create();
        List<String> published = new ArrayList<>();
        long startNanos = queue.world.nowNanos();
        for (int minute = 1; minute <= 60; minute++) {
            List<String> jobs = List.of(minute + "a", minute + "b", minute + "c");
            queue.publish(jobs.stream().map(QueueFixture::job).toArray(PublishRecord.Builder[]::new));
            published.addAll(jobs);
            while (queue.world.nowNanos() - startNanos
                    < Duration.ofMinutes(minute).toNanos()) {
                queue.work(ACKNOWLEDGE_TYPE_RELEASE);
            }
        }

        List<String> done = drain();
        int failed = published.size() - done.size();
        assertThat(done).as("the jobs that were still being retried").isNotEmpty();
        assertThat(queue.describe().getDeadLetters()).isPositive().isEqualTo(failed);

        var redriven = queue.call(getRedriveQueueMethod(), redrive());
        assertThat(redriven.getDone()).isTrue();
        assertThat(redriven.getRedriven()).isEqualTo(failed);
        done.addAll(drain());

        assertThat(done).containsExactlyInAnyOrderElementsOf(published);
        assertCounts(0, 0);
    }

    @Test
    void jobThatIsDueInThirtyDaysArrives() {
        queue.create();
        queue.publish(job("due").setDelayMs(Duration.ofDays(30).toMillis()));
        long dueMs = nowMs() + Duration.ofDays(30).toMillis();

        for (var left : List.of(Duration.ofDays(20), Duration.ofDays(1), Duration.ofMinutes(2))) {
            restartAt(dueMs - left.toMillis());
            queue.publish(job("ready"));
            assertThat(queue.work(ACKNOWLEDGE_TYPE_ACCEPT)).containsExactly("ready");
            assertCounts(1, 0);
            assertThat(logStarts()).containsOnly(0L);
        }

        assertThat(drain()).containsExactly("due");
        assertThat(nowMs()).isBetween(dueMs - 1_000, dueMs + 1_000);
        queue.run(Duration.ofSeconds(20));
        assertThat(logStarts()).as("only that job has held up retention").doesNotContain(0L);
    }

    @Test
    void redriveKeepsTheLettersThatAFullQueueRefuses() {
        queue.create();
        reject(job("a"));
        queue.publish(job("b"));
        queue.configureTopic(QUEUE, "partition.max.bytes", "10");

        assertThat(queue.errorOf(getRedriveQueueMethod(), redrive())).contains(ErrorCode.POLICY_VIOLATION);
        assertCounts(1, 1);
    }

    @Test
    void redriveUsesTheReserveOfAFullQueue() {
        queue.create();
        reject(job("a"));
        queue.publish(job("b".repeat(10_000)));
        queue.configureTopic(QUEUE, "partition.max.bytes", "10000");

        assertThat(queue.errorOf(getRedriveQueueMethod(), redrive())).isEmpty();
        assertCounts(2, 0);
    }

    @Test
    void redrivenJobIsNotDelayedAgain() {
        queue.create();
        reject(job("a").setDelayMs(8_000));
        long startMs = nowMs();

        queue.call(getRedriveQueueMethod(), redrive());

        assertThat(drain()).containsExactly("a");
        assertThat(nowMs() - startMs).isLessThan(4_000);
    }

    @Test
    void redriveLeavesTheLettersAfterItsEndOffset() {
        queue.create();
        reject(job("a"), job("b"));

        assertThat(queue.call(getRedriveQueueMethod(), redrive(1L)).getDone()).isTrue();
        assertCounts(1, 1);
    }

    @Test
    void redriveIsNotDoneWhileALetterIsLocked() {
        queue.create();
        reject(job("a"));
        assertThat(queue.receive(LETTERS, LETTERS)).hasSize(1);
        queue.run(Duration.ofSeconds(1));

        assertThat(queue.errorOf(getRedriveQueueMethod(), redrive())).contains(ErrorCode.REQUEST_TIMED_OUT);
    }

    @Test
    void purgeThatReachesTheLeaderAgainSparesNewerJobs() {
        queue.create();
        queue.publish(job("old"));
        queue.receive(); // a repeated load would fence the purge
        queue.delayShareCalls(QUEUE, new LateCalls.Delay(0, 0, World.SECOND));

        queue.call(
                getPurgeQueueMethod(),
                PurgeQueueRequest.newBuilder().setName(QUEUE).build());
        queue.delayShareCalls(QUEUE, LateCalls.Delay.NONE);
        queue.publish(job("new"));
        queue.run(Duration.ofSeconds(10));

        assertThat(drain()).containsExactly("new");
    }

    @Test
    void repeatedCreationDeliversNoFinishedJobAgain() {
        queue.create();
        queue.publish(job("a"));
        drain();

        queue.create();

        assertCounts(0, 0);
    }

    @Test
    void lateRequestOfACreationDoesNotFenceTheLeader() {
        queue.useBroker(1); // only calls to another broker's coordinator can be late
        var lateCalls = queue.cluster.env().network().wire().lateCalls();
        lateCalls.delay(LateCalls.Method.SHARE, () -> new LateCalls.Delay(0, 0, 2 * World.SECOND));
        queue.create();
        lateCalls.delay(LateCalls.Method.SHARE, () -> LateCalls.Delay.NONE);
        long stateEpoch = stateEpochOfNextLock();

        queue.run(Duration.ofSeconds(15));
        stateEpochOfNextLock(); // a fenced leader finds out when it writes this lock
        queue.run(Duration.ofSeconds(1));

        assertThat(stateEpochOfNextLock()).isEqualTo(stateEpoch);
    }

    private long stateEpochOfNextLock() {
        queue.publish(job("a"));
        return Receipt.decode(queue.receive().get(0).getReceipt()).orElseThrow().lockId() >>> Integer.SIZE;
    }

    @Test
    void redriveReservesMemoryUntilItEnds() {
        queue.create();
        reject(job("a"));
        var broker = Objects.requireNonNull(queue.cluster.machines().get(0).run());
        Set<Long> usedBytes = new HashSet<>();
        queue.afterEachEvent = () -> usedBytes.add(broker.usedBudgetBytes());

        queue.call(getRedriveQueueMethod(), redrive());

        assertThat(Collections.max(usedBytes)).isGreaterThanOrEqualTo(4 << 20);
        assertThat(broker.usedBudgetBytes()).isLessThan(1 << 20);
    }

    @Test
    void topicNeverExistsWithoutTheOtherParts() {
        queue.afterEachEvent = () -> {
            boolean configured = !queue.cluster
                    .image()
                    .shareGroupConfig(QUEUE)
                    .deadLetterTopic()
                    .isEmpty();
            assertThat(configured || queue.topic(QUEUE).isEmpty())
                    .as("the topic's group is configured")
                    .isTrue();
            assertThat(!configured || queue.topic(LETTERS).isPresent())
                    .as("the group's dead-letter topic exists")
                    .isTrue();
        };

        queue.create();
        queue.call(getDeleteQueueMethod(), DELETION);

        assertThat(queue.topic(LETTERS)).isEmpty();
    }

    @Test
    void creationLeavesAnUnrelatedTopicAlone() {
        createTopic(QUEUE);

        assertThat(queue.errorOf(getCreateQueueMethod(), creation())).contains(ErrorCode.TOPIC_ALREADY_EXISTS);
        assertThat(queue.cluster.image().groupOverrides(QUEUE)).isEmpty();
    }

    @Test
    void creationLeavesAnUnrelatedGroupAlone() {
        createTopic("other");
        queue.receive(QUEUE, "other");

        assertThat(queue.errorOf(getCreateQueueMethod(), creation())).contains(ErrorCode.TOPIC_ALREADY_EXISTS);
    }

    @Test
    void deletionLeavesAGroupThatReadsAnotherTopic() {
        queue.create();
        createTopic("other");
        queue.receive(QUEUE, "other");

        assertThat(queue.errorOf(getDeleteQueueMethod(), DELETION)).contains(ErrorCode.POLICY_VIOLATION);
    }

    @Test
    void deletionLeavesTheDeadLettersOfAnotherGroup() {
        queue.create();
        queue.configureGroup("other", "errors.deadletterqueue.topic.name", LETTERS);

        assertThat(queue.errorOf(getDeleteQueueMethod(), DELETION)).contains(ErrorCode.POLICY_VIOLATION);
    }

    @Test
    void slowDeletionLeavesATopicThatHasTakenTheName() {
        queue.create();
        queue.delayShareCalls(InternalTopics.CONSUMER_OFFSETS, new LateCalls.Delay(0, 2 * World.SECOND, 0));
        queue.operator.want(plain(QUEUE));
        queue.world.at(500 * World.MS, () -> queue.operator.delete(QUEUE));
        Set<TopicId> ids = new HashSet<>();
        queue.afterEachEvent = () -> queue.topic(QUEUE).ifPresent(topic -> ids.add(topic.id()));

        queue.errorOf(getDeleteQueueMethod(), DELETION);
        queue.run(Duration.ofSeconds(2));

        assertThat(ids).as("the queue's topic and its only successor").hasSize(2);
    }

    @Test
    void groupOfAQueueCannotBeDeleted() {
        queue.create();
        var request = DeleteShareGroupRequest.newBuilder().setGroup(QUEUE).build();

        assertThat(queue.errorOf(ShareGroupsServiceGrpc.getDeleteShareGroupMethod(), request))
                .contains(ErrorCode.POLICY_VIOLATION);
    }

    @Test
    void offsetsOfAQueueCannotBeResetOrDeleted() {
        queue.create();
        var reset = ResetShareGroupOffsetsRequest.newBuilder()
                .setGroup(QUEUE)
                .addOffsets(ShareStartOffset.newBuilder().setTopic(QUEUE))
                .build();
        var deletion = DeleteShareGroupOffsetsRequest.newBuilder()
                .setGroup(QUEUE)
                .addTopics(QUEUE)
                .build();

        assertThat(List.of(
                        queue.call(ShareGroupsServiceGrpc.getResetShareGroupOffsetsMethod(), reset)
                                .getResults(0),
                        queue.call(ShareGroupsServiceGrpc.getDeleteShareGroupOffsetsMethod(), deletion)
                                .getResults(0)))
                .allMatch(result -> result.getError().getCode() == ErrorCode.POLICY_VIOLATION.number());
    }

    @Test
    void queueMustDeleteItsFinishedJobs() {
        var compacted =
                creation().toBuilder().putConfigs("cleanup.policy", "compact").build();

        assertThat(queue.errorOf(getCreateQueueMethod(), compacted)).contains(ErrorCode.INVALID_CONFIG);
    }

    @Test
    void retriedPurgeSparesNewerJobsAndANewQueue() {
        queue.create();
        queue.publish(job("old"));
        var purge = PurgeQueueRequest.newBuilder().setName(QUEUE);
        var first = queue.call(getPurgeQueueMethod(), purge.build());
        purge.addAllEndOffsets(first.getEndOffsetsList()).setTopicId(first.getTopicId());
        queue.publish(job("new"));
        assertThat(queue.call(getPurgeQueueMethod(), purge.build()).getPurged()).isZero();

        queue.call(getDeleteQueueMethod(), DELETION);
        queue.create();
        assertThat(queue.errorOf(getPurgeQueueMethod(), purge.build())).contains(ErrorCode.RESOURCE_NOT_FOUND);
    }

    @Test
    void redriveLeavesTheLettersOfAnotherGroup() {
        queue.create();
        queue.configureGroup("other", "errors.deadletterqueue.topic.name", LETTERS);
        queue.configureGroup("other", "share.record.ttl.ms", "0");
        queue.publish(job("a"));
        queue.receive("other", QUEUE);

        assertThat(queue.errorOf(getRedriveQueueMethod(), redrive())).contains(ErrorCode.INVALID_RECORD);
        assertCounts(1, 1);
    }

    @Test
    void redriveMovesALetterThatIsLargerThanItsBatches() {
        queue.create();
        queue.configureTopic(QUEUE, "max.message.bytes", "2000000");
        reject(job("a".repeat(1_100_000)));

        assertThat(queue.errorOf(getRedriveQueueMethod(), redrive())).isEmpty();
        assertCounts(1, 0);
    }

    @Test
    void groupIsDescribedWithARetainedTopicThatItHasNotRead() {
        queue.create();
        createTopic("unread");
        queue.configureTopic("unread", "retention.share.groups", QUEUE);

        assertThat(sharePartitions())
                .extracting(SharePartitionDescription::getTopic)
                .contains("unread");
    }

    @Test
    void compactedRecordsOfAnOrdinaryTopicCountAsLostWhetherScannedOrNot() {
        createTopic(QUEUE);
        var large = job("a".repeat(40_000)).setKey(ByteString.copyFromUtf8("key"));
        queue.publish(large);
        assertThat(queue.work(ACKNOWLEDGE_TYPE_RELEASE)).hasSize(1);
        IntStream.range(0, 3).forEach(i -> queue.publish(large));
        queue.configureTopic(QUEUE, "cleanup.policy", "compact");
        queue.run(Duration.ofSeconds(15));

        int accepted = IntStream.range(0, 3)
                .map(i -> queue.work(ACKNOWLEDGE_TYPE_ACCEPT).size())
                .sum();

        assertThat(sharePartitions().get(0).getLost()).isGreaterThan(1).isEqualTo(4 - accepted);
    }

    @Test
    void retainingGroupStartsAtTheEarliestJob() {
        queue.create();
        queue.configureTopic(QUEUE, "retention.share.groups", QUEUE + ",audit");
        queue.configureGroup("audit", "share.auto.offset.reset", "latest");
        queue.publish(job("a"));

        assertThat(values(queue.receive("audit", QUEUE))).containsExactly("a");
    }

    @Test
    void deadLetterIsACopyWhateverTheGroupSays() {
        queue.create();
        queue.configureGroup(QUEUE, "errors.deadletterqueue.copy.record.enable", "false");

        reject(job("a"));

        assertThat(values(queue.receive(LETTERS, LETTERS))).containsExactly("a");
    }

    @Test
    void jobStaysIfTheDeadLetterTopicRefusesItsSize() {
        queue.create();
        queue.configureTopic(LETTERS, "max.message.bytes", "2000");
        var value = new byte[4_000];
        new Random(1).nextBytes(value);

        reject(job("small"), job("").setValue(ByteString.copyFrom(value)));

        assertCounts(1, 1);
    }

    @Test
    void jobStaysIfItHasTooManyHeadersToCopy() {
        queue.create();
        queue.configureGroup(QUEUE, "share.record.ttl.ms", "0");
        queue.publish(job("a").addAllHeaders(Collections.nCopies(
                10_001, Header.newBuilder().setKey("h").build())));
        queue.run(Duration.ofSeconds(1));

        assertThat(queue.receive()).isEmpty();
        assertThat(queue.describe().getDeadLettering()).isOne();
    }

    @Test
    void jobStaysWithoutADeadLetterTopic() {
        queue.create();
        queue.configureGroup(QUEUE, "errors.deadletterqueue.topic.name", "");

        reject(job("a"));

        assertCounts(1, 0);
    }

    @Test
    void deadLetterOutlivesTheTtlOfItsGroup() {
        queue.create();
        queue.configureGroup(LETTERS, "share.record.ttl.ms", "0");

        reject(job("a"));

        assertThat(values(queue.receive(LETTERS, LETTERS))).containsExactly("a");
    }

    @Test
    void jobStaysUntilTheDeadLetterTopicOptsInAgain() {
        queue.create();
        queue.configureTopic(LETTERS, "errors.deadletterqueue.group.enable", "false");
        reject(job("a"));
        assertCounts(1, 0);

        queue.configureTopic(LETTERS, "errors.deadletterqueue.group.enable", "true");
        queue.run(Duration.ofSeconds(3));
        assertCounts(0, 1);
    }

    @Test
    void jobStaysIfItHasAlreadyFailedInTheDeadLetterTopic() {
        queue.create();

        reject(job("a").addHeaders(Header.newBuilder()
                .setKey(DeadLetterHeaders.PATH)
                .setValue(ByteString.copyFromUtf8(LETTERS + "," + QUEUE))));

        assertCounts(1, 0);
    }

    @Test
    void lateAcceptFinishesAJobOf31Seconds() {
        queue.create();
        queue.publish(job("slow"));
        ReceivedRecord job = queue.receive().get(0);
        queue.run(Duration.ofSeconds(31));

        accept(job);

        assertCounts(0, 0);
    }

    @Test
    void lateAcceptAfterAnOutageOfAllNodesPrecedesOtherWorkers() {
        queue.create();
        queue.publish(job("slow"));
        ReceivedRecord job = queue.receive().get(0);
        queue.run(Duration.ofSeconds(1));
        queue.cluster.machines().forEach(Node::kill);
        queue.run(Duration.ofMinutes(1));
        queue.cluster.machines().forEach(Node::start);
        List<ReceiveResponse> others = new ArrayList<>();
        var request =
                ReceiveRequest.newBuilder().setGroup(QUEUE).setWaitMs(2_000).build();
        for (int i = 0; i < 100 && others.size() < 2; i++) {
            queue.run(Duration.ofMillis(500));
            queue.await(queue.start(StreamServiceGrpc.getReceiveMethod(), request, others::add));
        }

        assertThat(others).hasSize(2).allMatch(response -> response.getRecordsCount() == 0);
        accept(job);
        assertCounts(0, 0);
    }

    @Test
    void unattendedQueueCountsNoMarkersAndTellsDelayedJobsBehindABacklog() {
        queue.create();
        queue.publish(Stream.generate(() -> job("a")).limit(5_000).toArray(PublishRecord.Builder[]::new));
        for (int i = 0; i < 10; i++) {
            var request =
                    TransactRequest.newBuilder().setTransactionalId("writer").setSequence(i);
            request.addTopicsBuilder().setTopic(QUEUE).addRecords(job("b"));
            queue.call(StreamServiceGrpc.getTransactMethod(), request.build());
        }
        queue.publish(job("c").setDelayMs(20_000), job("d").setDelayMs(21_000), job("e").setDelayMs(3_600_000));
        queue.run(Duration.ofSeconds(8));
        assertCounts(5_013, 0);
        assertThat(sharePartitions().get(0).getWaiting()).isEqualTo(3);

        restartAt(nowMs());
        queue.publish(job("f").setDelayMs(3_600_000));
        queue.run(Duration.ofSeconds(8));

        assertCounts(5_014, 0);
        assertThat(sharePartitions().get(0).getWaiting()).isEqualTo(2);
    }

    @Test
    void unattendedQueueExpiresItsJobsAfterARestart() {
        queue.create();
        queue.configureGroup(QUEUE, "share.record.ttl.ms", "60000");
        queue.publish(Stream.generate(() -> job("a")).limit(1_500).toArray(PublishRecord.Builder[]::new));
        queue.publish(job("soon").setDelayMs(1_000), job("later").setDelayMs(3_600_000));
        restartAt(nowMs());
        queue.publish(job("young"));
        assertCounts(1_503, 0);

        queue.run(Duration.ofSeconds(35));

        assertCounts(2, 1_501);
    }

    private void accept(ReceivedRecord job) {
        var request = AcknowledgeRequest.newBuilder().setGroup(QUEUE);
        request.addAcknowledgementsBuilder().setReceipt(job.getReceipt());
        assertThat(queue.call(StreamServiceGrpc.getAcknowledgeMethod(), request.build())
                        .getResults(0)
                        .getError()
                        .getMessage())
                .isEmpty();
    }

    private void reject(PublishRecord.Builder... jobs) {
        queue.publish(jobs);
        assertThat(queue.work(ACKNOWLEDGE_TYPE_REJECT)).hasSameSizeAs(jobs);
        queue.run(Duration.ofSeconds(3));
    }

    private List<String> drain() {
        List<String> done = new ArrayList<>();
        long deadlineMs = nowMs() + Duration.ofMinutes(10).toMillis();
        while (queue.describe().getDepth() > 0) {
            assertThat(nowMs()).as("the queue drains").isLessThan(deadlineMs);
            done.addAll(queue.work(ACKNOWLEDGE_TYPE_ACCEPT));
        }
        return done;
    }

    private List<SharePartitionDescription> sharePartitions() {
        var request = DescribeShareGroupRequest.newBuilder().setGroup(QUEUE).build();
        return queue.call(ShareGroupsServiceGrpc.getDescribeShareGroupMethod(), request)
                .getPartitionsList();
    }

    private void assertCounts(long depth, long deadLetters) {
        var described = queue.describe();
        assertThat(described.getDepth()).as("depth").isEqualTo(depth);
        assertThat(described.getDeadLetters()).as("dead letters").isEqualTo(deadLetters);
    }

    private static TopicPlan plain(String name) {
        return new TopicPlan(name, 1, 3, 2, Durability.SYNCED);
    }

    private void createTopic(String name) {
        queue.operator.want(plain(name));
        queue.run(Duration.ofSeconds(2));
    }

    private long nowMs() {
        return OsProcess.WALL_MS
                + queue.world.nowNanos() / World.MS
                + queue.cluster.machines().get(0).skewMs();
    }

    /** Skips the heartbeats of days. The nodes are down meanwhile, because a clock that jumps pauses retention. */
    private void restartAt(long wallMs) {
        long downMs = wallMs - nowMs();
        for (Node node : queue.cluster.machines()) {
            node.kill();
            node.jumpClock(downMs);
        }
        queue.cluster.machines().forEach(Node::start);
        queue.run(Duration.ofSeconds(40));
    }

    private Stream<Long> logStarts() {
        var partition = new PartitionId(queue.topic(QUEUE).orElseThrow().id(), 0);
        return queue.cluster.replicas(partition).stream()
                .map(replica -> replica.status().orElseThrow().logStart());
    }
}
