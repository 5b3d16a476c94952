package io.flotilla.bench.workload;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.bench.cluster.Variant;
import io.flotilla.bench.runner.SharedWorkload;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BatchSizesTest {
    @ParameterizedTest
    @CsvSource({"9, 8, 7, 1000000", "1, 9, 8, 131072", "8, 7, 9, 16384"})
    void theFastestSizeWins(double large, double medium, double small, int expected) throws IOException {
        Queue<Double> rates = new ArrayDeque<>(List.of(large, medium, small));

        assertThat(BatchSizes.fastest(BatchSizes.ALL, size -> rates.remove())).isEqualTo(expected);
    }

    @Test
    void onlyKafkasProducerIsTunedAndOnlyWithinItsBuffer() {
        assertThat(sizes("sustained-1k", Variant.SYNCED)).isEmpty();
        assertThat(sizes("sustained-1k", Variant.KAFKA_FSYNC)).isEqualTo(BatchSizes.ALL);
        assertThat(sizes("kafka-produce-rf3-json", Variant.SYNCED)).isEqualTo(BatchSizes.ALL);
        assertThat(sizes("produce-300p", Variant.KAFKA)).containsExactly(131_072, 16_384);
    }

    private static List<Integer> sizes(String workload, Variant variant) {
        return ((SharedWorkload) Workloads.named(workload)).batchSizes(variant);
    }
}
