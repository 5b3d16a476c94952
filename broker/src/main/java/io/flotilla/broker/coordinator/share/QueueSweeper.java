package io.flotilla.broker.coordinator.share;

import io.flotilla.broker.loop.ThrottledWarning;
import io.flotilla.broker.replication.partition.Partition;
import io.flotilla.broker.replication.partition.request.CommittedLog;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.Queues;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.time.Clock;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/**
 * Keeps counts and TTLs current while no worker asks for records, for the queues and the groups with a filter whose
 * partitions this broker leads. A share partition is swept only when its log, leader or configs have changed, or a
 * record expires. Thread-safe.
 */
public final class QueueSweeper {
    /** Per poll. Spreads the loads after a failover. */
    private static final int FIRST_SWEEPS_MAX = 100;

    /** An estimate of a loaded share partition's heap, without its records. */
    private static final int LEADER_BYTES = 4 << 10;

    private static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(5);

    private final SharePartitionManager partitions;
    private final SharePorts ports;
    private final Clock clock;
    private final FilteredTopics filtered;
    private final ThrottledWarning limitWarning;

    /** The latest sweep of each share partition of the last poll. */
    private Map<Target, Sweep> sweeps = Map.of();

    private record Target(PartitionId id, String group) {
        static final Comparator<Target> ORDER = Comparator.comparing(Target::id).thenComparing(Target::group);
    }

    private record Inputs(
            int leaderEpoch, long logStart, long stableEnd, long highWatermark, Map<String, String> configs) {}

    private record Sweep(Inputs inputs, long startedNanos, CompletableFuture<Long> nextMs) {}

    public QueueSweeper(SharePartitionManager partitions) {
        this.partitions = partitions;
        this.ports = partitions.ports();
        this.clock = ports.clock();
        this.filtered = new FilteredTopics(ports);
        this.limitWarning = new ThrottledWarning(QueueSweeper.class, clock);
    }

    /** Call every second with all local replicas that may be retained for share groups. */
    public synchronized void poll(Collection<Partition> retained) {
        MetadataImage image = ports.image().get();
        if (image.featureLevel() < FeatureRange.JOB_CONTROL) {
            return; // a sweep stores its settings
        }
        filtered.poll(image);
        Map<Target, Sweep> next = new TreeMap<>(Target.ORDER);
        int firstSweeps = 0;
        for (Target target : targets(image, retained)) {
            CommittedLog log = ports.partitions()
                    .apply(target.id())
                    .map(replica -> replica.publisher().current())
                    .orElse(null);
            // A group with a filter needs its state before the first record, to appear in descriptions.
            if (log == null || (log.highWatermark() == 0 && !FilteredTopics.hasFilter(image, target.group()))) {
                continue;
            }
            var inputs = new Inputs(
                    log.leaderEpoch(),
                    log.logStart(),
                    log.readableEnd(true),
                    log.highWatermark(),
                    image.groupOverrides(target.group()));
            Sweep last = sweeps.get(target);
            if (last == null ? firstSweeps++ < FIRST_SWEEPS_MAX : isDue(last, inputs)) {
                next.put(target, new Sweep(inputs, clock.nanos(), partitions.sweep(target.group(), target.id())));
            } else if (last != null) {
                next.put(target, last);
            }
        }
        sweeps = next;
    }

    /** At the limit, the groups that hold up retention come first. */
    private Set<Target> targets(MetadataImage image, Collection<Partition> retained) {
        Set<Target> queues = new TreeSet<>(Target.ORDER);
        Set<Target> targets = new TreeSet<>(Target.ORDER);
        long max = ports.quota().limitBytes() / LEADER_BYTES;
        for (PartitionId id : retained.stream().map(Partition::id).sorted().toList()) {
            TopicImage topic = image.topics().withId(id.topic()).orElse(null);
            if (topic != null && leads(topic, id.partition())) {
                if (Queues.isQueue(topic)) {
                    queues.add(new Target(id, topic.name()));
                }
                Queues.retainingGroups(topic.configs()).stream()
                        .filter(group -> FilteredTopics.hasFilter(image, group)
                                || Queues.source(image, group).equals(topic.name()))
                        .forEach(group -> add(targets, new Target(id, group), max));
            }
        }
        Map<TopicId, List<PartitionId>> led = new TreeMap<>();
        filtered.forEach((group, topic) -> {
            for (PartitionId id : led.computeIfAbsent(topic, same -> ledPartitions(image, topic))) {
                if (!add(targets, new Target(id, group), max)) {
                    return;
                }
            }
        });
        targets.addAll(queues);
        return targets;
    }

    private boolean add(Set<Target> targets, Target target, long max) {
        if (targets.size() < max || targets.contains(target)) {
            targets.add(target);
            return true;
        }
        limitWarning.warn("Groups with a filter have more than " + max + " share partitions on this broker, so the"
                + " others are scanned only while consumers run; raise share.partitions.max.bytes");
        return false;
    }

    private List<PartitionId> ledPartitions(MetadataImage image, TopicId id) {
        return image.topics().withId(id).stream()
                .flatMap(topic -> IntStream.range(0, topic.partitions().size())
                        .filter(partition -> leads(topic, partition))
                        .mapToObj(partition -> new PartitionId(id, partition)))
                .toList();
    }

    private boolean leads(TopicImage topic, int partition) {
        return !topic.isReadOnly()
                && topic.partition(partition)
                        .filter(state -> state.leader() == ports.brokerId())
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
