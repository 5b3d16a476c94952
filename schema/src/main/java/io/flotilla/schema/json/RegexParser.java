package io.flotilla.schema.json;

import io.flotilla.schema.api.SchemaLimits;
import io.flotilla.schema.json.RegexNode.Anchor;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BinaryOperator;
import java.util.function.IntSupplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.regex.PatternSyntaxException;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Reads a regular expression as ECMA-262 does with the flag {@code u}, and spells it for RE2. It also takes what
 * authors bring from Java and Python: {@code (?i)}, {@code \A}, {@code \z}, possessive quantifiers, atomic groups, and
 * any escaped punctuation. Single use.
 */
final class RegexParser {
    private static final Pattern QUANTIFIER = Pattern.compile("([*+?]|\\{(\\d+)(,(\\d*))?})([?+]?)");
    private static final Pattern ANCHOR = Pattern.compile("[$^]|\\\\[AzZbB]");
    private static final Pattern FLAGS = Pattern.compile("\\?([ims]*)(-[ims]+|)([:)])");
    private static final Pattern LOOKAROUND = Pattern.compile("\\?(<?)([=!])");
    private static final Pattern GROUP_NAME = Pattern.compile("\\?P?<([\\p{L}_$][\\p{L}\\p{N}_$]*)>");
    private static final Pattern BACKREFERENCE = Pattern.compile("\\\\([1-9]\\d*)|\\\\k<([^>]+)>|\\(\\?P=(\\w+)\\)");
    private static final Pattern PROPERTY = Pattern.compile("([pP])(?:\\{([\\w=]+)}|([A-Z]))");
    private static final Pattern SURROGATES =
            Pattern.compile("u([dD][89abAB]\\p{XDigit}{2})\\\\u([dD][c-fC-F]\\p{XDigit}{2})");
    private static final Pattern HEX = Pattern.compile("x\\p{XDigit}{2}|u\\p{XDigit}{4}|[xu]\\{\\p{XDigit}{1,6}}");
    private static final Pattern CONTROL = Pattern.compile("c[a-zA-Z]|0(?!\\d)");
    private static final Pattern POSIX_CLASS = Pattern.compile("\\[:\\^?[a-z]+:]");

    /** ECMA-262 ends a class at once in {@code []} and {@code [^]}. Other syntaxes start one with that bracket. */
    private static final Pattern LEADING_BRACKET = Pattern.compile("](?=[^\\[\\]]*+])");

    private static final Pattern RANGE_DASH = Pattern.compile("-(?!])");
    private static final int MEMBERS_PER_STEP = 4;

    /** @param re2 null if RE2 cannot match it */
    record Parsed(RegexNode tree, @Nullable String re2) {}

    private final String source;
    private final Matcher token;
    private final StringBuilder re2 = new StringBuilder();

    /** The numbers of the groups, by their names and their digits. */
    private final Map<String, Integer> groups = new HashMap<>();

    private final List<String> referenced = new ArrayList<>();
    private boolean fitsRe2 = true;
    private String flags = "";
    private boolean backward;
    private int lastGroup;
    private int at;

    private RegexParser(String source) {
        this.source = source;
        this.token = QUANTIFIER.matcher(source);
    }

    /** Null if the pattern is invalid, or has another syntax. */
    static @Nullable Parsed parse(String source) {
        var parser = new RegexParser(source);
        try {
            RegexNode tree = parser.alternatives(0);
            parser.require(
                    parser.at == source.length() && parser.groups.keySet().containsAll(parser.referenced));
            return new Parsed(tree, parser.fitsRe2 ? parser.re2.toString() : null);
        } catch (PatternSyntaxException e) {
            return null;
        }
    }

    private RegexNode alternatives(int depth) {
        require(depth <= SchemaLimits.DEPTH_MAX);
        List<RegexNode> options = new ArrayList<>();
        do {
            re2.append(options.isEmpty() ? "" : "|");
            List<RegexNode> terms = new ArrayList<>();
            while (at < source.length() && source.charAt(at) != '|' && source.charAt(at) != ')') {
                terms.add(term(depth));
            }
            options.add(chain(backward ? terms.reversed() : terms, RegexNode.Sequence::new));
        } while (accept('|'));
        return chain(options, RegexNode.Choice::new);
    }

    private static RegexNode chain(List<RegexNode> nodes, BinaryOperator<RegexNode> pair) {
        return nodes.reversed().stream()
                .reduce((rest, first) -> pair.apply(first, rest))
                .orElseGet(RegexNode.Empty::new);
    }

    private RegexNode term(int depth) {
        require(!accept(QUANTIFIER));
        int firstGroup = lastGroup + 1;
        RegexNode atom = atom(depth);
        if (!accept(QUANTIFIER)) {
            return atom;
        }
        re2.append(token.group());
        int min =
                token.group(2) != null ? count(token.group(2)) : token.group(1).equals("+") ? 1 : 0;
        int max = token.group(2) == null
                ? (token.group(1).equals("?") ? 1 : Integer.MAX_VALUE)
                : token.group(3) == null ? min : count(token.group(4));
        require(min <= max);
        var repeat = new RegexNode.Repeat(atom, min, max, !token.group(5).equals("?"), firstGroup, lastGroup);
        return token.group(5).equals("+") ? beyondRe2(new RegexNode.Atomic(repeat)) : repeat;
    }

    /** No text is as long as a number of ten digits. */
    private static int count(String digits) {
        return digits.isEmpty() || digits.length() > 9 ? Integer.MAX_VALUE : Integer.parseInt(digits);
    }

    private RegexNode atom(int depth) {
        if (accept(ANCHOR)) {
            re2.append(token.group().replace('Z', 'z'));
            return switch (token.group()) {
                case "^" -> flags.contains("m") ? Anchor.LINE_START : Anchor.TEXT_START;
                case "$" -> flags.contains("m") ? Anchor.LINE_END : Anchor.TEXT_END;
                case "\\A" -> Anchor.TEXT_START;
                case "\\b" -> Anchor.WORD_BOUNDARY;
                case "\\B" -> Anchor.NO_WORD_BOUNDARY;
                default -> Anchor.TEXT_END;
            };
        } else if (accept(BACKREFERENCE)) {
            String name = token.group(token.group(1) != null ? 1 : token.group(2) != null ? 2 : 3);
            referenced.add(name);
            return beyondRe2(new RegexNode.Backreference(numberOf(name, groups), flags.contains("i")));
        } else if (accept('(')) {
            return group(depth + 1);
        } else if (accept('[')) {
            return bracketed();
        } else if (accept('.')) {
            return chars(flags.contains("s") ? List.of() : List.of(CharClass.LINE_END), /* negated= */ true);
        }
        return chars(List.of(member()), /* negated= */ false);
    }

    private static IntSupplier numberOf(String name, Map<String, Integer> groups) {
        return () -> groups.getOrDefault(name, 0);
    }

    private RegexNode group(int depth) {
        if (accept(FLAGS)) {
            re2.append('(').append(token.group());
            String set = flags + token.group(1);
            String changed = Stream.of("i", "m", "s")
                    .filter(flag -> set.contains(flag) && !token.group(2).contains(flag))
                    .collect(Collectors.joining());
            if (token.group(3).equals(":")) {
                return body(changed, backward, depth);
            }
            flags = changed;
            return new RegexNode.Empty();
        } else if (accept(LOOKAROUND)) {
            boolean behind = !token.group(1).isEmpty();
            boolean negated = token.group(2).equals("!");
            return beyondRe2(new RegexNode.Lookaround(body(flags, behind, depth), behind, negated));
        } else if (source.startsWith("?>", at)) {
            at += 2;
            return beyondRe2(new RegexNode.Atomic(body(flags, backward, depth)));
        }
        int number = ++lastGroup;
        groups.put(Integer.toString(number), number);
        require(!accept(GROUP_NAME) || groups.putIfAbsent(token.group(1), number) == null);
        re2.append("(?:");
        return new RegexNode.Group(number, body(flags, backward, depth));
    }

    private RegexNode body(String innerFlags, boolean innerBackward, int depth) {
        String outerFlags = flags;
        boolean outerBackward = backward;
        flags = innerFlags;
        backward = innerBackward;
        RegexNode body = alternatives(depth);
        require(accept(')'));
        re2.append(')');
        flags = outerFlags;
        backward = outerBackward;
        return body;
    }

    private RegexNode bracketed() {
        boolean negated = accept('^');
        List<CharClass> members = new ArrayList<>(accept(LEADING_BRACKET) ? List.of(CharClass.of(']')) : List.of());
        while (!accept(']')) {
            require(!accept(POSIX_CLASS));
            CharClass first = member();
            if (first.single() < 0 || !accept(RANGE_DASH)) {
                members.add(first);
                continue;
            }
            CharClass last = member();
            require(last.single() < 0 || first.single() <= last.single());
            members.addAll(
                    last.single() < 0
                            ? List.of(first, CharClass.of('-'), last)
                            : List.of(CharClass.range(first.single(), last.single())));
        }
        return chars(members, negated);
    }

    private RegexNode chars(List<CharClass> members, boolean negated) {
        boolean ignoresCase = flags.contains("i");
        if (members.isEmpty()) {
            fitsRe2 &= negated;
            re2.append("(?s:.)");
        } else {
            re2.append(negated ? "[^" : "[");
            members.forEach(member -> re2.append(member.re2()));
            re2.append(']');
        }
        CharClass[] all = members.toArray(CharClass[]::new);
        return new RegexNode.Chars(c -> contains(all, c, ignoresCase) != negated, all.length / MEMBERS_PER_STEP);
    }

    private static boolean contains(CharClass[] members, int codePoint, boolean ignoresCase) {
        for (CharClass member : members) {
            if (member.contains(codePoint, ignoresCase)) {
                return true;
            }
        }
        return false;
    }

    private CharClass member() {
        if (!accept('\\')) {
            return CharClass.of(next());
        } else if (accept(PROPERTY)) {
            return CharClass.property(
                    token.group(token.group(2) != null ? 2 : 3), token.group(1).equals("P"));
        } else if (accept(SURROGATES)) {
            return CharClass.of(Character.toCodePoint(
                    (char) Integer.parseInt(token.group(1), 16), (char) Integer.parseInt(token.group(2), 16)));
        } else if (accept(HEX)) {
            int codePoint = Integer.parseInt(token.group().replaceAll("[xu{}]", ""), 16);
            require(Character.isValidCodePoint(codePoint));
            return CharClass.of(codePoint);
        } else if (accept(CONTROL)) {
            return CharClass.of(token.group().equals("0") ? 0 : token.group().charAt(1) % 32);
        }
        int escaped = next();
        int control = "btnvfr".indexOf(escaped);
        if ("dDsSwW".indexOf(escaped) >= 0) {
            return CharClass.escape((char) escaped);
        }
        require(control >= 0 || escaped == '_' || !CharClass.isWord(escaped));
        return CharClass.of(control >= 0 ? '\b' + control : escaped);
    }

    private RegexNode beyondRe2(RegexNode node) {
        fitsRe2 = false;
        return node;
    }

    private int next() {
        require(at < source.length());
        int codePoint = source.codePointAt(at);
        at += Character.charCount(codePoint);
        return codePoint;
    }

    private boolean accept(char c) {
        boolean found = at < source.length() && source.charAt(at) == c;
        at += found ? 1 : 0;
        return found;
    }

    private boolean accept(Pattern pattern) {
        boolean found = token.usePattern(pattern).region(at, source.length()).lookingAt();
        at = found ? token.end() : at;
        return found;
    }

    private void require(boolean valid) {
        if (!valid) {
            throw new PatternSyntaxException("not ECMA-262", source, at);
        }
    }
}
