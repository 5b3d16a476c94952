package io.flotilla.bench.drive;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.testsupport.ManualClock;
import org.junit.jupiter.api.Test;

class AckGapsTest {
    private static final long MS = 1_000_000;

    private final ManualClock clock = new ManualClock(1_000 * MS, 1_000);
    private final AckGaps gaps = new AckGaps(clock);

    private void ackAt(long ms) {
        clock.passMs(ms - clock.wallMs());
        gaps.ended(null);
    }

    @Test
    void theLongestGapIsBetweenTwoAcks() {
        ackAt(1_010);
        ackAt(1_200);
        ackAt(1_205);
        assertThat(gaps.longestNanos()).isEqualTo(190 * MS);
        assertThat(gaps.acks()).isEqualTo(3);
    }

    @Test
    void gapInProgressCounts() {
        ackAt(1_010);
        clock.passMs(490);
        assertThat(gaps.longestNanos()).isEqualTo(490 * MS);
    }

    @Test
    void watchResetsLongestGapButKeepsGapInProgress() {
        ackAt(1_900);
        clock.passMs(50);
        gaps.watch();
        ackAt(2_000);
        assertThat(gaps.longestNanos()).isEqualTo(100 * MS);
    }

    @Test
    void failedRecordIsReportedAndNotCountedAsAck() {
        ackAt(1_010);
        gaps.ended(new IllegalStateException("gone"));
        assertThat(gaps.acks()).isEqualTo(1);
        assertThat(gaps.failed()).isEqualTo(1);
    }
}
