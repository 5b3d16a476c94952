package io.flotilla.sim.trash;

import io.flotilla.model.id.IncarnationId;
import io.flotilla.model.id.PartitionId;
import io.flotilla.sim.check.Violation;
import java.util.Map;
import java.util.TreeMap;

/** The files that a broker keeps for a partition stop growing, however often that partition is emptied. */
final class TrashBounded {
    /** The first few deletions may be mistakes, and are kept. */
    private static final int INCREASES_MAX = 6;

    private final Map<Integer, Map<PartitionId, Growth>> byBroker = new TreeMap<>();

    /** @param increases since the last decrease or restart, after which a broker may have forgotten the deletions */
    private record Growth(IncarnationId incarnation, int files, int increases) {}

    void check(Listing listing, IncarnationId incarnation) {
        Map<PartitionId, Integer> files = new TreeMap<>();
        listing.logs().stream()
                .filter(log -> TrashOperator.isRoutine(log.entry()))
                .forEach(log -> files.merge(log.partition(), 1 + log.range().getSegmentsCount(), Integer::sum));
        Map<PartitionId, Growth> known = byBroker.computeIfAbsent(listing.broker(), broker -> new TreeMap<>());
        files.forEach((partition, now) -> {
            Growth before = known.get(partition);
            int increases = before == null || !before.incarnation().equals(incarnation) || now < before.files()
                    ? 0
                    : before.increases() + (now > before.files() ? 1 : 0);
            known.put(partition, new Growth(incarnation, now, increases));
            if (increases > INCREASES_MAX) {
                throw new Violation(
                        "TrashBounded",
                        "the files of broker %d for routine deletions from %s have grown %d times, to %d"
                                .formatted(listing.broker(), partition, increases, now));
            }
        });
    }
}
