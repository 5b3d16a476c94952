package io.flotilla.schema.json;

import com.google.re2j.Pattern;
import com.google.re2j.PatternSyntaxException;
import io.flotilla.model.text.PatternSize;
import io.flotilla.schema.api.SchemaException;
import io.flotilla.schema.text.JsonReader;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Compiles regular expressions with RE2, which matches in linear time. A pattern that RE2 lacks, such as a lookahead,
 * or that is too large, fails only when it is matched: clients with other engines can still use its schema.
 */
final class Patterns {
    /** The limits on {@link PatternSize}, of one pattern and of all that one schema compiles. */
    private static final int SIZE_MAX = 10_000;

    private static final int TOTAL_SIZE_MAX = 50_000;
    private static final int BYTES_PER_UNIT = 400;

    /** The size of a class such as {@code \p{L}}, which is a table of ranges. */
    private static final int UNICODE_CLASS_SIZE = 40;

    /** RE2/J never finishes folding the case of some letters outside ASCII. */
    private static final Pattern FOLDS_CASE = Pattern.compile("\\(\\?[a-zA-Z]*i");

    private static final Pattern BEYOND_ASCII = Pattern.compile("[^\\x00-\\x7f]|\\\\[xu]");

    record Regex(String source, @Nullable Pattern pattern, long size) {
        boolean find(String text) {
            if (pattern == null) {
                throw new SchemaException("the broker cannot match the pattern '" + JsonReader.abbreviate(source)
                        + "'; use RE2 syntax, without lookaround, backreferences or large repetition counts");
            }
            return pattern.matcher(text).find();
        }
    }

    private final Map<String, Regex> known = new HashMap<>();
    private long totalSize;

    /** Not thread-safe. Throws {@link PatternSyntaxException} if brackets do not pair up. */
    void add(String source) {
        known.computeIfAbsent(source, this::compile);
    }

    /** For a pattern that was added. */
    Regex get(String source) {
        return known.getOrDefault(source, new Regex(source, null, 0));
    }

    long heapBytes() {
        return BYTES_PER_UNIT * (totalSize + known.size());
    }

    private Regex compile(String source) {
        if (source.length() > SIZE_MAX
                || totalSize >= TOTAL_SIZE_MAX
                || (FOLDS_CASE.matcher(source).find()
                        && BEYOND_ASCII.matcher(source).find())) {
            return get(source);
        }
        String translated = translate(source);
        long size = 10 + PatternSize.estimate(translated, SIZE_MAX);
        long stored = size + source.length() / 4 + UNICODE_CLASS_SIZE * (source.split("\\\\[pP]", -1).length - 1L);
        if (stored > SIZE_MAX) {
            return get(source);
        }
        totalSize += stored;
        try {
            return new Regex(source, Pattern.compile(translated), size);
        } catch (PatternSyntaxException e) {
            if (e.getDescription().startsWith("missing closing") && !source.contains("[^]")) {
                throw e;
            }
            return get(source);
        }
    }

    /** Rewrites ECMAScript's escapes of UTF-16 units in RE2's syntax. */
    private static String translate(String source) {
        return source.replaceAll("(?<!\\\\)((?:\\\\\\\\)*+)\\\\u(\\p{XDigit}{4})", "$1\\\\x{$2}");
    }
}
