package io.flotilla.cli.plan;

import java.util.Collection;
import java.util.stream.Collectors;

/** Bash statements for a script to evaluate. Every value is quoted, so text from a host stays text. */
final class ShellOutput {
    private final StringBuilder text = new StringBuilder();

    void set(String name, Object value) {
        text.append(name).append('=').append(quote(value)).append('\n');
    }

    void set(String array, int index, Object value) {
        set(array + "[" + index + "]", value);
    }

    void setAll(String array, Collection<?> values) {
        text.append(array)
                .append(values.stream().map(ShellOutput::quote).collect(Collectors.joining(" ", "=(", ")\n")));
    }

    void warn(String message) {
        text.append("say ").append(quote(message)).append(" >&2\n");
    }

    void die(String message) {
        text.append("die ").append(quote(message)).append('\n');
    }

    static String join(String separator, Collection<?> values) {
        return values.stream().map(String::valueOf).collect(Collectors.joining(separator));
    }

    private static String quote(Object value) {
        return "'" + String.valueOf(value).replace("'", "'\\''") + "'";
    }

    @Override
    public String toString() {
        return text.toString();
    }
}
