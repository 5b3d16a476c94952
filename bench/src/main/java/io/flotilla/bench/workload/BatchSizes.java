package io.flotilla.bench.workload;

import java.io.IOException;
import java.util.List;

/** The values of batch.size from which Kafka's producer gets the fastest. */
public final class BatchSizes {
    static final int DEFAULT = 16_384;

    /** Descending. The largest just fits the default limits on requests and batches. */
    static final List<Integer> ALL = List.of(1_000_000, 131_072, DEFAULT);

    /** Once a size has less than this share of a larger one's rate, still smaller ones cannot win. */
    private static final double HOPELESS_SHARE = 0.6;

    @FunctionalInterface
    public interface Trial {
        double rate(int batchSize) throws IOException;
    }

    private BatchSizes() {}

    public static int fastest(List<Integer> descending, Trial trial) throws IOException {
        int fastest = DEFAULT;
        double highest = 0;
        for (int size : descending) {
            double rate = trial.rate(size);
            if (rate > highest) {
                fastest = size;
                highest = rate;
            } else if (rate < HOPELESS_SHARE * highest) {
                break;
            }
        }
        return fastest;
    }
}
