package io.flotilla.schema.api;

/** A schema is invalid, or a value does not match its schema. The message gives the path and a remedy. */
public final class SchemaException extends RuntimeException {
    private static final int MESSAGE_CHARS_MAX = 1_000;

    /** Shortens the message, which may quote the input. */
    public SchemaException(String message) {
        super(shorten(message), null, false, /* writableStackTrace= */ false);
    }

    static String shorten(String message) {
        return message.length() <= MESSAGE_CHARS_MAX ? message : message.substring(0, MESSAGE_CHARS_MAX) + "...";
    }

    @Override
    public String getMessage() {
        return String.valueOf(super.getMessage());
    }
}
