package io.flotilla.server.input;

import java.io.IOException;
import java.io.StringReader;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.regex.Pattern;

/** A file in the syntax of {@link Properties}, with the line of each key and warnings about likely mistakes. */
public final class PropertiesFile {
    static final int MEBIBYTES_MAX = 1;
    private static final Pattern COMMENT_OR_BLANK = Pattern.compile("[ \t\f]*+([#!]|\\z)");
    private static final Pattern INLINE_COMMENT = Pattern.compile("\\S\\s++(#|//|;)|^#\\s++\\S");
    private static final Pattern QUOTED = Pattern.compile("(^|,)\\s*+[\"'\\p{Pi}].");

    private final Map<String, String> values = new LinkedHashMap<>();
    private final Map<String, Integer> lines = new LinkedHashMap<>();
    private final Map<String, String> texts = new LinkedHashMap<>();
    private final List<String> problems = new ArrayList<>();
    private final List<String> warnings = new ArrayList<>();

    private PropertiesFile() {}

    /** Throws only if the file cannot be read at all; callers must check {@link #problems} for malformed lines. */
    public static PropertiesFile read(Path path) throws InputFileException {
        TextFile source = TextFile.read(path, MEBIBYTES_MAX);
        PropertiesFile file = new PropertiesFile();
        List<String> text = List.of(source.text().split("\n", -1));
        int next = 0;
        while (next < text.size()) {
            int first = next++;
            if (!COMMENT_OR_BLANK.matcher(text.get(first)).lookingAt()) {
                while (next < text.size() && isContinued(text.get(next - 1))) {
                    next++;
                }
                String entry = String.join("\n", text.subList(first, next));
                file.parse(source, next < text.size() ? entry + "\n" : entry, first + 1);
            }
        }
        return file;
    }

    private static boolean isContinued(String line) {
        int end = line.length();
        while (end > 0 && line.charAt(end - 1) == '\\') {
            end--;
        }
        return (line.length() - end) % 2 == 1;
    }

    /** The JDK does not report line numbers, so it is given one logical line at a time. */
    private void parse(TextFile source, String entry, int line) {
        Properties parsed = new Properties();
        try {
            parsed.load(new StringReader(entry));
            source.requireDecoded(entry, line);
        } catch (InputFileException e) {
            problems.add(e.problem());
        } catch (IOException | IllegalArgumentException e) {
            problems.add("line " + line + ": \\u must be followed by four hex digits; write a backslash as \\\\");
        }
        parsed.stringPropertyNames().forEach(key -> {
            add(key, parsed.getProperty(key), line);
            texts.put(key, entry);
        });
    }

    /** Warnings omit the value, which may be a password. */
    private void add(String key, String value, int line) {
        String prefix = "line " + line + ": " + ErrorMessages.excerpt(key);
        String previous = values.put(key, value);
        Integer previousLine = lines.put(key, line);
        if (previous != null && !previous.equals(value)) {
            warnings.add(prefix + " overrides a different value on line " + previousLine + "; remove one of them");
        }
        if (INLINE_COMMENT.matcher(value).find()) {
            warnings.add(prefix + ": the inline comment is part of the value; move it to its own line, after #");
        }
        if (QUOTED.matcher(value).find()) {
            warnings.add(prefix + ": the quotes are part of the value; remove them");
        }
        if (value.startsWith("~/")) {
            warnings.add(prefix + ": ~ is not expanded to the home directory; use an absolute path");
        }
    }

    /** The entries in file order; the last value of a repeated key wins. */
    public Map<String, String> values() {
        return Collections.unmodifiableMap(values);
    }

    /** The line on which each key is set, counted from 1. */
    public Map<String, Integer> lines() {
        return Collections.unmodifiableMap(lines);
    }

    /** The lines that set the key, as they are written; empty if there are none. */
    public String text(String key) {
        return texts.getOrDefault(key, "");
    }

    /** Malformed lines, each as {@code line N: cause}. */
    public List<String> problems() {
        return List.copyOf(problems);
    }

    /** Legal lines that are probably mistakes, each as {@code line N: cause}. */
    public List<String> warnings() {
        return List.copyOf(warnings);
    }
}
