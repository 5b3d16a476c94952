package io.flotilla.model.error;

/** Carries a {@link FlotillaError} where a value cannot be returned. */
public class FlotillaException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final transient FlotillaError error;

    public FlotillaException(FlotillaError error) {
        super(error.toString());
        this.error = error;
    }

    public FlotillaException(FlotillaError error, Throwable cause) {
        super(error.toString(), cause);
        this.error = error;
    }

    private FlotillaException(FlotillaError error, boolean hasTrace) {
        super(error.toString(), null, false, hasTrace);
        this.error = error;
    }

    /** Creates an exception without a stack trace, for error responses that may be sent thousands of times a second. */
    public static FlotillaException answer(FlotillaError error) {
        return new FlotillaException(error, false);
    }

    public FlotillaError error() {
        return error;
    }
}
