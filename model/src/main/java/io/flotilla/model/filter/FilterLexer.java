package io.flotilla.model.filter;

import java.util.List;

/** Splits a filter into tokens, and holds the current one. Errors are IllegalArgumentExceptions with a position. */
final class FilterLexer {
    private static final List<String> SYMBOLS = List.of("<>", "<=", ">=", "!=", "<", ">", "=", "(", ")", ",", ".");
    private static final int QUOTED_CHARACTERS_MAX = 30;

    enum Kind {
        /** A keyword, a name without quotes, or one that starts with {@code $}. */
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

    boolean accept(String expected) {
        boolean accepted = is(expected);
        if (accepted) {
            advance();
        }
        return accepted;
    }

    void expect(String expected) {
        if (!accept(expected)) {
            throw expected(expected, "");
        }
    }

    /** Returns the current token, and moves to the next. */
    String advance() {
        String previous = token;
        boolean afterName = kind == Kind.WORD || kind == Kind.QUOTED_NAME;
        start = end;
        while (Character.isWhitespace(charAt(start))) {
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
        } else if (Character.isLetter(first) || first == '_' || first == '$') {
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
        while (Character.isLetterOrDigit(charAt(end)) || charAt(end) == '_') {
            end += Character.charCount(charAt(end));
        }
    }

    private boolean startsNumber() {
        int at = charAt(start) == '-' || charAt(start) == '+' ? start + 1 : start;
        return Character.isDigit(charAt(charAt(at) == '.' ? at + 1 : at));
    }

    private boolean continuesNumber() {
        boolean afterExponent = Character.toLowerCase(charAt(end - 1)) == 'e';
        return charAt(end) == '.' || (afterExponent && (charAt(end) == '-' || charAt(end) == '+'));
    }

    /** The code point at an index; 0 at the end. */
    private int charAt(int index) {
        return index < filter.length() ? filter.codePointAt(index) : 0;
    }

    /** @param advice empty, or a clause that starts with a semicolon */
    IllegalArgumentException expected(String what, String advice) {
        var found = new StringBuilder(kind == Kind.END ? "the end" : "");
        filter.substring(start, end)
                .codePoints()
                .limit(QUOTED_CHARACTERS_MAX)
                .forEach(each -> found.append(
                        Character.isISOControl(each) || (Character.isSpaceChar(each) && each != ' ')
                                ? String.format("U+%04X", each)
                                : Character.toString(each)));
        return error("expected " + what + ", but found " + found + advice);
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
