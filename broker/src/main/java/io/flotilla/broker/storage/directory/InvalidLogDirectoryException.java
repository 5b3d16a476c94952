package io.flotilla.broker.storage.directory;

/** A log directory belongs to another broker or has unusable metadata. Aborts start-up. */
public final class InvalidLogDirectoryException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /** {@code message} is for the operator: what was found, what was expected, what to do. */
    public InvalidLogDirectoryException(String message) {
        super(message);
    }
}
