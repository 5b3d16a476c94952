package io.flotilla.broker.coordinator.share.core;

import static io.flotilla.broker.coordinator.share.core.ShareFixture.offsets;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The records 0 to 4 of a key are delayed and parked, and ten later ones of that key are resident. */
class ParkedKeyOrderTest {
    private static final long KEY = 7;

    private final ShareFixture queue = new ShareFixture();

    ParkedKeyOrderTest() {
        queue.scan(LongStream.range(0, 5)
                .mapToObj(offset -> queue.record(offset, 60_000, KEY))
                .toList());
        queue.scan(LongStream.range(1_024, 1_034)
                .mapToObj(offset -> queue.record(offset, 0, KEY))
                .toList());
        queue.partition.limitMemory(0, 1 << 20, queue.now());
        queue.commit();
        assertThat(queue.acquire(9).records()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"purge", "compaction"})
    void removalOfTheParkedRecordsUnblocksTheKey(String removal) {
        if (removal.equals("purge")) {
            queue.progress().purge(5, 1);
        } else {
            queue.partition.onRescanned(queue.partition.rescanOf(0), List.of(), queue.now());
        }

        assertThat(offsets(queue.acquire(9))).containsExactly(1_024L);
        assertThat(queue.stored().unfinished()).isEqualTo(10);
        assertThat(queue.partition.parkedBytes()).isZero();
    }

    /** The summary holds a large record whole, so the rescan reads only the small one. */
    @Test
    void rescanAdmitsASmallRecordBeforeALaterLargeOne() {
        var small = queue.record(2_048, 0, 0);
        var large = new ScannedRecord(2_049, 2_049, queue.nowMs, 0, 0, 8 << 20);
        queue.partition.onScannedAhead(List.of(small, large), 2_050, 1, queue.now());

        queue.partition.onRescanned(queue.partition.rescanOf(2_048), List.of(small), queue.now());

        assertThat(offsets(queue.acquire(1))).containsExactly(2_048L);
    }

    @Test
    void keyThatARescanFindsForAParkedRecordBlocksLaterRecords() {
        queue.scan(8);
        var rescanned = LongStream.range(0, 5).mapToObj(offset -> queue.record(offset, 60_000, offset == 4 ? 8 : KEY));

        queue.partition.admit(0, queue.partition.rescanOf(0), rescanned.toList(), queue.now());

        assertThat(queue.acquire(9).records()).isEmpty();
    }
}
