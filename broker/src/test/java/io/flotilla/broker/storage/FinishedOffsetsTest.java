package io.flotilla.broker.storage;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongPredicate;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Compares the bitmaps with a plain list, at the edges of their pages. */
class FinishedOffsetsTest {
    private static final List<Long> UNFINISHED = List.of(1_024L, 1_030L, 2_047L, 3_075L);
    private static final long[] PROBES = {0, 1_023, 1_024, 1_025, 1_031, 2_047, 2_048, 3_075, 3_076, 4_000, 4_001};

    private static FinishedOffsets finished(long end, List<Long> unfinished) {
        Map<Long, BitSet> pages = new HashMap<>();
        unfinished.forEach(offset -> pages.computeIfAbsent(offset / 1_024 * 1_024, base -> new BitSet())
                .set((int) (offset % 1_024)));
        return new FinishedOffsets(end, pages);
    }

    @ParameterizedTest
    @ValueSource(longs = {0, 1_024, 1_025, 3_075, 4_000})
    void everyOffsetBelowTheEndIsFinishedUnlessItIsListed(long end) {
        LongPredicate unfinished = offset -> offset >= end || UNFINISHED.contains(offset);
        var offsets = finished(4_000, UNFINISHED).below(end);

        assertThat(offsets.firstUnfinished()).isEqualTo(Math.min(end, 1_024));
        for (long from : PROBES) {
            assertThat(offsets.contains(from)).as("offset %d", from).isEqualTo(!unfinished.test(from));
            assertThat(LongStream.range(from, 5_000).filter(unfinished).findFirst())
                    .hasValue(offsets.nextUnfinished(from));
            LongStream.of(PROBES)
                    .filter(to -> to >= from)
                    .forEach(to -> assertThat(offsets.unfinishedIn(from, to))
                            .as("from %d to %d", from, to)
                            .isEqualTo(LongStream.range(from, to)
                                    .filter(unfinished)
                                    .count()));
        }
    }

    @Test
    void reopenedOffsetIsNoticedEvenIfAnotherHasFinishedMeanwhile() {
        var earlier = finished(100, List.of(5L));
        var later = finished(100, List.of(7L));

        assertThat(later.containsAll(earlier, 0, 8)).isFalse();
        assertThat(later.containsAll(earlier, 0, 7)).isTrue();
    }
}
