package io.flotilla.broker.coordinator.share.core;

import static io.flotilla.broker.coordinator.share.core.ShareFixture.DEAD_LETTERS;
import static io.flotilla.broker.coordinator.share.core.ShareFixture.offsets;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.function.LongFunction;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** There is memory for 200 records. 20 are locked and 20 are dead-lettering, which leaves a capacity of 160. */
class ParkingPolicyTest {
    private static final int PINNED = 40;
    private static final long KEY = 7;
    private static final long MINUTE_MS = 60_000;

    private final ShareFixture queue = new ShareFixture("share.record.lock.duration.ms", "43200000");
    private final SharePartition partition = queue.partition;

    ParkingPolicyTest() {
        queue.scan(next(20, queue::unreadable));
        queue.scan(KEY);
        queue.scanUnordered(19);
        queue.acquire(20);
        limit(160, 0);
    }

    @Test
    void nothingIsParkedWhileTheFeatureLevelDoesNotAllowIt() {
        scan(160, MINUTE_MS, 0);
        limit(160, 0);

        assertThat(resident()).isEqualTo(160);
        assertThat(partition.scanLimit()).isZero();
        assertThat(partition.canScanAhead()).isFalse();
    }

    @ParameterizedTest
    @CsvSource({"60000, 0", "0, 7"})
    void scanFillsAQuarterWithRecordsThatAreNotDeliverable(long delayMs, long key) {
        limit(160, 1 << 20);
        queue.scanUnordered(5);

        scan(100, delayMs, key);
        queue.scan(0, 8);

        assertThat(resident()).isEqualTo(5 + 40 + 2);
    }

    @Test
    void scanStopsAtAQuarterOfDeliverableRecords() {
        queue.scanUnordered(39);
        assertThat(partition.scanLimit()).isBetween(1, 160 - 39);

        queue.scanUnordered(1);
        assertThat(partition.scanLimit()).isZero();
    }

    @Test
    void sweepParksAllButAQuarterOfDelayedRecords() {
        limit(160, 1 << 20);
        queue.scanUnordered(5);
        scan(10, MINUTE_MS, 0);
        assertThat(partition.canScanAhead()).isTrue();

        partition.onScannedAhead(
                next(100, offset -> queue.record(offset, offset % 2 * MINUTE_MS, 0)), 155, 1, queue.now());

        assertThat(resident()).isEqualTo(5 + 40);
        assertThat(parked()).hasSize(70).filteredOn(offset -> offset % 2 == 0).hasSize(50);
        assertThat(queue.stored().unfinished()).isEqualTo(155);
    }

    /** Offsets 40 to 74 are delayed, and each further 35 are blocked, due soon and deliverable. */
    @ParameterizedTest
    @CsvSource({"160, 0, 0, 0, 0", "152, 35, 10, 0, 0", "96, 35, 35, 10, 0", "40, 35, 35, 35, 10", "0, 35, 35, 35, 34"})
    void evictionStartsAboveSevenEighthsAndTakesWhatIsNeededLast(
            int capacity, int delayed, int blocked, int soon, int ready) {
        scan(35, MINUTE_MS, 0);
        scan(35, 0, KEY);
        scan(35, 1_000, 0);
        scan(35, 0, 0);

        limit(capacity, 1 << 20);

        int[] counts = new int[4];
        parked().forEach(offset -> counts[(int) (offset - PINNED) / 35]++);
        assertThat(counts).containsExactly(delayed, blocked, soon, ready);
    }

    @Test
    void rescanFillsThreeQuartersWithTheRecordsThatAreDueFirst() {
        scan(100, 500 * MINUTE_MS, 0);
        limit(160, 1 << 20);
        queue.scan(next(100, offset -> queue.record(offset, (240 - offset) * MINUTE_MS, 0)));
        queue.after(0);
        assertThat(queue.locks().nextDeadlineMs()).isEqualTo(queue.nowMs + MINUTE_MS);
        assertThat(partition.nextRescan(240, queue.now())).isNull();
        queue.after(MINUTE_MS);
        assertThat(queue.locks().nextDeadlineMs())
                .as("a due page sets no timer")
                .isGreaterThan(queue.nowMs);

        rescan(240);

        assertThat(parked()).isEqualTo(LongStream.range(140, 220).boxed().toList());
        assertThat(offsets(queue.acquire(9))).containsExactly(239L);
    }

    @Test
    void rescansOfDelayedRecordsTakeTurnsWithScansOfNewOnes() {
        scan(40, 500 * MINUTE_MS, 0);
        limit(160, 1 << 20);
        queue.scan(LongStream.of(1_024, 2_048)
                .mapToObj(offset -> queue.record(offset, MINUTE_MS, 0))
                .toList());
        queue.after(MINUTE_MS);

        rescan(3_000);

        assertThat(partition.nextRescan(3_000, queue.now())).isNull();
        assertThat(partition.nextRescan(2_049, queue.now()))
                .as("without new records")
                .isNotNull();
        queue.scanUnordered(1);
        assertThat(partition.nextRescan(3_000, queue.now())).isNotNull();
    }

    @Test
    void withFullSummariesScansParkNothingAndLeaveRoomForARescan() {
        limit(160, 1 << 20);
        scan(41, MINUTE_MS, 0);
        limit(160, partition.parkedBytes());
        assertThat(partition.canScanAhead()).isFalse();

        scan(partition.scanLimit(), MINUTE_MS, 0);
        limit(160, partition.parkedBytes());

        assertThat(partition.scanLimit()).isZero();
        assertThat(parked()).hasSize(1);
        assertThat(resident() + PINNED)
                .as("between an eviction's result and a rescan's")
                .isBetween(200L * 5 / 8, 200L * 3 / 4);
    }

    @Test
    void recordsFailOnlyWhileAQuarterOfTheMemoryHasRoomForTheirDeadLetters() {
        queue.configure("share.record.ttl.ms", "10", DEAD_LETTERS, "dlq");
        limit(160, 1 << 20);
        partition.onScannedAhead(next(100, offset -> queue.record(offset, 0, 0)), 140, 1, queue.now());
        assertThat(partition.unreadableLimit()).isEqualTo(30);
        assertThat(partition.nextExpiryRescan(queue.now())).isNull();
        queue.after(11);

        partition.expireParked(
                partition.nextExpiryRescan(queue.now()),
                List.copyOf(queue.scanned.values()).subList(PINNED, 140),
                queue.now());

        assertThat(queue.stored().deadLettering()).isEqualTo(50);
        assertThat(parked()).hasSize(70);
        assertThat(partition.nextExpiryRescan(queue.now())).isNull();
    }

    private void limit(int capacity, long parkedBytes) {
        partition.limitMemory((long) (capacity + PINNED) * UnfinishedRecords.RECORD_BYTES, parkedBytes, queue.now());
    }

    private List<ScannedRecord> next(int count, LongFunction<ScannedRecord> record) {
        long base = queue.progress().nextOffset();
        LongStream.range(base, base + count).forEach(offset -> queue.scanned.put(offset, record.apply(offset)));
        return LongStream.range(base, base + count).mapToObj(queue.scanned::get).toList();
    }

    private void scan(int count, long delayMs, long key) {
        queue.scan(next(count, offset -> queue.record(offset, delayMs, key)));
    }

    private void rescan(long logEnd) {
        SharePartition.Rescan rescan = partition.nextRescan(logEnd, queue.now());
        partition.onRescanned(rescan, queue.read(rescan), queue.now());
    }

    private long resident() {
        return partition.limitBytesInUse() / UnfinishedRecords.RECORD_BYTES - PINNED;
    }

    private List<Long> parked() {
        return List.copyOf(partition.rescanOf(0).offsets());
    }
}
