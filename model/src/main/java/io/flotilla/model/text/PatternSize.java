package io.flotilla.model.text;

import java.util.ArrayDeque;
import java.util.Deque;

/**
 * Estimates the size of a regular expression with its repetitions expanded, which is what RE2 compiles:
 * {@code ((x{999}){999}){999}} would exhaust the heap. The estimate for an invalid pattern is arbitrary. Single use.
 */
public final class PatternSize {
    /**
     * Operators, anchors and groups weigh more than literals: RE2/J recurses through instructions that consume no
     * input, and about 5,000 in a row overflow the stack.
     */
    private static final int OPERATOR_PARTS = 5;

    private static final int ALTERNATIVE_PARTS = 3;
    private static final int GROUP_PARTS = 3 * OPERATOR_PARTS;

    private final String regex;
    private final Deque<Long> outer = new ArrayDeque<>();
    private long outerSum;
    private long size;
    /** The size of the last element, which a following repetition would multiply. */
    private long last;

    private int at;

    private PatternSize(String regex) {
        this.regex = regex;
    }

    /** Whether the estimated size exceeds {@code limit}, where a literal character counts as 1. */
    public static boolean exceeds(String regex, long limit) {
        return estimate(regex, limit) > limit;
    }

    /** The estimated size. Counting stops once it exceeds {@code limit}. */
    public static long estimate(String regex, long limit) {
        PatternSize pattern = new PatternSize(regex);
        while (pattern.at < regex.length() && pattern.size + pattern.outerSum <= limit) {
            pattern.step();
        }
        return pattern.size + pattern.outerSum;
    }

    private void step() {
        char c = regex.charAt(at++);
        switch (c) {
            case '(' -> {
                outer.push(size);
                outerSum += size;
                size = 0;
                last = 0;
            }
            case ')' -> {
                last = size + GROUP_PARTS;
                long before = outer.isEmpty() ? 0 : outer.pop();
                outerSum -= before;
                size = before + last;
            }
            case '[' -> {
                skipClass();
                atom();
            }
            case '\\' -> {
                boolean anchor = at < regex.length() && "AbBz".indexOf(regex.charAt(at)) >= 0;
                skipEscape();
                add(anchor ? OPERATOR_PARTS : 1);
            }
            case '{' -> repeat();
            case '*', '+', '?' -> {
                last += OPERATOR_PARTS;
                size += OPERATOR_PARTS;
            }
            case '^', '$' -> add(OPERATOR_PARTS);
            case '|' -> add(ALTERNATIVE_PARTS);
            default -> atom();
        }
    }

    private void atom() {
        add(1);
    }

    private void add(int parts) {
        last = parts;
        size += parts;
    }

    /** Parses {@code {n}}, {@code {n,}} or {@code {n,m}}. Any other brace is a literal. */
    private void repeat() {
        int end = regex.indexOf('}', at);
        String[] bounds = end < 0 ? new String[0] : regex.substring(at, end).split(",", 2);
        long times = 0;
        for (String bound : bounds) {
            if (!bound.isEmpty() && !bound.chars().allMatch(c -> c >= '0' && c <= '9')) {
                atom();
                return;
            }
            times = Math.max(times, bound.isEmpty() ? 0 : bound.length() > 4 ? 10_000 : Long.parseLong(bound));
        }
        if (end < 0) {
            atom();
            return;
        }
        at = end + 1;
        long more = last * Math.max(0, times - 1) + 1;
        size += more;
        last += more;
    }

    private void skipEscape() {
        if (at >= regex.length()) {
            return;
        }
        char kind = regex.charAt(at++);
        if ((kind == 'p' || kind == 'P' || kind == 'x') && at < regex.length() && regex.charAt(at) == '{') {
            int end = regex.indexOf('}', at);
            at = end < 0 ? regex.length() : end + 1;
        }
    }

    /**
     * Skips past the bracket that closes a character class. A leading or escaped bracket does not close it, nor does
     * that of {@code [:name:]}.
     */
    private void skipClass() {
        if (at < regex.length() && regex.charAt(at) == '^') {
            at++;
        }
        if (at < regex.length() && regex.charAt(at) == ']') {
            at++;
        }
        while (at < regex.length() && regex.charAt(at) != ']') {
            int nameEnd = regex.startsWith("[:", at) ? regex.indexOf(":]", at + 2) : -1;
            at += nameEnd >= 0 ? nameEnd + 2 - at : regex.charAt(at) == '\\' ? 2 : 1;
        }
        at++;
    }
}
