package io.flotilla.model.filter;

import java.util.Collection;
import java.util.List;
import java.util.Set;

/** A type in a schema, as a filter reads its values. Immutable. Equal only to the same type of the same schema. */
public interface DeclaredType {
    /** The {@link #unit} of a date without a time. */
    String DATE = "date";

    enum Kind {
        TEXT("a text"),
        SYMBOL("an enum"),
        BYTES("binary"),
        BOOLEAN("a boolean"),
        NUMBER("a number"),
        /** A date or an instant that also compares as its stored count. */
        COUNTED_TIME("a time"),
        TIME("a time"),
        TIME_OF_DAY("a time of day"),
        DURATION("a duration"),
        CONTAINER("an object or an array"),
        ANY("of any type");

        final String description;

        Kind(String description) {
            this.description = description;
        }
    }

    /** What its values can be, besides null. */
    Set<Kind> kinds();

    /** What a time counts, named as Avro's logical types are; empty if it has no count, unless it is a date. */
    default String unit() {
        return "";
    }

    /** The types of a field, an element or a map's value; empty if it declares none of this name. */
    default List<DeclaredType> member(String name) {
        return List.of();
    }

    /** The names to suggest in an error message. */
    default Collection<String> memberNames() {
        return List.of();
    }

    /** Identifies a record or a message across the versions of its schema; empty for other types. */
    default String name() {
        return "";
    }

    default Collection<String> symbols() {
        return List.of();
    }

    /** Whether its values can have members that it does not declare. */
    default boolean isOpen() {
        return false;
    }

    /** Whether a filter names an array's element by this name. */
    static boolean isIndex(String name) {
        return name.matches("0|[1-9][0-9]*");
    }
}
