package io.flotilla.sim.invariant;

import io.flotilla.model.id.PartitionId;
import io.flotilla.sim.check.ClusterView;
import io.flotilla.sim.check.PartitionHistory;
import io.flotilla.sim.check.StoredBatch;
import io.flotilla.sim.check.StoredRecord;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A record sent to the gateway is committed at most once, in the order in which it was sent on its stream or with its
 * producer token, and never if all its attempts were NOT_APPLIED.
 */
public final class PublishedOnce implements Predicate {
    /** Gateway publishers use record values of at least this; Java producers use lower ones. */
    public static final long FIRST_VALUE = 1_000_000_000_000L;

    private final Map<Long, Published> byValue = new HashMap<>();
    private final Map<PartitionHistory, Scan> scans = new HashMap<>();

    private static final class Published {
        final String source;
        /** Attempts that have not been reported as NOT_APPLIED. */
        int attempts;

        @Nullable
        Location committed;

        Published(String source) {
            this.source = source;
        }
    }

    private record Location(PartitionId partition, PartitionHistory history, long offset) {
        @Override
        public String toString() {
            return "offset " + offset + " of " + partition;
        }
    }

    private static final class Scan {
        final Map<String, Long> lastValues = new HashMap<>();
        long nextOffset;
    }

    /** Records one attempt. Values increase within a {@code source}, which names a stream or a token. */
    public void sent(String source, long value) {
        byValue.computeIfAbsent(value, first -> new Published(source)).attempts++;
    }

    /** Records that one attempt had the outcome NOT_APPLIED. */
    public void notApplied(long value) {
        Published published = Objects.requireNonNull(byValue.get(value));
        published.attempts--;
        checkOutcome(value, published);
    }

    @Override
    public void wholeLogs(ClusterView cluster) {
        for (PartitionId partition : cluster.partitions()) {
            if (cluster.losses().mustKeep(partition)) {
                scan(cluster, partition);
            }
        }
    }

    private void scan(ClusterView cluster, PartitionId partition) {
        PartitionHistory history = cluster.histories().of(partition);
        Scan scan = scans.computeIfAbsent(history, first -> new Scan());
        for (StoredBatch batch : history.committed().tailMap(scan.nextOffset).values()) {
            for (StoredRecord record : batch.records()) {
                Published published = byValue.get(record.value());
                if (published != null && record.offset() >= scan.nextOffset) {
                    onCommitted(record.value(), published, new Location(partition, history, record.offset()), scan);
                }
            }
            scan.nextOffset = batch.nextOffset();
        }
    }

    private void onCommitted(long value, Published published, Location location, Scan scan) {
        Location earlier = published.committed;
        // After a permitted data loss, a partition has a new history, which repeats the surviving records.
        check(
                earlier == null
                        || (earlier.partition().equals(location.partition())
                                && earlier.history() != location.history()),
                "value %d of %s is at %s and at %s",
                value,
                published.source,
                earlier,
                location);
        published.committed = location;
        checkOutcome(value, published);
        Long previous = scan.lastValues.put(published.source, value);
        check(
                previous == null || previous < value,
                "value %d of %s is at %s, after value %d",
                value,
                published.source,
                location,
                previous);
    }

    private void checkOutcome(long value, Published published) {
        check(
                published.attempts > 0 || published.committed == null,
                "value %d of %s was NOT_APPLIED, but is at %s",
                value,
                published.source,
                published.committed);
    }
}
