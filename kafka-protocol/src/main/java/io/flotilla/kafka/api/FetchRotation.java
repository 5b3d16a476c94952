package io.flotilla.kafka.api;

import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The order in which the partitions of one connection share a capped fetch response. Not every client rotates its
 * partitions, and rotating by a fixed step could cancel out the rotation of one that does. Used by one fetch at a time.
 */
final class FetchRotation {
    private static final int PARTITIONS_MAX = 10_000;

    private final Map<SessionPartition.Key, Long> lastServed = new HashMap<>();
    private long turn;

    List<FetchedPartition> leastRecentlyServedFirst(List<FetchedPartition> partitions) {
        return partitions.stream().sorted(order()).toList();
    }

    Comparator<FetchedPartition> order() {
        return Comparator.comparingLong(partition -> lastServed.getOrDefault(partition.key(), 0L));
    }

    /** The first partition of a response may have got more than the others, so it goes last. */
    void onServed(List<FetchedPartition> served) {
        if (lastServed.size() > PARTITIONS_MAX) {
            lastServed.clear();
        }
        for (int i = served.size() - 1; i >= 0; i--) {
            lastServed.put(served.get(i).key(), ++turn);
        }
    }
}
