package io.flotilla.sim.trash;

import io.flotilla.model.id.PartitionId;
import io.flotilla.sim.check.ClusterView;
import io.flotilla.sim.check.StoredBatch;
import io.flotilla.sim.check.Violation;
import io.flotilla.sim.trash.Removals.Topic;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Committed records that a mistake has taken from a log are readable in the trash. Every replica keeps the log of a
 * deleted topic. A follower may not learn that retention was tightened, so one replica with those records is enough.
 */
record TrashKept(ClusterView cluster, Removals removals, Consumer<String> count) {
    /** @param latest the last listing of each broker, including this one */
    void check(Listing listing, Map<Integer, Listing> latest) {
        for (Topic topic : removals.topics()) {
            if (topic.isDeleted() && removals.mustKeep(topic, listing.broker(), topic.deletedNanos)) {
                topic.held
                        .getOrDefault(listing.broker(), Map.of())
                        .forEach((partition, held) -> checkDeleted(topic, partition, held, listing));
            }
            if (topic.tightenedNanos != Removals.NEVER && !topic.tightenedEarly) {
                topic.replicas.forEach((partition, brokers) -> checkTightened(topic, partition, brokers, latest));
            }
        }
    }

    private void checkDeleted(Topic topic, PartitionId partition, List<StoredBatch> held, Listing listing) {
        long start = cluster.histories().of(partition).logStart();
        List<StoredBatch> due =
                held.stream().filter(batch -> batch.baseOffset() >= start).toList();
        if (listing.logStart(partition) == Listing.ALL_GONE && !due.isEmpty()) {
            require(topic, partition, due, List.of(listing), "the topic was deleted");
            count.accept(SimulatedTrash.DELETED_LOGS);
        }
    }

    private void checkTightened(
            Topic topic, PartitionId partition, Set<Integer> brokers, Map<Integer, Listing> latest) {
        if (!latest.keySet().containsAll(brokers)
                || !brokers.stream().allMatch(broker -> removals.mustKeep(topic, broker, topic.tightenedNanos))) {
            return;
        }
        List<Listing> listings = brokers.stream().map(latest::get).toList();
        long gone = listings.stream()
                .mapToLong(listing -> listing.logStart(partition))
                .min()
                .orElseThrow();
        List<StoredBatch> due = cluster.histories().of(partition).committed().values().stream()
                .filter(batch -> batch.baseOffset() >= removals.deletedOnRequest(partition))
                .filter(batch -> batch.nextOffset() <= gone)
                .toList();
        if (!due.isEmpty()) {
            require(topic, partition, due, listings, "retention was tightened");
            count.accept("trash: logs found after a tightened retention");
        }
    }

    private static void require(
            Topic topic, PartitionId partition, List<StoredBatch> due, Collection<Listing> listings, String cause) {
        Set<Long> readable =
                listings.stream().flatMap(listing -> listing.hashes(partition)).collect(Collectors.toSet());
        Stream<StoredBatch> missing = due.stream().filter(batch -> !readable.contains(batch.hash()));
        missing.findFirst().ifPresent(batch -> {
            throw new Violation(
                    "TrashKept",
                    "batch %s of %s (%s) is not in the trash of brokers %s after %s"
                            .formatted(
                                    batch,
                                    partition,
                                    topic.name,
                                    listings.stream().map(Listing::broker).toList(),
                                    cause));
        });
    }
}
