package io.flotilla.schema.json;

import io.flotilla.schema.api.SchemaException;
import io.flotilla.schema.json.RegexNode.Anchor;
import io.flotilla.schema.json.RegexNode.Atomic;
import io.flotilla.schema.json.RegexNode.Backreference;
import io.flotilla.schema.json.RegexNode.Chars;
import io.flotilla.schema.json.RegexNode.Choice;
import io.flotilla.schema.json.RegexNode.ClearGroups;
import io.flotilla.schema.json.RegexNode.Empty;
import io.flotilla.schema.json.RegexNode.GiveBack;
import io.flotilla.schema.json.RegexNode.Group;
import io.flotilla.schema.json.RegexNode.GroupEnd;
import io.flotilla.schema.json.RegexNode.Lookaround;
import io.flotilla.schema.json.RegexNode.Repeat;
import io.flotilla.schema.json.RegexNode.RepetitionEnd;
import io.flotilla.schema.json.RegexNode.Sequence;
import org.jspecify.annotations.Nullable;

/**
 * Matches one text as ECMA-262, 22.2.2 describes, within a {@link Budget}. {@code java.util.regex} cannot be stopped
 * after a number of steps, and overflows the stack on a long text. Only a nested lookaround or atomic group recurses.
 */
final class Backtracker {
    /** Bounds the heap: a step on the current path keeps up to about 50 bytes. */
    private static final int PATH_STEPS_MAX = 500_000;

    private static final int CHARS_PER_STEP = 16;

    /** What remains to be matched. */
    private record Todo(RegexNode node, @Nullable Todo rest) {}

    /** Sets a range of groups. A group without a capture matches the empty text, so an empty one clears them. */
    private record Capture(
            int firstGroup,
            int lastGroup,
            int start,
            int end,
            @Nullable Capture older) {}

    private record Alternative(
            @Nullable Todo todo,
            int at,
            @Nullable Capture captures,
            int pathSteps,
            @Nullable Alternative older) {}

    private final String text;
    private final Budget budget;
    private final boolean backward;
    private @Nullable Todo todo;
    private @Nullable Capture captures;
    private @Nullable Alternative alternatives;
    private int at;
    private int pathSteps;

    private Backtracker(String text, Budget budget, boolean backward) {
        this.text = text;
        this.budget = budget;
        this.backward = backward;
    }

    /** Throws {@link SchemaException} at a limit, since the text may or may not match. */
    static boolean find(RegexNode pattern, String text, Budget budget) {
        var matcher = new Backtracker(text, budget, /* backward= */ false);
        for (int start = 0; !matcher.matches(pattern, start, null, 0); start = text.offsetByCodePoints(start, 1)) {
            if (start == text.length()) {
                return false;
            }
        }
        return true;
    }

    private boolean matches(RegexNode pattern, int start, @Nullable Capture known, int stepsBefore) {
        resume(new Alternative(new Todo(pattern, null), start, known, stepsBefore, null));
        while (todo != null) {
            budget.spend(1);
            if (++pathSteps > PATH_STEPS_MAX) {
                throw new SchemaException("a pattern needs more than the limit of " + PATH_STEPS_MAX + " steps in a row"
                        + " for a text of " + text.length() + " characters; shorten it, or repeat fewer groups");
            }
            RegexNode node = todo.node();
            todo = todo.rest();
            if (!step(node)) {
                if (alternatives == null) {
                    return false;
                }
                resume(alternatives);
            }
        }
        return true;
    }

    private void resume(Alternative alternative) {
        todo = alternative.todo();
        at = alternative.at();
        captures = alternative.captures();
        pathSteps = alternative.pathSteps();
        alternatives = alternative.older();
    }

    /** Whether the current path goes on. */
    private boolean step(RegexNode node) {
        return switch (node) {
            case Empty _ -> true;
            case Chars chars -> consume(chars);
            case Sequence(var first, var rest) -> goOn(new Todo(first, new Todo(rest, todo)));
            case Choice(var first, var rest) -> prefer(new Todo(first, todo), new Todo(rest, todo));
            case Anchor anchor -> isAt(anchor);
            case Lookaround(var body, boolean behind, boolean negated) -> (nested(body, behind) < 0) == negated;
            case Atomic(var body) -> {
                at = nested(body, backward);
                yield at >= 0;
            }
            case Group(int number, var body) -> goOn(new Todo(body, new Todo(new GroupEnd(number, at), todo)));
            case GroupEnd(int number, int start) -> {
                captures = new Capture(number, number, Math.min(start, at), Math.max(start, at), captures);
                yield true;
            }
            case ClearGroups(int first, int last) -> {
                captures = new Capture(first, last, 0, 0, captures);
                yield true;
            }
            case Backreference reference -> consume(reference);
            case Repeat repeat when repeat.greedy() && repeat.body() instanceof Chars chars -> scan(repeat, chars);
            case Repeat repeat -> repeat.max() == 0 || repeat(repeat);
            case RepetitionEnd(int start) -> at != start;
            case GiveBack(int limit) when at == limit -> false;
            case GiveBack _ -> {
                at = text.offsetByCodePoints(at, backward ? 1 : -1);
                yield prefer(todo, new Todo(node, todo));
            }
        };
    }

    private boolean goOn(@Nullable Todo next) {
        todo = next;
        return true;
    }

    private boolean prefer(@Nullable Todo next, @Nullable Todo otherwise) {
        alternatives = new Alternative(otherwise, at, captures, pathSteps, alternatives);
        return goOn(next);
    }

    /** Takes over the captures of the first match, and returns its end; -1 if there is none. */
    private int nested(RegexNode body, boolean behind) {
        var inner = new Backtracker(text, budget, behind);
        if (!inner.matches(body, at, captures, pathSteps)) {
            return -1;
        }
        captures = inner.captures;
        pathSteps = inner.pathSteps;
        return inner.at;
    }

    private boolean repeat(Repeat repeat) {
        Todo later = new Todo(repeat.afterOne(), todo);
        Todo once = new Todo(repeat.body(), repeat.min() > 0 ? later : new Todo(new RepetitionEnd(at), later));
        if (repeat.firstGroup() <= repeat.lastGroup()) {
            once = new Todo(new ClearGroups(repeat.firstGroup(), repeat.lastGroup()), once);
        }
        return repeat.min() > 0 ? goOn(once) : repeat.greedy() ? prefer(once, todo) : prefer(todo, once);
    }

    /** Keeps one alternative for the whole run, so that {@code .*} passes a text of any length. */
    private boolean scan(Repeat repeat, Chars chars) {
        int limit = at;
        int count = 0;
        while (count < repeat.max() && consume(chars)) {
            budget.spend(1);
            limit = ++count == repeat.min() ? at : limit;
        }
        return count >= repeat.min() && prefer(todo, new Todo(new GiveBack(limit), todo));
    }

    private boolean consume(Chars chars) {
        if (at == (backward ? 0 : text.length())) {
            return false;
        }
        budget.spend(chars.steps());
        int codePoint = backward ? text.codePointBefore(at) : text.codePointAt(at);
        boolean matches = chars.members().test(codePoint);
        at += matches ? Character.charCount(codePoint) * (backward ? -1 : 1) : 0;
        return matches;
    }

    private boolean consume(Backreference reference) {
        int group = reference.group().getAsInt();
        for (Capture capture = captures; capture != null; capture = capture.older()) {
            budget.spend(1);
            if (capture.firstGroup() <= group && group <= capture.lastGroup()) {
                int length = capture.end() - capture.start();
                int start = backward ? at - length : at;
                budget.spend(length / CHARS_PER_STEP);
                at = backward ? start : at + length;
                return text.regionMatches(reference.ignoresCase(), start, text, capture.start(), length)
                        && !splitsPair();
            }
        }
        return true;
    }

    private boolean splitsPair() {
        return at > 0 && Character.isSupplementaryCodePoint(text.codePointAt(at - 1));
    }

    private boolean isAt(Anchor anchor) {
        int before = at == 0 ? '\n' : text.charAt(at - 1);
        int after = at == text.length() ? '\n' : text.charAt(at);
        return switch (anchor) {
            case TEXT_START -> at == 0;
            case TEXT_END -> at == text.length();
            case LINE_START -> CharClass.isLineEnd(before);
            case LINE_END -> CharClass.isLineEnd(after);
            case WORD_BOUNDARY -> CharClass.isWord(before) != CharClass.isWord(after);
            case NO_WORD_BOUNDARY -> CharClass.isWord(before) == CharClass.isWord(after);
        };
    }
}
