package io.flotilla.server.config;

import io.flotilla.model.image.ConfigType;
import io.flotilla.model.image.ValidValues;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/** Validates the text of a config value. */
interface ValueCheck {
    /** Why the value is invalid, for the user; empty if it is valid. */
    Optional<String> defect(String value);

    default ConfigType type() {
        return ConfigType.STRING;
    }

    private static ValueCheck typed(ConfigType type, ValueCheck check) {
        return new ValueCheck() {
            @Override
            public Optional<String> defect(String value) {
                return check.defect(value);
            }

            @Override
            public ConfigType type() {
                return type;
            }
        };
    }

    static ValueCheck of(ValidValues values) {
        return typed(
                values.type(),
                value -> values.contains(value) ? Optional.empty() : Optional.of("must be " + values.description()));
    }

    static ValueCheck any() {
        return value -> Optional.empty();
    }

    static ValueCheck notBlank() {
        return value -> value.isBlank() ? Optional.of("must not be empty") : Optional.empty();
    }

    default ValueCheck and(ValueCheck next) {
        return value -> defect(value).or(() -> next.defect(value));
    }

    static ValueCheck path() {
        return value -> {
            try {
                var unused = Path.of(value);
                return Optional.empty();
            } catch (InvalidPathException e) {
                return Optional.of("is not a valid path: " + e.getReason());
            }
        };
    }

    static ValueCheck pattern(String regex) {
        Pattern pattern = Pattern.compile(regex);
        return value -> pattern.matcher(value).matches() ? Optional.empty() : Optional.of("must match " + regex);
    }

    static ValueCheck oneOf(String... values) {
        List<String> legal = List.of(values);
        return typed(
                legal.equals(List.of("true", "false")) ? ConfigType.BOOLEAN : ConfigType.STRING,
                value -> legal.contains(value)
                        ? Optional.empty()
                        : Optional.of("must be one of " + String.join(", ", legal)));
    }

    static ValueCheck listOf(String... values) {
        List<String> legal = List.of(values);
        return typed(ConfigType.LIST, value -> {
            List<String> parts =
                    Arrays.stream(value.split(",", -1)).map(String::trim).toList();
            return legal.containsAll(parts)
                    ? Optional.empty()
                    : Optional.of("must be a list of " + String.join(" and ", legal) + ", separated by a comma");
        });
    }

    /** A positive limit, or -1 for none. */
    static ValueCheck positiveOrUnlimited(long max) {
        String range = "must be a whole number between 1 and " + max + ", or -1 for no limit";
        ValueCheck number = between(-1, max);
        return typed(
                number.type(),
                value -> number.defect(value).isPresent() || value.equals("0") ? Optional.of(range) : Optional.empty());
    }

    static ValueCheck betweenReal(double min, double max) {
        String range = "must be a number between " + min + " and " + max;
        return typed(ConfigType.DOUBLE, value -> {
            try {
                double number = Double.parseDouble(value);
                return number >= min && number <= max ? Optional.empty() : Optional.of(range);
            } catch (NumberFormatException e) {
                return Optional.of(range);
            }
        });
    }

    static ValueCheck between(long min, long max) {
        String range = "must be a whole number between " + min + " and " + max;
        return typed(max > Integer.MAX_VALUE ? ConfigType.LONG : ConfigType.INT, value -> {
            try {
                long number = Long.parseLong(value);
                return number >= min && number <= max ? Optional.empty() : Optional.of(range);
            } catch (NumberFormatException e) {
                return Optional.of(range);
            }
        });
    }
}
