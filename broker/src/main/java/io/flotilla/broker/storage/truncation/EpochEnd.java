package io.flotilla.broker.storage.truncation;

/**
 * Where a leader epoch ends in a log.
 *
 * @param epoch the log's largest epoch not above the requested one, or {@link #NO_EPOCH}
 * @param endOffset the offset after the epoch's last record, or the log start offset if there is no such epoch
 */
public record EpochEnd(int epoch, long endOffset) {
    public static final int NO_EPOCH = -1;
}
