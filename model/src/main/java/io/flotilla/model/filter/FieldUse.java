package io.flotilla.model.filter;

import io.flotilla.model.filter.Condition.BooleanComparison;
import io.flotilla.model.filter.Condition.NumberComparison;
import io.flotilla.model.filter.Condition.TextComparison;
import io.flotilla.model.filter.DeclaredType.Kind;
import io.flotilla.model.text.Suggestion;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * A key, a value or a field, with the conditions that a filter has on it. Each method returns what is wrong with them
 * for a schema.
 *
 * @param root {@code $key} or {@code $value}
 */
record FieldUse(String root, List<String> path, List<Condition> conditions) {
    private static final int LISTED_MAX = 20;

    /** Empty unless the conditions are surely wrong for all these versions. */
    Optional<String> mistake(Declaration declared) {
        if (declared.found) {
            return conditions.stream()
                    .filter(condition -> !fits(condition, declared))
                    .findFirst()
                    .map(condition -> mismatch(condition, declared));
        } else if (declared.missingPart < 0) {
            return Optional.empty();
        }
        String typed = path.get(declared.missingPart);
        String parent = name(declared.missingPart);
        Optional<String> meant = Suggestion.misspelled(typed, declared.otherNames);
        if (declared.open && meant.isEmpty()) {
            return Optional.empty();
        }
        String advice = meant.or(() -> Suggestion.nearest(typed, declared.otherNames))
                .map(name -> "did you mean " + parent + "." + name + "?")
                .orElseGet(() -> declared.otherNames.isEmpty()
                        ? "it has no named fields, and an array's elements are written as in $value.items.0"
                        : "it has " + list(declared.otherNames));
        return Optional.of(parent + " has no field '" + typed + "'; " + advice);
    }

    /** Empty unless a condition fits one version, and not the next. */
    Optional<String> breakage(Declaration before, Declaration after) {
        if (!before.found) {
            return Optional.empty();
        } else if (!after.found || before.taken.stream().anyMatch(after.blocked::contains)) {
            return Optional.of("it renames or removes " + name(path.size()) + "; keep that name, as a field, an Avro"
                    + " alias or a Protobuf json_name, until the filter no longer has it");
        }
        return conditions.stream()
                .filter(condition -> fits(condition, before) && !fits(condition, after))
                .findFirst()
                .map(condition -> "it changes the type or the symbols of " + name(path.size())
                        + "; add another field, or change the filter first");
    }

    private boolean fits(Condition condition, Declaration declared) {
        return declared.kinds.isEmpty()
                || declared.kinds.stream().anyMatch(kind -> kind == Kind.ANY || fits(condition, kind, declared));
    }

    private boolean fits(Condition condition, Kind kind, Declaration declared) {
        return switch (condition) {
            case TextComparison comparison -> fitsText(comparison, kind, declared);
            case NumberComparison _ -> kind == Kind.NUMBER || kind == Kind.COUNTED_TIME || kind == Kind.TIME_OF_DAY;
            case BooleanComparison _ -> kind == Kind.BOOLEAN || kind == Kind.TEXT || kind == Kind.SYMBOL;
            case Condition.Like _ -> kind != Kind.CONTAINER || path.isEmpty();
            default -> true;
        };
    }

    private boolean fitsText(TextComparison comparison, Kind kind, Declaration declared) {
        String text = literal(comparison);
        Moment time = comparison.time();
        boolean isOrdering = Condition.isOrdering(comparison.order());
        boolean isDate = (time != null && time.hasDate()) || (isOrdering && text.matches("\\d{4}(-.*)?"));
        return switch (kind) {
            case TEXT, ANY -> true;
            case SYMBOL -> isOrdering || declared.symbols.contains(text);
            case BOOLEAN -> text.equals("true") || text.equals("false");
            case NUMBER -> comparison.number() != null || text.matches("NaN|-?Infinity");
            case COUNTED_TIME -> isDate || comparison.number() != null;
            case TIME -> isDate;
            case TIME_OF_DAY -> (time != null && !time.hasDate()) || comparison.number() != null;
            // A whole key or value compares as its bytes, which can be JSON.
            case CONTAINER -> path.isEmpty() && (text.startsWith("{") || text.startsWith("["));
        };
    }

    private String mismatch(Condition condition, Declaration declared) {
        String literal = switch (condition) {
            case TextComparison comparison -> "'" + literal(comparison) + "'";
            case NumberComparison _ -> "a number";
            case BooleanComparison _ -> "TRUE or FALSE";
            default -> "a pattern";
        };
        String advice = switch (declared.kinds.iterator().next()) {
            case TEXT, ANY -> "write a text in single quotes";
            case SYMBOL ->
                Suggestion.nearest(literal.replace("'", ""), declared.symbols)
                        .map(symbol -> "did you mean '" + symbol + "'?")
                        .orElseGet(() -> "write one of " + list(declared.symbols) + " in single quotes");
            case BOOLEAN -> "write TRUE or FALSE";
            case NUMBER ->
                condition instanceof TextComparison comparison && comparison.time() != null
                        ? "the schema gives it no unit of time, so write a number"
                        : "write a number";
            case COUNTED_TIME, TIME -> "write a time such as '2027-01-31T12:00:00Z'";
            case TIME_OF_DAY -> "write a time such as '12:00:00'";
            case CONTAINER -> "name one of its fields or elements";
        };
        String kinds =
                declared.kinds.stream().map(kind -> kind.description).distinct().collect(Collectors.joining(" or "));
        return name(path.size()) + " is " + kinds + ", and cannot be compared with " + literal + "; " + advice;
    }

    private String name(int parts) {
        return parts == 0 ? root : root + "." + String.join(".", path.subList(0, parts));
    }

    private static String literal(TextComparison comparison) {
        return StandardCharsets.UTF_8.decode(comparison.literal().duplicate()).toString();
    }

    private static String list(Collection<String> names) {
        return names.stream().limit(LISTED_MAX).collect(Collectors.joining(", "))
                + (names.size() > LISTED_MAX ? " and " + (names.size() - LISTED_MAX) + " more" : "");
    }
}
