package io.flotilla.schema.json;

import java.util.function.IntPredicate;
import java.util.function.IntSupplier;

/** A part of a parsed regular expression. Immutable. Positions are indexes into the text that is matched. */
sealed interface RegexNode {
    record Empty() implements RegexNode {}

    /** One code point. A test costs the given number of steps. */
    record Chars(IntPredicate members, int steps) implements RegexNode {}

    /** In the order of matching, which a lookbehind reverses. */
    record Sequence(RegexNode first, RegexNode rest) implements RegexNode {}

    record Choice(RegexNode first, RegexNode rest) implements RegexNode {}

    enum Anchor implements RegexNode {
        TEXT_START,
        TEXT_END,
        LINE_START,
        LINE_END,
        WORD_BOUNDARY,
        NO_WORD_BOUNDARY
    }

    record Lookaround(RegexNode body, boolean behind, boolean negated) implements RegexNode {}

    /** Never gives back what it has matched. */
    record Atomic(RegexNode body) implements RegexNode {}

    record Group(int number, RegexNode body) implements RegexNode {}

    /** A name may precede its group, so the number is known only after parsing. */
    record Backreference(IntSupplier group, boolean ignoresCase) implements RegexNode {}

    /** The body holds the groups from {@code firstGroup} to {@code lastGroup}. */
    record Repeat(RegexNode body, int min, int max, boolean greedy, int firstGroup, int lastGroup)
            implements RegexNode {
        Repeat afterOne() {
            return new Repeat(body, Math.max(0, min - 1), max - 1, greedy, firstGroup, lastGroup);
        }
    }

    /** Made while matching: captures the text since a position. */
    record GroupEnd(int number, int start) implements RegexNode {}

    /** Made while matching: a repetition forgets the captures of the one before. */
    record ClearGroups(int first, int last) implements RegexNode {}

    /** Made while matching: an optional repetition must not be empty. */
    record RepetitionEnd(int start) implements RegexNode {}

    /** Made while matching: a greedy repetition of single characters gives back one, unless it is at the limit. */
    record GiveBack(int limit) implements RegexNode {}
}
