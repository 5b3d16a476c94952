package io.flotilla.model.filter;

import java.util.Optional;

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

    /** As in SQL, a record for which the condition is unknown is not selected. */
    public Verdict test(FilterInput record) {
        return new Evaluation(operands, record).decide(condition);
    }

    @Override
    public String toString() {
        return text;
    }
}
