package io.flotilla.model.record;

/** The records of a batch are invalid, although its header and checksums may be valid. */
public final class CorruptBatchException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final transient BatchDefect defect;

    public CorruptBatchException(BatchDefect defect) {
        super(defect.message());
        this.defect = defect;
    }

    public static CorruptBatchException records(String message) {
        return new CorruptBatchException(new BatchDefect(BatchDefect.Kind.BAD_RECORDS, message));
    }

    public BatchDefect defect() {
        return defect;
    }
}
