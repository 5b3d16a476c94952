package io.flotilla.broker.storage.segment;

/** A truncation or compaction invalidated a read. Discard the data, and retry if the leader epoch still allows. */
public final class LogTruncatedException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    public LogTruncatedException() {
        super("the log was truncated or cleaned while it was read");
    }
}
