package io.flotilla.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.client.fake.FakeCluster;
import io.flotilla.client.fake.Fault;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.error.Outcome;
import io.flotilla.model.image.Durability;
import io.flotilla.model.record.RecordHeader;
import io.flotilla.model.time.Clock;
import io.flotilla.proto.v1.Record;
import io.flotilla.proto.v1.RecordBatch;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class ProducerTest {
    private static final String TOPIC = "songs";

    private final FakeCluster cluster = new FakeCluster(3).topic(TOPIC, 1);
    private final SlowClock clock = new SlowClock();

    /** Runs so slowly that a backoff of 1 ms ends, but a timeout expires only when the test skips to it. */
    private static final class SlowClock implements Clock {
        private final AtomicLong skippedMs = new AtomicLong();

        void skip(long ms) {
            skippedMs.addAndGet(ms);
        }

        @Override
        public long nanos() {
            return System.nanoTime() / 200 + TimeUnit.MILLISECONDS.toNanos(skippedMs.get());
        }

        @Override
        public long wallMs() {
            return System.currentTimeMillis();
        }
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    private Producer producer(String... settings) {
        return new Producer(config(settings));
    }

    private Producer producerOnSlowClock(String... settings) {
        Map<String, String> config = config(settings);
        config.putAll(Map.of("linger.ms", "0", "retry.backoff.ms", "1", "reconnect.backoff.ms", "1"));
        return new Producer(ProducerConfig.of(config), ProducerPlugins.none(), clock);
    }

    private void awaitPendingFaults(int atMost) {
        Awaitility.await().atMost(Duration.ofMinutes(1)).until(() -> cluster.pendingFaults(TOPIC, 0) <= atMost);
    }

    private Map<String, String> config(String... settings) {
        Map<String, String> config = new HashMap<>();
        config.put(ClientConfig.BOOTSTRAP_SERVERS, cluster.bootstrap());
        for (int i = 0; i < settings.length; i += 2) {
            config.put(settings[i], settings[i + 1]);
        }
        return config;
    }

    private static List<String> numbered(int count) {
        return IntStream.range(0, count).mapToObj(number -> "value " + number).toList();
    }

    /** Sends the values without waiting for acknowledgements. */
    private static List<CompletableFuture<RecordMetadata>> sendEach(Producer producer, List<String> values) {
        List<CompletableFuture<RecordMetadata>> futures = new ArrayList<>();
        values.forEach(value -> futures.add(producer.send(ProducerRecord.of(TOPIC, null, value))));
        return futures;
    }

    private static <T> T get(CompletableFuture<T> future) throws Exception {
        return future.get(30, TimeUnit.SECONDS);
    }

    private static FlotillaError failure(CompletableFuture<?> future) {
        try {
            future.get(30, TimeUnit.SECONDS);
            throw new AssertionError("the record was acknowledged");
        } catch (ExecutionException e) {
            return ((FlotillaException) e.getCause()).error();
        } catch (Exception e) {
            throw new AssertionError("the send did not complete", e);
        }
    }

    @Test
    void acknowledgedRecordIsStoredUnchanged() throws Exception {
        byte[] key = "k".getBytes(StandardCharsets.UTF_8);
        RecordHeader header = new RecordHeader("h", ByteBuffer.wrap(new byte[] {1, 2}));
        RecordMetadata result;
        try (Producer producer = producer()) {
            result = get(producer.send(new ProducerRecord(TOPIC, 0, 1234L, key, null, List.of(header))));
        }
        assertThat(result).isEqualTo(new RecordMetadata(new TopicPartition(TOPIC, 0), 0, 1234, 0, Durability.SYNCED));
        RecordBatch stored = cluster.log(TOPIC, 0).get(0);
        assertThat(stored.getProducerId()).isEqualTo(1_000);
        assertThat(stored.getBaseSequence()).isZero();
        assertThat(stored.getBaseTimestampMs()).isEqualTo(1234);
        Record record = Logs.records(List.of(stored)).get(0);
        assertThat(record.getKey().toStringUtf8()).isEqualTo("k");
        assertThat(record.hasValue()).isFalse();
        assertThat(record.getHeaders(0).getKey()).isEqualTo("h");
        assertThat(record.getHeaders(0).getValue().toByteArray()).containsExactly(1, 2);
    }

    @Test
    void recordsSentTogetherShareABatch() throws Exception {
        try (Producer producer = producer("linger.ms", "1000")) {
            var futures = sendEach(producer, numbered(100));
            producer.flush();
            for (int i = 0; i < futures.size(); i++) {
                assertThat(get(futures.get(i)).offset()).isEqualTo(i);
            }
        }
        assertThat(Logs.values(cluster.log(TOPIC, 0))).isEqualTo(numbered(100));
        assertThat(cluster.log(TOPIC, 0)).hasSizeLessThanOrEqualTo(3);
    }

    @Test
    void everyCodecCompressesTheBatch() throws Exception {
        for (String codec : List.of("gzip", "snappy", "lz4", "zstd")) {
            try (Producer producer = producer("compression.type", codec, "linger.ms", "60000")) {
                sendEach(producer, numbered(200));
                producer.flush();
            }
        }
        assertThat(cluster.logEnd(TOPIC, 0)).isEqualTo(800);
        assertThat(cluster.log(TOPIC, 0))
                .allSatisfy(batch -> assertThat(batch.getPayload().size()).isLessThan(batch.getUncompressedSize()));
        assertThat(cluster.log(TOPIC, 0).stream().map(batch -> batch.getAttributes() & 7))
                .contains(1, 2, 3, 4);
    }

    @Test
    void retryAfterLostResponseIsDeduplicated() throws Exception {
        cluster.fault(TOPIC, 0, new Fault.DropAfter());
        try (Producer producer = producer("linger.ms", "0")) {
            assertThat(get(producer.send(ProducerRecord.of(TOPIC, null, "once")))
                            .offset())
                    .isZero();
        }
        assertThat(Logs.values(cluster.log(TOPIC, 0))).containsExactly("once");
    }

    @Test
    void batchesBehindRejectedBatchKeepTheirOrder() throws Exception {
        cluster.fault(
                TOPIC,
                0,
                new Fault.Reject(ErrorCode.NOT_ENOUGH_REPLICAS),
                new Fault.Reject(ErrorCode.OVERLOADED),
                new Fault.AppendThenFail(ErrorCode.NOT_ENOUGH_REPLICAS_AFTER_APPEND),
                new Fault.DropBefore());
        try (Producer producer = producer("linger.ms", "0", "batch.size", "0")) {
            for (var future : sendEach(producer, numbered(20))) {
                get(future);
            }
        }
        assertThat(Logs.values(cluster.log(TOPIC, 0))).isEqualTo(numbered(20));
    }

    @Test
    void leaderHintRedirectsToNewLeader() throws Exception {
        try (Producer producer = producer("linger.ms", "0")) {
            get(producer.send(ProducerRecord.of(TOPIC, null, "first")));
            cluster.moveLeaderSilently(TOPIC, 0, 3);
            RecordMetadata second = get(producer.send(ProducerRecord.of(TOPIC, null, "second")));
            assertThat(second.leaderEpoch()).isEqualTo(1);
            assertThat(second.offset()).isEqualTo(1);
        }
        assertThat(Logs.values(cluster.log(TOPIC, 0))).containsExactly("first", "second");
    }

    @Test
    void leaderCrashLosesNoRecords() throws Exception {
        try (Producer producer = producer("linger.ms", "0", "batch.size", "0")) {
            var before = sendEach(producer, numbered(50));
            get(before.get(10));
            cluster.kill(1);
            for (var future : before) {
                get(future);
            }
            assertThat(get(producer.send(ProducerRecord.of(TOPIC, null, "after")))
                            .leaderEpoch())
                    .isEqualTo(1);
        }
        List<String> expected = new ArrayList<>(numbered(50));
        expected.add("after");
        assertThat(Logs.values(cluster.log(TOPIC, 0))).isEqualTo(expected);
    }

    @Test
    void batchInFlightToFrozenLeaderIsRetriedAtNewLeader() throws Exception {
        try (Producer producer = producer("linger.ms", "0")) {
            get(producer.send(ProducerRecord.of(TOPIC, null, "first")));
            cluster.freeze(1);
            var stuck = producer.send(ProducerRecord.of(TOPIC, null, "second"));
            cluster.moveLeader(TOPIC, 0, 2);
            assertThat(get(stuck).leaderEpoch()).isEqualTo(1);
        }
        assertThat(Logs.values(cluster.log(TOPIC, 0))).containsExactly("first", "second");
    }

    @Test
    void expiredProducerGetsNewIdWithoutDuplicates() throws Exception {
        try (Producer producer = producer("linger.ms", "0", "batch.size", "0")) {
            get(producer.send(ProducerRecord.of(TOPIC, null, "value 0")));
            cluster.forgetProducers(TOPIC, 0);
            for (var future : sendEach(producer, numbered(10).subList(1, 10))) {
                get(future);
            }
        }
        assertThat(Logs.values(cluster.log(TOPIC, 0))).isEqualTo(numbered(10));
        assertThat(cluster.initProducerCalls()).isEqualTo(2);
    }

    @Test
    void invalidBatchDoesNotFailLaterBatches() throws Exception {
        cluster.fault(TOPIC, 0, new Fault.Reject(ErrorCode.INVALID_RECORD));
        try (Producer producer = producer("linger.ms", "0", "batch.size", "0")) {
            var futures = sendEach(producer, numbered(10));
            assertThat(failure(futures.get(0)).code()).isEqualTo(ErrorCode.INVALID_RECORD);
            assertThat(failure(futures.get(0)).outcome()).isEqualTo(Outcome.NOT_APPLIED);
            for (var future : futures.subList(1, 10)) {
                get(future);
            }
        }
        assertThat(Logs.values(cluster.log(TOPIC, 0))).isEqualTo(numbered(10).subList(1, 10));
    }

    @Test
    void deliveryTimeoutReportsLastError() {
        Fault[] rejections = new Fault[1_000];
        java.util.Arrays.fill(rejections, new Fault.Reject(ErrorCode.NOT_ENOUGH_REPLICAS));
        cluster.fault(TOPIC, 0, rejections);
        try (Producer producer = producerOnSlowClock("delivery.timeout.ms", "300", "request.timeout.ms", "200")) {
            var sent = producer.send(ProducerRecord.of(TOPIC, null, "late"));
            awaitPendingFaults(rejections.length - 2); // the retry shows that the first rejection has arrived
            clock.skip(300);
            FlotillaError error = failure(sent);
            assertThat(error.code()).isEqualTo(ErrorCode.REQUEST_TIMED_OUT);
            assertThat(error.message()).contains("delivery.timeout.ms 300").contains("NOT_ENOUGH_REPLICAS");
        }
    }

    @Test
    void timeoutOfTheLastAttemptKeepsTheCause() {
        var timeout = new Fault.Reject(ErrorCode.REQUEST_TIMED_OUT);
        cluster.fault(TOPIC, 0, new Fault.Reject(ErrorCode.NOT_ENOUGH_REPLICAS), timeout, new Fault.Swallow());
        try (Producer producer = producerOnSlowClock("delivery.timeout.ms", "60000", "request.timeout.ms", "50000")) {
            var sent = producer.send(ProducerRecord.of(TOPIC, null, "late"));
            awaitPendingFaults(0);
            clock.skip(60_000);
            assertThat(failure(sent).message()).contains("NOT_ENOUGH_REPLICAS");
            assertThat(failure(sent).outcome()).isEqualTo(Outcome.UNKNOWN);
        }
    }

    @Test
    void recordWithoutResponseHasUnknownOutcome() {
        cluster.fault(TOPIC, 0, new Fault.Swallow());
        try (Producer producer = producerOnSlowClock("delivery.timeout.ms", "300", "request.timeout.ms", "200")) {
            var sent = producer.send(ProducerRecord.of(TOPIC, null, "x"));
            awaitPendingFaults(0);
            clock.skip(300);
            assertThat(failure(sent).outcome()).isEqualTo(Outcome.UNKNOWN);
        }
    }

    @Test
    void unknownTopicFailsWithItsName() throws Exception {
        try (Producer producer = producerOnSlowClock("max.block.ms", "200")) {
            var sent = producer.send(ProducerRecord.of("nowhere", null, "x"));
            awaitMetadata(producer);
            clock.skip(200);
            FlotillaError error = failure(sent);
            assertThat(error.code()).isEqualTo(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION);
            assertThat(error.outcome()).isEqualTo(Outcome.NOT_APPLIED);
            assertThat(error.message()).contains("nowhere");
        }
    }

    @Test
    void waitingRecordIsSentOnceItsTopicIsCreated() throws Exception {
        try (Producer producer = producerOnSlowClock()) {
            get(producer.send(ProducerRecord.of(TOPIC, null, "so the watch is open")));
            var waiting = producer.send(ProducerRecord.of("new", null, "x"));
            cluster.topic("new", 1);
            assertThat(get(waiting).offset()).isZero();
        }
    }

    @Test
    void unknownPartitionFailsWithValidRange() throws Exception {
        try (Producer producer = producerOnSlowClock("max.block.ms", "200")) {
            var sent = producer.send(new ProducerRecord(TOPIC, 7, null, null, new byte[1], List.of()));
            awaitMetadata(producer);
            clock.skip(200);
            FlotillaError error = failure(sent);
            assertThat(error.code()).isEqualTo(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION);
            assertThat(error.message()).contains("partition 7").contains("0 to 0");
        }
    }

    @Test
    void recordForUnknownPartitionDoesNotBlockOthers() throws Exception {
        try (Producer producer = producerOnSlowClock()) {
            get(producer.send(ProducerRecord.of(TOPIC, null, "so the topic is known")));
            var misplaced = producer.send(new ProducerRecord(TOPIC, 7, null, null, new byte[1], List.of()));
            assertThat(get(producer.send(ProducerRecord.of(TOPIC, null, "x"))).offset())
                    .isOne();
            assertThat(misplaced).isNotDone();
            clock.skip(2_000);
            assertThat(failure(misplaced).code()).isEqualTo(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION);
        }
    }

    @Test
    void recordsForADeletedTopicFail() throws Exception {
        Fault[] rejections = new Fault[1_000];
        java.util.Arrays.fill(rejections, new Fault.Reject(ErrorCode.NOT_ENOUGH_REPLICAS));
        try (Producer producer = producer("linger.ms", "0")) {
            get(producer.send(ProducerRecord.of(TOPIC, null, "x")));
            cluster.fault(TOPIC, 0, rejections);
            var waiting = producer.send(ProducerRecord.of(TOPIC, null, "y"));
            // A record that is not routed yet would wait for a topic of that name instead.
            awaitPendingFaults(rejections.length - 1);
            cluster.deleteTopic(TOPIC);
            assertThat(failure(waiting).code()).isEqualTo(ErrorCode.UNKNOWN_TOPIC_ID);
        }
    }

    @Test
    void sendRejectsOversizedRecordWithSizeAndLimit() {
        try (Producer producer = producer("max.request.size", "1000")) {
            assertThatThrownBy(() -> producer.send(new ProducerRecord(TOPIC, null, new byte[2_000])))
                    .isInstanceOf(FlotillaException.class)
                    .hasMessageContaining("MESSAGE_TOO_LARGE")
                    .hasMessageContaining("max.request.size 1000")
                    .hasMessageContaining("a record of 20");
        }
    }

    @Test
    void sendRejectsIllegalTopicName() {
        try (Producer producer = producer()) {
            assertThatThrownBy(() -> producer.send(ProducerRecord.of("no/slash", null, "x")))
                    .hasMessageContaining("INVALID_TOPIC_EXCEPTION");
        }
    }

    @Test
    void sendBlocksOnFullBufferThenTimesOut() {
        cluster.fault(TOPIC, 0, new Fault.Swallow());
        try (Producer producer = producerOnSlowClock("buffer.memory", "3000", "max.block.ms", "50")) {
            producer.send(new ProducerRecord(TOPIC, null, new byte[2_000]));
            assertThatThrownBy(() -> producer.send(new ProducerRecord(TOPIC, null, new byte[2_000])))
                    .hasMessageContaining("buffer.memory 3000")
                    .hasMessageContaining("max.block.ms 50");
            producer.close(Duration.ZERO);
        }
    }

    @Test
    void keyedRecordGoesToSamePartitionAsInKafka() throws Exception {
        cluster.topic("keyed", 6);
        byte[] key = "some key".getBytes(StandardCharsets.UTF_8);
        int expected = org.apache.kafka.clients.producer.internals.BuiltInPartitioner.partitionForKey(key, 6);
        try (Producer producer = producer()) {
            assertThat(get(producer.send(new ProducerRecord("keyed", key, null)))
                            .partition())
                    .isEqualTo(expected);
        }
    }

    @Test
    void recordsWithoutKeySpreadOverThePartitions() throws Exception {
        cluster.topic("spread", 6);
        try (Producer producer = producer("batch.size", "500")) {
            List<CompletableFuture<RecordMetadata>> futures = new ArrayList<>();
            for (int i = 0; i < 1_000; i++) {
                futures.add(producer.send(new ProducerRecord("spread", null, new byte[50])));
            }
            for (var future : futures) {
                get(future);
            }
        }
        assertThat(IntStream.range(0, 6).mapToLong(partition -> cluster.logEnd("spread", partition)))
                .allMatch(count -> count > 0);
    }

    @Test
    void acksZeroCompletesWithoutOffset() throws Exception {
        try (Producer producer = producer("acks", "0")) {
            RecordMetadata result = get(producer.send(ProducerRecord.of(TOPIC, null, "x")));
            assertThat(result.offset()).isEqualTo(-1);
            assertThat(result.durability()).isNull();
        }
    }

    @Test
    void acksOneCarriesNoProducerId() throws Exception {
        try (Producer producer = producer("acks", "1")) {
            get(producer.send(ProducerRecord.of(TOPIC, null, "x")));
        }
        assertThat(cluster.log(TOPIC, 0).get(0).getProducerId()).isEqualTo(-1);
        assertThat(cluster.initProducerCalls()).isZero();
    }

    @Test
    void logAppendTimeReturnsLeaderTimestamp() throws Exception {
        cluster.topic("stamped", 1, Map.of("message.timestamp.type", "LogAppendTime"));
        try (Producer producer = producer()) {
            assertThat(get(producer.send(ProducerRecord.of("stamped", null, "x")))
                            .timestampMs())
                    .isEqualTo(77);
        }
    }

    @Test
    void callbackRunsBeforeTheFutureCompletesAndItsExceptionIsIgnored() throws Exception {
        CompletableFuture<RecordMetadata> received = new CompletableFuture<>();
        try (Producer producer = producer()) {
            RecordMetadata result = get(producer.send(ProducerRecord.of(TOPIC, null, "x"), (metadata, failure) -> {
                received.complete(metadata);
                throw new IllegalStateException("thrown by the application, on purpose");
            }));
            assertThat(received).isCompletedWithValue(result);
            get(producer.send(ProducerRecord.of(TOPIC, null, "still works")));
        }
    }

    @Test
    void closeCompletesAllPendingRecords() {
        List<CompletableFuture<RecordMetadata>> futures;
        Producer producer = producer("linger.ms", "60000", "request.timeout.ms", "1000");
        futures = sendEach(producer, numbered(100));
        producer.close();
        assertThat(futures).allMatch(future -> future.isDone() && !future.isCompletedExceptionally());
        assertThatThrownBy(() -> producer.send(ProducerRecord.of(TOPIC, null, "x")))
                .hasMessageContaining("the producer is closed");
    }

    @Test
    void closeTimeoutFailsInFlightRecordsAsUnknown() {
        cluster.fault(TOPIC, 0, new Fault.Swallow());
        Producer producer = producer("linger.ms", "0");
        var future = producer.send(ProducerRecord.of(TOPIC, null, "x"));
        while (cluster.pendingFaults(TOPIC, 0) > 0) {
            Thread.onSpinWait();
        }
        producer.close(Duration.ofMillis(1));
        assertThat(failure(future).outcome()).isEqualTo(Outcome.UNKNOWN);
    }

    @Test
    void aSendSucceedsOnceTheMissingTopicIsCreated() throws Exception {
        try (Producer producer = producer()) {
            assertThat(failure(producer.send(ProducerRecord.of("late", null, "a")))
                            .code())
                    .isEqualTo(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION);

            cluster.topic("late", 1);
            awaitMetadata(producer);

            assertThat(get(producer.send(ProducerRecord.of("late", null, "b"))).offset())
                    .isZero();
        }
    }

    @Test
    void aRecreatedTopicIsWrittenFromItsStart() throws Exception {
        try (Producer producer = producer()) {
            get(producer.send(ProducerRecord.of(TOPIC, null, "old")));
            cluster.deleteTopic(TOPIC);
            cluster.topic(TOPIC, 1);
            awaitMetadata(producer);

            assertThat(get(producer.send(ProducerRecord.of(TOPIC, null, "new"))).offset())
                    .isZero();
        }
    }

    /** Returns once the producer has seen every metadata change so far. */
    private void awaitMetadata(Producer producer) throws Exception {
        cluster.topic("marker", 1);
        get(producer.send(ProducerRecord.of("marker", null, "")));
    }

    @Test
    void anInterruptedFlushThrowsAndTheRecordIsStillSent() throws Exception {
        cluster.moveLeader(TOPIC, 0, -1);
        try (Producer producer = producer()) {
            var sent = producer.send(ProducerRecord.of(TOPIC, null, "a"));
            Thread.currentThread().interrupt();

            assertThatThrownBy(producer::flush)
                    .isInstanceOf(FlotillaException.class)
                    .hasCauseInstanceOf(InterruptedException.class);
            assertThat(Thread.interrupted()).isTrue();
            cluster.moveLeader(TOPIC, 0, 1);
            assertThat(get(sent).offset()).isZero();
        }
    }

    @Test
    void anInterruptedCloseFailsTheRecordsAndThrows() {
        cluster.moveLeader(TOPIC, 0, -1);
        Producer producer = producer();
        var sent = producer.send(ProducerRecord.of(TOPIC, null, "a"));
        Thread.currentThread().interrupt();

        assertThatThrownBy(producer::close).hasCauseInstanceOf(InterruptedException.class);
        assertThat(Thread.interrupted()).isTrue();
        assertThat(sent).isCompletedExceptionally();
    }

    @Test
    void flushReturnsAfterTheLastCallback() {
        try (Producer producer = producer("linger.ms", "60000")) {
            CompletableFuture<Boolean> flushed = new CompletableFuture<>();
            var sent = producer.send(
                    ProducerRecord.of(TOPIC, null, "a"),
                    (metadata, failure) -> flushed.completeOnTimeout(false, 200, TimeUnit.MILLISECONDS)
                            .join());
            producer.flush();
            flushed.complete(true);

            assertThat(flushed).as("flush returned during the callback").isCompletedWithValue(false);
            assertThat(sent).isCompleted();
        }
    }

    @Test
    @Tag("system")
    void closeWaitsForRecordsThroughAnOutageLongerThanTheRequestTimeout() {
        cluster.moveLeader(TOPIC, 0, -1);
        Producer producer = producer();
        var sent = producer.send(ProducerRecord.of(TOPIC, null, "a"));
        CompletableFuture.delayedExecutor(31, TimeUnit.SECONDS).execute(() -> cluster.moveLeader(TOPIC, 0, 1));

        producer.close();

        assertThat(sent).isCompleted();
    }
}
