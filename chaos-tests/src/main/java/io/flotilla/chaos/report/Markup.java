package io.flotilla.chaos.report;

import com.google.common.html.HtmlEscapers;
import java.util.Arrays;
import java.util.Locale;

/** Builds HTML from constant templates. Every argument other than a number is truncated and escaped. */
final class Markup {
    private static final int TEXT_CHARS_MAX = 600;

    private final StringBuilder html = new StringBuilder();

    @SuppressWarnings("AnnotateFormatMethod") // the annotation is not a dependency of this module
    void add(String template, Object... arguments) {
        Object[] escaped = Arrays.stream(arguments)
                .map(argument -> argument instanceof Number ? argument : escape(argument.toString()))
                .toArray();
        html.append(String.format(Locale.ROOT, template, escaped)).append('\n');
    }

    /** Adds a note with the number of omitted items, if there are any. */
    void omitted(int total, int shown, String items) {
        if (total > shown) {
            add("<p class=note>%,d more %s are not shown.</p>", total - shown, items);
        }
    }

    private static String escape(String text) {
        return HtmlEscapers.htmlEscaper()
                .escape(text.length() > TEXT_CHARS_MAX ? text.substring(0, TEXT_CHARS_MAX) + "…" : text);
    }

    @Override
    public String toString() {
        return html.toString();
    }
}
