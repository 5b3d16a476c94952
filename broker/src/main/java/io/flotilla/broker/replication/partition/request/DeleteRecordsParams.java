package io.flotilla.broker.replication.partition.request;

/**
 * The parameters of a DeleteRecords request for one partition.
 *
 * @param offset records below it are deleted; {@link #HIGH_WATERMARK} for the high watermark
 * @param deadlineNanos when to stop waiting for the ISR, on the monotonic clock
 */
public record DeleteRecordsParams(long offset, long deadlineNanos) {
    public static final long HIGH_WATERMARK = -1;
}
