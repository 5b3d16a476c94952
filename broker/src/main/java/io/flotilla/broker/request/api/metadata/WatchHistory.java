package io.flotilla.broker.request.api.metadata;

import io.flotilla.model.delta.MetadataChange;
import io.flotilla.model.image.MetadataImage;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.concurrent.ConcurrentSkipListMap;

/** Recent metadata deltas, from which watchers resume. Written on the metadata loop; any thread may read it. */
final class WatchHistory {
    /** A few MiB. Each delta keeps its image in memory, with every partition state that was replaced since. */
    private static final int WEIGHT_MAX = 10_000;

    private final int stepsMax;
    private final NavigableMap<Long, WatchDelta> byPrevious = new ConcurrentSkipListMap<>();
    private volatile MetadataImage image = MetadataImage.EMPTY;
    private long weight;

    WatchHistory(int stepsMax) {
        this.stepsMax = stepsMax;
    }

    void add(MetadataChange change) {
        retain(change);
        image = change.after(); // last, so that its readers find the delta
    }

    private void retain(MetadataChange change) {
        WatchDelta step = WatchDelta.of(change).orElse(null);
        if (step == null) {
            byPrevious.clear();
            weight = 0;
            return;
        }
        byPrevious.put(step.previousRevision(), step);
        weight += step.weight();
        while (byPrevious.size() > stepsMax || (weight > WEIGHT_MAX && byPrevious.size() > 1)) {
            weight -= byPrevious.pollFirstEntry().getValue().weight();
        }
    }

    MetadataImage image() {
        return image;
    }

    /** See {@link MetadataApi#changesSince}. */
    PartitionChanges changesSince(long revision, int partitionsMax) {
        long latest = image.revision();
        List<PartitionChanges.OfTopic> topics = new ArrayList<>();
        boolean brokers = false;
        int partitions = 0;
        for (long position = revision; position < latest; ) {
            WatchDelta delta = byPrevious.get(position);
            if (delta == null || delta.changesFeatureLevel()) {
                return new PartitionChanges(latest, true, true, List.of());
            }
            for (PartitionChanges.OfTopic topic : delta.changedPartitions()) {
                partitions += topic.partitions().size();
                if (partitions > partitionsMax) {
                    return new PartitionChanges(latest, true, true, List.of());
                }
                topics.add(topic);
            }
            brokers |= delta.changesBrokers();
            position = delta.revision();
        }
        return new PartitionChanges(latest, false, brokers, topics);
    }

    /** The delta that follows a revision; empty if it is no longer retained. */
    Optional<WatchDelta> after(long revision) {
        return Optional.ofNullable(byPrevious.get(revision));
    }
}
