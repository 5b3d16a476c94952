package io.flotilla.model.filter;

import io.flotilla.model.filter.Operands.Source;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiConsumer;

/**
 * A condition on a record's headers, key and value, in a subset of SQL (docs/reference/filters.md). Matching takes time
 * linear in the record's size. The controller validates filters, so a change of the grammar needs a feature level.
 * Immutable and thread-safe.
 */
public final class RecordFilter {
    /** The longest filter, in UTF-8. It also bounds the work per byte of a record. */
    public static final int BYTES_MAX = 1_024;

    private final String text;
    private final Condition condition;
    private final Operands operands;

    RecordFilter(String text, Condition condition, Operands operands) {
        this.text = text;
        this.condition = condition;
        this.operands = operands;
    }

    /** @throws IllegalArgumentException if the filter is malformed, with the position, counted in characters from 1 */
    public static RecordFilter parse(String text) {
        return new FilterParser(text, /* allowsKeyFields= */ true).parse();
    }

    /** Returns the message with which {@link #parse} would fail. */
    public static Optional<String> validate(String text) {
        return validate(text, /* allowsKeyFields= */ true);
    }

    /** @param allowsKeyFields false for the grammar, and the messages, of feature level 17 */
    public static Optional<String> validate(String text, boolean allowsKeyFields) {
        try {
            new FilterParser(text, allowsKeyFields).parse();
            return Optional.empty();
        } catch (IllegalArgumentException e) {
            return Optional.ofNullable(e.getMessage());
        }
    }

    /** Whether the filter names the key, the value or a field, and so may call {@link FilterInput#decode}. */
    public boolean mayDecode() {
        return operands.namesKeyOrValue();
    }

    public boolean namesKeyFields() {
        return operands.key.hasChildren();
    }

    public SchemaFit keyFit() {
        return fit(operands.key, Source.KEY_FIELD);
    }

    public SchemaFit valueFit() {
        return fit(operands.value, Source.VALUE_FIELD);
    }

    private SchemaFit fit(Field root, Source fields) {
        Map<Integer, List<Condition>> byOperand = new LinkedHashMap<>();
        forEachPredicate(condition, (operand, predicate) -> {
            if (operand == root.operand || operands.source(operand) == fields) {
                byOperand.computeIfAbsent(operand, any -> new ArrayList<>()).add(predicate);
            }
        });
        return new SchemaFit(byOperand.entrySet().stream()
                .map(use -> new FieldUse(operands.name(root.operand), operands.path(use.getKey()), use.getValue()))
                .toList());
    }

    private static void forEachPredicate(Condition condition, BiConsumer<Integer, Condition> action) {
        switch (condition) {
            case Condition.Not not -> forEachPredicate(not.condition(), action);
            case Condition.Junction junction -> junction.parts().forEach(part -> forEachPredicate(part, action));
            case Condition.IsNull predicate -> action.accept(predicate.operand(), predicate);
            case Condition.TextComparison predicate -> action.accept(predicate.operand(), predicate);
            case Condition.NumberComparison predicate -> action.accept(predicate.operand(), predicate);
            case Condition.BooleanComparison predicate -> action.accept(predicate.operand(), predicate);
            case Condition.Like predicate -> action.accept(predicate.operand(), predicate);
        }
    }

    /** As in SQL, a record for which the condition is unknown is not selected. */
    public Verdict test(FilterInput record) {
        return new Evaluation(operands, record).decide(condition);
    }

    @Override
    public String toString() {
        return text;
    }
}
