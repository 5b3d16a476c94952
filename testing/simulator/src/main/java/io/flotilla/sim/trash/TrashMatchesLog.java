package io.flotilla.sim.trash;

import io.flotilla.sim.check.ClusterView;
import io.flotilla.sim.check.PartitionHistory;
import io.flotilla.sim.check.Violation;
import java.util.function.Consumer;

/** Each batch that an entry calls committed is the one that was committed at its offsets. */
record TrashMatchesLog(ClusterView cluster, Consumer<String> count) {
    void check(Listing listing) {
        for (Listing.Log log : listing.logs()) {
            PartitionHistory history = cluster.histories().of(log.partition());
            if (!cluster.losses().mustKeep(log.partition()) || !history.isComplete()) {
                continue;
            }
            log.below(log.range().getEndOffset())
                    .forEach(batch -> history.committedAt(batch.baseOffset()).ifPresent(committed -> {
                        if (committed.hash() != batch.hash()) {
                            throw new Violation(
                                    "TrashMatchesLog",
                                    "entry %s of broker %d has %s for %s, where %s was committed"
                                            .formatted(
                                                    log.entry().getId(),
                                                    listing.broker(),
                                                    batch,
                                                    log.partition(),
                                                    committed));
                        }
                        count.accept(SimulatedTrash.BATCHES);
                    }));
        }
    }
}
