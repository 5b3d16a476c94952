package io.flotilla.mirror.compare;

import com.google.common.base.Ascii;
import com.google.re2j.Pattern;
import io.flotilla.broker.coordinator.group.core.TopicPatterns;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.image.MirrorRules;
import java.util.Collection;
import java.util.List;
import java.util.Optional;

/** A comma-separated list of names or regular expressions, each of which matches whole names. Thread-safe. */
public final class NamePatterns {
    public static final NamePatterns ALL = of(".*");

    /** The list as one expression, since a group's id may contain a comma. */
    private final Pattern whole;

    private final List<Pattern> items;

    private NamePatterns(Pattern whole, List<Pattern> items) {
        this.whole = whole;
        this.items = items;
    }

    /** Throws a FlotillaException if the list is invalid. */
    public static NamePatterns of(String list) {
        Optional<FlotillaError> invalid = MirrorRules.validateLength("the pattern", list)
                .or(() -> TopicPatterns.validate(list)
                        .map(message -> FlotillaError.notApplied(
                                ErrorCode.INVALID_REGULAR_EXPRESSION, Ascii.truncate(message, 1_000, "..."))));
        if (invalid.isPresent()) {
            throw invalid.get().exception();
        }
        Pattern whole = Pattern.compile(list);
        List<String> items = MirrorRules.splitPatterns(list);
        boolean isList =
                items.stream().allMatch(item -> TopicPatterns.validate(item).isEmpty()); // "a,*" is none
        return new NamePatterns(
                whole, isList ? items.stream().map(Pattern::compile).toList() : List.of(whole));
    }

    public boolean matches(String name) {
        return items.stream().anyMatch(item -> item.matches(name)) || whole.matches(name);
    }

    /** Whether this is the default, which selects every name. */
    public boolean isAll() {
        return toString().equals(".*");
    }

    /** The items that match none of the names. */
    public List<String> unmatched(Collection<String> names) {
        return isAll() || names.stream().anyMatch(name -> name.contains(",") && whole.matches(name))
                ? List.of()
                : items.stream()
                        .filter(item -> names.stream().noneMatch(item::matches))
                        .map(Pattern::pattern)
                        .toList();
    }

    @Override
    public String toString() {
        return whole.pattern();
    }
}
