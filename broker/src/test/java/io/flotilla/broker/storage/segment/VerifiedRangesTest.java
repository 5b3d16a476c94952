package io.flotilla.broker.storage.segment;

import static io.flotilla.broker.storage.segment.VerifiedRanges.EXPIRY_NANOS;
import static io.flotilla.broker.storage.segment.VerifiedRanges.MERGE_NANOS;
import static io.flotilla.broker.storage.segment.VerifiedRanges.RANGES_MAX;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.storage.Batches;
import io.flotilla.broker.storage.LogOnDisk;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;

class VerifiedRangesTest {
    private final VerifiedRanges ranges = new VerifiedRanges();
    private final LogOnDisk world = new LogOnDisk(LogOnDisk.SMALL);

    @Test
    void separateRangesAreCoveredButTheGapBetweenThemIsNot() {
        ranges.add(0, 500, 600, 0);
        ranges.add(0, 0, 100, 0);
        ranges.add(0, 100, 200, 0);

        assertThat(ranges.covers(0, 50, 200, 0)).isTrue();
        assertThat(ranges.covers(0, 500, 600, 0)).isTrue();
        assertThat(ranges.covers(0, 100, 201, 0)).isFalse();

        ranges.add(0, 200, 500, 0);
        assertThat(ranges.covers(0, 0, 600, 0)).isTrue();
    }

    @Test
    void continuousAppendsDoNotDelayTheExpiryOfEarlierBytes() {
        long stepNanos = MERGE_NANOS / 10;
        for (int i = 0; i < 600; i++) {
            ranges.add(0, i, i + 1, i * stepNanos);
        }
        long nowNanos = 600 * stepNanos;
        int expired = (int) ((nowNanos - EXPIRY_NANOS) / stepNanos);

        assertThat(ranges.covers(0, expired, expired + 1, nowNanos)).isFalse();
        assertThat(ranges.covers(0, expired + 10, 600, nowNanos)).isTrue();
    }

    @Test
    void theOldestRangeIsEvictedAtTheLimit() {
        for (int i = 0; i <= RANGES_MAX; i++) {
            ranges.add(0, 10 * i, 10 * i + 5, 0);
        }

        assertThat(ranges.covers(0, 0, 5, 0)).isFalse();
        assertThat(ranges.covers(0, 10, 15, 0)).isTrue();
    }

    @Test
    void appendedBytesAreTrustedUntilTheyExpire() {
        append();

        assertThat(firstBatch(slice -> slice.isTrusted(EXPIRY_NANOS - 1))).isTrue();
        assertThat(firstBatch(slice -> slice.isTrusted(EXPIRY_NANOS))).isFalse();
        assertThat(firstBatch(slice -> slice.isRecentlyVerified(EXPIRY_NANOS))).isFalse();
    }

    @Test
    void aClosedSegmentIsNeverTrusted() {
        while (world.log.view().segmentCount() == 1) {
            append();
        }

        assertThat(firstBatch(slice -> slice.isRecentlyVerified(0))).isTrue();
        assertThat(firstBatch(slice -> slice.isTrusted(0))).isFalse();
    }

    @Test
    void aTruncationInvalidatesAllRangesAndAnyVerificationInProgress() {
        append();
        append();
        try (var stale = world.log.view().read(0, 1, 1)) {
            world.log.truncateTo(1);
            stale.markVerified(stale.length(), 0);

            assertThat(stale.isRecentlyVerified(0)).isFalse();
        }
        assertThat(firstBatch(slice -> slice.isRecentlyVerified(0))).isFalse();
    }

    @Test
    void aReportOfCorruptionInvalidatesAllRangesAndAnyVerificationInProgress() {
        append();
        try (var earlier = world.log.view().read(0, 1, 1)) {
            world.log.view().reportCorruption(new LogCorruption(0, "suspected"));
            assertThat(earlier.isRecentlyVerified(0)).isFalse();

            append();
            earlier.markVerified(earlier.length(), 0);
            assertThat(earlier.isRecentlyVerified(0)).isFalse();
        }
        try (var later = world.log.view().read(0, 1, 1)) {
            later.markVerified(later.length(), 0);
            assertThat(later.isTrusted(0)).isTrue();
        }
    }

    @Test
    void aReopenedLogHasNoVerifiedRanges() {
        append();
        world.sync();
        world.log.close();
        world.log = world.open(world.disk);

        assertThat(firstBatch(slice -> slice.isRecentlyVerified(0))).isFalse();
    }

    @Test
    void theSimulatedDiskCannotBePinned() {
        append();

        assertThat(firstBatch(slice -> slice.tryPin() == null)).isTrue();
    }

    private void append() {
        int bytes = world.append(0, Batches.at(1)).bytes();
        world.log.view().markAppended(bytes, 0);
    }

    private boolean firstBatch(Predicate<LogSlice> test) {
        try (var slice = world.log.view().read(0, 1, 1)) {
            return test.test(slice);
        }
    }
}
