package io.flotilla.gateway.queue;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.flotilla.broker.coordinator.routing.InFlightCalls;
import io.flotilla.broker.coordinator.routing.Router;
import io.flotilla.broker.coordinator.share.core.Receipt;
import io.flotilla.broker.coordinator.share.core.ShareGroups;
import io.flotilla.broker.request.network.CallMemory;
import io.flotilla.broker.request.network.MemoryBudget;
import io.flotilla.broker.request.security.Authorizer;
import io.flotilla.gateway.cluster.GatewayContext;
import io.flotilla.gateway.cluster.ManualLoop;
import io.flotilla.gateway.cluster.TopicResolver;
import io.flotilla.gateway.json.FakeRegistry;
import io.flotilla.gateway.stream.ConsumeMemory;
import io.flotilla.gateway.stream.ResponseSink;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.delta.MetadataChange;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.id.Endpoint;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.PartitionPlan;
import io.flotilla.model.image.PartitionState;
import io.flotilla.model.image.TopicImage;
import io.flotilla.proto.internal.v1.ShareRequest;
import io.flotilla.proto.internal.v1.ShareResponse;
import io.flotilla.proto.v1.AcknowledgeRequest;
import io.flotilla.proto.v1.AcknowledgeResponse;
import io.flotilla.proto.v1.AcknowledgeType;
import io.flotilla.proto.v1.Acknowledgement;
import io.flotilla.proto.v1.QueueSubscription;
import io.flotilla.proto.v1.ReceiveRequest;
import io.flotilla.proto.v1.ReceiveResponse;
import io.flotilla.proto.v1.ReceiveStreamRequest;
import io.flotilla.proto.v1.ReceiveStreamResponse;
import io.flotilla.proto.v1.ReceivedRecord;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntSupplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Receive and Acknowledge against scripted leaders. Broker N leads partition N of the topic, for N from 0 to 2. */
@Tag("system")
class QueueApiTest {
    private static final TopicId TOPIC_ID = new TopicId(new UUID(1, 2));
    private static final TopicId HIGH_ID = new TopicId(new UUID(1, 3));
    private static final CallContext CALLER = CallContext.internal("test");

    private final ManualLoop loop = new ManualLoop();
    private final MemoryBudget budget = new MemoryBudget(64 << 20, 10_000, loop);
    private final List<Leader> leaders = List.of(new Leader(0), new Leader(1), new Leader(2));

    /** The same brokers, as the group of the queue "high" sees them. */
    private final List<Leader> highLeaders = List.of(new Leader(0), new Leader(1), new Leader(2));

    private MetadataImage image = MetadataImage.EMPTY;
    private final InFlightCalls calls = new InFlightCalls(() -> image);
    private List<Integer> unreachable = List.of();
    private final FakeRegistry registry = new FakeRegistry();
    private final GatewayContext context = context();
    private final QueueApi api = api();

    private final class Leader {
        final int id;
        final Map<CompletableFuture<ShareResponse>, ShareRequest> held = new LinkedHashMap<>();
        int records;
        int requests;
        int undone;
        final List<String> reasons = new ArrayList<>();
        ByteString value = ByteString.EMPTY;
        boolean askedForCompact;
        boolean frozen;
        boolean offline;
        boolean throwing;

        Leader(int id) {
            this.id = id;
        }

        CompletableFuture<ShareResponse> call(ShareRequest request, long timeoutMs) {
            if (throwing) {
                throw new IllegalStateException("a bug");
            }
            requests++;
            askedForCompact |= request.getAcquire().getCompact();
            var response = new CompletableFuture<ShareResponse>();
            if (offline) {
                response.completeExceptionally(FlotillaError.notApplied(ErrorCode.LEADER_NOT_AVAILABLE, "offline")
                        .exception());
            } else if (frozen) {
                held.put(response, request);
                loop.after(
                        timeoutMs * 1_000_000,
                        () -> response.completeExceptionally(
                                FlotillaError.unknown(ErrorCode.REQUEST_TIMED_OUT, "frozen")
                                        .exception()));
            } else if (records == 0 && request.getAcquire().getWaitMs() > 0) {
                held.put(response, request);
                loop.after(request.getAcquire().getWaitMs() * 1_000_000L, () -> response.complete(respond(request)));
            } else {
                response.complete(respond(request));
            }
            return response;
        }

        /** The reasons of the deliveries that were released as failed. */
        List<String> failures() {
            return reasons.stream().filter(reason -> !reason.isEmpty()).toList();
        }

        void thawWith(int available) {
            frozen = false;
            records = available;
            held.forEach((response, request) -> response.complete(respond(request)));
            held.clear();
        }

        ShareResponse respond(ShareRequest request) {
            ShareResponse.Builder response = ShareResponse.newBuilder();
            if (request.hasAcknowledge()) {
                for (var ack : request.getAcknowledge().getAcknowledgementsList()) {
                    reasons.add(ack.getReason());
                    undone += ack.getTypeValue() == 0 ? 1 : 0;
                    response.getAcknowledgedBuilder().addResultsBuilder();
                }
            } else if (response.getAcquiredBuilder().setFound(records > 0).getFound()
                    && request.getAcquire().getMaxRecords() > 0) {
                records--;
                response.getAcquiredBuilder()
                        .addRecordsBuilder()
                        .setReceipt(new Receipt(
                                        ShareGroups.partitionId(request.getAcquire()
                                                .getPartitions(
                                                        request.getAcquire().getPartitionsCount() - 1)),
                                        records,
                                        1,
                                        Receipt.hash(request.getGroup()))
                                .encode())
                        .getRecordBuilder()
                        .setOffset(records)
                        .setValue(value)
                        .setPartition(id);
            }
            return response.build();
        }
    }

    @Test
    void frozenLeaderDelaysOneReceiveBrieflyAndLaterOnesNotAtAll() {
        leaders.get(0).frozen = true;
        leaders.get(1).records = 100;

        var first = receive(0);
        loop.pass(500);
        assertThat(partitionOf(first)).isEqualTo(1);

        for (int i = 0; i < 6; i++) {
            assertThat(partitionOf(receive(0))).isEqualTo(1);
        }
    }

    @Test
    void receiveAsksTheNewLeaderOnceAFrozenOneIsReplacedAndReturnsItsLateRecords() {
        leaders.get(0).frozen = true;
        var received = receive(20_000);
        loop.pass(1_000);

        leaders.get(1).records = 1;
        moveFirstPartitionTo(1);
        loop.pass(50);
        assertThat(partitionOf(received)).isEqualTo(1);

        leaders.get(0).thawWith(1);
        loop.pass(0);
        assertThat(leaders.get(1).undone).isEqualTo(1);
    }

    @Test
    void jobThatWaitsForItsSchemaIsReturnedBeforeItsLockExpiresAndAnotherIsTakenLater() {
        registry.register("jobs-value", 1, "\"int\"");
        CompletableFuture<Boolean> available = registry.pause();
        leaders.get(1).records = 5;
        leaders.get(1).value = ByteString.copyFrom(new byte[] {0, 0, 0, 0, 1, 14});
        var request = ReceiveRequest.newBuilder()
                .setGroup("workers")
                .addTopics("jobs")
                .setLockMs(2_000);

        var received = api.receive(request.setDecode(true).build(), CALLER);
        loop.pass(1_100);
        assertThat(leaders.get(1).undone).isEqualTo(1);
        loop.pass(5_000);
        assertThat(leaders.get(1).records).isEqualTo(4);
        available.complete(true);
        loop.pass(0);

        assertThat(received.getNow(null).getRecords(0).getRecord().getValueJson())
                .isEqualTo("7");
        assertThat(leaders.get(1).undone).isEqualTo(1);
        assertThat(budget.usedBytes()).isZero();
    }

    @Test
    void waitAtAReplacedLeaderEndsAtOnce() {
        var received = receive(20_000);
        loop.pass(1_000);

        leaders.get(1).records = 1;
        moveFirstPartitionTo(1);
        loop.pass(0);

        assertThat(partitionOf(received)).isEqualTo(1);
    }

    private void moveFirstPartitionTo(int broker) {
        MetadataImage before = image;
        TopicImage topic = before.topics().named("jobs").orElseThrow();
        image = before.withTopics(
                before.topics().with(topic.withPartition(0, topic.partitions().get(broker))));
        calls.onChange(new MetadataChange(before, image, Optional.empty()));
    }

    @Test
    void responsesAreNotCompactWhileABrokerMayBeOlder() {
        leaders.get(1).records = 1;

        var received = api.receive(
                ReceiveRequest.newBuilder().setGroup("jobs").setCompact(true).build(), CALLER);
        loop.pass(0);

        assertThat(partitionOf(received)).isEqualTo(1);
        assertThat(leaders).noneMatch(leader -> leader.askedForCompact);
    }

    @Test
    void recordsThatASlowLeaderLocksTooLateAreReturned() {
        leaders.get(0).frozen = true;
        leaders.get(1).records = 1;
        var received = receive(0);
        loop.pass(500);

        leaders.get(0).thawWith(1);
        loop.pass(0);

        assertThat(partitionOf(received)).isEqualTo(1);
        assertThat(leaders.get(0).undone).isEqualTo(1);
    }

    @Test
    void receiveWithoutAWaitStillGetsTheRecordOfTheOnlyLeaderThatHasOneIfThatIsSlow() {
        leaders.get(0).frozen = true;
        var received = receive(0);
        loop.pass(3_000);

        leaders.get(0).thawWith(1);
        loop.pass(0);

        assertThat(partitionOf(received)).isZero();
    }

    @Test
    void waitingReceiveWakesAtOnceWhileAnotherLeaderIsFrozen() {
        leaders.get(0).frozen = true;
        var received = receive(20_000);
        loop.pass(2_000);

        leaders.get(2).thawWith(1);
        loop.pass(0);

        assertThat(partitionOf(received)).isEqualTo(2);
    }

    @Test
    void waitEndsOnTimeWhileALeaderIsFrozen() {
        leaders.get(0).frozen = true;
        var received = receive(12_000);

        loop.pass(12_001);

        assertThat(received).isCompletedWithValue(ReceiveResponse.getDefaultInstance());
    }

    @Test
    void offlinePartitionIsRetriedWithBackoffWhileTheOthersAreAwaited() {
        leaders.get(0).offline = true;
        var received = receive(20_000);
        loop.pass(10_010);
        assertThat(leaders.get(0).requests).isBetween(10, 20);

        leaders.get(1).thawWith(1);
        loop.pass(0);

        assertThat(partitionOf(received)).isEqualTo(1);
    }

    @Test
    void offlinePartitionHoldsAReceiveWithoutAWaitForASecond() {
        leaders.get(0).offline = true;
        var received = receive(0);

        loop.pass(1_000);

        assertThat(received).isCompletedWithValue(ReceiveResponse.getDefaultInstance());
    }

    @Test
    void receiveFailsAfterTenSecondsIfAllPartitionsAreOffline() {
        leaders.forEach(leader -> leader.offline = true);
        var received = receive(0);
        loop.pass(9_999);
        assertThat(received).isNotDone();

        loop.pass(1);

        assertThatThrownBy(() -> received.getNow(null)).hasMessageContaining("offline");
    }

    @Test
    void waitingReceivesAreOverloadedBeyondTheirShareOfTheBudgetWhileAcknowledgementsPass() {
        List<CompletableFuture<ReceiveResponse>> waiting = new ArrayList<>();

        assertThatThrownBy(() -> IntStream.range(0, 10_000).forEach(i -> waiting.add(receive(20_000))))
                .isInstanceOfSatisfying(
                        FlotillaException.class,
                        e -> assertThat(e.error().code()).isEqualTo(ErrorCode.OVERLOADED))
                .hasMessageContaining("network.memory.max.bytes");

        assertThat(budget.usedBytes()).isBetween(budget.limitBytes() / 5, budget.limitBytes() / 4);
        assertThat(acknowledge(10_000)).isCompleted();
        waiting.get(0).cancel(false);
        assertThat(receive(20_000)).isNotDone();
        loop.pass(20_001);
        assertThat(budget.usedBytes()).isZero();
    }

    @Test
    void acknowledgementsForAFrozenLeaderAreOverloadedBeyondTheirShareOfTheBudget() {
        leaders.get(0).frozen = true;

        assertThatThrownBy(() -> IntStream.range(0, 100)
                        .mapToObj(i -> acknowledge(1_000))
                        .forEach(sent -> assertThat(sent).isNotDone()))
                .isInstanceOfSatisfying(
                        FlotillaException.class,
                        e -> assertThat(e.error().code()).isEqualTo(ErrorCode.OVERLOADED));

        assertThat(budget.usedBytes()).isBetween(1L, budget.limitBytes() / 16);
        leaders.get(0).thawWith(0);
        loop.pass(0);
        assertThat(budget.usedBytes()).isZero();
    }

    @Test
    void streamFailsOnceALeaderIsUnreachableAndItsOtherRecordsAreAcknowledged() {
        leaders.get(0).frozen = true;
        leaders.get(1).records = 1;
        unreachable = List.of(0);
        var worker = new Worker();
        loop.pass(15_000);
        assertThat(worker.status).isEqualTo("open");

        worker.send(ReceiveStreamRequest.newBuilder()
                .addAcknowledgements(Acknowledgement.newBuilder().setReceipt(receipt(1))));

        assertThat(worker.status).startsWith("LEADER_NOT_AVAILABLE").contains("broker 0, the leader of jobs-0");
    }

    @Test
    void streamFailsIfOneLeaderNeverResponds() {
        leaders.get(0).frozen = true;
        var worker = new Worker();
        loop.pass(29_000);
        assertThat(worker.status).isEqualTo("open");

        loop.pass(12_000);

        assertThat(worker.status).startsWith("LEADER_NOT_AVAILABLE").contains("broker 0, the leader of jobs-0");
    }

    @Test
    void streamOutlastsAnOfflinePartitionAndAReplacedLeader() {
        leaders.get(2).offline = true;
        leaders.get(0).frozen = true;
        unreachable = List.of(0);
        var worker = new Worker();

        moveFirstPartitionTo(1);
        loop.pass(120_000);

        assertThat(worker.status).isEqualTo("open");
    }

    @Test
    void streamKeepsReceivingIfTheLeaderRespondsAgainDuringALongJob() {
        leaders.get(1).records = 1;
        unreachable = List.of(0);
        var worker = new Worker();
        loop.pass(30_000);
        leaders.get(2).thawWith(1);
        loop.pass(10_000);
        assertThat(leaders.get(2).records).isEqualTo(1);

        unreachable = List.of();
        loop.pass(10_000);

        assertThat(leaders.get(2).records).isZero();
        assertThat(worker.status).isEqualTo("open");
    }

    @Test
    void responseEndsALeadersOutage() {
        leaders.get(0).frozen = true;
        var unused = receive(20_000);
        loop.pass(20_000);
        unused = receive(20_000);
        loop.pass(16_000);
        assertThat(api.unreachableBrokers()).containsExactly(0);

        leaders.get(0).thawWith(0);
        loop.pass(1_000);

        assertThat(api.unreachableBrokers()).isEmpty();
    }

    @Test
    void streamThatCannotForwardAnAcknowledgementEndsAndReturnsItsOtherRecords() {
        leaders.get(0).records = 1;
        leaders.get(1).records = 1;
        var worker = new Worker();
        leaders.get(0).frozen = true;
        unreachable = List.of(0);

        worker.send(ReceiveStreamRequest.newBuilder()
                .addAcknowledgements(Acknowledgement.newBuilder().setReceipt(receipt(0))));
        loop.pass(2 * Router.TIMEOUT_MS + 1_000);

        assertThat(worker.status).contains("broker 0, the leader of jobs-0");
        assertThat(leaders.get(1).undone).isEqualTo(1);
    }

    @Test
    void unexpectedExceptionFailsOnlyItsReceiveAndReleasesItsWaitsAndMemory() {
        long spareBytes = budget.spareBytes();
        var received = receive(20_000);
        loop.pass(1_000);
        assertThat(budget.spareBytes()).isLessThan(spareBytes);

        leaders.get(1).throwing = true;
        leaders.get(1).thawWith(1);
        loop.pass(0);

        assertThatThrownBy(() -> received.getNow(null)).hasMessageContaining("UNKNOWN_SERVER_ERROR (UNKNOWN)");
        assertThat(leaders.get(0).held.keySet()).isNotEmpty().allMatch(CompletableFuture::isCancelled);
        assertThat(budget.spareBytes()).isEqualTo(spareBytes);
        leaders.get(1).throwing = false;
        assertThat(partitionOf(receive(0))).isEqualTo(1);
    }

    @Test
    void queuesAreReadInOrderOfPriorityAcrossLeaders() {
        leaders.get(0).records = 5;
        highLeaders.get(1).records = 1;
        highLeaders.get(2).records = 1;

        assertThat(List.of(partitionOf(receiveByPriority()), partitionOf(receiveByPriority())))
                .containsExactlyInAnyOrder(1, 2);
        assertThat(partitionOf(receiveByPriority())).isZero();
    }

    @Test
    void waitingReceiveWakesForAnyOfItsQueues() {
        for (Leader leader : List.of(leaders.get(1), highLeaders.get(2))) {
            var received = receiveByPriority();
            loop.pass(1_000);

            leader.thawWith(1);
            loop.pass(0);

            assertThat(partitionOf(received)).isEqualTo(leader.id);
        }
    }

    @Test
    void streamReturnsEachJobToItsOwnQueue() {
        leaders.get(0).records = 2;
        highLeaders.get(0).records = 1;
        var worker = new Worker(QueueSubscription.newBuilder()
                .addQueues("high")
                .addQueues("jobs")
                .setPrefetch(3));

        worker.session.onHalfClose();
        loop.pass(0);

        assertThat(leaders.get(0).undone).isEqualTo(2);
        assertThat(highLeaders.get(0).undone).isEqualTo(1);
    }

    @Test
    void queuesExcludeAGroup() {
        assertThat(new Worker(QueueSubscription.newBuilder().addQueues("high").setGroup("high")).status)
                .contains("either queues, or group");
    }

    @Test
    void acknowledgementWithoutAGroupTakesOnlyTheReceiptsOfQueues() {
        var request = AcknowledgeRequest.newBuilder();
        request.addAcknowledgementsBuilder().setReceipt(receipt(0));
        request.addAcknowledgementsBuilder()
                .setReceipt(new Receipt(new PartitionId(TOPIC_ID, 0), 0, 1, Receipt.hash("jobs")).encode());

        var response = api.acknowledge(request.build(), CALLER);
        loop.pass(0);

        assertThat(response.join().getResults(0).getError().getMessage()).contains("another group");
        assertThat(response.join().getResults(1).hasError()).isFalse();
    }

    @Test
    void readingAQueueWithAnotherGroupWarns() {
        var received = api.receive(
                ReceiveRequest.newBuilder()
                        .setGroup("workers")
                        .addTopics("high")
                        .build(),
                CALLER);
        var stranger =
                new Worker(QueueSubscription.newBuilder().setGroup("workers").addTopics("high"));
        var worker = new Worker(QueueSubscription.newBuilder().setGroup("high"));
        loop.pass(60_000);

        assertThat(stranger.warnings).singleElement().asString().contains("group 'workers'", "queue 'high'");
        assertThat(received.join().getWarningsList()).isEqualTo(stranger.warnings);
        assertThat(worker.warnings).isEmpty();
    }

    @Test
    void tracebackAsAReasonIsShortenedInACallAndInAStream() {
        var ack = Acknowledgement.newBuilder()
                .setReceipt(receipt(0))
                .setReason("Traceback (most recent call last):\n" + "  File \"a.py\", line 1\n".repeat(50)
                        + "KeyError: 7\n");

        var unused = api.acknowledge(
                AcknowledgeRequest.newBuilder()
                        .setGroup("workers")
                        .addAcknowledgements(ack)
                        .build(),
                CALLER);
        new Worker().send(ReceiveStreamRequest.newBuilder().addAcknowledgements(ack));

        assertThat(leaders.get(0).reasons)
                .hasSize(2)
                .allMatch(reason -> reason.length() <= 256 && reason.endsWith("KeyError: 7"));
    }

    @ParameterizedTest
    @CsvSource({"500, 0", "500, 300", "1400, 3000", "30000, 0", "3000, 2000", "30000, 3000"})
    void defaultStreamsShareSlowJobsEvenIfTheyJoinLater(int jobMs, int joinMs) {
        leaders.get(0).records = 40;
        List<Worker> workers = new ArrayList<>();
        for (int i = 0; i < 4; i++) {
            workers.add(defaultWorker().working(1, 1, () -> jobMs));
            loop.pass(i == 0 ? joinMs : 0);
        }

        loop.pass(40L * jobMs);

        assertThat(workers).extracting(worker -> worker.finished).allMatch(count -> count >= 6 && count <= 18);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 30_000})
    void workerHoldsFewJobsOnceTheyHaveProvedSlow(int firstJobsMs) {
        leaders.get(0).records = 1_000;
        var worker = defaultWorker();
        worker.working(1, 1, () -> worker.finished < 200 ? firstJobsMs : 30_000);
        loop.pass(150 * 30_000);

        for (int i = 0; i < 20; i++) {
            loop.pass(10_000);
            assertThat(worker.held()).isBetween(1, 3);
        }
    }

    @Test
    void workerThatWasFastStartsSmallAgainAfterAPause() {
        leaders.get(0).records = 300;
        var worker = defaultWorker();
        worker.working(1, 1, () -> worker.finished < 300 ? 1 : 2_000);
        loop.pass(5_000);

        leaders.get(0).thawWith(40);
        loop.pass(0);

        assertThat(worker.finished).isEqualTo(300);
        assertThat(worker.held()).isEqualTo(2);
    }

    @Test
    void trickleOfJobsDoesNotOpenTheWindow() {
        var worker = defaultWorker().working(1, 1, () -> 800);
        for (int i = 0; i < 50; i++) {
            leaders.get(0).thawWith(1);
            loop.pass(2_000);
        }

        leaders.get(0).thawWith(40);
        loop.pass(0);

        assertThat(worker.held()).isEqualTo(2);
    }

    @Test
    void fastWorkerGetsTheWholeWindowWithinTenRoundTrips() {
        leaders.get(0).records = 10_000;
        var worker = defaultWorker().working(100, 1, () -> 1);

        loop.pass(10);

        assertThat(worker.held()).isEqualTo(100);
    }

    @ParameterizedTest
    @CsvSource({"10000, 10001", "1, 20000"})
    void concurrentWorkerKeepsItsThreadsBusyWithSlowJobs(int fromMs, int toMs) {
        leaders.get(0).records = 2_000;
        var random = new Random(1);
        var worker = defaultWorker().working(50, 1, () -> random.nextInt(fromMs, toMs));
        loop.pass(120_000);

        for (int i = 0; i < 30; i++) {
            loop.pass(3_000);
            assertThat(worker.held()).isGreaterThanOrEqualTo(50);
        }
    }

    @ParameterizedTest
    @CsvSource({"10, 1, 0", "10, 300, 0", "100, 5, 0", "100, 1, 2000"})
    void workerThatCollectsJobsKeepsItsRateWithAPrefetch(int batch, int jobMs, int timeoutMs) {
        leaders.get(0).records = 10 * batch;
        var worker = new Worker(QueueSubscription.newBuilder()
                        .setGroup("jobs")
                        .setPrefetch(batch)
                        .setProcessingTimeoutMs(timeoutMs))
                .working(1, batch, () -> jobMs);

        loop.pass(25_000 + 10L * batch * jobMs);

        assertThat(worker.finished).isEqualTo(10 * batch);
        assertThat(leaders.get(0).reasons).as("timeouts").containsOnly("");
    }

    @Test
    void workerThatCollectsJobsOfSeveralQueuesGetsItsPrefetch() {
        leaders.get(0).records = 1_000;

        var worker = new Worker(QueueSubscription.newBuilder()
                .addQueues("high")
                .addQueues("jobs")
                .setPrefetch(100));

        assertThat(worker.held()).isEqualTo(100);
    }

    @Test
    void windowDoesNotGrowWhileTheWorkerIsSilentAndItsTimeoutNamesTheSetting() {
        leaders.get(0).records = 1_000;
        var worker = defaultWorker();

        loop.pass(3_600_000);

        assertThat(worker.received).hasSize(1);
        assertThat(worker.warnings).last().asString().contains("300000 ms", "set prefetch");
        assertThat(leaders.get(0).failures()).singleElement().asString().contains("300000 ms", "set prefetch");
    }

    @Test
    void jobsThatWaitBehindAStuckOneLoseNoAttemptWheneverTheyArrived() {
        leaders.get(0).records = 3;
        var worker = new Worker();
        loop.pass(200_000);
        leaders.get(1).thawWith(2);

        loop.pass(3_600_000);

        assertThat(worker.received).hasSize(5);
        assertThat(leaders.get(0).failures()).containsExactly("not acknowledged within 300000 ms");
        assertThat(leaders.get(1).failures()).isEmpty();
        assertThat(leaders).extracting(leader -> leader.undone).containsExactly(2, 2, 0);
    }

    @Test
    void killingAWorkerThatHasTimedOutCostsItsWaitingJobsNoAttempt() {
        leaders.get(0).records = 1;
        var worker = new Worker();
        loop.pass(200_000);
        leaders.get(1).thawWith(2);
        loop.pass(150_000);

        worker.session.cancel();
        loop.pass(0);

        assertThat(leaders.get(1).undone).isEqualTo(2);
    }

    @Test
    void longJobThatCrashesItsWorkerLosesAnAttemptEvenIfTheNextOneHasTimedOut() {
        leaders.get(0).records = 2;
        var worker = new Worker();
        loop.pass(200_000);
        worker.send(ReceiveStreamRequest.newBuilder()
                .addAcknowledgements(Acknowledgement.newBuilder()
                        .setReceipt(worker.received.getFirst().getReceipt())
                        .setType(AcknowledgeType.ACKNOWLEDGE_TYPE_RENEW)));
        loop.pass(150_000);

        worker.session.cancel();
        loop.pass(0);

        assertThat(leaders.get(0).failures()).containsExactly("its consumer disconnected");
        assertThat(leaders.get(0).undone).isOne();
    }

    @Test
    void workerThatHasTimedOutGetsNoJobUntilItHasAcknowledgedThoseThatItHolds() {
        leaders.get(0).records = 3;
        var worker = new Worker();
        worker.accept(0);
        loop.pass(310_000);

        leaders.get(1).thawWith(1);
        loop.pass(60_000);
        worker.accept(1);
        assertThat(worker.received).hasSize(3);
        worker.accept(2);

        assertThat(worker.received).hasSize(4);
        assertThat(worker.status).isEqualTo("open");
    }

    @Test
    void stuckJobOfAConcurrentWorkerStopsDeliveriesOnlyUntilItsNextAcknowledgement() {
        leaders.get(0).records = 2;
        var worker = new Worker();
        worker.accept(1);
        loop.pass(200_000);
        leaders.get(1).thawWith(1);
        loop.pass(110_000);

        leaders.get(2).thawWith(1);
        loop.pass(1_000);
        assertThat(worker.received).hasSize(3);
        worker.accept(2);

        assertThat(worker.received).hasSize(4);
        assertThat(leaders.get(0).failures()).hasSize(1);
    }

    @Test
    void workerThatReportsWhenItIsIdleGetsMoreOnlyThen() {
        leaders.get(0).records = 40;
        var worker = new Worker(QueueSubscription.newBuilder().setGroup("jobs").setReportsIdle(true));
        loop.pass(200_000);
        assertThat(worker.held()).isOne();

        worker.send(ReceiveStreamRequest.newBuilder().setIdle(true));

        assertThat(worker.held()).isEqualTo(2);
    }

    @Test
    void stuckWorkerThatReportsWhenItIsIdleUsesUpNoFurtherAttempts() {
        leaders.get(0).records = 40;
        var worker = new Worker(QueueSubscription.newBuilder().setGroup("jobs").setReportsIdle(true));
        loop.pass(3_600_000);
        assertThat(leaders.get(0).failures())
                .singleElement()
                .asString()
                .startsWith("not acknowledged within 300000 ms");
        assertThat(worker.received).hasSize(1);

        worker.send(ReceiveStreamRequest.newBuilder().setIdle(true));

        assertThat(worker.received).hasSize(2);
    }

    @Test
    void workerThatWaitsForMoreGetsItAlthoughARecordTimedOut() {
        leaders.get(0).records = 1;
        var worker = new Worker(QueueSubscription.newBuilder().setGroup("jobs").setReportsIdle(true));
        worker.send(ReceiveStreamRequest.newBuilder().setIdle(true));
        loop.pass(3_600_000);

        leaders.get(0).thawWith(5);
        loop.pass(1_000);

        assertThat(worker.received).hasSize(3);
    }

    @Test
    void jobThatTimesOutAndIsAcknowledgedTwiceMakesRoomForOne() {
        leaders.get(0).records = 100;
        var worker = new Worker(QueueSubscription.newBuilder().setGroup("jobs").setPrefetch(1));
        loop.pass(310_000);

        worker.accept(0);
        worker.accept(0);

        assertThat(worker.received).hasSize(2);
    }

    @Test
    void lateAcknowledgementIsAppliedBeforeTheStreamAsksForJobsAgain() {
        leaders.get(0).records = 1;
        var worker = new Worker();
        loop.pass(310_000);
        leaders.get(0).frozen = true;
        leaders.get(1).records = 1;

        worker.accept(0);
        loop.pass(2_000);
        assertThat(worker.received).hasSize(1);
        leaders.get(0).thawWith(0);
        loop.pass(1_000);

        assertThat(worker.received).hasSize(2);
    }

    @Test
    void explicitPrefetchIsFilledAtOnce() {
        leaders.get(0).records = 1_000;

        assertThat(new Worker().held()).isEqualTo(100);
    }

    @Test
    void urgentJobWaitsForFewOthersDespiteALargePrefetch() {
        leaders.get(0).records = 2_000;
        var worker = new Worker(QueueSubscription.newBuilder()
                        .addQueues("high")
                        .addQueues("jobs")
                        .setReportsIdle(true)
                        .setPrefetch(1_000))
                .working(1, 1, () -> 500);
        loop.pass(100_000);

        highLeaders.get(2).thawWith(1);
        loop.pass(10_000);

        assertThat(worker.received.stream()
                        .limit(worker.finished)
                        .filter(job -> job.getRecord().getPartition() == 2))
                .hasSize(1);
    }

    private Worker defaultWorker() {
        return new Worker(QueueSubscription.newBuilder().setGroup("jobs"));
    }

    private CompletableFuture<ReceiveResponse> receiveByPriority() {
        var response = api.receive(
                ReceiveRequest.newBuilder()
                        .addQueues("high")
                        .addQueues("jobs")
                        .setWaitMs(20_000)
                        .build(),
                CALLER);
        loop.pass(0);
        return response;
    }

    /** A subscribed ReceiveStream. */
    private final class Worker implements ResponseSink<ReceiveStreamResponse> {
        private final CallMemory memory = budget.connect(reason -> {}).openAccount();
        private final QueueSession session =
                new QueueSession(context, ConsumeMemory.of(budget), loop, CALLER, this, api);
        String status = "open";

        final List<ReceivedRecord> received = new ArrayList<>();
        final List<String> warnings = new ArrayList<>();
        int finished;
        private int started;
        private Runnable startJobs = () -> {};

        Worker() {
            this(QueueSubscription.newBuilder()
                    .setGroup("workers")
                    .addTopics("jobs")
                    .setPrefetch(100));
        }

        Worker(QueueSubscription.Builder subscription) {
            send(ReceiveStreamRequest.newBuilder().setSubscribe(subscription));
        }

        /** Starts the jobs in order, once their batch is complete, and accepts each when it ends. */
        Worker working(int threads, int batch, IntSupplier jobMs) {
            startJobs = () -> {
                while (started < received.size() / batch * batch && started - finished < threads) {
                    var accept = ReceiveStreamRequest.newBuilder();
                    accept.addAcknowledgementsBuilder()
                            .setReceipt(received.get(started++).getReceipt());
                    loop.after(jobMs.getAsInt() * 1_000_000L, () -> {
                        finished++;
                        session.onRequest(accept.build(), () -> {});
                        startJobs.run();
                    });
                }
            };
            startJobs.run();
            return this;
        }

        void accept(int job) {
            send(ReceiveStreamRequest.newBuilder()
                    .addAcknowledgements(Acknowledgement.newBuilder()
                            .setReceipt(received.get(job).getReceipt())));
        }

        int held() {
            return received.size() - finished;
        }

        void send(ReceiveStreamRequest.Builder request) {
            session.onRequest(request.build(), () -> {});
            loop.pass(0);
        }

        @Override
        public void send(ReceiveStreamResponse response) {
            received.addAll(response.getRecordsList());
            warnings.addAll(response.getWarningsList());
            startJobs.run();
        }

        @Override
        public boolean isReady() {
            return true;
        }

        @Override
        public void complete() {
            status = "OK";
        }

        @Override
        public void fail(FlotillaError error) {
            status = error.code() + ": " + error.message();
        }

        @Override
        public CallMemory memory() {
            return memory;
        }
    }

    private CompletableFuture<ReceiveResponse> receive(int waitMs) {
        var response = api.receive(
                ReceiveRequest.newBuilder()
                        .setGroup("workers")
                        .addTopics("jobs")
                        .setWaitMs(waitMs)
                        .build(),
                CALLER);
        loop.pass(0);
        return response;
    }

    private CompletableFuture<AcknowledgeResponse> acknowledge(int count) {
        var acks = Collections.nCopies(
                count, Acknowledgement.newBuilder().setReceipt(receipt(0)).build());
        var response = api.acknowledge(
                AcknowledgeRequest.newBuilder()
                        .setGroup("workers")
                        .addAllAcknowledgements(acks)
                        .build(),
                CALLER);
        loop.pass(0);
        return response;
    }

    private static int partitionOf(CompletableFuture<ReceiveResponse> received) {
        assertThat(received).isCompleted();
        return received.join().getRecords(0).getRecord().getPartition();
    }

    private static String receipt(int partition) {
        return new Receipt(new PartitionId(TOPIC_ID, partition), 0, 1, Receipt.hash("workers")).encode();
    }

    @SuppressWarnings("NullAway") // a gateway's queue requests do not use its transports
    private GatewayContext context() {
        TopicImage topic = TopicImage.empty("jobs", TOPIC_ID);
        TopicImage high = TopicImage.empty("high", HIGH_ID).withConfig("retention.share.groups", Optional.of("high"));
        for (int id = 0; id < 3; id++) {
            topic = topic.withPartition(
                    id, new PartitionState(List.of(), List.of(), List.of(), id, 0, 0, -1, PartitionPlan.NONE));
            high = high.withPartition(id, topic.partitions().get(id));
        }
        image = MetadataImage.EMPTY
                .withTopics(MetadataImage.EMPTY.topics().with(topic).with(high))
                .withFeatureLevel(FeatureRange.SHARE_GROUPS);
        var topics = new TopicResolver(
                () -> image,
                () -> CompletableFuture.completedFuture(1L),
                () -> CompletableFuture.completedFuture(1L),
                (revision, caller) -> CompletableFuture.completedFuture(image),
                Authorizer.DISABLED);
        return new GatewayContext(
                new Endpoint("localhost", 1),
                () -> image,
                () -> false,
                () -> false,
                () -> false,
                () -> unreachable,
                name -> false,
                topics,
                CompletableFuture::new,
                null,
                List.of(loop),
                List.of(loop),
                budget,
                loop,
                () -> new UUID(0, 0));
    }

    @SuppressWarnings("NullAway") // nor the coordinator
    private QueueApi api() {
        return new QueueApi(
                context,
                registry.context(context.budget()),
                new Router<>(
                        null,
                        null,
                        calls,
                        (broker, request, timeoutMs) -> (request.getGroup().equals("high") ? highLeaders : leaders)
                                .get(broker)
                                .call(request, timeoutMs)),
                Authorizer.DISABLED);
    }
}
