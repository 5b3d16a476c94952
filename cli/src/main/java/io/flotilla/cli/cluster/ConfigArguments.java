package io.flotilla.cli.cluster;

import io.flotilla.cli.common.CommandFailure;
import io.flotilla.model.image.GroupConfigKey;
import io.flotilla.server.input.InputFileException;
import io.flotilla.server.input.PropertiesFile;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Parses the values of --add-config, --add-config-file and --delete-config. A filter that lost a character could still
 * be valid and skip the wrong records, so it is either returned as written or rejected.
 */
final class ConfigArguments {
    private static final String FILTER = GroupConfigKey.SHARE_FILTER.key();
    private static final Pattern FILTER_START = Pattern.compile("(?:^|,)\\s*" + Pattern.quote(FILTER) + "\\s*=");

    /** A backslash before anything but these characters is dropped, or makes a control character. */
    private static final Pattern LOSSY_ESCAPE = Pattern.compile("(?<!\\\\)(?:\\\\\\\\)*+\\\\[^\\\\u=:#!\\r\\n]");

    private ConfigArguments() {}

    /** Splits at commas outside brackets. As in Kafka's tool, brackets enclose a value that contains commas. */
    static List<String> list(@Nullable String text) {
        List<String> parts = new ArrayList<>();
        if (text != null) {
            for (String part : text.split(",(?![^\\[]*\\])", -1)) {
                if (!part.isBlank()) {
                    parts.add(part.trim());
                }
            }
        }
        return parts;
    }

    /** Parses KEY=VALUE,... */
    static List<Map.Entry<String, String>> pairs(String text) throws CommandFailure {
        if (text.indexOf(0xFFFD) >= 0) {
            throw new CommandFailure("--add-config: a character cannot be decoded; use UTF-8, and set LC_ALL=C.UTF-8");
        }
        List<Map.Entry<String, String>> pairs = new ArrayList<>();
        Matcher filter = FILTER_START.matcher(text);
        boolean hasFilter = filter.find();
        for (String pair : list(hasFilter ? text.substring(0, filter.start()) : text)) {
            int equals = pair.indexOf('=');
            if (equals < 1) {
                throw new CommandFailure("--add-config " + pair + ": must be KEY=VALUE");
            }
            pairs.add(Map.entry(pair.substring(0, equals).trim(), unbracketed(pair.substring(equals + 1))));
        }
        if (hasFilter) {
            int end = endOfFilter(text, filter.end());
            pairs.add(Map.entry(FILTER, unbracketed(text.substring(filter.end(), end))));
            pairs.addAll(pairs(text.substring(end)));
        }
        return pairs;
    }

    /** The first comma outside quotes, parentheses and brackets, or the end of the text. */
    private static int endOfFilter(String text, int start) {
        char quote = 0;
        int depth = 0;
        for (int i = start; i < text.length(); i++) {
            char each = text.charAt(i);
            if (quote != 0) {
                quote = each == quote ? 0 : quote; // a doubled quote closes and opens
            } else if (each == '\'' || each == '"') {
                quote = each;
            } else if (each == '(' || each == '[') {
                depth++;
            } else if (each == ')' || each == ']') {
                depth--;
            } else if (each == ',' && depth == 0) {
                return i;
            }
        }
        return text.length();
    }

    private static String unbracketed(String value) {
        String text = value.trim();
        return text.startsWith("[") && text.endsWith("]") ? text.substring(1, text.length() - 1) : text;
    }

    /** Reads a properties file, and prints its warnings to {@code err}. */
    static List<Map.Entry<String, String>> pairs(Path path, PrintWriter err) throws InputFileException {
        PropertiesFile file = PropertiesFile.read(path);
        if (!file.problems().isEmpty()) {
            throw new InputFileException(path, String.join("\n  ", file.problems()));
        }
        if (LOSSY_ESCAPE.matcher(file.text(FILTER)).find()) {
            throw new InputFileException(
                    path,
                    "line " + file.lines().get(FILTER) + ": a backslash would change " + FILTER + "; write it as \\\\");
        }
        file.warnings().stream()
                .filter(warning -> !warning.contains(FILTER + ": the quotes"))
                .forEach(warning -> err.println("warning: " + path + ": " + warning));
        return List.copyOf(file.values().entrySet());
    }
}
