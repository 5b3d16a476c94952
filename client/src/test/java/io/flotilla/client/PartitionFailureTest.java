package io.flotilla.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.client.fake.Damage;
import io.flotilla.client.fake.FakeCluster;
import io.flotilla.model.error.FlotillaException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** What poll returns, throws and commits when an assigned partition cannot be read from its position. */
@Timeout(60)
class PartitionFailureTest {
    private static final String TOPIC = "songs";
    private static final String GROUP = "billing";
    private static final TopicPartition FIRST = new TopicPartition(TOPIC, 0);
    private static final TopicPartition SECOND = new TopicPartition(TOPIC, 1);
    private static final Duration WAIT = Duration.ofSeconds(20);

    private final FakeCluster cluster = new FakeCluster(1).topic(TOPIC, 2);

    @AfterEach
    void stop() {
        cluster.close();
    }

    private Consumer consumer(String reset, TopicPartition... partitions) {
        Consumer consumer = new Consumer(
                Map.of("bootstrap.servers", cluster.bootstrap(), "group.id", GROUP, "auto.offset.reset", reset));
        consumer.assign(List.of(partitions));
        return consumer;
    }

    private void produceBatches(TopicPartition partition, int... recordCounts) {
        try (Producer producer = new Producer(Map.of("bootstrap.servers", cluster.bootstrap(), "linger.ms", 60_000))) {
            for (int count : recordCounts) {
                for (int i = 0; i < count; i++) {
                    var unused = producer.send(
                            new ProducerRecord(TOPIC, partition.partition(), null, null, new byte[1], List.of()));
                }
                producer.flush();
            }
        }
    }

    private static List<Long> poll(Consumer consumer) {
        return consumer.poll(WAIT).stream().map(ConsumerRecord::offset).toList();
    }

    @ParameterizedTest
    @EnumSource(Damage.class)
    void aCorruptBatchFailsEveryPollAndIsNotCommitted(Damage damage) {
        produceBatches(FIRST, 1, 3, 1);
        cluster.damage(TOPIC, 0, 1, damage);
        long next = damage == Damage.FORM ? 2 : 4;
        try (Consumer consumer = consumer("earliest", FIRST)) {
            assertThat(poll(consumer)).containsExactly(0L);
            assertThatThrownBy(() -> poll(consumer)).isInstanceOf(FlotillaException.class);
            assertThatThrownBy(() -> consumer.poll(Duration.ZERO))
                    .hasMessageContainingAll("CORRUPT_MESSAGE", "songs-0", "seek to offset " + next)
                    .isInstanceOfSatisfying(CorruptRecordException.class, e -> {
                        assertThat(e.partition()).isEqualTo(FIRST);
                        assertThat(e.offset()).isEqualTo(1);
                        assertThat(e.nextOffset()).isEqualTo(next);
                    });
        }
        assertThat(cluster.committed(GROUP, TOPIC, 0)).isEqualTo(1);
    }

    @ParameterizedTest
    @EnumSource(Damage.class)
    void seekingToTheExceptionsNextOffsetSkipsOnlyCorruptBatches(Damage damage) {
        produceBatches(FIRST, 1, 3, 2, 2);
        cluster.damage(TOPIC, 0, 1, damage);
        cluster.damage(TOPIC, 0, 4, damage);
        List<Long> offsets = new ArrayList<>();
        try (Consumer consumer = consumer("earliest", FIRST)) {
            while (!offsets.contains(7L)) {
                try {
                    offsets.addAll(poll(consumer));
                } catch (CorruptRecordException e) {
                    consumer.seek(e.partition(), e.nextOffset());
                }
            }
        }
        assertThat(offsets).containsExactly(0L, 6L, 7L);
    }

    @Test
    void otherPartitionsAreReadButDoNotHideTheFailure() {
        produceBatches(FIRST, 1);
        cluster.damage(TOPIC, 0, 0, Damage.CONTENT);
        try (Consumer consumer = consumer("earliest", FIRST, SECOND)) {
            assertThatThrownBy(() -> poll(consumer)).hasMessageContaining("CORRUPT_MESSAGE");
            produceBatches(SECOND, 501);
            List<Long> offsets = new ArrayList<>();
            while (offsets.isEmpty()) {
                try {
                    offsets.addAll(poll(consumer));
                } catch (CorruptRecordException e) {
                    assertThat(e.partition()).isEqualTo(FIRST);
                }
            }
            assertThat(offsets).hasSize(500);
            assertThatThrownBy(() -> poll(consumer)).isInstanceOf(CorruptRecordException.class);
            assertThat(poll(consumer)).containsExactly(500L);

            consumer.pause(List.of(FIRST));
            assertThat(consumer.poll(Duration.ZERO)).isEmpty();
            consumer.resume(List.of(FIRST));
            assertThatThrownBy(() -> poll(consumer)).isInstanceOf(CorruptRecordException.class);
        }
    }

    @Test
    void aSeekClearsAFailureThatWasNotThrownYet() {
        produceBatches(FIRST, 1, 1, 1);
        cluster.damage(TOPIC, 0, 1, Damage.CONTENT);
        try (Consumer consumer = consumer("earliest", FIRST)) {
            assertThat(poll(consumer)).containsExactly(0L);
            consumer.seek(FIRST, 2);
            assertThat(poll(consumer)).containsExactly(2L);
        }
    }

    @Test
    void aMissingPositionFailsEveryPoll() {
        try (Consumer consumer = consumer("none", FIRST)) {
            assertThatThrownBy(() -> poll(consumer)).hasMessageContaining("OFFSET_OUT_OF_RANGE");
            assertThatThrownBy(() -> consumer.poll(Duration.ZERO)).hasMessageContaining("OFFSET_OUT_OF_RANGE");
            assertThatThrownBy(() -> consumer.position(FIRST)).hasMessageContaining("OFFSET_OUT_OF_RANGE");
        }
    }

    @Test
    void aMissingTopicIsReadOnceItIsCreated() {
        cluster.deleteTopic(TOPIC);
        try (Consumer consumer = consumer("latest", FIRST)) {
            consumer.seekToBeginning(List.of(FIRST));
            assertThatThrownBy(() -> poll(consumer)).hasMessageContaining("UNKNOWN_TOPIC_OR_PARTITION");
            cluster.topic(TOPIC, 1);
            produceBatches(FIRST, 2);
            assertThat(poll(consumer)).containsExactly(0L, 1L);
        }
    }

    /** The ways in which a consumer reaches offset 3. */
    enum PositionSource {
        POLL,
        COMMITTED_OFFSET,
        RESET,
        SEEK
    }

    @ParameterizedTest
    @EnumSource(PositionSource.class)
    void aPositionIsNotCommittedToARecreatedTopic(PositionSource source) {
        produceBatches(FIRST, 3);
        if (source == PositionSource.COMMITTED_OFFSET) {
            try (Consumer earlier = consumer("earliest", FIRST)) {
                assertThat(poll(earlier)).hasSize(3);
            }
        }
        try (Consumer consumer = consumer(source == PositionSource.RESET ? "latest" : "earliest", FIRST)) {
            if (source == PositionSource.POLL) {
                assertThat(poll(consumer)).hasSize(3);
            }
            consumer.pause(List.of(FIRST));
            if (source == PositionSource.SEEK) {
                consumer.seek(FIRST, consumer.endOffsets(List.of(FIRST)).get(FIRST));
                consumer.commitSync();
            }
            assertThat(consumer.position(FIRST)).isEqualTo(3);
            recreateWithFiveRecords();
        }
        try (Consumer restarted = consumer("earliest", FIRST)) {
            assertThat(poll(restarted)).containsExactly(0L, 1L, 2L, 3L, 4L);
        }
    }

    @Test
    void seekAndCommitApplyToARecreatedTopicOnlyAfterPollReportsTheDeletion() {
        produceBatches(FIRST, 3);
        try (Consumer consumer = consumer("earliest", FIRST)) {
            assertThat(poll(consumer)).hasSize(3);
            recreateWithFiveRecords();

            consumer.seek(FIRST, 2);
            assertThatThrownBy(() -> consumer.commitSync(Map.of(FIRST, new OffsetAndMetadata(2))))
                    .hasMessageContaining("UNKNOWN_TOPIC_ID");
            assertThatThrownBy(() -> poll(consumer)).hasMessageContaining("UNKNOWN_TOPIC_ID");
            assertThatThrownBy(() -> poll(consumer)).hasMessageContaining("UNKNOWN_TOPIC_ID");

            consumer.seek(FIRST, 1);
            assertThat(poll(consumer)).containsExactly(1L, 2L, 3L, 4L);
        }
        assertThat(cluster.committed(GROUP, TOPIC, 0)).isEqualTo(5);
    }

    private void recreateWithFiveRecords() {
        cluster.deleteTopic(TOPIC);
        cluster.topic(TOPIC, 1);
        produceBatches(FIRST, 5);
    }
}
