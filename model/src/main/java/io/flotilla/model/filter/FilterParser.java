package io.flotilla.model.filter;

import io.flotilla.model.filter.Condition.Truth;
import io.flotilla.model.filter.FilterLexer.Kind;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntPredicate;
import java.util.function.Supplier;

/**
 * Parses one filter by recursive descent.
 *
 * <pre>
 * or        = and {OR and}
 * and       = not {AND not}
 * not       = NOT not | "(" or ")" | operand predicate
 * operand   = name | ($key | $value) {"." (name | index)}
 * predicate = comparison literal | IS [NOT] NULL | [NOT] IN "(" literal {"," literal} ")"
 *           | [NOT] BETWEEN literal AND literal | [NOT] LIKE text [ESCAPE text]
 * </pre>
 */
final class FilterParser {
    private static final IntPredicate EQUAL = order -> order == 0;
    private static final IntPredicate AT_LEAST = order -> order >= 0;
    private static final IntPredicate AT_MOST = order -> order <= 0;

    private static final List<String> KEYWORDS =
            List.of("AND", "BETWEEN", "ESCAPE", "FALSE", "IN", "IS", "LIKE", "NOT", "NULL", "OR", "TRUE");

    /** Bounds the recursion. */
    private static final int PARENTHESES_MAX = 64;

    private final String filter;
    private final boolean allowsKeyFields;
    private final FilterLexer lexer;
    private final Operands operands = new Operands();
    private int openParentheses;

    FilterParser(String filter, boolean allowsKeyFields) {
        int bytes = filter.getBytes(StandardCharsets.UTF_8).length;
        if (bytes > RecordFilter.BYTES_MAX) {
            throw new IllegalArgumentException(
                    "the filter has " + bytes + " bytes, and the limit is " + RecordFilter.BYTES_MAX + "; shorten it");
        }
        this.filter = filter;
        this.allowsKeyFields = allowsKeyFields;
        this.lexer = new FilterLexer(filter);
    }

    RecordFilter parse() {
        Condition condition = or();
        if (lexer.kind() != Kind.END) {
            throw lexer.expected("AND, OR or the end", "");
        }
        return new RecordFilter(filter, condition, operands);
    }

    private Condition or() {
        return junction("OR", Truth.TRUE, () -> junction("AND", Truth.FALSE, this::not));
    }

    private Condition junction(String separator, Truth decisive, Supplier<Condition> part) {
        List<Condition> parts = new ArrayList<>();
        do {
            parts.add(part.get());
        } while (lexer.accept(separator));
        return parts.size() == 1 ? parts.get(0) : new Condition.Junction(decisive, parts);
    }

    private Condition not() {
        if (lexer.accept("NOT")) {
            return new Condition.Not(not());
        } else if (lexer.is("(")) {
            if (++openParentheses > PARENTHESES_MAX) {
                throw lexer.error("parentheses are nested more than " + PARENTHESES_MAX + " deep; remove some");
            }
            lexer.advance();
            Condition inner = or();
            lexer.expect(")", "AND, OR or )", "");
            openParentheses--;
            return inner;
        }
        return predicate(operand());
    }

    private int operand() {
        int operand = lexer.accept("$key") ? key() : lexer.accept("$value") ? operands.value(path()) : header();
        if (lexer.startsWith('-')) {
            throw lexer.error("write a name with - in double quotes, as in \"content-type\"");
        } else if (lexer.startsWith('[')) {
            throw lexer.error("write an array's element as in $value.items.0");
        }
        return operand;
    }

    private int key() {
        if (!allowsKeyFields && lexer.is(".")) {
            throw lexer.error("only $value has fields; compare the whole key, or use LIKE");
        }
        return operands.key(path());
    }

    private List<String> path() {
        List<String> path = new ArrayList<>();
        while (lexer.accept(".")) {
            if (!isName()) {
                throw lexer.expected("a field's name", "; write an unusual name in double quotes");
            }
            path.add(lexer.advance());
        }
        return path;
    }

    private int header() {
        if (!isName() || KEYWORDS.stream().anyMatch(lexer::is)) {
            String advice = lexer.startsWith('$')
                    ? "; write a header's name without $"
                    : "; start with the name, in double quotes if it is unusual";
            throw lexer.expected("a header's name, $key or $value", lexer.kind() == Kind.END ? "" : advice);
        }
        int position = lexer.position();
        boolean isWhere = lexer.is("WHERE");
        int header = operands.header(lexer.advance());
        if (isWhere
                && (lexer.kind() == Kind.WORD || lexer.kind() == Kind.QUOTED_NAME || lexer.is("("))
                && KEYWORDS.stream().noneMatch(lexer::is)) {
            throw FilterLexer.errorAt(position, "write the condition without WHERE");
        } else if (lexer.is(".")) {
            throw lexer.error("write a field as $value.NAME, and a header's name with . in double quotes");
        } else if (lexer.is("(")) {
            throw lexer.error("a filter has no functions");
        }
        return header;
    }

    private boolean isName() {
        return lexer.kind() == Kind.QUOTED_NAME || (lexer.kind() == Kind.WORD && !lexer.startsWith('$'));
    }

    private Condition predicate(int operand) {
        IntPredicate order = switch (lexer.kind() == Kind.SYMBOL ? lexer.token() : "") {
            case "=" -> EQUAL;
            case "<>", "!=" -> EQUAL.negate();
            case ">=" -> AT_LEAST;
            case "<" -> AT_LEAST.negate();
            case "<=" -> AT_MOST;
            case ">" -> AT_MOST.negate();
            default -> null;
        };
        if (order != null) {
            lexer.advance();
            return comparison(operand, order);
        }
        boolean isNull = lexer.accept("IS");
        boolean negated = lexer.accept("NOT");
        Condition condition;
        if (isNull) {
            lexer.expect("NULL", "NULL", "; compare other values with = or <>");
            condition = new Condition.IsNull(operand);
        } else if (lexer.accept("IN")) {
            lexer.expect("(");
            condition = junction(",", Truth.TRUE, () -> comparison(operand, EQUAL));
            lexer.expect(")", "a comma or )", "");
        } else if (lexer.accept("BETWEEN")) {
            Condition low = comparison(operand, AT_LEAST);
            lexer.expect("AND");
            condition = new Condition.Junction(Truth.FALSE, List.of(low, comparison(operand, AT_MOST)));
        } else if (lexer.accept("LIKE")) {
            condition = like(operand);
        } else {
            throw lexer.expected(negated ? "IN, BETWEEN or LIKE" : "a comparison, IN, BETWEEN, LIKE or IS", "");
        }
        return negated ? new Condition.Not(condition) : condition;
    }

    /** The literal's type decides how the operand is read. */
    private Condition comparison(int operand, IntPredicate order) {
        if (lexer.kind() == Kind.TEXT) {
            return new Condition.TextComparison(operand, order, new TextLiteral(lexer.advance()));
        } else if (lexer.is("TRUE") || lexer.is("FALSE")) {
            return new Condition.BooleanComparison(operand, order, Boolean.parseBoolean(lexer.advance()));
        } else if (lexer.is("NULL")) {
            throw lexer.error("nothing equals NULL; write IS NULL or IS NOT NULL");
        } else if (lexer.kind() != Kind.NUMBER) {
            throw lexer.expected("a text, a number, TRUE or FALSE", "; write a text in single quotes");
        }
        Decimal number = Decimal.parse(Operands.utf8(lexer.token()));
        if (number == null) {
            throw lexer.expected(
                    "a number of up to " + Decimal.LENGTH_MAX + " characters, with up to " + Decimal.EXPONENT_DIGITS_MAX
                            + " digits in its exponent",
                    "; write a text in single quotes");
        }
        lexer.advance();
        return new Condition.NumberComparison(operand, order, number);
    }

    private Condition like(int operand) {
        int position = lexer.position();
        if (lexer.kind() != Kind.TEXT) {
            throw lexer.expected("a pattern in single quotes", "");
        }
        String pattern = lexer.advance();
        int escape = LikePattern.NO_ESCAPE;
        if (lexer.accept("ESCAPE")) {
            if (lexer.kind() != Kind.TEXT || lexer.token().codePoints().count() != 1) {
                throw lexer.expected("one character in single quotes", "");
            }
            escape = lexer.advance().codePointAt(0);
        }
        try {
            return new Condition.Like(
                    operand, new LikePattern(pattern, escape), pattern.startsWith("%") && pattern.endsWith("%"));
        } catch (IllegalArgumentException e) {
            throw FilterLexer.errorAt(position, String.valueOf(e.getMessage()));
        }
    }
}
