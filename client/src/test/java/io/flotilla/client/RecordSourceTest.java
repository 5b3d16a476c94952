package io.flotilla.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.internal.fetch.FetchEvent;
import io.flotilla.client.internal.group.GroupPartition;
import io.flotilla.client.internal.routing.PartitionName;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.record.Codec;
import io.flotilla.model.record.payload.RecordBatchBuilder;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** How RecordSource handles events that the test puts into the buffer. The loop does not run. */
class RecordSourceTest {
    private static final PartitionName READ = new PartitionName("songs", 0);
    private static final PartitionName ASKED = new PartitionName("songs", 1);

    private final ConsumerConfig config =
            ConsumerConfig.of(Map.of("bootstrap.servers", "127.0.0.1:1", "check.crcs", "false"));
    private final ConsumerCore core = new ConsumerCore(config);
    private final Positions positions = new Positions(core, config.checkCrcs());
    private final RecordSource source = new RecordSource(core, config, positions);

    private long generation(PartitionName partition) {
        return positions
                .get(new TopicPartition(partition.topic(), partition.partition()))
                .generation();
    }

    private FetchEvent positioned(PartitionName partition, long offset) {
        return new FetchEvent.Positioned(partition, generation(partition), offset, -1);
    }

    private FetchEvent threeRecords(PartitionName partition) {
        RecordBatchBuilder batch = new RecordBatchBuilder(Codec.NONE, 100);
        for (int i = 0; i < 3; i++) {
            batch.add(i, null, new byte[] {1});
        }
        return new FetchEvent.Region(
                partition, generation(partition), new TopicId(new UUID(1, 1)), batch.build(), 3, false);
    }

    @Test
    void positionLookupSkipsNoRecordsOfOtherPartitions() {
        positions.begin(
                List.of(new GroupPartition(READ, Optional.empty()), new GroupPartition(ASKED, Optional.empty())));
        core.buffer()
                .putBack(List.of(
                        positioned(READ, 0),
                        threeRecords(READ),
                        positioned(READ, 100), // the reset policy skipped records that are no longer in the log
                        positioned(ASKED, 7)));
        Waits waits = new Waits(core);
        assertThat(source.position(new TopicPartition("songs", 1), waits, waits.deadline(Duration.ofSeconds(30))))
                .isEqualTo(7);

        PolledRecords records = new PolledRecords();
        source.collect(records);
        assertThat(records.toList()).extracting(ConsumerRecord::offset).containsExactly(0L, 1L, 2L);
        assertThat(positions.get(new TopicPartition("songs", 0)).position()).isEqualTo(100);
    }

    @Test
    void positionResetDoesNotOvertakeRecordsHeldDuringPause() {
        TopicPartition songs = new TopicPartition("songs", 0);
        positions.begin(List.of(new GroupPartition(READ, Optional.empty())));
        source.pause(List.of(songs));
        core.buffer().putBack(List.of(positioned(READ, 0), threeRecords(READ), positioned(READ, 100)));
        PolledRecords records = new PolledRecords();
        source.collect(records);
        assertThat(records.toList()).isEmpty();
        assertThat(positions.get(songs).position()).as("the offset to commit").isZero();

        source.resume(List.of(songs));
        source.collect(records);
        assertThat(records.toList()).extracting(ConsumerRecord::offset).containsExactly(0L, 1L, 2L);
        assertThat(positions.get(songs).position()).isEqualTo(100);
    }
}
