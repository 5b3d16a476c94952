package io.flotilla.cli.common;

import java.util.List;
import java.util.regex.Pattern;
import java.util.regex.PatternSyntaxException;
import java.util.stream.Collectors;

/** Topic names and regular expressions, separated by commas, as Kafka's tools take them. Immutable. */
public final class TopicFilter {
    /** Unlike in Kafka, the comma of a quantifier such as {@code {1,2}} is not a separator. */
    private static final Pattern SEPARATOR = Pattern.compile(",(?!\\d*})");

    private static final Pattern NAME = Pattern.compile("[\\w.-]+");

    private final List<String> elements;
    private final Pattern pattern;

    /** A dot in a plain name matches only itself, so that deleting {@code a.b} spares {@code a-b}. */
    public TopicFilter(String text) throws CommandFailure {
        this.elements = split(text);
        this.pattern = compile(elements.stream()
                .map(element -> isName(element) ? element.replace(".", "\\.") : element)
                .collect(Collectors.joining("|")));
    }

    /** Whether the text is one name, and neither a list nor a pattern. */
    public static boolean isName(String text) {
        return NAME.matcher(text).matches();
    }

    /** The list as one regular expression, for options in which every dot is a wildcard. */
    public static String regex(String text) {
        return String.join("|", split(text));
    }

    private static List<String> split(String text) {
        return List.of(SEPARATOR.split(text.replace(" ", "").replaceAll("^[\"']+|[\"']+$", "")));
    }

    static Pattern compile(String regex) throws CommandFailure {
        try {
            return Pattern.compile(regex);
        } catch (PatternSyntaxException e) {
            throw new CommandFailure("'" + regex + "' is not a valid regular expression: " + e.getDescription());
        }
    }

    public boolean matches(String topic) {
        return pattern.matcher(topic).matches();
    }

    /** The topics that the list names outright. */
    public List<String> names() {
        return elements.stream()
                .filter(TopicFilter::isName)
                .filter(this::matches)
                .toList();
    }
}
