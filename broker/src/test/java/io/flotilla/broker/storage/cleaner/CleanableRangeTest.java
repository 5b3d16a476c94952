package io.flotilla.broker.storage.cleaner;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.storage.CompactionRules;
import io.flotilla.broker.storage.segment.SegmentExtent;
import io.flotilla.model.image.CleanupPolicy;
import java.util.List;
import org.junit.jupiter.api.Test;

class CleanableRangeTest {
    private static final long NOW_MS = 100_000;
    private static final int NEVER = -1;
    private static final CompactionRules RULES = rules(0.5, 0, Long.MAX_VALUE);

    /** Offsets 0 to 10, 10 to 20, 20 to 30, and the active segment from 30 to 35. */
    private static final List<SegmentExtent> SEGMENTS =
            List.of(segment(0, 10, 400), segment(10, 20, 300), segment(20, 30, 300), segment(30, 35, 900));

    private static CompactionRules rules(double dirtyRatioMin, long lagMsMin, long lagMsMax) {
        return new CompactionRules(new CleanupPolicy(false, true), dirtyRatioMin, lagMsMin, lagMsMax, 0);
    }

    /** A segment whose newest record is {@code 100 - next} ms old. */
    private static SegmentExtent segment(long base, long next, int bytes) {
        return new SegmentExtent(base, next, bytes, NOW_MS - 100 + next);
    }

    private static CleanableRange of(long cleanedTo, long limit, CompactionRules rules) {
        return CleanableRange.of(SEGMENTS, cleanedTo, limit, rules, NOW_MS);
    }

    @Test
    void uncleanedLogIsDirtyUpToItsActiveSegment() {
        var part = of(NEVER, 35, RULES);
        assertThat(part).isEqualTo(new CleanableRange(0, 30, 1, false));
        assertThat(part.isDue(RULES)).isTrue();
    }

    @Test
    void onlySegmentsEntirelyBelowTheLimitAreCleaned() {
        assertThat(of(NEVER, 29, RULES).end()).isEqualTo(20);
        assertThat(of(NEVER, 30, RULES).end()).isEqualTo(30);
        assertThat(of(NEVER, 9, RULES).isEmpty()).isTrue();
        assertThat(of(NEVER, 9, RULES).isDue(rules(0, 0, 1))).isFalse();
    }

    @Test
    void rangeEndsAtTheFirstSegmentWithinTheMinCompactionLag() {
        assertThat(of(NEVER, 35, rules(0.5, 75, Long.MAX_VALUE)).end()).isEqualTo(20);
        assertThat(of(NEVER, 35, rules(0.5, 70, Long.MAX_VALUE)).end()).isEqualTo(30);
        assertThat(of(NEVER, 35, rules(0.5, 91, Long.MAX_VALUE)).isEmpty()).isTrue();
    }

    @Test
    void dirtyRatioIsDirtyBytesOverCleanableBytes() {
        assertThat(of(10, 35, RULES)).isEqualTo(new CleanableRange(10, 30, 0.6, false));
        assertThat(of(20, 35, RULES)).isEqualTo(new CleanableRange(20, 30, 0.3, false));
        assertThat(of(20, 29, RULES).isEmpty()).isTrue();
        assertThat(of(30, 35, RULES).isEmpty()).isTrue();
    }

    @Test
    void cleaningIsDueOnlyAboveTheMinDirtyRatio() {
        var part = of(20, 35, RULES);
        assertThat(part.isDue(rules(0.29, 0, Long.MAX_VALUE))).isTrue();
        assertThat(part.isDue(rules(0.3, 0, Long.MAX_VALUE))).isFalse();
    }

    @Test
    void partlyCleanSegmentCountsAsDirty() {
        assertThat(of(15, 35, RULES)).isEqualTo(new CleanableRange(15, 30, 0.6, false));
    }

    @Test
    void cleanerCheckpointBeyondTheLogGivesAnEmptyRange() {
        assertThat(of(1_000, 35, RULES).isEmpty()).isTrue();
    }

    @Test
    void aLogOfOneSegmentIsNeverCleaned() {
        var part = CleanableRange.of(List.of(segment(40, 50, 100)), NEVER, 50, RULES, NOW_MS);
        assertThat(part).isEqualTo(new CleanableRange(40, 40, 0, false));
        assertThat(part.isEmpty()).isTrue();
    }

    @Test
    void maxCompactionLagOverridesTheDirtyRatio() {
        var rules = rules(1, 0, 1_000);
        var part = of(20, 35, rules);
        assertThat(part.isDue(rules)).isFalse();
        assertThat(part.withOldest(NOW_MS - 1_000, rules, NOW_MS).isDue(rules)).isFalse();
        assertThat(part.withOldest(NOW_MS - 1_001, rules, NOW_MS).isDue(rules)).isTrue();
    }

    @Test
    void recordsWithoutATimestampAreNeverOverdue() {
        var rules = rules(1, 0, 1_000);
        assertThat(of(20, 35, rules).withOldest(-1, rules, NOW_MS).isDue(rules)).isFalse();
    }

    @Test
    void overdueRangesComeFirstAndThenDirtierOnes() {
        var overdue = new CleanableRange(0, 10, 0.1, true);
        var dirty = new CleanableRange(0, 10, 0.9, false);
        var cleaner = new CleanableRange(0, 10, 0.8, false);
        assertThat(overdue.isMoreUrgentThan(dirty)).isTrue();
        assertThat(dirty.isMoreUrgentThan(overdue)).isFalse();
        assertThat(dirty.isMoreUrgentThan(cleaner)).isTrue();
        assertThat(cleaner.isMoreUrgentThan(dirty)).isFalse();
        assertThat(dirty.isMoreUrgentThan(dirty)).isFalse();
    }
}
