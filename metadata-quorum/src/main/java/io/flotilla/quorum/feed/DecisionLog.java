package io.flotilla.quorum.feed;

import io.flotilla.model.delta.MetadataRecord;
import io.flotilla.model.delta.MetadataRecord.PartitionSet;
import io.flotilla.model.delta.MetadataRecord.TopicRemoved;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.PartitionState;
import io.flotilla.quorum.command.AppliedDelta;
import io.flotilla.quorum.command.DeltaListener;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;

/**
 * The recent changes of each partition with their causes, bounded per partition and in total. Every voter keeps one, so
 * that it survives a controller failover; a restart or a loaded snapshot clears it. Written by the apply thread, read
 * by any thread. Nothing to close.
 */
public final class DecisionLog implements DeltaListener {
    static final int ENTRIES_PER_PARTITION_MAX = 16;
    /** About 20 MB, or 1/40 of the heap; the oldest entry is evicted first. */
    private static final int ENTRIES_MAX =
            (int) Math.min(50_000, Runtime.getRuntime().maxMemory() / (16 << 10));

    private final int entriesMax;

    // Guarded by this:
    private final Map<PartitionId, Deque<Numbered>> entries = new TreeMap<>();
    /** The partition of each entry, by increasing sequence number. */
    private final NavigableMap<Long, PartitionId> oldestFirst = new TreeMap<>();

    private long number;
    private MetadataImage image = MetadataImage.EMPTY;

    /**
     * One decision.
     *
     * @param atMs milliseconds since the Unix epoch; 0 if unknown
     * @param cause human-readable; empty if unknown, in which case the state may be older than the revision
     * @param state the partition from this revision on
     * @param creates whether this decision created the partition
     */
    public record Entry(long revision, long atMs, String cause, PartitionState state, boolean creates) {}

    private record Numbered(long number, Entry entry) {}

    /**
     * The retained history of a partition.
     *
     * @param image the metadata that the last entry belongs to
     * @param entries oldest first, at least one
     */
    public record Found(MetadataImage image, List<Entry> entries) {
        public Found {
            entries = List.copyOf(entries);
        }

        /** Whether the history goes back to the partition's creation. */
        public boolean complete() {
            return entries.get(0).creates();
        }
    }

    public DecisionLog() {
        this(ENTRIES_MAX);
    }

    DecisionLog(int entriesMax) {
        this.entriesMax = entriesMax;
    }

    @Override
    public synchronized void applied(AppliedDelta applied) {
        for (MetadataRecord record : applied.delta().records()) {
            if (record instanceof PartitionSet set) {
                add(new PartitionId(set.topic(), set.partition()), set.state(), applied);
            } else if (record instanceof TopicRemoved removed) {
                removeTopic(removed.id());
            }
        }
        image = applied.image();
    }

    private void add(PartitionId id, PartitionState state, AppliedDelta applied) {
        Optional<PartitionState> before = image.topics().partition(id);
        Deque<Numbered> known = entries.computeIfAbsent(id, any -> new ArrayDeque<>(2));
        if (known.isEmpty() && before.isPresent()) {
            keep(id, known, new Entry(image.revision(), 0, "", before.get(), false));
        }
        Numbered last = known.peekLast();
        if (last != null && last.entry().revision() == applied.delta().revision()) {
            oldestFirst.remove(known.removeLast().number()); // keep only the last change of a revision
        }
        keep(
                id,
                known,
                new Entry(applied.delta().revision(), applied.decidedAtMs(), applied.cause(), state, before.isEmpty()));
        while (oldestFirst.size() > entriesMax) {
            evictOldest(oldestFirst.firstEntry().getValue());
        }
    }

    private void keep(PartitionId id, Deque<Numbered> known, Entry entry) {
        number++;
        known.addLast(new Numbered(number, entry));
        oldestFirst.put(number, id);
        if (known.size() > ENTRIES_PER_PARTITION_MAX) {
            evictOldest(id);
        }
    }

    private void evictOldest(PartitionId id) {
        Deque<Numbered> known = Objects.requireNonNull(entries.get(id));
        oldestFirst.remove(known.removeFirst().number());
        if (known.isEmpty()) {
            entries.remove(id);
        }
    }

    private void removeTopic(TopicId topic) {
        int count = image.topics()
                .withId(topic)
                .map(known -> known.partitions().size())
                .orElse(0);
        for (int partition = 0; partition < count; partition++) {
            Deque<Numbered> known = entries.remove(new PartitionId(topic, partition));
            if (known != null) {
                known.forEach(kept -> oldestFirst.remove(kept.number()));
            }
        }
    }

    @Override
    public synchronized void loaded(MetadataImage loaded) {
        entries.clear();
        oldestFirst.clear();
        image = loaded;
    }

    /** Returns the partition's history, or empty if the partition does not exist. */
    public synchronized Optional<Found> find(String topic, int partition) {
        return image.topics()
                .named(topic)
                .flatMap(known -> known.partition(partition).map(state -> {
                    Deque<Numbered> kept = entries.get(new PartitionId(known.id(), partition));
                    return new Found(
                            image,
                            kept == null
                                    ? List.of(new Entry(image.revision(), 0, "", state, false))
                                    : kept.stream().map(Numbered::entry).toList());
                }));
    }
}
