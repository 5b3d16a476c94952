package io.flotilla.model.image;

import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * The values that a dynamic config accepts, after {@link ConfigType#normalize}.
 *
 * @param description the text that follows "must be" in the error message
 * @param test may throw NumberFormatException for an invalid value
 */
public record ValidValues(ConfigType type, String description, Predicate<String> test) {
    static final ValidValues BOOLEAN =
            new ValidValues(ConfigType.BOOLEAN, "true or false", List.of("true", "false")::contains);

    static final ValidValues NOT_BLANK =
            new ValidValues(ConfigType.STRING, "a text that is not empty", value -> !value.isBlank());

    static final ValidValues ANY_TEXT = new ValidValues(ConfigType.STRING, "any text", value -> true);

    static ValidValues oneOf(String... values) {
        return new ValidValues(ConfigType.STRING, "one of " + String.join(", ", values), List.of(values)::contains);
    }

    static ValidValues ints(int min, int max) {
        return between(ConfigType.INT, min, max);
    }

    static ValidValues intsFrom(int min) {
        return ints(min, Integer.MAX_VALUE);
    }

    static ValidValues longsFrom(long min) {
        return between(ConfigType.LONG, min, Long.MAX_VALUE);
    }

    static ValidValues between(ConfigType type, long min, long max) {
        return new ValidValues(type, "a whole number between " + min + " and " + max, value -> {
            long number = Long.parseLong(value);
            return number >= min && number <= max;
        });
    }

    /** The error message for an invalid value; empty for a valid one. */
    Optional<String> validate(String key, String value) {
        return contains(value) ? Optional.empty() : Optional.of(key + "=" + value + ": must be " + description);
    }

    public boolean contains(String value) {
        try {
            return test.test(value);
        } catch (NumberFormatException e) {
            return false;
        }
    }
}
