package io.flotilla.broker.request.api.metadata;

import io.flotilla.broker.membership.metadata.MetadataChange;
import io.flotilla.model.image.MetadataImage;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;

/** Recent metadata deltas, from which watchers resume. Metadata loop only. */
final class WatchHistory {
    /** A few MiB. Each delta keeps its image in memory, with every partition state that was replaced since. */
    private static final int WEIGHT_MAX = 10_000;

    private final int stepsMax;
    private final NavigableMap<Long, WatchDelta> byPrevious = new TreeMap<>();
    private MetadataImage image = MetadataImage.EMPTY;
    private long weight;

    WatchHistory(int stepsMax) {
        this.stepsMax = stepsMax;
    }

    void add(MetadataChange change) {
        image = change.after();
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

    /** The delta that follows a revision; empty if it is no longer retained. */
    Optional<WatchDelta> after(long revision) {
        return Optional.ofNullable(byPrevious.get(revision));
    }
}
