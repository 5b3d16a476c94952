package io.flotilla.schema.protobuf;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.flotilla.schema.api.SchemaException;
import io.flotilla.schema.api.SchemaLimits;
import java.math.BigInteger;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Checks the limits of .proto text, and rewrites what Wire would read differently from protoc. Lines keep their
 * numbers.
 *
 * <ul>
 *   <li>Comments go, because Wire joins them in quadratic time.
 *   <li>Numbers lose octal notation and plus signs.
 *   <li>Strings become ASCII with escapes, so that each character of Wire's result is one byte.
 *   <li>An option's value in braces becomes a string that starts with {@link #AGGREGATE}.
 * </ul>
 */
final class SourceScanner {
    static final char AGGREGATE = '\uE000';
    static final int NAME_CHARS_MAX = 500;

    /** Messages, fields, enum values, options, other statements, and the items of lists. */
    static final int DECLARATIONS_MAX = 20_000;

    private static final int TOKENS_MAX = 10 * DECLARATIONS_MAX;
    private static final Pattern WORD = Pattern.compile("[0-9.]++[eE][+-][0-9]++|[\\w.]++");
    private static final Pattern OCTAL = Pattern.compile("0[0-7]+");
    private static final Pattern UNICODE = Pattern.compile("\\\\(?:u|U000(?=\\p{XDigit}{5})(.))(\\p{XDigit}{4})");

    private final String text;
    private final Matcher word;
    private final StringBuilder out = new StringBuilder();
    private int position;
    private int depth;
    private int tokens;
    private int declarations;

    private SourceScanner(String text) {
        this.text = text;
        this.word = WORD.matcher(text);
    }

    static String prepare(String text) {
        SourceScanner scanner = new SourceScanner(text);
        scanner.scan();
        return scanner.out.toString();
    }

    private void scan() {
        char previous = ' ';
        while (skipBlanks()) {
            char first = text.charAt(position);
            if (first == '{' && previous == '=') {
                aggregate();
            } else {
                token();
            }
            previous = first;
        }
    }

    private void aggregate() {
        int start = out.length();
        int outer = depth;
        do {
            token();
        } while (depth > outer && skipBlanks());
        String value = out.substring(start).replace("\\", "\\\\").replace("\"", "\\\"");
        out.setLength(start);
        out.append('"').append(AGGREGATE).append(value).append('"');
    }

    /** Returns whether a token follows. */
    private boolean skipBlanks() {
        while (position < text.length()) {
            int end = position + 1;
            if (text.startsWith("//", position)) {
                end = text.indexOf('\n', position);
                end = end < 0 ? text.length() : end;
            } else if (text.startsWith("/*", position)) {
                end = text.indexOf("*/", position + 2) + 2;
                check(end > position + 2, "the comment has no end");
            } else if (!Character.isWhitespace(text.charAt(position))) {
                return true;
            }
            for (; position < end; position++) {
                out.append(text.charAt(position) == '\n' ? '\n' : ' ');
            }
        }
        return false;
    }

    private void token() {
        char c = text.charAt(position);
        if (++tokens > TOKENS_MAX || ((c == ';' || c == '{' || c == ',') && ++declarations > DECLARATIONS_MAX)) {
            throw new SchemaException("the schema exceeds the limit of " + DECLARATIONS_MAX + " declarations or "
                    + TOKENS_MAX + " tokens; move some of its types to referenced schemas");
        } else if (c == '"' || c == '\'') {
            string(c);
        } else if (word.region(position, text.length()).lookingAt()) {
            String token = word.group();
            check(token.length() <= NAME_CHARS_MAX, "a name exceeds the limit of " + NAME_CHARS_MAX + " characters");
            check(tokens > 1 || !token.equals("edition"), Linker.NO_EDITIONS);
            out.append(OCTAL.matcher(token).matches() ? new BigInteger(token, 8) : token.replace("+", ""));
            position = word.end();
        } else if ("{[<(}]>)=;,:-/".indexOf(c) >= 0) {
            depth += "{[<(".indexOf(c) >= 0 ? 1 : "}]>)".indexOf(c) >= 0 ? -1 : 0;
            check(depth >= 0, "a bracket is closed, but none is open");
            check(depth <= SchemaLimits.DEPTH_MAX, "nesting exceeds the limit of " + SchemaLimits.DEPTH_MAX);
            out.append(c);
            position++;
        } else {
            throw error("unexpected character '" + Character.toString(text.codePointAt(position)) + "'");
        }
    }

    private void string(char quote) {
        out.append(quote);
        position++;
        Matcher unicode = UNICODE.matcher(text);
        while (true) {
            check(position + 1 < text.length() && text.charAt(position) != '\n', "the string has no end");
            int c = text.codePointAt(position);
            if (c == '\\' && unicode.region(position, text.length()).lookingAt()) {
                String plane = unicode.group(1);
                escape(Integer.parseInt((plane == null ? "" : plane) + unicode.group(2), 16));
                position = unicode.end();
            } else if (c == '\\') {
                check("abfnrtvxX01234567\\?'\"".indexOf(text.charAt(position + 1)) >= 0, "invalid escape in a string");
                out.append(text, position, position + 2);
                position += 2;
            } else if (c > '~') {
                escape(c);
                position += Character.charCount(c);
            } else {
                out.append((char) c);
                position++;
                if (c == quote) {
                    return;
                }
            }
        }
    }

    private void escape(int codePoint) {
        for (byte b : Character.toString(codePoint).getBytes(UTF_8)) {
            ProtoPrinter.appendOctal(out, b);
        }
    }

    private void check(boolean condition, String problem) {
        if (!condition) {
            throw error(problem);
        }
    }

    private SchemaException error(String problem) {
        long line = 1 + text.chars().limit(position).filter(c -> c == '\n').count();
        return new SchemaException("line " + line + ": " + problem);
    }
}
