package io.flotilla.model.filter;

import io.flotilla.model.filter.Condition.BooleanComparison;
import io.flotilla.model.filter.Condition.NumberComparison;
import io.flotilla.model.filter.Condition.TextComparison;
import io.flotilla.model.filter.DeclaredType.Kind;
import io.flotilla.model.text.Suggestion;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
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

    /** Like {@link #mistake}, but a later version may add a field, unless its name is a misspelling. */
    Optional<String> lastingMistake(Declaration declared) {
        boolean mayBeAdded = !declared.found
                && declared.missingPart >= 0
                && (declared.missingPart == 0 || !declared.otherNames.isEmpty())
                && Suggestion.misspelled(path.get(declared.missingPart), declared.otherNames)
                        .isEmpty();
        return mayBeAdded ? Optional.empty() : mistake(declared);
    }

    /** Empty unless a condition fits one version, and does not mean the same in the next. */
    Optional<String> breakage(Declaration before, Declaration after) {
        if (!before.found) {
            return Optional.empty();
        } else if (!after.found || before.taken.stream().anyMatch(after.blocked::contains)) {
            return Optional.of("it renames or removes " + name(path.size()) + "; keep that name, as a field, an Avro"
                    + " alias or a Protobuf json_name, until the filter no longer has it");
        }
        return conditions.stream()
                .filter(condition -> breaks(condition, before, after)
                        || before.byOwner.entrySet().stream()
                                .anyMatch(owner -> breaks(
                                        condition,
                                        owner.getValue(),
                                        after.byOwner.getOrDefault(owner.getKey(), owner.getValue()))))
                .findFirst()
                .map(condition -> "it changes the type or the symbols of " + name(path.size())
                        + "; add another field, or change the filter first");
    }

    private boolean breaks(Condition condition, Declaration before, Declaration after) {
        if (condition instanceof Condition.IsNull || searchesBytes(condition)) {
            return false;
        }
        boolean counts = condition instanceof NumberComparison
                || (condition instanceof TextComparison comparison && comparison.literal().count != null);
        if (counts && !before.units.isEmpty() && !before.units.equals(after.units)) {
            return true;
        } else if (!fits(condition, before)) {
            return false;
        } else if (!fits(condition, after)) {
            return true;
        }
        boolean readsText = condition instanceof TextComparison || condition instanceof Condition.Like;
        return readsText && (changesNotation(condition, before, after) || losesSymbol(condition, before, after));
    }

    /** Bytes compare as their Base64, numbers are not in the order of their digits, and a date has only a midnight. */
    private boolean changesNotation(Condition condition, Declaration before, Declaration after) {
        return before.kinds.contains(Kind.BYTES) != after.kinds.contains(Kind.BYTES)
                || before.units.contains(DeclaredType.DATE) != after.units.contains(DeclaredType.DATE)
                || !(after.kinds.contains(Kind.ANY)
                        || notations(condition, after).containsAll(notations(condition, before)));
    }

    /** One kind for all those whose values the condition reads alike. */
    private Set<Kind> notations(Condition condition, Declaration declared) {
        boolean comparesTimes = condition instanceof TextComparison comparison && comparison.literal().time != null;
        return declared.kinds.stream()
                .filter(kind -> kind != Kind.ANY && fits(condition, kind, declared))
                .map(kind -> switch (kind) {
                    case SYMBOL -> Kind.TEXT;
                    case COUNTED_TIME, TIME -> comparesTimes ? Kind.TEXT : Kind.TIME;
                    default -> kind;
                })
                .collect(Collectors.toCollection(LinkedHashSet::new));
    }

    private static boolean losesSymbol(Condition condition, Declaration before, Declaration after) {
        return !after.kinds.contains(Kind.TEXT)
                && before.symbols.stream()
                        .anyMatch(symbol -> !after.symbols.contains(symbol) && covers(condition, symbol));
    }

    /** Whether the condition is a pattern or a range that includes the symbol. */
    private static boolean covers(Condition condition, String symbol) {
        return switch (condition) {
            case Condition.Like like -> like.pattern().matches(Operands.utf8(symbol));
            case TextComparison comparison ->
                Condition.isOrdering(comparison.order()) && comparison.holdsFor(Operands.utf8(symbol));
            default -> false;
        };
    }

    private boolean searchesBytes(Condition condition) {
        return condition instanceof Condition.Like like && like.searches() && path.isEmpty() && root.equals("$value");
    }

    private boolean fits(Condition condition, Declaration declared) {
        return declared.kinds.isEmpty()
                || searchesBytes(condition)
                || declared.kinds.stream().anyMatch(kind -> kind == Kind.ANY || fits(condition, kind, declared));
    }

    private boolean fits(Condition condition, Kind kind, Declaration declared) {
        return switch (condition) {
            case TextComparison comparison -> fitsText(comparison, kind, declared);
            case NumberComparison _ -> kind == Kind.NUMBER || kind == Kind.COUNTED_TIME || kind == Kind.TIME_OF_DAY;
            case BooleanComparison _ -> kind == Kind.BOOLEAN || kind == Kind.TEXT || kind == Kind.SYMBOL;
            case Condition.Like _
            when kind == Kind.SYMBOL -> declared.symbols.stream().anyMatch(symbol -> covers(condition, symbol));
            case Condition.Like _ -> kind != Kind.CONTAINER || path.isEmpty();
            default -> true;
        };
    }

    private boolean fitsText(TextComparison comparison, Kind kind, Declaration declared) {
        TextLiteral literal = comparison.literal();
        String text = literal.text;
        boolean isOrdering = Condition.isOrdering(comparison.order());
        boolean isDate =
                (literal.time != null && literal.time.hasDate()) || (isOrdering && literal.periodStart != null);
        return switch (kind) {
            case TEXT, BYTES, ANY -> true;
            case SYMBOL -> isOrdering || declared.symbols.contains(text);
            case BOOLEAN -> text.equals("true") || text.equals("false");
            case NUMBER -> literal.number != null || text.matches("NaN|-?Infinity");
            case COUNTED_TIME -> isDate;
            // Debezium passes on PostgreSQL's infinite timestamps.
            case TIME -> isDate || (!isOrdering && text.matches("-?infinity"));
            case TIME_OF_DAY -> literal.time != null && !literal.time.hasDate();
            case DURATION -> literal.seconds != null;
            // A whole key or value compares as its bytes, which can be JSON.
            case CONTAINER -> path.isEmpty() && (text.startsWith("{") || text.startsWith("["));
        };
    }

    private String mismatch(Condition condition, Declaration declared) {
        String literal = switch (condition) {
            case TextComparison comparison -> "'" + comparison.literal().text + "'";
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
            case BYTES -> "write its Base64 in single quotes";
            case BOOLEAN -> "write TRUE or FALSE";
            case NUMBER ->
                condition instanceof TextComparison comparison && comparison.literal().time != null
                        ? "the schema gives it no unit of time, so write a number"
                        : "write a number";
            case COUNTED_TIME, TIME -> "write a time such as '2027-01-31T12:00:00Z'";
            case TIME_OF_DAY -> "write a time such as '12:00:00'";
            case DURATION -> "write its seconds, such as '90s'";
            case CONTAINER -> "name one of its fields or elements";
        };
        String kinds =
                declared.kinds.stream().map(kind -> kind.description).distinct().collect(Collectors.joining(" or "));
        return name(path.size()) + " is " + kinds + ", and cannot be compared with " + literal + "; " + advice;
    }

    private String name(int parts) {
        return parts == 0 ? root : root + "." + String.join(".", path.subList(0, parts));
    }

    private static String list(Collection<String> names) {
        return names.stream().limit(LISTED_MAX).collect(Collectors.joining(", "))
                + (names.size() > LISTED_MAX ? " and " + (names.size() - LISTED_MAX) + " more" : "");
    }
}
