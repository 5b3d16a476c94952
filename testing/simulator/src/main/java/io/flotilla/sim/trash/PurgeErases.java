package io.flotilla.sim.trash;

import io.flotilla.model.id.IncarnationId;
import io.flotilla.model.id.PartitionId;
import io.flotilla.sim.check.ClusterView;
import io.flotilla.sim.check.StoredBatch;
import io.flotilla.sim.check.Violation;
import io.flotilla.sim.node.Drive;
import io.flotilla.sim.node.Node;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/**
 * Once a broker has confirmed a purge, no file of its node holds a record that had left the purged topic's log, or any
 * record of a topic that had been deleted. Nor does one return after a crash.
 */
final class PurgeErases {
    private final ClusterView cluster;
    private final Removals removals;
    private final Consumer<String> count;
    private final List<Purge> confirmed = new ArrayList<>();

    /** A purge of one broker, with the batches that it must erase. */
    static final class Purge {
        private final Node node;
        private final List<Erased> batches = new ArrayList<>();
        private final int disksReplaced;
        private IncarnationId checkedIn;

        private Purge(Node node) {
            this.node = node;
            this.disksReplaced = disksReplaced(node);
            this.checkedIn = node.incarnation();
        }
    }

    private record Erased(String topic, PartitionId partition, StoredBatch batch) {}

    PurgeErases(ClusterView cluster, Removals removals, Consumer<String> count) {
        this.cluster = cluster;
        this.removals = removals;
        this.count = count;
    }

    /** @param name empty for all topics */
    Purge onRequest(Node node, String name) {
        removals.onPurgeRequested(name);
        var purge = new Purge(node);
        Map<PartitionId, Long> starts = removals.logStarts(node);
        for (Removals.Topic topic : removals.topics()) {
            if (name.isEmpty() || name.equals(topic.name)) {
                for (PartitionId partition : topic.partitions) {
                    long end = topic.isDeleted() ? Listing.ALL_GONE : starts.getOrDefault(partition, 0L);
                    cluster.histories().of(partition).committed().values().stream()
                            .filter(batch -> batch.nextOffset() <= end)
                            .forEach(batch -> purge.batches.add(new Erased(topic.name, partition, batch)));
                }
            }
        }
        return purge;
    }

    void onConfirmed(Purge purge) {
        if (!purge.batches.isEmpty()) {
            confirmed.add(purge);
            check(purge, SimulatedTrash.PURGES);
        }
    }

    /** Call when the broker serves, so that its recovery is over. */
    void onServing(int broker) {
        for (Purge purge : confirmed) {
            if (purge.node.id() == broker && !purge.checkedIn.equals(purge.node.incarnation())) {
                purge.checkedIn = purge.node.incarnation();
                check(purge, "trash: purges checked after a restart");
            }
        }
    }

    private void check(Purge purge, String name) {
        if (disksReplaced(purge.node) != purge.disksReplaced) {
            return; // an older copy has the records again
        }
        var files = new NodeFiles(purge.node);
        for (Erased erased : purge.batches) {
            files.find(erased.batch()).ifPresent(file -> {
                throw new Violation(
                        "PurgeErases",
                        "%s holds batch %s of %s (%s), although broker %d has confirmed its purge"
                                .formatted(file, erased.batch(), erased.partition(), erased.topic(), purge.node.id()));
            });
        }
        count.accept(name);
    }

    private static int disksReplaced(Node node) {
        return node.drives().stream().mapToInt(Drive::timesRolledBack).sum();
    }
}
