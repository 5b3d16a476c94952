package io.flotilla.client.internal.group;

import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.TreeMap;
import java.util.TreeSet;

/** The target assignments received on one stream that the application has not yet reconciled. */
final class Offers {
    private final NavigableMap<Long, NavigableSet<GroupPartition>> byRevision = new TreeMap<>();

    /** @param revision the revision of the snapshot that contains the target */
    void add(long revision, NavigableSet<GroupPartition> target) {
        byRevision.put(revision, target);
    }

    /** Removes the targets up to a revision and returns their union. */
    NavigableSet<GroupPartition> takeUpTo(long revision) {
        NavigableSet<GroupPartition> all = new TreeSet<>();
        NavigableMap<Long, NavigableSet<GroupPartition>> followed = byRevision.headMap(revision, true);
        followed.values().forEach(all::addAll);
        followed.clear();
        return all;
    }

    void clear() {
        byRevision.clear();
    }
}
