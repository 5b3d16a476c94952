package io.flotilla.model.filter;

import org.jspecify.annotations.Nullable;

/**
 * What a filter says of one record: it is selected, skipped or unreadable.
 *
 * @param problem null unless the record is unreadable, which means that the result depends on a part that the filter
 *     could not read. At most {@link #PROBLEM_CHARS_MAX} characters
 */
public record Verdict(boolean isSelected, @Nullable String problem) {
    public static final int PROBLEM_CHARS_MAX = 200;
    public static final Verdict SELECTED = new Verdict(true, null);
    public static final Verdict SKIPPED = new Verdict(false, null);

    static Verdict unreadable(String problem) {
        boolean fits = problem.length() <= PROBLEM_CHARS_MAX;
        return new Verdict(false, fits ? problem : problem.substring(0, PROBLEM_CHARS_MAX - "...".length()) + "...");
    }

    public boolean isSkipped() {
        return !isSelected && problem == null;
    }
}
