package io.flotilla.sim.trash;

import io.flotilla.proto.v1.TrashCause;
import io.flotilla.proto.v1.TrashEntry;
import io.flotilla.sim.check.Violation;
import java.util.Optional;
import java.util.function.Consumer;

/** A directory evicts no deleted topic while it keeps records of routine deletions. */
record MistakesOutlastPurges(Consumer<String> count) {
    /** Compares two consecutive listings of a broker. A routine entry in both was there during the eviction. */
    void check(Listing before, Listing now) {
        for (TrashEntry entry : now.entries()) {
            boolean evicted = entry.getCause() == TrashCause.TRASH_CAUSE_TOPIC_DELETION
                    && entry.getEvicted()
                    && entry.getLogsList().stream().anyMatch(log -> log.getLogEndOffset() > log.getStartOffset())
                    && find(before, entry).filter(TrashEntry::getEvicted).isEmpty();
            if (evicted) {
                count.accept("trash: deleted topics evicted");
                now.entries().stream()
                        .filter(other ->
                                isKeptRoutine(other) && directory(other).equals(directory(entry)))
                        .filter(other -> find(before, other)
                                .filter(MistakesOutlastPurges::isKeptRoutine)
                                .isPresent())
                        .findFirst()
                        .ifPresent(routine -> {
                            throw new Violation(
                                    "MistakesOutlastPurges",
                                    "broker %d evicted the deleted topic %s, but keeps entry %s of routine deletions"
                                            .formatted(
                                                    now.broker(),
                                                    entry.getTopic().getName(),
                                                    routine.getId()));
                        });
            }
        }
    }

    private static boolean isKeptRoutine(TrashEntry entry) {
        return TrashOperator.isRoutine(entry)
                && !entry.getEvicted()
                && entry.getLogsList().stream().anyMatch(log -> log.getSegmentsCount() > 0);
    }

    private static Optional<TrashEntry> find(Listing listing, TrashEntry entry) {
        return listing.entries().stream()
                .filter(other -> other.getId().equals(entry.getId()))
                .findFirst();
    }

    /** An entry's id begins with that of its log directory. */
    private static String directory(TrashEntry entry) {
        return entry.getId().substring(0, entry.getId().indexOf('/'));
    }
}
