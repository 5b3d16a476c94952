package io.flotilla.broker.storage.file;

import java.util.OptionalLong;

/** File names in a log's folder, mostly a 20-digit offset and a suffix. */
public final class LogFileNames {
    public static final String SEGMENT = ".log";
    public static final String INDEX = ".index";
    public static final String PRODUCERS = ".producers";
    public static final String TEMPORARY = ".tmp";
    /** Appended to the name of a segment pending deletion. */
    public static final String DELETED = ".deleted";

    /** The cleaner's output, until it replaces the first input segment. */
    public static final String CLEANED = ".cleaned";
    /** Records which further segments a cleaned segment replaces. */
    public static final String MERGED = ".merged";

    public static final String CLEANER_CHECKPOINT = "cleaner-offset-checkpoint";

    /** Exists during a truncation, so that recovery after a crash fsyncs the partial result. */
    public static final String TRUNCATION_MARKER = "cut";

    public static final String EPOCHS = "leader-epoch-checkpoint";

    private static final int DIGITS = 20;

    private LogFileNames() {}

    /** @param offset at least 0 */
    public static String name(long offset, String kind) {
        String digits = Long.toString(offset); // Formatter is too slow for start-up with many logs
        return "0".repeat(DIGITS - digits.length()) + digits + kind;
    }

    /** The offset in a file name with this suffix; empty for other files. */
    public static OptionalLong parseOffset(String name, String kind) {
        if (name.length() != DIGITS + kind.length() || !name.endsWith(kind)) {
            return OptionalLong.empty();
        }
        try {
            long offset = Long.parseLong(name.substring(0, DIGITS));
            return offset < 0 ? OptionalLong.empty() : OptionalLong.of(offset);
        } catch (NumberFormatException notANumber) {
            return OptionalLong.empty();
        }
    }

    /** Whether {@code flotilla server -daemon} writes its output to such a file, which may be in a log directory. */
    public static boolean isDaemonOutput(String name) {
        return name.matches("server-\\d+\\.(out|log(\\.\\d+)?)");
    }
}
