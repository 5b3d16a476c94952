package io.flotilla.model.transaction;

import io.flotilla.model.id.IdRange;
import io.flotilla.model.id.TransactionalProducerIds;
import io.flotilla.model.image.MetadataImage;

/** A producer id in one epoch. */
public record ProducerIdAndEpoch(long id, int epoch) {
    public static final ProducerIdAndEpoch NONE = new ProducerIdAndEpoch(-1, -1);

    /** The highest epoch that a producer gets. The one above it is left for the marker that fences it. */
    public static final int EPOCH_MAX = Short.MAX_VALUE - 1;

    /** Whether the producer needs a new id before its next epoch. */
    public boolean isExhausted() {
        return epoch >= EPOCH_MAX;
    }

    /**
     * How many metadata recoveries preceded the id's allocation; each advances producer ids as far as revisions. A
     * restore from a backup forgets the later epochs of an earlier id, which clients may still hold.
     */
    public long generation() {
        return MetadataImage.recoveriesBefore(TransactionalProducerIds.allocatedId(id));
    }

    /** Whether another cluster may have given the same id to the same transactional id. */
    public boolean isShared() {
        return IdRange.isShared(TransactionalProducerIds.allocatedId(id));
    }

    @Override
    public String toString() {
        return "producer " + id + " in epoch " + epoch;
    }
}
