package io.flotilla.fuzz;

import io.flotilla.model.filter.RecordFilter;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Fuzzes the parser of filters. An error must be one line with a position in the filter. A valid filter must be
 * applicable to any record, and never match together with its negation.
 */
public final class FilterFuzz {
    private static final Pattern ERROR = Pattern.compile("invalid filter at position ([1-9]\\d*): .+");
    private static final byte[] JSON =
            "{\"a\":{\"b\":-1.5e3},\"b\":\"é\\n\",\"c\":[true]}".getBytes(StandardCharsets.UTF_8);

    private FilterFuzz() {}

    /** Jazzer's entry point. */
    public static void fuzzerTestOneInput(byte[] input) {
        String text = new String(input, StandardCharsets.UTF_8);
        Optional<String> error = RecordFilter.validate(text);
        if (error.isEmpty()) {
            checkMatching(text, input);
        } else if (text.getBytes(StandardCharsets.UTF_8).length <= RecordFilter.BYTES_MAX) {
            Matcher matcher = ERROR.matcher(error.get());
            if (!matcher.matches()
                    || Integer.parseInt(matcher.group(1)) > text.codePoints().count() + 1) {
                throw new AssertionError("the error has no valid position: " + error.get());
            }
        }
    }

    private static void checkMatching(String text, byte[] input) {
        String negation = "NOT (" + text + ")";
        boolean withinLimits = RecordFilter.validate(negation).isEmpty();
        for (byte[] bytes : List.of(JSON, input, new byte[] {'1'}, new byte[0])) {
            var record = new UniformRecord(ByteBuffer.wrap(bytes));
            if (RecordFilter.parse(text).test(record).isSelected()
                    && withinLimits
                    && RecordFilter.parse(negation).test(record).isSelected()) {
                throw new AssertionError("the filter and its negation both match");
            }
        }
    }

    static List<byte[]> seeds() {
        return Stream.of(
                        "a IN ('paid', 'it''s', 1, TRUE) AND \"b-\"\"c\" NOT LIKE 'eu!%_é%' ESCAPE '!'",
                        "NOT ($value.a.b BETWEEN -1.5e+3 AND .5 OR $key IS NOT NULL)",
                        "$value.\"b\" >= 'é' or a <> false and (a != 1 or $value like '%a%')")
                .map(filter -> filter.getBytes(StandardCharsets.UTF_8))
                .toList();
    }
}
