package io.flotilla.model.delta;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.model.delta.MetadataRecord.PartitionSet;
import io.flotilla.model.delta.MetadataRecord.ProducerIdsReserved;
import io.flotilla.model.delta.MetadataRecord.TopicConfigSet;
import io.flotilla.model.delta.MetadataRecord.TopicCreated;
import io.flotilla.model.delta.MetadataRecord.TopicRemoved;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.PartitionPlan;
import io.flotilla.model.image.PartitionState;
import io.flotilla.model.image.Replica;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class ReplayTest {
    private static final int SEEDS = 200;
    private static final int TOPICS = 3;

    @Test
    void bulkReplayEqualsReplayOfSingleRecords() {
        for (int seed = 0; seed < SEEDS; seed++) {
            List<MetadataRecord> records = records(new Random(seed));
            MetadataImage oneByOne = MetadataImage.EMPTY;
            for (MetadataRecord record : records) {
                oneByOne = Replay.one(oneByOne, record);
            }

            assertThat(Replay.all(MetadataImage.EMPTY, records))
                    .as("seed %d", seed)
                    .isEqualTo(oneByOne);
        }
    }

    @Test
    void recordForADeletedTopicIsRejected() {
        List<MetadataRecord> records = List.of(
                new TopicCreated("topic-1", id(1)),
                new PartitionSet(id(1), 0, state(1)),
                new TopicRemoved(id(1)),
                new PartitionSet(id(1), 0, state(2)));

        assertThatThrownBy(() -> Replay.all(MetadataImage.EMPTY, records))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("there is no topic with id");
    }

    /** Runs of records for one topic, interleaved with other topics, deletions and re-creations. */
    private static List<MetadataRecord> records(Random random) {
        List<MetadataRecord> records = new ArrayList<>();
        int[] partitions = {-1, -1, -1}; // no topic yet
        for (int step = 0; step < 60; step++) {
            int topic = random.nextInt(TOPICS);
            if (partitions[topic] < 0) {
                records.add(new TopicCreated("topic-" + topic, id(topic)));
                partitions[topic] = 0;
            }
            int run = random.nextInt(5);
            for (int i = 0; i < run; i++) {
                int number = random.nextInt(partitions[topic] + 1);
                partitions[topic] = Math.max(partitions[topic], number + 1);
                records.add(new PartitionSet(id(topic), number, state(step)));
            }
            switch (random.nextInt(6)) {
                case 0 -> records.add(new ProducerIdsReserved(step));
                case 1 -> {
                    records.add(new TopicRemoved(id(topic)));
                    partitions[topic] = -1;
                }
                default -> records.add(new TopicConfigSet(id(topic), "retention.ms", Optional.of("" + step)));
            }
        }
        return records;
    }

    private static PartitionState state(int partitionEpoch) {
        return new PartitionState(
                List.of(new Replica(1, 1)), List.of(1), List.of(), 1, 0, partitionEpoch, -1, PartitionPlan.NONE);
    }

    private static TopicId id(int topic) {
        return new TopicId(new UUID(1, topic));
    }
}
