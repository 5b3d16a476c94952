package io.flotilla.client.internal.config;

import io.flotilla.model.id.Endpoint;
import io.flotilla.model.text.Suggestion;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Properties;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Typed access to a configuration, by Kafka's keys. An unknown key is rejected with a suggestion, and every error gives
 * the key, the value and the valid values. Immutable.
 */
public final class ConfigValues {
    private final Map<String, String> defaults;
    private final Map<String, String> given;

    /**
     * @param defaults every known name with its default
     * @param given names and values; null means unset, a Class stands for its name, a Collection for its elements
     *     separated by commas, and any other value for its string form
     * @throws IllegalArgumentException for an unknown name
     */
    public ConfigValues(Map<String, String> defaults, Map<?, ?> given) {
        this.defaults = new TreeMap<>(defaults);
        this.given = new TreeMap<>();
        if (given instanceof Properties properties) {
            // The Map view omits inherited defaults. They may be shared with other code, so unknown names are ignored.
            defaults.keySet().forEach(name -> put(name, properties.getProperty(name)));
        }
        given.forEach((name, value) -> put(known(String.valueOf(name)), value));
    }

    private void put(String name, @Nullable Object value) {
        if (value != null) {
            given.put(name, format(name, value));
        }
    }

    private static String format(String name, @Nullable Object value) {
        if (value == null) {
            throw new IllegalArgumentException(name + " contains null; remove that element");
        }
        if (value instanceof Collection<?> elements) {
            return elements.stream().map(element -> format(name, element)).collect(Collectors.joining(","));
        }
        return value instanceof Class<?> type
                ? type.getName()
                : value.toString().trim();
    }

    private String known(String name) {
        if (!defaults.containsKey(name)) {
            String hint = Suggestion.nearest(name, defaults.keySet())
                    .map(nearest -> "; did you mean '" + nearest + "'?")
                    .orElse("");
            throw new IllegalArgumentException("unknown configuration '" + name + "'" + hint);
        }
        return name;
    }

    /** Whether the key was set explicitly, even if to its default. */
    public boolean isGiven(String name) {
        return given.containsKey(name);
    }

    public String text(String name) {
        String value = given.get(name);
        String fallback = defaults.get(name);
        if (value != null) {
            return value;
        }
        if (fallback == null) {
            throw new IllegalStateException("no default for '" + name + "'");
        }
        return fallback;
    }

    /** An integer from {@code min} to {@code max}, inclusive. */
    public long number(String name, long min, long max) {
        long value;
        try {
            value = Long.parseLong(text(name));
        } catch (NumberFormatException e) {
            throw new IllegalArgumentException(name + "=" + text(name) + " is not an integer", e);
        }
        if (value < min || value > max) {
            throw new IllegalArgumentException(name + "=" + value + " is not in " + min + ".." + max);
        }
        return value;
    }

    public int integer(String name, int min) {
        return (int) number(name, min, Integer.MAX_VALUE);
    }

    public boolean flag(String name) {
        return choice(name, List.of("true", "false")).equals("true");
    }

    /** Matches the allowed values case-insensitively, and returns the value in lower case. */
    public String choice(String name, List<String> allowed) {
        String value = text(name).toLowerCase(Locale.ROOT);
        if (allowed.stream().noneMatch(value::equalsIgnoreCase)) {
            String hint = Suggestion.nearest(value, allowed)
                    .or(() -> Suggestion.nearest(value.toUpperCase(Locale.ROOT), allowed))
                    .map(nearest -> "; did you mean '" + nearest + "'?")
                    .orElse("");
            throw new IllegalArgumentException(
                    name + "=" + text(name) + " is not one of " + String.join(", ", allowed) + hint);
        }
        return value;
    }

    /** A non-empty, comma-separated list of "host:port". */
    public List<Endpoint> endpoints(String name) {
        List<Endpoint> endpoints = new ArrayList<>();
        for (String part : text(name).split(",", -1)) {
            if (!part.isBlank()) {
                try {
                    endpoints.add(Endpoint.parse(part.trim()));
                } catch (IllegalArgumentException e) {
                    throw new IllegalArgumentException(name + ": " + e.getMessage(), e);
                }
            }
        }
        if (endpoints.isEmpty()) {
            throw new IllegalArgumentException(name + " is missing; give one or more host:port, separated by commas");
        }
        return endpoints;
    }
}
