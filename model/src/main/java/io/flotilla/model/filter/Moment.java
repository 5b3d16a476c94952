package io.flotilla.model.filter;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.DateTimeException;
import java.time.LocalDate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * An instant or a time of day, as ISO 8601, SQL and Go write them. A date alone is its midnight, and no zone is UTC.
 * The parsers of java.time take only one of these forms each, and at most nine digits of a fraction.
 *
 * @param seconds since the Unix epoch or, without a date, since midnight
 * @param fraction its digits, without trailing zeros
 */
record Moment(boolean hasDate, long seconds, String fraction) {
    static final int DATE_LENGTH = "2027-01-31".length();

    private static final int LENGTH_MAX = 100;
    private static final long SECONDS_PER_DAY = 86_400;

    private static final Pattern FORMAT =
            Pattern.compile("(?:(\\d{4}|[+-]\\d{4,9})-(\\d\\d)-(\\d\\d)(?:[Tt ](?=\\d)|$))?"
                    + "(?:([01]\\d|2[0-4]):([0-5]\\d)(?::([0-5]\\d|60)(?:[.,](?=\\d)(\\d*?)0*)?)?"
                    + "(?: ?(?:[Zz]|UTC|([+-])(\\d\\d)(?::?(\\d\\d))?(?: [A-Z]{3,5})?))?(?:\\[[^]]+])?)?");

    /** Null for any other text. */
    static @Nullable Moment parse(ByteBuffer text) {
        if (!text.hasRemaining() || text.remaining() > LENGTH_MAX) {
            return null;
        }
        var bytes = new byte[text.remaining()];
        text.get(text.position(), bytes);
        Matcher parts = FORMAT.matcher(new String(bytes, StandardCharsets.ISO_8859_1));
        if (!parts.matches()) {
            return null;
        }
        boolean hasDate = parts.start(1) >= 0;
        long days;
        try {
            days = hasDate
                    ? LocalDate.of(number(parts, 1), number(parts, 2), number(parts, 3))
                            .toEpochDay()
                    : 0;
        } catch (DateTimeException e) {
            return null;
        }
        long zoneMinutes = ("-".equals(parts.group(8)) ? -1 : 1) * (60L * number(parts, 9) + number(parts, 10));
        long minutes = 60L * number(parts, 4) + number(parts, 5) - zoneMinutes;
        return new Moment(
                hasDate,
                SECONDS_PER_DAY * days + 60 * minutes + number(parts, 6),
                parts.start(7) < 0 ? "" : parts.group(7));
    }

    private static int number(Matcher parts, int group) {
        return parts.start(group) < 0 ? 0 : Integer.parseInt(parts.group(group));
    }

    /** Whether the text starts as {@code 2027-} does, so that it sorts among dates. */
    static boolean startsWithYear(ByteBuffer text) {
        boolean starts = text.remaining() > 4 && text.get(text.position() + 4) == '-';
        for (int i = 0; starts && i < 4; i++) {
            starts = Character.isDigit(text.get(text.position() + i));
        }
        return starts;
    }

    /** Negative, zero or positive, as this is before, at or after the other. */
    int compare(Moment other) {
        return seconds != other.seconds ? Long.compare(seconds, other.seconds) : fraction.compareTo(other.fraction);
    }
}
