package io.flotilla.server.input;

import com.google.common.base.Splitter;
import java.io.IOException;
import java.nio.file.InvalidPathException;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Properties in which each {@code ${provider:[path:]key}} is replaced with its value. Only for what the process's owner
 * has written: a variable in a request would let its sender read this host's files. Immutable.
 */
public final class ResolvedProperties {
    private static final Pattern VARIABLE = Pattern.compile("\\$\\{([^}:]*+):(?:([^}:]*+):)?([^}]*+)}");

    /** No message quotes these, and replacing a weak password in a message's own words would reveal it. */
    private static final Pattern SECRET_KEY = Pattern.compile(".*\\.(password|jaas\\.config|keystore\\.key)");

    /** Where parsers split a value before they quote a part of it. */
    private static final Splitter PARTS = Splitter.onPattern("[\\s,;:=@]+|//");

    /** A shorter part could be a number or a word of the message itself. */
    private static final int PART_CHARS_MIN = 4;

    /** A longer part is recognized by its start, because messages truncate values. */
    private static final int PART_CHARS_MAX = 16;

    private final Map<String, String> values = new LinkedHashMap<>();
    private final Map<String, String> declarations = new LinkedHashMap<>();
    private final Map<String, String> templates = new LinkedHashMap<>();
    private final Map<String, String> problems = new LinkedHashMap<>();
    private final Map<String, String> warnings = new LinkedHashMap<>();

    /** Variables, by a regular expression for a part of their value. */
    private final Map<String, String> variablesByPart = new LinkedHashMap<>();

    /** Blocks on file I/O. Callers must check {@link #problems}. */
    public ResolvedProperties(Map<String, String> entries, Map<String, String> environment) {
        entries.forEach((key, value) -> (ConfigProviders.isDeclaration(key) ? declarations : values).put(key, value));
        var providers = new ConfigProviders(declarations, environment);
        values.replaceAll((key, template) -> {
            String value = VARIABLE.matcher(template)
                    .replaceAll(variable -> Matcher.quoteReplacement(resolve(key, variable, providers)));
            if (!value.equals(template)) {
                templates.put(key, template);
            }
            return value;
        });
    }

    /** Whether the value is one variable and nothing else. */
    public static boolean isVariable(String value) {
        return VARIABLE.matcher(value).matches();
    }

    private String resolve(String key, MatchResult variable, ConfigProviders providers) {
        String name = variable.group(1);
        String shown = ErrorMessages.excerpt(variable.group());
        if (!providers.names().contains(name)) {
            warnings.put(
                    key,
                    ErrorMessages.excerpt(key) + ": ${...} is part of the value, because its provider is not in "
                            + ConfigProviders.KEY);
            return variable.group();
        }
        try {
            String value = providers.get(
                    name,
                    Objects.requireNonNullElse(variable.group(2), ""),
                    variable.group(3),
                    warning -> warnings.put(key, ErrorMessages.excerpt(key) + ": " + warning));
            if (!SECRET_KEY.matcher(key).matches()) {
                Stream.concat(Stream.of(value.trim()), PARTS.splitToStream(value))
                        .filter(part -> part.length() >= PART_CHARS_MIN)
                        .forEach(part -> variablesByPart.putIfAbsent(regex(part), shown));
            }
            return value;
        } catch (IOException | InvalidPathException e) {
            problems.putIfAbsent(
                    key,
                    ErrorMessages.excerpt(key) + ": cannot resolve " + shown + ": "
                            + ErrorMessages.excerpt(ErrorMessages.describe(e)));
            return variable.group();
        }
    }

    private static String regex(String part) {
        return part.length() > PART_CHARS_MAX
                ? Pattern.quote(part) + "|" + Pattern.quote(part.substring(0, PART_CHARS_MAX)) + "\\S*\\.\\.\\."
                : Pattern.quote(part);
    }

    /** The entries without the {@link #declarations}. */
    public Map<String, String> values() {
        return Collections.unmodifiableMap(values);
    }

    /** The entries that configure the providers. */
    public Map<String, String> declarations() {
        return Collections.unmodifiableMap(declarations);
    }

    /** The entries in which a variable was replaced, as they were written. */
    public Map<String, String> templates() {
        return Collections.unmodifiableMap(templates);
    }

    /** By key, why a declared provider has no value for a variable. Kafka would use the variable's text instead. */
    public Map<String, String> problems() {
        return Collections.unmodifiableMap(problems);
    }

    /** By key, a warning about a variable whose provider is not declared, or about its line in a provider's file. */
    public Map<String, String> warnings() {
        return Collections.unmodifiableMap(warnings);
    }

    /** Puts the variables back into a message, because a value under the wrong key may be a secret. */
    public String redact(String message) {
        if (templates.isEmpty()) {
            return message;
        }
        Map<String, String> replacements = new LinkedHashMap<>();
        templates.forEach((key, template) -> replacements.put(
                Pattern.quote(key + "="
                                + ErrorMessages.excerpt(
                                        values.getOrDefault(key, "").trim())) + "(?![^:; ])",
                key + "=" + ErrorMessages.excerpt(template.trim())));
        // A key's name stays, even if it contains a value such as "broker".
        values.keySet().stream()
                .filter(key -> key.contains("."))
                .forEach(key -> replacements.put(Pattern.quote(key), key));
        replacements.putAll(variablesByPart);
        List<String> texts = List.copyOf(replacements.values());
        // One pass, because a variable's text may contain another's value.
        return Pattern.compile("(?iu)(" + String.join(")|(", replacements.keySet()) + ")")
                .matcher(message)
                .replaceAll(match -> Matcher.quoteReplacement(texts.get(IntStream.range(0, texts.size())
                        .filter(i -> match.group(i + 1) != null)
                        .findFirst()
                        .orElseThrow())));
    }
}
