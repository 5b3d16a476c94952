package io.flotilla.broker.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.broker.storage.segment.LogSegment;
import io.flotilla.broker.storage.segment.SegmentExtent;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The log start offset that retention chooses for three segments of ten offsets and 100 bytes each. */
class RetentionPolicyTest {
    private static final long NONE = RetentionPolicy.UNLIMITED;
    private static final List<SegmentExtent> SEGMENTS = segments(1_000, 2_000, 3_000);

    private static List<SegmentExtent> segments(long... newestMs) {
        return List.of(
                new SegmentExtent(0, 10, 100, newestMs[0]),
                new SegmentExtent(10, 20, 100, newestMs[1]),
                new SegmentExtent(20, 30, 100, newestMs[2]));
    }

    private static long start(long ms, long bytes, long highWatermark, long nowMs) {
        return startOf(new RetentionPolicy(ms, bytes, 0), SEGMENTS, highWatermark, nowMs);
    }

    private static long startOf(RetentionPolicy policy, List<SegmentExtent> segments, long highWatermark, long nowMs) {
        return policy.startOf(
                segments, segments.stream().mapToLong(SegmentExtent::sizeBytes).sum(), highWatermark, nowMs);
    }

    @Test
    void nothingIsDeletedWithoutLimits() {
        assertThat(start(NONE, NONE, 30, Long.MAX_VALUE)).isZero();
    }

    @Test
    void segmentExpiresWithItsNewestRecord() {
        assertThat(start(500, NONE, 30, 1_500)).isZero();
        assertThat(start(500, NONE, 30, 1_501)).isEqualTo(10);
        assertThat(start(500, NONE, 30, 2_501)).isEqualTo(20);
    }

    @Test
    void timestampZeroExpiresLikeAnyOther() {
        assertThat(new RetentionPolicy(500, NONE, 0).isExpired(0, 501)).isTrue();
    }

    @Test
    void activeSegmentExpiresToo() {
        assertThat(start(500, NONE, 30, 3_501)).isEqualTo(30);
        assertThat(start(0, NONE, 30, 3_001)).isEqualTo(30);
    }

    @Test
    void uncommittedRecordsAreKept() {
        assertThat(start(500, NONE, 29, 9_000)).isEqualTo(20);
        assertThat(start(500, NONE, 19, 9_000)).isEqualTo(10);
        assertThat(start(NONE, 0, 9, 9_000)).isZero();
    }

    @Test
    void oldestSegmentIsDeletedIfTheRestHoldsRetentionBytes() {
        assertThat(start(NONE, 300, 30, 0)).isZero();
        assertThat(start(NONE, 201, 30, 0)).isZero();
        assertThat(start(NONE, 200, 30, 0)).isEqualTo(10);
        assertThat(start(NONE, 101, 30, 0)).isEqualTo(10);
        assertThat(start(NONE, 100, 30, 0)).isEqualTo(20);
        assertThat(start(NONE, 0, 30, 0)).isEqualTo(30);
    }

    @Test
    void stricterLimitApplies() {
        assertThat(start(500, 200, 30, 2_501)).isEqualTo(20);
        assertThat(start(500, 100, 30, 1_501)).isEqualTo(20);
    }

    @Test
    void expiredSegmentIsKeptBehindAnUnexpiredOne() {
        var retention = new RetentionPolicy(500, NONE, 0);
        assertThat(startOf(retention, segments(9_000, 1_000, 1_000), 30, 5_000)).isZero();
    }

    @Test
    void segmentsWithFutureOrMissingTimestampsAreKept() {
        var retention = new RetentionPolicy(500, NONE, 0);
        assertThat(startOf(retention, segments(Long.MAX_VALUE, 1, 1), 30, 5_000))
                .isZero();
        assertThat(startOf(retention, segments(-1, 1, 1), 30, 5_000)).isZero();
        assertThat(startOf(retention, segments(LogSegment.NO_TIMESTAMP, 1, 1), 30, Long.MAX_VALUE))
                .isZero();
    }

    @Test
    void anEmptyActiveSegmentIsKept() {
        var segments = List.of(new SegmentExtent(0, 10, 100, 1_000), new SegmentExtent(10, 10, 0, -1));
        assertThat(startOf(new RetentionPolicy(500, 0, 0), segments, 10, 9_000)).isEqualTo(10);
    }

    @Test
    void limitsBelowMinusOneAreRejected() {
        assertThatThrownBy(() -> new RetentionPolicy(-2, NONE, 0)).hasMessageContaining("retention.ms=-2");
    }
}
