package io.flotilla.broker.storage.segment;

/** Stored batches that were valid are now corrupt. The replica reports itself as corrupt (R19). */
public final class CorruptLogException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final long offset;

    public CorruptLogException(long offset, String message) {
        super(message);
        this.offset = offset;
    }

    /** The first offset known to be lost. */
    public long offset() {
        return offset;
    }

    public LogCorruption corruption() {
        return new LogCorruption(offset, String.valueOf(getMessage()));
    }
}
