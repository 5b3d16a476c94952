package io.flotilla.model.filter;

import java.nio.ByteBuffer;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** A text in a filter, and what it stands for beside a value of each type; null where it stands for none. Immutable. */
final class TextLiteral {
    private static final Pattern PERIOD = Pattern.compile("\\d{4}(-(\\d\\d(-(\\d\\d[Tt ](\\d\\d)?)?)?)?)?");
    private static final String PERIOD_START = "0000-01-01T00:00";

    /** A year, an hour, or a date without its hyphens. */
    private static final Pattern NO_COUNT = Pattern.compile(".{1,4}|(19|20)\\d{4}(\\d\\d|\\d{6}|\\d{8})?");

    final String text;
    final ByteBuffer bytes;
    final @Nullable Moment time;

    /** Where the year, month or hour starts that the text names, as {@code 2027-01} does. */
    final @Nullable Moment periodStart;

    final @Nullable Decimal number;

    /** The days or fractions of a second that a time stores. */
    final @Nullable Decimal count;

    /** The length of a duration. */
    final @Nullable Decimal seconds;

    TextLiteral(String text) {
        this.text = text;
        bytes = Operands.utf8(text);
        time = Moment.parse(bytes);
        periodStart = PERIOD.matcher(text).matches()
                ? Moment.parse(Operands.utf8(text + PERIOD_START.substring(text.length())))
                : null;
        number = Decimal.parse(bytes);
        count = number == null || NO_COUNT.matcher(text).matches() ? null : number;
        seconds = Decimal.parseSeconds(bytes);
    }
}
