package io.flotilla.system.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Maps;
import io.flotilla.system.support.ApacheKafka;
import io.flotilla.system.support.ClientProcess;
import io.flotilla.system.support.NodeProcess;
import io.flotilla.system.support.TestCluster;
import io.flotilla.testkit.internal.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.serialization.LongDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Kafka Streams' word count with exactly_once_v2, through kill -9 of brokers and of the application. */
@Tag("process")
class StreamsExactlyOnceTest {
    private static final String INPUT = "streams-plaintext-input";
    private static final String OUTPUT = "streams-wordcount-output";
    private static final List<String> WORDS = List.of("all", "streams", "lead", "to", "flotilla");

    /** With one partition each, the leaders of these two topics are the application's coordinators. */
    @RegisterExtension
    static final TestCluster CLUSTER = TestCluster.ofNodes(
            3, Map.of("offsets.topic.num.partitions", "1", "transaction.state.log.num.partitions", "1"));

    @TempDir
    Path folder;

    @AutoClose
    private KafkaProducer<String, String> producer;

    @AutoClose
    private TopicReader committed;

    @AutoClose
    private TopicReader uncommitted;

    @AutoClose
    private ClientProcess streams;

    private final List<Future<?>> sentLines = new ArrayList<>();

    @BeforeEach
    void connect() {
        CLUSTER.createTopic(INPUT, 2, 3);
        CLUSTER.createTopic(OUTPUT, 1, 3);
        producer = new KafkaProducer<>(
                Map.<String, Object>copyOf(CLUSTER.config(Map.of())), new StringSerializer(), new StringSerializer());
        committed = new TopicReader(CLUSTER, OUTPUT, IsolationLevel.READ_COMMITTED, new LongDeserializer());
        uncommitted = new TopicReader(CLUSTER, OUTPUT, IsolationLevel.READ_UNCOMMITTED, new LongDeserializer());
    }

    @Test
    void everyWordIsCountedOnceWhileBothCoordinatorsAndTheApplicationAreKilled() throws IOException {
        startStreams();
        awaitCommit();
        killLeaderInATransaction("__transaction_state");
        killLeaderInATransaction("__consumer_offsets");
        killStreamsInATransaction();

        assertThat(sentLines).allSatisfy(line -> assertThat(line).succeedsWithin(TopicReader.TIMEOUT));
        int updates = sentLines.size() * WORDS.size();
        Await.untilNoneMissing(TopicReader.TIMEOUT, () -> {
            int read = committed.records().size();
            return read >= updates ? "" : "only " + read + " of " + updates + " counts are committed; " + streams;
        });

        // The demo has no cache, so it emits every count of a word.
        List<Long> counts = LongStream.rangeClosed(1, sentLines.size()).boxed().toList();
        assertThat(countsByWord(committed)).isEqualTo(Maps.toMap(WORDS, word -> counts));
        assertThat(countsByWord(uncommitted).values())
                .as("read_uncommitted also sees the aborted counts")
                .anyMatch(all -> Set.copyOf(all).size() < all.size());
    }

    private void killLeaderInATransaction(String topic) {
        NodeProcess leader = CLUSTER.node(CLUSTER.leader(topic, 0));
        awaitOpenTransaction();
        leader.kill();
        awaitCommit();
        leader.start();
        CLUSTER.awaitFullIsr();
        CLUSTER.awaitVotersInSync();
    }

    /** Repeats the kill if the transaction committed just before it. */
    private void killStreamsInATransaction() throws IOException {
        long firstOffset;
        do {
            firstOffset = awaitOpenTransaction();
            streams.close();
            streams.awaitExit();
            startStreams();
            awaitCommit();
        } while (isCommitted(firstOffset));
    }

    private boolean isCommitted(long offset) {
        return committed.records().stream().anyMatch(record -> record.offset() == offset);
    }

    private void startStreams() throws IOException {
        Path file = Files.writeString(folder.resolve("streams.properties"), """
                bootstrap.servers=%s
                state.dir=%s
                processing.guarantee=exactly_once_v2
                replication.factor=3
                commit.interval.ms=1000
                transaction.timeout.ms=60000
                session.timeout.ms=6000
                """.formatted(
                        CLUSTER.layout().bootstrapServers(), folder));
        streams = ApacheKafka.start(
                folder,
                "-Djava.io.tmpdir=" + folder + " org.apache.kafka.streams.examples.wordcount.WordCountDemo " + file);
    }

    /** Waits until a transaction writes its first count, and returns the offset of that count. */
    private long awaitOpenTransaction() {
        long before = committed.endOffset();
        AtomicLong stable = new AtomicLong();
        sendLinesUntil("a new transaction is open", () -> {
            long end = uncommitted.endOffset();
            stable.set(committed.endOffset());
            return before < stable.get() && stable.get() < end;
        });
        return stable.get();
    }

    /** Waits until a count that has not been written yet is committed. */
    private void awaitCommit() {
        long end = uncommitted.endOffset();
        sendLinesUntil(
                "a count after offset " + end + " is committed",
                () -> committed.records().stream().anyMatch(record -> record.offset() >= end));
    }

    private void sendLinesUntil(String condition, BooleanSupplier holds) {
        Await.untilNoneMissing(TopicReader.TIMEOUT, () -> {
            streams.assertRunning();
            sentLines.add(
                    producer.send(new ProducerRecord<>(INPUT, sentLines.size() % 2, null, String.join(" ", WORDS))));
            return holds.getAsBoolean() ? "" : condition + "; " + streams;
        });
    }

    private static Map<String, List<Object>> countsByWord(TopicReader reader) {
        return reader.records().stream()
                .collect(Collectors.groupingBy(
                        ConsumerRecord::key, Collectors.mapping(ConsumerRecord::value, Collectors.toList())));
    }
}
