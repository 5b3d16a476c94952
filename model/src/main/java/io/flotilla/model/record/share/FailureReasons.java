package io.flotilla.model.record.share;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CodingErrorAction;

/** Shortens the reason that a worker gives for a failed job, which is often a stack trace. */
public final class FailureReasons {
    public static final int BYTES_MAX = 256;

    private static final String GAP = " ... ";
    private static final int CAUSE_BYTES_MAX = 160;

    /** At most 3 bytes each, so they fit into {@link #CAUSE_BYTES_MAX}. */
    private static final int TAIL_CHARS = 53;

    private FailureReasons() {}

    /**
     * Returns at most {@link #BYTES_MAX} bytes of valid UTF-8. A Python traceback keeps its innermost frame and its
     * exception, a Java stack trace its start and its root cause, and other text its start and its end.
     */
    public static String shorten(String reason) {
        if (reason.isEmpty()) {
            return reason;
        }
        String whole = prefix(reason, BYTES_MAX);
        if (whole.length() == reason.length()) {
            return whole;
        }
        int frame = reason.lastIndexOf("\n  File \"");
        int exception = frame;
        while (exception >= 0 && reason.startsWith("\n ", exception)) {
            exception = reason.indexOf('\n', exception + 1);
        }
        int cause = reason.lastIndexOf("\nCaused by: ");
        if (exception >= 0) {
            return join(reason.substring(frame, exception), reason.substring(exception));
        } else if (cause >= 0) {
            int end = reason.indexOf('\n', cause + 1);
            return join(reason.substring(0, cause), reason.substring(cause, end < 0 ? reason.length() : end));
        }
        int tail = reason.length() - TAIL_CHARS;
        tail += Character.isLowSurrogate(reason.charAt(tail)) ? 1 : 0;
        return join(reason.substring(0, tail), reason.substring(tail));
    }

    private static String join(String context, String cause) {
        String end = GAP + prefix(cause.strip(), CAUSE_BYTES_MAX);
        return prefix(context.strip(), BYTES_MAX - end.getBytes(UTF_8).length) + end;
    }

    /** Cuts at a character boundary, and replaces unpaired surrogates. */
    private static String prefix(String text, int bytesMax) {
        ByteBuffer bytes = ByteBuffer.allocate(bytesMax);
        UTF_8.newEncoder().onMalformedInput(CodingErrorAction.REPLACE).encode(CharBuffer.wrap(text), bytes, true);
        return UTF_8.decode(bytes.flip()).toString();
    }
}
