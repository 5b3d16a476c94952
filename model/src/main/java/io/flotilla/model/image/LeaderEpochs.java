package io.flotilla.model.image;

/**
 * The ranges of leader epochs. A promotion adds {@link #PROMOTED}, so that the epochs that clients bring from a
 * mirror's source precede every record that is written here.
 */
public final class LeaderEpochs {
    /** The lowest epoch of a promoted partition. Its copied records have lower ones. */
    public static final int PROMOTED = 1 << 30;

    /** Exceeds the elections that a failing source holds after a mirror has last seen it. */
    private static final int MARGIN = 1_000;

    private LeaderEpochs() {}

    public static boolean isPromoted(int epoch) {
        return epoch >= PROMOTED;
    }

    /** How many metadata recoveries have advanced the epoch. */
    public static int recoveries(int epoch) {
        return epoch % PROMOTED / MetadataImage.EPOCHS_PER_RECOVERY;
    }

    /**
     * The epoch that a copy needs for its promotion to pass the source's epoch. It differs from its current one only if
     * the source was promoted too.
     */
    public static int ofCopy(int current, int sourceEpoch) {
        if (!isPromoted(sourceEpoch)) {
            return current;
        }
        int needed = Math.min(sourceEpoch - PROMOTED, PROMOTED / 2) + MARGIN;
        return current >= needed ? current : needed + MARGIN;
    }
}
