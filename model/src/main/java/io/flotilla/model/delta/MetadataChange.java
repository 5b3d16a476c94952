package io.flotilla.model.delta;

import io.flotilla.model.image.MetadataImage;
import java.util.Optional;

/**
 * A change of the applied metadata.
 *
 * @param delta the records that led from one image to the other; empty for a snapshot, which may skip revisions
 */
public record MetadataChange(MetadataImage before, MetadataImage after, Optional<MetadataDelta> delta) {
    /** Whether the quorum was recovered after losing its majority, which may have lost the latest revisions. */
    public boolean beginsHistory() {
        return before.bootstrapped() && !before.historyId().equals(after.historyId());
    }

    /** Whether the configs that topics inherit changed; no topic record in the delta shows that. */
    public boolean changesTopicDefaults() {
        return !before.topics().defaults().equals(after.topics().defaults());
    }
}
