package io.flotilla.model.filter;

import java.util.List;

/**
 * Splits a filter into tokens, and holds the current one. Errors are IllegalArgumentExceptions with a position.
 *
 * <p>Only ASCII is valid outside quotes. Java's classes of characters grow with each release, so a broker on an older
 * one could otherwise refuse a filter that the controller has accepted.
 */
final class FilterLexer {
    private static final List<String> SYMBOLS =
            List.of("<>", "<=", ">=", "!=", "==", "&&", "||", "<", ">", "=", "(", ")", ",", ".");

    private static final String OTHER_QUOTES = "‘’‚“”„`´";
    private static final int QUOTED_CHARACTERS_MAX = 30;

    enum Kind {
        /** A keyword, a name without quotes, an array's index, or a name that starts with {@code $}. */
        WORD,
        QUOTED_NAME,
        TEXT,
        /** Not yet checked. */
        NUMBER,
        SYMBOL,
        /** A character that starts no token. */
        OTHER,
        END
    }

    private final String filter;
    private Kind kind = Kind.END;
    private String token = "";
    private int start;
    private int end;

    FilterLexer(String filter) {
        this.filter = filter;
        advance();
    }

    Kind kind() {
        return kind;
    }

    /** Without its quotes. */
    String token() {
        return token;
    }

    /** Whether the token is this symbol, or this keyword in any case. */
    boolean is(String expected) {
        return (kind == Kind.WORD || kind == Kind.SYMBOL) && token.equalsIgnoreCase(expected);
    }

    /** Whether the token starts with this character, which no quote precedes. */
    boolean startsWith(char first) {
        return charAt(start) == first;
    }

    boolean accept(String expected) {
        boolean accepted = is(expected);
        if (accepted) {
            advance();
        }
        return accepted;
    }

    void expect(String expected) {
        expect(expected, expected, "");
    }

    void expect(String expected, String what, String advice) {
        if (!accept(expected)) {
            throw expected(what, advice);
        }
    }

    /** Returns the current token, and moves to the next. */
    String advance() {
        String previous = token;
        boolean afterName = kind == Kind.WORD || kind == Kind.QUOTED_NAME;
        boolean inPath = is(".");
        start = end;
        while (" \t\n\r\f".indexOf(charAt(start)) >= 0) {
            start++;
            afterName = false;
        }
        int first = charAt(start);
        end = start + Character.charCount(first);
        if (start == filter.length()) {
            kind = Kind.END;
            end = start;
        } else if (first == '\'' || first == '"') {
            kind = first == '"' ? Kind.QUOTED_NAME : Kind.TEXT;
            token = readQuoted(Character.toString(first));
            return previous;
        } else if (isLetter(first) || first == '$' || (inPath && isDigit(first))) {
            kind = Kind.WORD;
            skipWord();
        } else if (startsNumber() && !(afterName && first == '.')) {
            kind = Kind.NUMBER;
            for (skipWord(); continuesNumber(); skipWord()) {
                end++;
            }
        } else {
            String symbol = SYMBOLS.stream()
                    .filter(each -> filter.startsWith(each, start))
                    .findFirst()
                    .orElse(null);
            kind = symbol == null ? Kind.OTHER : Kind.SYMBOL;
            end = symbol == null ? end : start + symbol.length();
        }
        token = filter.substring(start, end);
        return previous;
    }

    private String readQuoted(String quote) {
        int closing = filter.indexOf(quote, end);
        while (closing >= 0 && filter.startsWith(quote, closing + 1)) {
            closing = filter.indexOf(quote, closing + 2);
        }
        if (closing < 0) {
            throw error("the quote is not closed; add a " + quote);
        }
        end = closing + 1;
        return filter.substring(start + 1, closing).replace(quote + quote, quote);
    }

    private void skipWord() {
        while (isLetter(charAt(end)) || isDigit(charAt(end))) {
            end++;
        }
    }

    private static boolean isLetter(int character) {
        return (character >= 'a' && character <= 'z') || (character >= 'A' && character <= 'Z') || character == '_';
    }

    private static boolean isDigit(int character) {
        return character >= '0' && character <= '9';
    }

    private boolean startsNumber() {
        int at = charAt(start) == '-' || charAt(start) == '+' ? start + 1 : start;
        return isDigit(charAt(charAt(at) == '.' ? at + 1 : at));
    }

    /** Signs continue any number, so that an error quotes all of a date or a UUID. */
    private boolean continuesNumber() {
        return charAt(end) == '.' || charAt(end) == '-' || charAt(end) == '+';
    }

    /** The code point at an index; 0 at the end. */
    private int charAt(int index) {
        return index < filter.length() ? filter.codePointAt(index) : 0;
    }

    /** @param advice empty, or a clause that starts with a semicolon; advice on the token itself replaces it */
    IllegalArgumentException expected(String what, String advice) {
        var found = new StringBuilder(kind == Kind.END ? "the end" : "");
        filter.substring(start, end)
                .codePoints()
                .limit(QUOTED_CHARACTERS_MAX)
                .forEach(each ->
                        found.append(isInvisible(each) ? String.format("U+%04X", each) : Character.toString(each)));
        return error("expected " + what + ", but found " + found + adviceOr(advice));
    }

    private String adviceOr(String otherwise) {
        if (kind == Kind.OTHER && OTHER_QUOTES.contains(token)) {
            return "; write straight quotes: ' around a text, and \" around a name";
        } else if (kind == Kind.OTHER && Character.isLetter(token.codePointAt(0))) {
            return "; quote what is not ASCII: ' around a text, and \" around a name";
        }
        return switch (kind == Kind.OTHER || kind == Kind.SYMBOL ? token : "") { // the habits of other languages
            case "==" -> "; write =";
            case "&&" -> "; write AND";
            case "||" -> "; write OR";
            case "!" -> "; write NOT";
            case ";" -> " (a semicolon); remove it";
            default -> otherwise;
        };
    }

    private static boolean isInvisible(int character) {
        return Character.isISOControl(character)
                || Character.getType(character) == Character.FORMAT
                || (Character.isSpaceChar(character) && character != ' ');
    }

    IllegalArgumentException error(String problem) {
        return errorAt(position(), problem);
    }

    /** Of the current token, in characters from 1. */
    int position() {
        return filter.codePointCount(0, start) + 1;
    }

    static IllegalArgumentException errorAt(int position, String problem) {
        return new IllegalArgumentException("invalid filter at position " + position + ": " + problem);
    }
}
