package io.flotilla.broker.coordinator.share;

import io.flotilla.broker.replication.partition.Partition;
import io.flotilla.broker.replication.partition.request.CommittedLog;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.Queues;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.time.Clock;
import java.util.Collection;
import java.util.Comparator;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Keeps the counts and the TTL of the queues that this broker leads current while no worker asks for jobs. A partition
 * is swept only when its log, leader or configs have changed, or a job expires. Thread-safe.
 */
public final class QueueSweeper {
    /** Per poll. Spreads the loads after a failover. */
    private static final int FIRST_SWEEPS_MAX = 100;

    private static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(5);

    private final SharePartitionManager partitions;
    private final Supplier<MetadataImage> image;
    private final Clock clock;
    private final int brokerId;

    /** The latest sweep of each partition of the last poll. */
    private Map<PartitionId, Sweep> sweeps = Map.of();

    private record Inputs(
            int leaderEpoch, long logStart, long stableEnd, long highWatermark, Map<String, String> configs) {}

    private record Sweep(Inputs inputs, long startedNanos, CompletableFuture<Long> nextMs) {}

    public QueueSweeper(SharePartitionManager partitions, Supplier<MetadataImage> image, Clock clock, int brokerId) {
        this.partitions = partitions;
        this.image = image;
        this.clock = clock;
        this.brokerId = brokerId;
    }

    /** Call every second with all local replicas that may belong to queues. */
    public synchronized void poll(Collection<Partition> replicas) {
        MetadataImage metadata = image.get();
        if (metadata.featureLevel() < FeatureRange.JOB_CONTROL) {
            return; // a sweep stores its settings
        }
        Map<PartitionId, Sweep> next = new TreeMap<>();
        int firstSweeps = 0;
        for (Partition replica :
                replicas.stream().sorted(Comparator.comparing(Partition::id)).toList()) {
            PartitionId id = replica.id();
            CommittedLog log = replica.publisher().current();
            TopicImage queue = metadata.topics().withId(id.topic()).orElse(null);
            if (log == null || log.highWatermark() == 0 || queue == null || !leadsQueue(queue, id)) {
                continue;
            }
            var inputs = new Inputs(
                    log.leaderEpoch(),
                    log.logStart(),
                    log.readableEnd(true),
                    log.highWatermark(),
                    metadata.groupOverrides(queue.name()));
            Sweep last = sweeps.get(id);
            if (last == null ? firstSweeps++ < FIRST_SWEEPS_MAX : isDue(last, inputs)) {
                next.put(id, new Sweep(inputs, clock.nanos(), partitions.sweep(queue.name(), id)));
            } else if (last != null) {
                next.put(id, last);
            }
        }
        sweeps = next;
    }

    private boolean leadsQueue(TopicImage topic, PartitionId id) {
        return Queues.isQueue(topic)
                && !topic.isReadOnly()
                && topic.partition(id.partition())
                        .filter(state -> state.leader() == brokerId)
                        .isPresent();
    }

    private boolean isDue(Sweep last, Inputs inputs) {
        if (!last.nextMs().isDone()) {
            return false;
        } else if (last.nextMs().isCompletedExceptionally()) {
            return clock.nanos() - last.startedNanos() >= RETRY_NANOS;
        }
        return !inputs.equals(last.inputs()) || clock.wallMs() > last.nextMs().getNow(0L);
    }
}
