package io.flotilla.model.record.payload;

import io.flotilla.model.record.RecordHeader;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * The header with a record's own delay: the milliseconds, in decimal digits, from its append until share groups may
 * deliver it. Of several, the last one counts.
 */
public final class RecordDelay {
    public static final String HEADER = "flotilla.delay.ms";
    public static final long MS_MAX = TimeUnit.DAYS.toMillis(3_650);
    public static final long NONE = -1;

    private static final int QUOTED_BYTES_MAX = 24;

    private RecordDelay() {}

    /** @throws IllegalArgumentException unless the delay is between 0 and {@link #MS_MAX} */
    public static RecordHeader header(long delayMs) {
        validate(delayMs).ifPresent(defect -> {
            throw new IllegalArgumentException(defect);
        });
        return new RecordHeader(HEADER, ByteBuffer.wrap(Long.toString(delayMs).getBytes(StandardCharsets.US_ASCII)));
    }

    /** Describes a delay that is out of range. */
    public static Optional<String> validate(long delayMs) {
        return delayMs >= 0 && delayMs <= MS_MAX
                ? Optional.empty()
                : Optional.of("the delay is " + delayMs + " ms; use 0 to " + MS_MAX + " (10 years)");
    }

    /** Describes a malformed value of the header. */
    public static Optional<String> validate(ByteBuffer value) {
        if (parse(value, value.position(), value.limit()) != NONE) {
            return Optional.empty();
        }
        var head = new byte[Math.min(QUOTED_BYTES_MAX, value.remaining())];
        value.get(value.position(), head);
        var text = new String(head, StandardCharsets.US_ASCII);
        String quoted = text.matches("\\p{Print}*")
                ? "'" + text + "'"
                : "0x" + HexFormat.of().formatHex(head);
        return Optional.of("header " + HEADER + " is " + quoted + (head.length < value.remaining() ? "..." : "")
                + "; send 0 to " + MS_MAX + " milliseconds as decimal text");
    }

    /** The current record's delay, or {@link #NONE}: also for a malformed one, which version 0.3.0 accepted. */
    public static long of(RecordReader record) {
        if (record.headerCount() == 0) {
            return NONE;
        }
        long[] delayMs = {NONE};
        record.forEachHeader((key, value) -> {
            if (value != null && isKey(key)) {
                delayMs[0] = parse(value, value.position(), value.limit());
            }
        });
        return delayMs[0];
    }

    public static boolean isKey(ByteBuffer name) {
        return isKey(name, name.position(), name.limit());
    }

    static boolean isKey(ByteBuffer bytes, int from, int to) {
        boolean equal = to - from == HEADER.length();
        for (int at = from; equal && at < to; at++) {
            equal = bytes.get(at) == HEADER.charAt(at - from);
        }
        return equal;
    }

    /** Returns {@link #NONE} for a value that is empty, malformed or too large. */
    static long parse(ByteBuffer bytes, int from, int to) {
        long delayMs = from < to ? 0 : NONE;
        for (int at = from; at < to; at++) {
            int digit = bytes.get(at) - '0';
            delayMs = delayMs * 10 + digit;
            if (digit < 0 || digit > 9 || delayMs > MS_MAX) {
                return NONE;
            }
        }
        return delayMs;
    }
}
