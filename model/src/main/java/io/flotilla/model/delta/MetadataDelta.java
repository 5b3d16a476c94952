package io.flotilla.model.delta;

import io.flotilla.model.image.MetadataImage;
import java.util.List;

/**
 * The records that take the metadata from one revision to the next; they apply atomically.
 *
 * @param previousRevision revision of the image that it applies to
 * @param revision revision of the resulting image; previousRevision + 1, except after a recovery from a lost majority
 */
public record MetadataDelta(long previousRevision, long revision, List<MetadataRecord> records) {
    public MetadataDelta {
        records = List.copyOf(records);
        if (revision <= previousRevision) {
            throw new IllegalArgumentException("revision " + revision + " does not follow " + previousRevision);
        }
    }

    /**
     * The image after this change.
     *
     * @throws IllegalArgumentException if the image is not at {@code previousRevision}
     */
    public MetadataImage applyTo(MetadataImage image) {
        if (image.revision() != previousRevision) {
            throw new IllegalArgumentException(
                    "a delta that follows revision " + previousRevision + " cannot apply to " + image.revision());
        }
        return Replay.all(image, records).withRevision(revision);
    }
}
