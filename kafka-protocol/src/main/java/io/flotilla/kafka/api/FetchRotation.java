package io.flotilla.kafka.api;

import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Orders a connection's partitions, least recently served first, for fetches that the broker's size limit cuts short.
 * Not every client rotates them, and a fixed rotation could cancel out a client's own. Used by one fetch at a time.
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

    /** Records the served partitions. The first may have received more than the others, so it goes last next time. */
    void onServed(List<FetchedPartition> served) {
        if (lastServed.size() > PARTITIONS_MAX) {
            lastServed.clear();
        }
        for (int i = served.size() - 1; i >= 0; i--) {
            lastServed.put(served.get(i).key(), ++turn);
        }
    }
}
