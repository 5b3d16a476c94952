package io.flotilla.kafka.protocol;

/** A request that cannot get a response. As in Kafka, its connection is closed. */
public final class InvalidFrameException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    public InvalidFrameException(String message) {
        super(message);
    }

    InvalidFrameException(String message, Throwable cause) {
        super(message, cause);
    }
}
