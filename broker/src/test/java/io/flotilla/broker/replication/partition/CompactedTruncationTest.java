package io.flotilla.broker.replication.partition;

import static io.flotilla.broker.replication.partition.PartitionFixture.EPOCH;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.image.LogSettings;
import io.flotilla.model.record.BatchPatch;
import io.flotilla.model.record.BatchView;
import java.nio.ByteBuffer;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A follower refetches its whole log if it loses records for which the cleaner may have removed earlier ones. */
class CompactedTruncationTest {
    private final PartitionFixture follower = PartitionFixture.synced().follows(2, 3);

    @ParameterizedTest
    @CsvSource({"2, 2", "3, 0"})
    void cleanerCheckpointCountsEvenIfTheHighWatermarkLags(long cleanedTo, long fetchOffset) {
        receive(4, 0);
        var compaction = follower.log().compaction();
        compaction.checkpointCleaned(compaction.snapshot(), cleanedTo);

        assertThat(follower.follows(3, EPOCH).diverges(3, 3, 2).lastFetch().logEnd())
                .isEqualTo(fetchOffset);
    }

    /** 200 batches fill several segments, and 4 do not fill one. */
    @ParameterizedTest
    @CsvSource({"compact, 200, 200, 0", "compact, 200, 2, 2", "compact, 4, 4, 2", "delete, 200, 200, 2"})
    void cleaningMayBeUnderWayInCommittedRolledSegments(String policy, int batches, long committed, long fetchOffset) {
        receive(batches, committed);
        follower.follows(3, EPOCH).log().configure(LogSettings.of(Map.of("cleanup.policy", policy)));

        assertThat(follower.diverges(3, 3, 2).lastFetch().logEnd()).isEqualTo(fetchOffset);
    }

    private void receive(int batches, long highWatermark) {
        for (int offset = 0; offset < batches; offset++) {
            ByteBuffer batch = TestBatches.idempotent(7, offset, 1);
            BatchPatch.assign(BatchView.at(batch, 0), offset, 3, 1_000);
            follower.receives(2, highWatermark, batch);
        }
    }
}
