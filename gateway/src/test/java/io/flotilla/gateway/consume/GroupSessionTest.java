package io.flotilla.gateway.consume;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.gateway.cluster.GatewayContext;
import io.flotilla.gateway.stream.ConsumeSession;
import io.flotilla.gateway.stream.Limits;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.proto.v1.ConsumeRequest;
import io.flotilla.proto.v1.ConsumeResponse;
import io.flotilla.proto.v1.ConsumedRecord;
import io.flotilla.proto.v1.Position;
import io.flotilla.proto.v1.RecordAck;
import io.flotilla.proto.v1.Subscribe;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

class GroupSessionTest {
    private final ConsumeFixture gateway = new ConsumeFixture();
    private final FakeLeader leader = gateway.leader;
    private final FakeCoordinator coordinator = gateway.coordinator;
    private final ConsumeFixture.Sink<ConsumeResponse> sink = gateway.new Sink<>();
    private final ConsumeSession<ConsumeRequest> session = gateway.consume(sink);
    private final Subscribe.Builder subscribe =
            Subscribe.newBuilder().setGroup("g").addTopics("orders").setMaxBatchRecords(2);

    @AfterEach
    void nothingLeaks() {
        gateway.assertNothingLeaks();
    }

    @Test
    void acksAllowMoreDeliveriesAndAreCommittedTogetherAndReportedToTheClient() {
        leader.append(0, 100, 1);
        join(subscribe.setMaxUnackedRecords(4));
        assertThat(sink.responses.get(0).getAssignment().getTopics(0).getPartitionsList())
                .containsExactly(0, 1);
        assertThat(offsets()).hasSize(4);
        assertThat(coordinator.commits).isEmpty();
        LongStream.of(1, 2, 3, 0, 2).forEach(id -> send(ack(id)));
        assertThat(offsets()).hasSize(10);
        assertThat(coordinator.commits).hasSize(1);
        assertThat(sink.last().getCommittedDeliveryId()).isZero();
        assertThat(commit()).isEqualTo(Map.of(0, 2L));
        assertThat(sink.last().getCommittedDeliveryId()).isEqualTo(1);
        assertThat(coordinator.commits)
                .as("while more acknowledgements are due")
                .isEmpty();
        gateway.pass(CommitPacer.INTERVAL_MS_MIN);
        assertThat(commit()).isEqualTo(Map.of(0, 6L));
        assertThat(sink.last().getCommittedDeliveryId()).isEqualTo(3);
    }

    @Test
    void aMemberThatHasCaughtUpCommitsOncePerIntervalAndALoneDeliveryAtOnce() {
        join(subscribe);
        for (int id = 1; id <= 3; id++) {
            leader.append(0, 1, 1);
            gateway.pass(10);
            send(ack(id));
            if (id == 1) {
                assertThat(commit()).isEqualTo(Map.of(0, 1L));
            }
        }
        assertThat(coordinator.commits).isEmpty();
        gateway.pass(CommitPacer.INTERVAL_MS_MIN);
        assertThat(commit()).isEqualTo(Map.of(0, 3L));

        gateway.pass(CommitPacer.INTERVAL_MS_MIN);
        leader.append(0, 1, 1);
        gateway.pass(0);
        send(ack(4));
        assertThat(commit()).isEqualTo(Map.of(0, 4L));
    }

    @Test
    void theCommitIntervalGrowsWithTheBrokersMembersUpToASecond() {
        var pacer = new CommitPacer();
        List<Long> intervalsMs = new ArrayList<>();
        for (int members = 1; members <= 1_000; members++) {
            pacer.onMemberOpened();
            if (Set.of(50, 100, 1_000).contains(members)) {
                intervalsMs.add(TimeUnit.NANOSECONDS.toMillis(pacer.intervalNanos()));
            }
        }

        assertThat(intervalsMs).containsExactly(250L, 500L, 1_000L);
    }

    @Test
    void aRevocationDoesNotWaitForTheCommitInterval() {
        leader.append(0, 4, 1);
        join(subscribe);
        send(ack(1));
        commit();
        send(ack(2));

        coordinator.assign(1);
        gateway.pass(0);

        assertThat(commit()).isEqualTo(Map.of(0, 4L));
        assertThat(coordinator.owned).containsExactly(1);
    }

    @Test
    void aMemberWaitsForPendingOffsetsLongerThanItsRequestTimeout() {
        leader.append(0, 4, 1);
        coordinator.unstable = true;
        join(subscribe);
        gateway.pass(3 * Limits.TIMEOUT_MS);
        assertThat(sink.status).isEqualTo("open");
        assertThat(offsets()).isEmpty();

        coordinator.committed.put(0, 3L);
        coordinator.unstable = false;
        gateway.pass(2_000);
        assertThat(offsets()).containsExactly(3L);
    }

    @Test
    void aStreamSurvivesALongLoadButDeliversNothingBeyondItsLease() {
        join(subscribe);
        coordinator.reload();
        gateway.pass(DeliveryLease.DURATION_MS_MIN / 2);
        leader.append(0, 1, 1);
        gateway.pass(DeliveryLease.DURATION_MS_MIN);
        leader.append(0, 1, 1);
        gateway.pass(55_000);
        coordinator.loading = false;
        gateway.pass(2_000);
        assertThat(sink.status).isEqualTo("open");
        assertThat(offsets()).containsExactly(0L);

        coordinator.assign(0, 1);
        gateway.pass(0);
        assertThat(offsets()).containsExactly(0L, 1L);
    }

    @Test
    void aTransactionalStreamNeedsTheFeatureLevel() {
        gateway.setFeatureLevel(FeatureRange.TRANSACTIONS - 1);
        send(ConsumeRequest.newBuilder().setSubscribe(subscribe.setTransactional(true)));
        assertThat(sink.status).startsWith("UNSUPPORTED_VERSION");
    }

    @Test
    void committedDeliveryIdAdvancesOnlyWhenEveryEarlierRecordIsCommitted() {
        leader.append(0, FakeLeader.compacted(1, 3));
        join(subscribe);
        leader.append(1, 2, 1);
        gateway.pass(0);
        send(ackRecord(1, 1));
        assertThat(commit()).isEqualTo(Map.of(1, 2L));
        send(ackRecord(0, 1));
        gateway.pass(CommitPacer.INTERVAL_MS_MIN);
        assertThat(commit()).containsEntry(0, 2L);
        assertThat(sink.last().getCommittedDeliveryId()).isZero();
        send(ackRecord(0, 3));
        gateway.pass(CommitPacer.INTERVAL_MS_MIN);
        assertThat(commit()).containsEntry(0, 5L);
        assertThat(sink.last().getCommittedDeliveryId()).isEqualTo(2);
    }

    @Test
    void aRevokedPartitionIsReleasedAfterItsRecordsAreCommitted() {
        leader.append(0, 10, 1);
        join(subscribe.setMaxUnackedRecords(2));
        coordinator.assign(1);
        gateway.pass(5_000);
        send(ack(1));
        assertThat(coordinator.owned).containsExactly(0, 1);
        assertThat(commit()).isEqualTo(Map.of(0, 2L));
        assertThat(coordinator.owned).containsExactly(1);
        assertThat(sink.last().getAssignment().getTopics(0).getPartitionsList()).containsExactly(1);
        send(ackRecord(0, 1));
        assertThat(offsets()).hasSize(2);
        assertThat(coordinator.commits).isEmpty();
        assertThat(sink.status).isEqualTo("open");
    }

    @Test
    void partitionAssignedBackDuringItsRevocationResumesWithoutGapOrDuplicate() {
        leader.append(0, 4, 1);
        join(subscribe.setMaxUnackedRecords(2));
        coordinator.assign(1);
        gateway.pass(0);
        coordinator.assign(0, 1);
        send(ack(1));
        commit();
        assertThat(offsets()).containsExactly(0L, 1L, 2L, 3L);
    }

    @Test
    void theLatestOffsetIsCommittedBeforeAnythingIsSent() {
        leader.append(0, 3, 1);
        join(subscribe.setPosition(Position.POSITION_LATEST));
        leader.append(0, 1, 1);
        gateway.pass(1_000);
        assertThat(sink.responses).isEmpty();
        assertThat(commit()).isEqualTo(Map.of(0, 3L, 1, 0L));
        assertThat(offsets()).containsExactly(3L);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void endingStreamCommitsItsAcksAndThenLeavesTheGroup(boolean cancelled) {
        leader.append(0, 6, 1);
        join(subscribe);
        send(ack(1));
        send(ack(2));
        Runnable end = cancelled ? session::cancel : session::onHalfClose;
        end.run();
        commit();
        assertThat(coordinator.left).isFalse();
        assertThat(commit()).isEqualTo(Map.of(0, 4L));
        assertThat(coordinator.left).isTrue();
        assertThat(sink.last().getCommittedDeliveryId()).isEqualTo(2);
        assertThat(sink.status).isEqualTo("OK");
    }

    @Test
    void halfCloseFailsIfTheFinalCommitFails() {
        leader.append(0, 2, 1);
        join(subscribe);
        send(ack(1));
        session.onHalfClose();
        gateway.pass(Limits.TIMEOUT_MS);
        assertThat(sink.status).startsWith("REQUEST_TIMED_OUT");
        assertThat(sink.last().getCommittedDeliveryId()).isZero();
    }

    @Test
    void fencedMemberGetsAnErrorThatSaysToResubscribe() {
        leader.append(0, 2, 1);
        join(subscribe);
        send(ack(1));
        coordinator.fence();
        gateway.pass(0);
        assertThat(sink.status).startsWith("COORDINATOR_NOT_AVAILABLE").contains("subscribe again");
    }

    @Test
    void onlyNewAcksRestartTheAckTimeout() {
        leader.append(0, 4, 1);
        join(subscribe.setAckTimeoutMs(1_000));
        gateway.pass(900);
        send(ack(1));
        commit();
        gateway.pass(900);
        send(ack(1));
        assertThat(sink.status).isEqualTo("open");
        gateway.pass(100);
        assertThat(sink.status).startsWith("UNKNOWN_MEMBER_ID").contains("ack_timeout_ms=1000");
        assertThat(coordinator.left).isTrue();
    }

    @Test
    void recordsBeforeAnOversizedOneCanBeAcknowledged() {
        leader.append(0, 1, 1);
        leader.append(0, 1, 5 << 20);
        join(subscribe);
        gateway.pass(40_000);
        send(ack(1));
        assertThat(commit()).isEqualTo(Map.of(0, 1L));
        assertThat(sink.status).startsWith("MESSAGE_TOO_LARGE").contains("offset 1 of orders-0");
    }

    @Test
    void anIdleStreamGetsAnEmptyResponseEveryTenSeconds() {
        join(subscribe);
        sink.responses.clear();
        gateway.pass(100_000);
        assertThat(sink.responses).hasSize(10).containsOnly(ConsumeResponse.getDefaultInstance());
    }

    @Test
    void aRecreatedTopicFailsTheStream() {
        join(subscribe);
        gateway.createTopic(new TopicId(new UUID(3, 4)));
        gateway.pass(3_000);
        assertThat(sink.status).startsWith("UNKNOWN_TOPIC_ID: topic 'orders' was deleted and recreated");
    }

    static Stream<ConsumeRequest.Builder> invalidRequests() {
        return Stream.of(
                ack(2),
                ack(-1),
                ackRecord(0, 2),
                ackRecord(0, -1),
                ackRecord(1, 0),
                ConsumeRequest.newBuilder(),
                ConsumeRequest.newBuilder().setSubscribe(Subscribe.getDefaultInstance()));
    }

    @ParameterizedTest
    @MethodSource("invalidRequests")
    void anInvalidRequestEndsTheStreamAndCommitsNothing(ConsumeRequest.Builder request) {
        leader.append(0, 2, 1);
        join(subscribe);
        send(request);
        assertThat(sink.status).startsWith("INVALID_REQUEST");
        assertThat(coordinator.commits).isEmpty();
        assertThat(coordinator.left).isTrue();
    }

    @Test
    void theFirstRequestMustSubscribe() {
        send(ack(0));
        assertThat(sink.status).isEqualTo("INVALID_REQUEST: the first request must set subscribe");
    }

    @Test
    void aStreamWithoutRequestsTimesOut() {
        gateway.pass(Limits.TIMEOUT_MS);
        assertThat(sink.status).startsWith("INVALID_REQUEST: no request arrived within 30000 ms");
    }

    @Test
    void aJoinWithoutAResponseTimesOut() {
        send(ConsumeRequest.newBuilder().setSubscribe(subscribe));
        gateway.pass(Limits.TIMEOUT_MS);
        assertThat(sink.status).startsWith("COORDINATOR_NOT_AVAILABLE");
    }

    @Test
    void aStreamForgetsDeletedTopics() {
        join(subscribe);
        long halfwayBytes = 0;
        for (int day = 1; day <= 100; day++) {
            coordinator.assign("orders-" + day, 0);
            gateway.pass(10);
            halfwayBytes = day == 50 ? gateway.budget.usedBytes() : halfwayBytes;
        }

        assertThat(sink.status).isEqualTo("open");
        assertThat(gateway.budget.usedBytes()).isLessThanOrEqualTo(halfwayBytes);
        assertThat(gateway.watchedTopics).contains("orders", "orders-100").hasSizeLessThan(50);
    }

    /** The first request for the partition is an offset lookup, a truncation check or a fetch. */
    @ParameterizedTest
    @CsvSource({"false, false", "true, true", "true, false"})
    void oneLeaderThatNeverRespondsFailsTheStreamAtItsTimeout(boolean hasOffset, boolean hasEpoch) {
        gateway.spreadLeaders();
        leader.partitioned = ConsumeFixture.OTHER_BROKER;
        coordinator.committed.putAll(hasOffset ? Map.of(1, 0L) : Map.of());
        coordinator.committedEpoch = hasEpoch ? OptionalInt.of(0) : OptionalInt.empty();
        join(subscribe);

        gateway.pass(Limits.TIMEOUT_MS - 1);
        assertThat(sink.status).isEqualTo("open");
        gateway.pass(3_000);

        assertThat(sink.status).startsWith("LEADER_NOT_AVAILABLE").contains("localhost:2", "retry on another broker");
        assertThat(coordinator.left).isTrue();
    }

    @Test
    void aResponseToALookupEndsTheOutageOfItsLeader() {
        gateway.spreadLeaders();
        leader.partitioned = ConsumeFixture.OTHER_BROKER;
        join(subscribe);
        gateway.pass(19_000);
        leader.partitioned = null;
        gateway.pass(3_000);
        leader.partitioned = ConsumeFixture.OTHER_BROKER;

        gateway.pass(25_000);

        assertThat(sink.status).isEqualTo("open");
    }

    @Test
    void deliveriesResumeIfTheLeaderRespondsAgainBeforeTheyAreAcknowledged() {
        gateway.spreadLeaders();
        gateway.unreachable = List.of(2);
        leader.append(0, 2, 1);
        join(subscribe);
        gateway.pass(6_000);
        leader.append(0, 2, 1);

        gateway.unreachable = List.of();
        gateway.pass(6_000);

        assertThat(offsets()).containsExactly(0L, 1L, 2L, 3L);
    }

    @Test
    void aBrokerWithoutTheControllerFailsTheStreamOnlyIfItMayHaveLostAPartition() {
        gateway.controllerLost = true;
        join(subscribe);
        gateway.pass(2 * Limits.TIMEOUT_MS);
        assertThat(sink.status).isEqualTo("open");

        gateway.isolatedPartitions = List.of(0);
        gateway.pass(6_000);

        assertThat(sink.status).isEqualTo("LEADER_NOT_AVAILABLE: " + GatewayContext.ISOLATED.message());
    }

    @Test
    void aMemberDoesNotWaitToJoinAtAnUnreachableCoordinator() {
        gateway.placeCoordinatorOn(2);
        gateway.unreachable = List.of(2);
        send(ConsumeRequest.newBuilder().setSubscribe(subscribe));

        gateway.pass(10_000);

        assertThat(sink.status).contains("broker 2, the leader of __consumer_offsets-0");
    }

    @Test
    void anUnreachableLeaderFailsTheStreamOnceItsDeliveredRecordsAreCommitted() {
        gateway.spreadLeaders();
        leader.partitioned = ConsumeFixture.OTHER_BROKER;
        gateway.unreachable = List.of(2);
        leader.append(0, 2, 1);
        join(subscribe);
        gateway.pass(6_000);
        leader.append(0, 2, 1);
        gateway.pass(1_000);
        assertThat(offsets()).containsExactly(0L, 1L);
        assertThat(sink.status).isEqualTo("open");

        send(ack(1));

        assertThat(commit()).isEqualTo(Map.of(0, 2L));
        assertThat(sink.status).startsWith("LEADER_NOT_AVAILABLE").contains("broker 2, the leader of orders-1");
        assertThat(coordinator.left).isTrue();
    }

    @Test
    void anUnreachableLeaderOfARevokedPartitionDoesNotFailTheStream() {
        gateway.spreadLeaders();
        leader.partitioned = ConsumeFixture.OTHER_BROKER;
        gateway.unreachable = List.of(2);
        join(subscribe);

        coordinator.assign(0);
        gateway.pass(3 * Limits.TIMEOUT_MS);

        assertThat(sink.status).isEqualTo("open");
    }

    private void join(Subscribe.Builder request) {
        send(ConsumeRequest.newBuilder().setSubscribe(request));
        coordinator.assign(0, 1);
        gateway.pass(0);
    }

    private void send(ConsumeRequest.Builder request) {
        session.onRequest(request.build(), () -> {});
        gateway.pass(0);
    }

    private Map<Integer, Long> commit() {
        coordinator.completeCommit();
        gateway.pass(0);
        return coordinator.committed;
    }

    private static ConsumeRequest.Builder ack(long deliveryId) {
        return ConsumeRequest.newBuilder().setAck(deliveryId);
    }

    private static ConsumeRequest.Builder ackRecord(int partition, long offset) {
        return ConsumeRequest.newBuilder()
                .setAckRecord(RecordAck.newBuilder()
                        .setTopic("orders")
                        .setPartition(partition)
                        .setOffset(offset));
    }

    private List<Long> offsets() {
        return sink.responses.stream()
                .flatMap(response -> response.getRecordsList().stream())
                .map(ConsumedRecord::getOffset)
                .toList();
    }
}
