package io.flotilla.gateway.consume;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.gateway.stream.ConsumeSession;
import io.flotilla.proto.v1.ConsumeRequest;
import io.flotilla.proto.v1.ConsumeResponse;
import io.flotilla.proto.v1.ConsumedRecord;
import io.flotilla.proto.v1.RecordAck;
import io.flotilla.proto.v1.Subscribe;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.IntUnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Single-threaded programs on a Consume stream with the default limits, in simulated time. */
class DeliveryPacingTest {
    private final ConsumeFixture gateway = new ConsumeFixture();
    private final FakeCoordinator coordinator = gateway.coordinator;
    private final ConsumeFixture.Sink<ConsumeResponse> sink = gateway.new Sink<>();
    private final ConsumeSession<ConsumeRequest> session = gateway.consume(sink);

    private int nextResponse;
    private int collected;
    private long firstBatchMs = -1;
    private long heldMax;
    private long delivered;

    /** What a program that collects records does with a response that has none. */
    enum OnEmpty {
        IGNORE,
        ACK,
        ACK_UNLESS_IT_HOLDS_RECORDS
    }

    DeliveryPacingTest() {
        sink.onSend = () -> delivered += sink.last().getRecordsCount();
    }

    @AfterEach
    void nothingLeaks() {
        gateway.assertNothingLeaks();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 150, 2_000, 30_000})
    void handlerOfAnySpeedCommitsItsBacklogAndHoldsAtMostAMinuteOfIt(int recordMs) {
        subscribe(1_000);

        run(900_000, guidesLoop(records -> records * recordMs));

        assertThat(committed()).isGreaterThanOrEqualTo(Math.min(1_000, 870_000 / recordMs));
        assertThat(heldMax * recordMs).isLessThanOrEqualTo(60_000);
    }

    @ParameterizedTest
    @ValueSource(ints = {150, 1_900, 2_100, 30_000, 55_000})
    void slowHandlerThatIgnoresEmptyResponsesKeepsCommitting(int recordMs) {
        subscribe(20_000);

        for (int hours = 1; hours <= 20 && committed() < 10_000; hours++) {
            run(hours * 3_600_000L, ignoringEmpty(guidesLoop(records -> records * recordMs)));

            assertThat(committed()).isGreaterThanOrEqualTo(Math.min(20_000, nowMs() / recordMs));
        }
        assertThat(sink.responses).allMatch(response -> response.getRecordsCount() <= 70);
        assertThat(heldMax * recordMs).isLessThanOrEqualTo(Math.max(60_000, 2 * recordMs));
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3, 4, 5})
    void handlerWhoseRecordsTakeFromOneToThirtySecondsIsNeverRemoved(int seed) {
        var random = new Random(seed);
        subscribe(5_000);

        run(
                36_000_000,
                guidesLoop(records -> random.ints(records, 1_000, 30_000).sum()));

        assertThat(committed()).isGreaterThan(2_000);
        assertThat(heldMax).isLessThanOrEqualTo(12);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3})
    void probeOfTwoSlowRecordsDoesNotRemoveTheMember(int seed) {
        var random = new Random(seed);
        subscribe(5_000);

        run(
                36_000_000,
                guidesLoop(records -> random.ints(records, 0, 5)
                        .map(die -> die == 0 ? 30_000 : 6_000)
                        .sum()));

        assertThat(committed()).isGreaterThan(3_000);
    }

    @ParameterizedTest
    @ValueSource(ints = {3_000, 6_000, 9_900, 12_000, 40_000})
    void deliveriesGrowWhileTheirTimeDoesNot(int writeMs) {
        subscribe(20_000);

        run(31L * writeMs, guidesLoop(records -> records > 0 ? writeMs : 0));

        assertThat(committed()).isGreaterThan(8_000);
    }

    @ParameterizedTest
    @CsvSource({"6000, 31, 4000", "40000, 100, 10000"})
    void deliveriesAlsoGrowForAProgramThatIgnoresEmptyResponses(int writeMs, long deliveries, int committedMin) {
        subscribe(20_000);

        run(deliveries * writeMs, ignoringEmpty(guidesLoop(records -> writeMs)));

        assertThat(committed()).isGreaterThan(committedMin);
    }

    @Test
    void deliveriesAlsoGrowIfTheWriteVariesAndEachRecordIsAcknowledged() {
        var random = new Random(1);
        subscribe(50_000);
        ack(0);

        run(900_000, response -> {
            work(response.getRecordsCount() > 0 ? random.nextInt(6_000, 16_000) : 0);
            response.getRecordsList().forEach(this::ackRecord);
        });

        work(CommitPacer.INTERVAL_MS_MIN);
        assertThat(committed()).isGreaterThan(20_000);
    }

    @Test
    void deliveriesStopGrowingWhereTheirRecordsAddTenSeconds() {
        subscribe(20_000);

        run(600_000, guidesLoop(records -> records > 0 ? 12_000 + 100 * records : 0));

        assertThat(committed()).isGreaterThan(1_500);
        assertThat(heldMax).isBetween(150L, 220L);
    }

    @Test
    void deliveriesShrinkOnceTheTimeDependsOnTheirSize() {
        subscribe(20_000);
        run(190_000, guidesLoop(records -> records > 0 ? 6_000 : 0));
        run(400_000, guidesLoop(records -> records * 100));
        heldMax = 0;

        run(600_000, guidesLoop(records -> records * 100));

        assertThat(heldMax).isLessThanOrEqualTo(200);
    }

    @ParameterizedTest
    @EnumSource(OnEmpty.class)
    void programThatCollectsRecordsGetsItsFirstBatchAtOnceWithAFixedWindow(OnEmpty onEmpty) {
        subscribe(30_000, Subscribe.newBuilder().setMaxUnackedRecords(1_000));

        run(190_000, collecting(1_000, 8_000, onEmpty));

        assertThat(firstBatchMs).isZero();
        assertThat(committed()).isGreaterThanOrEqualTo(20_000);
    }

    @ParameterizedTest
    @ValueSource(longs = {-1, 0, 1, 5})
    void windowDoesNotGrowWhileTheClientIsSilentAndItsTimeoutNamesTheSetting(long lastAck) {
        subscribe(20_000);
        LongStream.rangeClosed(0, lastAck).forEach(this::ack);
        long before = delivered;

        work(59_000);
        assertThat(delivered).isEqualTo(before);
        assertThat(sink.status).isEqualTo("open");
        work(1_000);

        assertThat(sink.status).startsWith("UNKNOWN_MEMBER_ID").contains("set max_unacked_records");
    }

    @Test
    void timeoutWithRoomInTheWindowDoesNotBlameIt() {
        subscribe(1);

        work(60_000);

        assertThat(sink.status).contains("ack_timeout_ms=60000").doesNotContain("max_unacked_records");
    }

    @ParameterizedTest
    @ValueSource(ints = {1_000, 5_000, 30_000, 55_000})
    void windowGrowsForAProgramThatAcknowledgesOnATimer(int periodMs) {
        subscribe(100_000);

        for (int periods = 0; periods < 20; periods++) {
            work(periodMs);
            ack(sink.responses.stream()
                    .mapToLong(ConsumeResponse::getDeliveryId)
                    .max()
                    .orElseThrow());
        }

        assertThat(committed()).isGreaterThan(5_000);
    }

    @ParameterizedTest
    @CsvSource({"true, 0, 100", "false, 0, 100", "true, 30000, 0", "false, 30000, 0"})
    void programThatCollectsRecordsAndAcknowledgesEachKeepsItsRate(boolean acksEmpty, int writeMs, int recordMs) {
        subscribe(100_000, Subscribe.newBuilder().setMaxUnackedRecords(1_000));
        List<ConsumedRecord> batch = new ArrayList<>();

        run(1_500_000, response -> {
            batch.addAll(response.getRecordsList());
            if (batch.size() >= 1_000) {
                work(writeMs);
                for (ConsumedRecord record : batch) {
                    work(recordMs);
                    ackRecord(record);
                }
                batch.clear();
            } else if (acksEmpty && response.getRecordsCount() == 0) {
                ack(0);
            }
        });

        assertThat(committed()).isGreaterThan(1_200_000L * 1_000 / (writeMs + 1_000 * recordMs));
    }

    @Test
    void fastHandlerReachesTheLimitsWithinThirtyDeliveries() {
        subscribe(20_000);

        LongStream.rangeClosed(1, 30).forEach(this::ack);

        assertThat(sink.responses)
                .filteredOn(response -> response.getDeliveryId() > 30)
                .extracting(ConsumeResponse::getRecordsCount)
                .hasSize(10)
                .containsOnly(500);
    }

    @Test
    void deliveriesGrowFurtherOnRequest() {
        IntStream.range(0, 12).forEach(batch -> gateway.leader.append(0, 10_000, 1));
        subscribe(0, Subscribe.newBuilder().setMaxGrownBatchRecords(5_000));

        LongStream.rangeClosed(1, 30).forEach(this::ack);

        assertThat(sink.responses.stream().map(ConsumeResponse::getRecordsCount).filter(count -> count > 0))
                .startsWith(1)
                .allMatch(count -> count <= 5_000)
                .contains(5_000);
        assertThat(sink.responses.stream()
                        .filter(response -> response.getDeliveryId() > 30)
                        .mapToInt(ConsumeResponse::getRecordsCount)
                        .sum())
                .isBetween(10_000, 20_000);
    }

    @Test
    void slowHandlerThatAcknowledgesSeveralDeliveriesAtOnceKeepsASmallWindow() {
        subscribe(20_000);
        work(40_000);

        ack(2);
        work(100);

        assertThat(committed()).isEqualTo(2);
        assertThat(delivered).isEqualTo(4);
    }

    @ParameterizedTest
    @CsvSource({"0, 10", "0, 150", "6000, 0"})
    void programThatHangsIsRemovedAfterItsTimeout(int writeMs, int recordMs) {
        subscribe(50_000);
        run(150_000, guidesLoop(records -> records > 0 ? writeMs + records * recordMs : 0));

        work(59_000);
        assertThat(sink.status).isEqualTo("open");
        work(2_000);
        assertThat(sink.status).startsWith("UNKNOWN_MEMBER_ID");
    }

    @ParameterizedTest
    @CsvSource({"0, 60000", "20000, 60000"})
    void programThatNeverAcknowledgesIsRemovedWhileRecordsKeepArriving(int backlog, int limitMs) {
        subscribe(backlog + 1);

        while (nowMs() <= limitMs) {
            work(backlog > 0 ? 1_000 : 40_000);
            gateway.leader.append(0, 1, 1);
        }

        assertThat(sink.status).startsWith("UNKNOWN_MEMBER_ID");
    }

    /** Processes each response and acknowledges it, as the gRPC guide does. */
    private Consumer<ConsumeResponse> guidesLoop(IntUnaryOperator msOfRecords) {
        return response -> {
            work(msOfRecords.applyAsInt(response.getRecordsCount()));
            ack(response.getDeliveryId());
        };
    }

    private static Consumer<ConsumeResponse> ignoringEmpty(Consumer<ConsumeResponse> program) {
        return response -> {
            if (response.getRecordsCount() > 0) {
                program.accept(response);
            }
        };
    }

    private Consumer<ConsumeResponse> collecting(int batch, int writeMs, OnEmpty onEmpty) {
        return response -> {
            collected += response.getRecordsCount();
            if (collected >= batch) {
                firstBatchMs = firstBatchMs < 0 ? nowMs() : firstBatchMs;
                collected = 0;
                work(writeMs);
                ack(response.getDeliveryId());
            } else if (response.getRecordsCount() == 0
                    && (onEmpty == OnEmpty.ACK || (onEmpty != OnEmpty.IGNORE && collected == 0))) {
                ack(0);
            }
        };
    }

    private void subscribe(int backlog) {
        subscribe(backlog, Subscribe.newBuilder());
    }

    private void subscribe(int backlog, Subscribe.Builder request) {
        for (int left = backlog; left > 0; left -= 1_000) {
            gateway.leader.append(0, Math.min(left, 1_000), 1);
        }
        send(ConsumeRequest.newBuilder().setSubscribe(request.setGroup("g").addTopics("orders")));
        coordinator.assign(0, 1);
        gateway.pass(0);
    }

    /** Passes each response to the program until the time, and then pauses briefly. */
    private void run(long untilMs, Consumer<ConsumeResponse> program) {
        while (nowMs() < untilMs) {
            if (nextResponse == sink.responses.size()) {
                work(100);
                continue;
            }
            ConsumeResponse response = sink.responses.get(nextResponse++);
            if (response.getRecordsCount() > 0) {
                heldMax = Math.max(heldMax, delivered - response.getRecords(0).getOffset());
            }
            program.accept(response);
            assertThat(sink.status).as("after %d ms", nowMs()).isEqualTo("open");
        }
        work(50);
    }

    /** Commits complete meanwhile. */
    private void work(long ms) {
        long left = ms;
        do {
            long step = Math.min(left, 5_000);
            gateway.pass(step);
            left -= step;
            while (!coordinator.commits.isEmpty()) {
                coordinator.completeCommit();
                gateway.pass(0);
            }
        } while (left > 0);
    }

    private void ack(long deliveryId) {
        send(ConsumeRequest.newBuilder().setAck(deliveryId));
    }

    private void ackRecord(ConsumedRecord record) {
        send(ConsumeRequest.newBuilder()
                .setAckRecord(RecordAck.newBuilder().setTopic("orders").setOffset(record.getOffset())));
    }

    private void send(ConsumeRequest.Builder request) {
        session.onRequest(request.build(), () -> {});
        gateway.pass(0);
    }

    private long committed() {
        return coordinator.committed.getOrDefault(0, 0L);
    }

    private long nowMs() {
        return TimeUnit.NANOSECONDS.toMillis(gateway.nanos());
    }
}
