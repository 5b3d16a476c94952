package io.flotilla.chaos.soak;

import java.util.Collections;
import java.util.List;

/**
 * The lowest use of a resource in each third of the samples. Bursts and files that await deletion do not raise a
 * minimum, and a pool that fills raises it once. A leak raises it twice.
 */
record Trend(Resource resource, long first, long second, long third) {
    static Trend of(Resource resource, List<Long> samples) {
        int size = samples.size();
        return new Trend(
                resource,
                Collections.min(samples.subList(0, size / 3)),
                Collections.min(samples.subList(size / 3, 2 * size / 3)),
                Collections.min(samples.subList(2 * size / 3, size)));
    }

    boolean keepsGrowing() {
        return second - first > resource.tolerance() && third - second > resource.tolerance();
    }

    @Override
    public String toString() {
        return "%s %d, %d, %d%s".formatted(resource, first, second, third, resource == Resource.HEAP ? " KiB" : "");
    }
}
