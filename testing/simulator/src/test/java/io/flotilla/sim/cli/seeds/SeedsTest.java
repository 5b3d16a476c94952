package io.flotilla.sim.cli.seeds;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.LongPredicate;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class SeedsTest {
    private static List<Long> run(Seeds seeds, LongPredicate nonVacuous) {
        List<Long> ran = new ArrayList<>();
        for (OptionalLong seed = seeds.next(); seed.isPresent(); seed = seeds.next()) {
            ran.add(seed.getAsLong());
            seeds.ran(seed.getAsLong(), nonVacuous.test(seed.getAsLong()));
        }
        return ran;
    }

    @Test
    void previouslyFailingSeedsRunFirstAndOnlyOnce() {
        Seeds seeds = new Seeds(List.of(77L, 2L), 1, 4);
        assertThat(run(seeds, seed -> true)).containsExactly(77L, 2L, 1L, 3L, 4L);
        assertThat(seeds.enough()).isTrue();
    }

    @Test
    void vacuousSeedIsReplacedByAnother() {
        Seeds seeds = new Seeds(List.of(), 1, 4);
        assertThat(run(seeds, seed -> seed != 2)).containsExactly(1L, 2L, 3L, 4L, 5L);
        assertThat(seeds.enough()).isTrue();
    }

    @Test
    void savedSeedsOfAnotherFamilyDoNotCount() {
        Seeds seeds = new Seeds(List.of(77L), 4_000_001, 1);
        assertThat(run(seeds, seed -> seed == 77))
                .containsExactlyElementsOf(
                        LongStream.concat(LongStream.of(77), LongStream.rangeClosed(4_000_001, 4_000_012))
                                .boxed()
                                .toList());
        assertThat(seeds.enough()).isFalse();
    }

    @Test
    void runFailsWithTooManyVacuousSeeds() {
        Seeds seeds = new Seeds(List.of(), 1, 4);
        assertThat(run(seeds, seed -> seed == 1)).hasSize(18);
        assertThat(seeds.enough()).isFalse();
    }
}
