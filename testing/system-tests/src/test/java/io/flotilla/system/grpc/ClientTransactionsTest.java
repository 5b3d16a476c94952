package io.flotilla.system.grpc;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.client.Admin;
import io.flotilla.client.CommitFailedException;
import io.flotilla.client.Consumer;
import io.flotilla.client.ConsumerGroupMetadata;
import io.flotilla.client.ConsumerRecord;
import io.flotilla.client.OffsetAndMetadata;
import io.flotilla.client.OffsetSpec;
import io.flotilla.client.Producer;
import io.flotilla.client.ProducerRecord;
import io.flotilla.client.TopicPartition;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.system.support.Scrape;
import io.flotilla.testkit.FlotillaCluster;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The Java client's transactions and isolation levels against a broker in this process. */
@Timeout(120)
class ClientTransactionsTest {
    @RegisterExtension
    static final FlotillaCluster CLUSTER =
            FlotillaCluster.inProcess().withConfig("transaction.state.log.num.partitions", "1");

    private static final Duration POLL = Duration.ofMillis(50);
    private static final String COMMITTED = "read_committed";

    @Test
    void readCommittedSkipsAnAbortedTransactionAndStopsAtAnOpenOne() {
        var partition = topic("mixed");
        try (var producer = producer("mixed");
                var admin = new Admin(config())) {
            open(producer, "mixed", "first");
            producer.commitTransaction();
            open(producer, "mixed", "aborted");
            producer.abortTransaction();
            open(producer, "mixed", "open");

            assertThat(read(partition, COMMITTED, 4)).containsExactly("first");
            assertThat(read(partition, "read_uncommitted", 5)).containsExactly("first", "aborted", "open");
            assertThat(admin.listOffsets(Map.of(partition, OffsetSpec.latest())))
                    .containsEntry(partition, 5L);
            producer.commitTransaction();
            assertThat(read(partition, COMMITTED, 6)).containsExactly("first", "open");
        }
    }

    @Test
    void backToBackCommitsFlushEveryPartitionWithoutLingering() {
        CLUSTER.createTopic("spread", 3);
        List<String> values = IntStream.range(0, 20).mapToObj(Integer::toString).toList();
        try (var producer = producer("spread", "linger.ms", "600000", "compression.type", "lz4")) {
            for (String value : values) {
                producer.beginTransaction();
                for (int partition = 0; partition < 3; partition++) {
                    var unused = producer.send(new ProducerRecord("spread", partition, null, value.getBytes(UTF_8)));
                }
                producer.commitTransaction();
            }
        }
        for (int partition = 0; partition < 3; partition++) {
            assertThat(read(new TopicPartition("spread", partition), COMMITTED, 40))
                    .isEqualTo(values);
        }
    }

    @Test
    void consumerAtOrPastTheLastStableOffsetWaitsInOneFetch() {
        var partition = topic("waiting");
        try (var producer = producer("waiting");
                var atStable = consumer("fetch.max.wait.ms", "20000");
                var pastStable = consumer("fetch.max.wait.ms", "20000")) {
            open(producer, "waiting", "first");
            producer.send(ProducerRecord.of("waiting", null, "second")).join();
            double before = fetches();
            atStable.assign(List.of(partition));
            pastStable.assign(List.of(partition));
            atStable.seek(partition, 0);
            pastStable.seek(partition, 1);

            assertThat(atStable.poll(Duration.ofSeconds(1))).isEmpty();
            assertThat(pastStable.poll(POLL)).isEmpty();
            assertThat(fetches() - before)
                    .as("each consumer's first fetch, which does not wait")
                    .isLessThanOrEqualTo(2);
            producer.commitTransaction();
            assertThat(pollUntil(atStable, partition, 3)).containsExactly("first", "second");
            assertThat(pollUntil(pastStable, partition, 3)).containsExactly("second");
        }
    }

    @Test
    void successorAbortsAndFencesItsPredecessor() {
        var partition = topic("fenced");
        try (var first = producer("fenced")) {
            open(first, "fenced", "zombie");
            try (var second = producer("fenced")) {
                open(second, "fenced", "successor");
                second.commitTransaction();
            }
            assertFails(first::commitTransaction, ErrorCode.PRODUCER_FENCED);
            assertFails(first::abortTransaction, ErrorCode.PRODUCER_FENCED);
            assertThat(read(partition, COMMITTED, 4)).containsExactly("successor");
        }
    }

    @Test
    void producerContinuesAfterAbortingATransactionThatTimedOut() {
        var partition = topic("slow");
        try (var producer = producer("slow", "transaction.timeout.ms", "2000")) {
            open(producer, "slow", "late");
            assertThat(read(partition, COMMITTED, 2)).isEmpty();
            var unused = producer.send(ProducerRecord.of("slow", null, "later"));

            assertFails(producer::commitTransaction, ErrorCode.TRANSACTION_ABORTABLE);
            producer.abortTransaction();
            open(producer, "slow", "next");
            producer.commitTransaction();
            assertThat(read(partition, COMMITTED, 4)).containsExactly("next");
        }
    }

    @Test
    void commitAfterTheTimeoutIsFenced() {
        var partition = topic("late");
        try (var producer = producer("late", "transaction.timeout.ms", "2000")) {
            open(producer, "late", "late");
            assertThat(read(partition, COMMITTED, 2)).isEmpty();

            assertFails(producer::commitTransaction, ErrorCode.PRODUCER_FENCED);
        }
    }

    @Test
    void recordThatSendRejectsPreventsTheCommit() {
        var partition = topic("rejected");
        try (var producer = producer("rejected")) {
            open(producer, "rejected", "partial");
            assertFails(
                    () -> producer.send(new ProducerRecord("rejected", null, new byte[2 << 20])),
                    ErrorCode.MESSAGE_TOO_LARGE);

            assertFails(producer::commitTransaction, ErrorCode.TRANSACTION_ABORTABLE);
            producer.abortTransaction();
            assertThat(read(partition, COMMITTED, 2)).isEmpty();
        }
    }

    @Test
    void closeAbortsTheOpenTransaction() {
        var partition = topic("closed");
        try (var producer = producer("closed", "transaction.timeout.ms", "600000")) {
            open(producer, "closed", "abandoned");
        }
        assertThat(read(partition, COMMITTED, 2)).isEmpty();
    }

    @Test
    void offsetsTakeEffectOnlyWhenTheirTransactionCommits() {
        var input = topic("input");
        var output = topic("output");
        try (var producer = producer("offsets");
                var consumer = consumer("group.id", "copy", "auto.offset.reset", "earliest")) {
            open(producer, "input", "order");
            producer.commitTransaction();
            consumer.subscribe(List.of("input"));
            while (consumer.poll(POLL).isEmpty()) {
                // joins the group
            }
            ConsumerGroupMetadata member = consumer.groupMetadata();
            assertThat(member.generationId()).isPositive();
            open(producer, "output", "invoice");
            producer.sendOffsetsToTransaction(Map.of(input, new OffsetAndMetadata(1)), member);
            producer.commitTransaction();
            assertThat(consumer.committed(Set.of(input))).containsEntry(input, new OffsetAndMetadata(1));

            producer.beginTransaction();
            producer.sendOffsetsToTransaction(Map.of(input, new OffsetAndMetadata(9)), member);
            assertFails(() -> consumer.committed(Set.of(input), Duration.ofMillis(300)), ErrorCode.REQUEST_TIMED_OUT);
            producer.abortTransaction();
            assertThat(consumer.committed(Set.of(input))).containsEntry(input, new OffsetAndMetadata(1));

            consumer.unsubscribe();
            open(producer, "output", "duplicate");
            assertThatThrownBy(() -> producer.sendOffsetsToTransaction(Map.of(input, new OffsetAndMetadata(9)), member))
                    .isInstanceOf(CommitFailedException.class);
            assertFails(producer::commitTransaction, ErrorCode.TRANSACTION_ABORTABLE);
            producer.abortTransaction();
            assertThat(read(output, COMMITTED, 4)).containsExactly("invoice");
        }
    }

    @Test
    void transactionSurvivesARestartOfItsLeaderAndCoordinator() {
        var partition = topic("restart");
        try (var producer = producer("restart");
                var consumer = consumer("group.id", "restart")) {
            open(producer, "restart", "before");
            producer.sendOffsetsToTransaction(Map.of(partition, new OffsetAndMetadata(7)), consumer.groupMetadata());
            CLUSTER.stop(1);
            var unused = producer.send(ProducerRecord.of("restart", null, "during"));
            Thread.currentThread().interrupt(); // ends the wait as max.block.ms would
            assertFails(producer::commitTransaction, ErrorCode.REQUEST_TIMED_OUT);
            assertThat(Thread.interrupted()).isTrue();
            assertThatIllegalStateException().isThrownBy(producer::abortTransaction);
            CLUSTER.restart(1);
            producer.commitTransaction();

            assertThat(read(partition, COMMITTED, 3)).containsExactly("before", "during");
            assertThat(consumer.committed(Set.of(partition))).containsEntry(partition, new OffsetAndMetadata(7));
        }
    }

    @Test
    void invalidUseFailsWithTheRemedy() {
        try (var plain = new Producer(config());
                var endless =
                        new Producer(config("transactional.id", "endless", "transaction.timeout.ms", "2000000000"));
                var hasty = new Producer(config("transactional.id", "hasty", "max.block.ms", "200"))) {
            assertThatIllegalStateException()
                    .isThrownBy(plain::initTransactions)
                    .withMessageContaining("needs transactional.id");
            assertFails(endless::initTransactions, ErrorCode.INVALID_TRANSACTION_TIMEOUT);
            CLUSTER.stop(1);
            assertThatThrownBy(hasty::initTransactions)
                    .hasMessageContaining("exceeded max.block.ms 200; call it again");
        }
    }

    private static void assertFails(ThrowingCallable call, ErrorCode code) {
        assertThatThrownBy(call)
                .isInstanceOfSatisfying(
                        FlotillaException.class,
                        e -> assertThat(e.error().code()).as(e.getMessage()).isEqualTo(code));
    }

    private static double fetches() {
        return Scrape.of(CLUSTER.httpAddress(1)).value("flotilla_fetch_request_seconds_count");
    }

    private static TopicPartition topic(String name) {
        CLUSTER.createTopic(name, 1);
        return new TopicPartition(name, 0);
    }

    private static Map<String, String> config(String... keysAndValues) {
        Map<String, String> config = new TreeMap<>(Map.of("bootstrap.servers", CLUSTER.bootstrapServers()));
        for (int i = 0; i < keysAndValues.length; i += 2) {
            config.put(keysAndValues[i], keysAndValues[i + 1]);
        }
        return config;
    }

    private static Producer producer(String id, String... keysAndValues) {
        Map<String, String> config = config(keysAndValues);
        config.put("transactional.id", id);
        var producer = new Producer(config);
        producer.initTransactions();
        return producer;
    }

    private static Consumer consumer(String... keysAndValues) {
        Map<String, String> config = config(keysAndValues);
        config.put("enable.auto.commit", "false");
        return new Consumer(config);
    }

    /** Begins a transaction, and leaves it open with one acknowledged record. */
    private static void open(Producer producer, String topic, String value) {
        producer.beginTransaction();
        producer.send(ProducerRecord.of(topic, null, value)).join();
    }

    /** Reads from the start to the offset, which must then be the end offset. */
    private static List<String> read(TopicPartition partition, String isolation, long endOffset) {
        try (var consumer = consumer("isolation.level", isolation)) {
            consumer.assign(List.of(partition));
            consumer.seek(partition, 0);
            List<String> values = pollUntil(consumer, partition, endOffset);
            assertThat(consumer.endOffsets(List.of(partition))).containsEntry(partition, endOffset);
            return values;
        }
    }

    private static List<String> pollUntil(Consumer consumer, TopicPartition partition, long position) {
        List<String> values = new ArrayList<>();
        while (consumer.position(partition) < position) {
            for (ConsumerRecord record : consumer.poll(POLL)) {
                values.add(new String(record.value(), UTF_8));
            }
        }
        return values;
    }
}
