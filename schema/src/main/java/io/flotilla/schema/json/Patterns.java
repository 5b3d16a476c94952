package io.flotilla.schema.json;

import com.google.re2j.Pattern;
import com.google.re2j.PatternSyntaxException;
import io.flotilla.model.text.PatternSize;
import io.flotilla.schema.api.SchemaException;
import io.flotilla.schema.text.JsonReader;
import java.util.HashMap;
import java.util.Map;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;

/**
 * The regular expressions of one schema. RE2 matches those that it can, in linear time, and {@link Backtracker} the
 * others. A pattern that neither can match fails only when it is used: clients with other engines can use its schema.
 */
final class Patterns {
    /** The limits on the size of one pattern, and of all that one schema compiles for one engine. */
    private static final int SIZE_MAX = 10_000;

    private static final int TOTAL_SIZE_MAX = 50_000;
    private static final int BYTES_PER_UNIT = 400;

    /** The size of a class such as {@code \p{L}}, which is a table of ranges. */
    private static final int UNICODE_CLASS_SIZE = 40;

    /** RE2/J never finishes folding the case of some letters outside ASCII. */
    private static final Pattern FOLDS_CASE = Pattern.compile("\\(\\?[a-zA-Z]*i");

    private static final Pattern BEYOND_ASCII = Pattern.compile("[^\\x00-\\x7f]|\\\\[xuS]");

    /** @param matcher null if the pattern cannot be matched */
    record Regex(String source, @Nullable BiPredicate<String, Budget> matcher) {
        boolean find(String text, Budget budget) {
            if (matcher == null) {
                throw new SchemaException("the broker cannot match the pattern '" + JsonReader.abbreviate(source)
                        + "'; use the syntax of ECMA-262, and at most " + SIZE_MAX + " characters in a pattern and "
                        + TOTAL_SIZE_MAX + " in all");
            }
            return matcher.test(text, budget);
        }
    }

    private final Map<String, Regex> known = new HashMap<>();
    private long re2Size;
    private long backtrackerSize;

    /** Not thread-safe. Throws {@link PatternSyntaxException} if brackets do not pair up. */
    void add(String source) {
        known.computeIfAbsent(source, this::compile);
    }

    /** For a pattern that was added. */
    Regex get(String source) {
        return known.getOrDefault(source, new Regex(source, null));
    }

    long heapBytes() {
        return BYTES_PER_UNIT * (re2Size + backtrackerSize + known.size());
    }

    private Regex compile(String source) {
        if (source.length() > SIZE_MAX || Math.min(re2Size, backtrackerSize) >= TOTAL_SIZE_MAX) {
            return get(source);
        }
        RegexParser.Parsed parsed = RegexParser.parse(source);
        String re2 = parsed == null ? source : parsed.re2();
        BiPredicate<String, Budget> matcher = re2 == null ? null : linear(source, re2);
        if (matcher == null && parsed != null && backtrackerSize < TOTAL_SIZE_MAX) {
            backtrackerSize += source.length();
            RegexNode tree = parsed.tree();
            matcher = (text, budget) -> Backtracker.find(tree, text, budget);
        }
        return new Regex(source, matcher);
    }

    /** Null if RE2 cannot compile the pattern within the limits. */
    private @Nullable BiPredicate<String, Budget> linear(String source, String re2) {
        long size = 10 + PatternSize.estimate(re2, SIZE_MAX);
        // RE2/J parses in quadratic time, and our spelling of a class can be 100 times as long as the source's.
        long spelling = Math.max(source.length() / 4, re2.length() / 8);
        long stored = size + spelling + UNICODE_CLASS_SIZE * (source.split("\\\\[pP]", -1).length - 1L);
        if (stored > SIZE_MAX
                || re2Size >= TOTAL_SIZE_MAX
                || (FOLDS_CASE.matcher(source).find()
                        && BEYOND_ASCII.matcher(source).find())) {
            return null;
        }
        re2Size += stored;
        try {
            Pattern pattern = Pattern.compile(re2);
            return (text, budget) -> {
                budget.spendOn(text, size);
                return pattern.matcher(text).find();
            };
        } catch (PatternSyntaxException e) {
            if (e.getDescription().startsWith("missing closing") && !source.contains("[^]")) {
                throw e;
            }
            return null;
        }
    }
}
