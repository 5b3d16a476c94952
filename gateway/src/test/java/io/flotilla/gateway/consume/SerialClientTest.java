package io.flotilla.gateway.consume;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.gateway.stream.ConsumeSession;
import io.flotilla.proto.v1.ConsumeRequest;
import io.flotilla.proto.v1.ConsumeResponse;
import io.flotilla.proto.v1.RecordAck;
import io.flotilla.proto.v1.Subscribe;
import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A Consume stream as the Python and Node libraries use it. */
class SerialClientTest {
    private final ConsumeFixture gateway = new ConsumeFixture();
    private final FakeLeader leader = gateway.leader;
    private final FakeCoordinator coordinator = gateway.coordinator;
    private final ConsumeFixture.Sink<ConsumeResponse> sink = gateway.new Sink<>();
    private final ConsumeSession<ConsumeRequest> session = gateway.consume(sink);

    @AfterEach
    void nothingLeaks() {
        gateway.assertNothingLeaks();
    }

    @Test
    void recalledRecordsAreNotCommittedAndThoseOfAKeptPartitionComeAgain() {
        deliverThreeRecordsOfEachPartition();
        coordinator.assign(1);
        gateway.pass(5_000);
        assertThat(sink.responses).extracting(ConsumeResponse::getDeliveryId).containsExactly(0L, 1L, 2L, 0L);
        assertThat(sink.last().getRecallId()).isEqualTo(2);
        sink.responses.clear();

        ackRecord(0, 0);
        ackRecord(1, 1);
        ackRecall(2);
        assertThat(coordinator.owned).containsExactly(0, 1);
        commitAll();

        assertThat(coordinator.committed).isEqualTo(Map.of(0, 1L, 1, 2L));
        assertThat(coordinator.owned).containsExactly(1);
        assertThat(records()).containsExactly("1@2");
    }

    @Test
    void gapBehindARecalledRecordIsNotCommitted() {
        leader.append(0, FakeLeader.compacted(1, 3));
        join(10);
        coordinator.assign(1);
        gateway.pass(0);

        ackRecall(sink.last().getRecallId());
        commitAll();

        assertThat(coordinator.committed.getOrDefault(0, 0L)).isLessThanOrEqualTo(1);
        assertThat(coordinator.owned).containsExactly(1);
    }

    @Test
    void answerToARecallThatHasEndedDropsNoLaterDelivery() {
        deliverThreeRecordsOfEachPartition();
        coordinator.assign(1);
        ack(2);
        commitAll();
        sink.responses.clear();
        leader.append(1, 1, 1);
        gateway.pass(1_000);

        ackRecall(2);
        ack(3);
        commitAll();

        assertThat(records()).containsExactly("1@3");
        assertThat(coordinator.committed).isEqualTo(Map.of(0, 3L, 1, 4L));
    }

    @Test
    void partitionsThatChangeDuringARecallResumeWithoutGapOrDuplicate() {
        deliverThreeRecordsOfEachPartition();
        coordinator.assign(1);
        gateway.pass(0);
        coordinator.assign(0);
        ackRecord(0, 0);
        sink.responses.clear();

        ackRecall(2);
        commitAll();

        assertThat(records()).containsExactly("0@1", "0@2");
        assertThat(coordinator.owned).containsExactly(0);
    }

    @Test
    void partitionWithoutUnacknowledgedRecordsMovesWithoutARecall() {
        leader.append(1, 3, 1);
        join(10);

        coordinator.assign(1);
        gateway.pass(1_000);

        assertThat(sink.responses).allMatch(response -> response.getRecallId() == 0);
        assertThat(coordinator.owned).containsExactly(1);
    }

    @ParameterizedTest
    @ValueSource(longs = {-1, 0, 1, 2, 3, Long.MAX_VALUE})
    void recordsThatWereNotRecalledCannotBeGivenBack(long id) {
        deliverThreeRecordsOfEachPartition();

        ackRecall(id);

        assertThat(sink.status).startsWith("INVALID_REQUEST");
        assertThat(coordinator.commits).isEmpty();
    }

    @Test
    void clientThatHangsOnItsFirstRecordIsRemovedAfterItsTimeout() {
        leader.append(0, 1_000, 1);
        join(0);

        gateway.pass(59_000);
        assertThat(sink.status).isEqualTo("open");
        gateway.pass(1_000);

        assertThat(sink.status).startsWith("UNKNOWN_MEMBER_ID");
        assertThat(records()).hasSize(2);
    }

    @Test
    void emptyAckGetsOneResponse() {
        join(0);
        sink.responses.clear();

        ack(0);
        gateway.pass(5_000);

        assertThat(sink.responses).containsExactly(ConsumeResponse.getDefaultInstance());
    }

    @Test
    void atMostSixteenDeliveriesAreUnacknowledged() {
        leader.append(0, 1_000, 1);
        join(0);
        LongStream.iterate(1, id -> id <= sink.last().getDeliveryId(), id -> id + 1)
                .forEach(this::ack);
        sink.responses.clear();

        for (int records = 0; records < 30; records++) {
            leader.append(0, 1, 1);
            gateway.pass(100);
        }

        assertThat(records()).hasSize(16);
    }

    @ParameterizedTest
    @CsvSource({"true, 16", "false, 30"})
    void withFixedLimitsOnlyAClientThatMayCollectGetsMoreDeliveries(boolean transactional, int deliveries) {
        join(500, transactional);

        for (int records = 0; records < 30; records++) {
            leader.append(0, 1, 1);
            gateway.pass(100);
        }

        assertThat(records()).hasSize(deliveries);
    }

    private void deliverThreeRecordsOfEachPartition() {
        leader.append(0, 3, 1);
        join(10);
        leader.append(1, 3, 1);
        gateway.pass(0);
    }

    private void join(int batchRecordsMax) {
        join(batchRecordsMax, false);
    }

    private void join(int batchRecordsMax, boolean transactional) {
        Subscribe.Builder subscribe = Subscribe.newBuilder()
                .setGroup("g")
                .addTopics("orders")
                .setSerial(true)
                .setTransactional(transactional);
        send(ConsumeRequest.newBuilder().setSubscribe(subscribe.setMaxBatchRecords(batchRecordsMax)));
        ack(0);
        coordinator.assign(0, 1);
        gateway.pass(0);
    }

    private void ack(long deliveryId) {
        send(ConsumeRequest.newBuilder().setAck(deliveryId));
    }

    private void ackRecall(long recallId) {
        send(ConsumeRequest.newBuilder().setAckRecall(recallId));
    }

    private void ackRecord(int partition, long offset) {
        RecordAck.Builder record = RecordAck.newBuilder().setTopic("orders").setPartition(partition);
        send(ConsumeRequest.newBuilder().setAckRecord(record.setOffset(offset)));
    }

    private void send(ConsumeRequest.Builder request) {
        session.onRequest(request.build(), () -> {});
        gateway.pass(0);
    }

    private void commitAll() {
        while (!coordinator.commits.isEmpty()) {
            coordinator.completeCommit();
            gateway.pass(CommitPacer.INTERVAL_MS_MIN);
        }
        gateway.pass(1_000);
    }

    private List<String> records() {
        return sink.responses.stream()
                .flatMap(response -> response.getRecordsList().stream())
                .map(record -> record.getPartition() + "@" + record.getOffset())
                .toList();
    }
}
