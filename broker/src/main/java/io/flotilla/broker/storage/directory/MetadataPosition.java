package io.flotilla.broker.storage.directory;

/**
 * How far the metadata had advanced when a broker applied it. Neither counter ever decreases, so a controller with a
 * lower value was restored from an older copy.
 */
public record MetadataPosition(long revision, long nextProducerId) {
    public static final MetadataPosition NONE = new MetadataPosition(0, 0);

    public MetadataPosition max(MetadataPosition other) {
        return new MetadataPosition(Math.max(revision, other.revision), Math.max(nextProducerId, other.nextProducerId));
    }
}
