package io.flotilla.model.error;

/** Bounds the messages that leave a node, because they quote input of any length. */
public final class ErrorText {
    /** The longest error message in a response. */
    public static final int CHARS_MAX = 2_000;

    private static final String ELLIPSIS = "...";

    private ErrorText() {}

    public static String abbreviate(String message) {
        return abbreviate(message, CHARS_MAX);
    }

    /** Removes the middle, since the limit and the remedy follow the quoted value. Never splits a surrogate pair. */
    public static String abbreviate(String message, int charsMax) {
        if (message.length() <= charsMax) {
            return message;
        }
        int head = (charsMax - ELLIPSIS.length()) / 2;
        int tail = message.length() - head;
        return message.substring(0, Character.isLowSurrogate(message.charAt(head)) ? head - 1 : head)
                + ELLIPSIS
                + message.substring(Character.isLowSurrogate(message.charAt(tail)) ? tail + 1 : tail);
    }
}
