package io.flotilla.schema.json;

import java.util.List;
import java.util.function.IntPredicate;
import java.util.regex.Pattern;
import java.util.regex.PatternSyntaxException;

/**
 * A set of code points in a regular expression. Immutable.
 *
 * @param re2 its spelling between brackets in RE2
 * @param single its only code point, or -1 if it cannot end a range
 */
record CharClass(IntPredicate members, String re2, int single) {
    static final CharClass LINE_END = new CharClass(CharClass::isLineEnd, "\\n\\r\\x{2028}\\x{2029}", -1);

    /** RE2's own {@code \s} is only ASCII. */
    private static final String SPACE =
            "\\t-\\r \\xa0\\x{1680}\\x{2000}-\\x{200a}\\x{2028}\\x{2029}\\x{202f}" + "\\x{205f}\\x{3000}\\x{feff}";

    private static final String NO_SPACE = "\\x00-\\x08\\x0e-\\x1f!-\\x9f\\xa1-\\x{167f}\\x{1681}-\\x{1fff}"
            + "\\x{200b}-\\x{2027}\\x{202a}-\\x{202e}\\x{2030}-\\x{205e}\\x{2060}-\\x{2fff}\\x{3001}-\\x{fefe}"
            + "\\x{ff00}-\\x{10ffff}";

    /** The long names of Unicode's general categories, each before its short one. */
    private static final List<String> CATEGORIES = List.of("""
            Letter L Cased_Letter LC Uppercase_Letter Lu Lowercase_Letter Ll Titlecase_Letter Lt Modifier_Letter Lm
            Other_Letter Lo Mark M Nonspacing_Mark Mn Spacing_Mark Mc Enclosing_Mark Me Number N Decimal_Number Nd
            digit Nd Letter_Number Nl Other_Number No Punctuation P Connector_Punctuation Pc Dash_Punctuation Pd
            Open_Punctuation Ps Close_Punctuation Pe Initial_Punctuation Pi Final_Punctuation Pf Other_Punctuation Po
            Symbol S Math_Symbol Sm Currency_Symbol Sc Modifier_Symbol Sk Other_Symbol So Separator Z
            Space_Separator Zs Line_Separator Zl Paragraph_Separator Zp Other C Control Cc Format Cf Surrogate Cs
            Private_Use Co Unassigned Cn""".split("\\s"));

    static CharClass range(int first, int last) {
        String re2 = "\\x{" + Integer.toHexString(first) + "}-\\x{" + Integer.toHexString(last) + "}";
        return new CharClass(c -> first <= c && c <= last, re2, first == last ? first : -1);
    }

    static CharClass of(int codePoint) {
        return isWord(codePoint)
                ? new CharClass(c -> c == codePoint, Character.toString(codePoint), codePoint)
                : range(codePoint, codePoint);
    }

    /** For {@code \d}, {@code \s}, {@code \w} and their complements. */
    static CharClass escape(char letter) {
        IntPredicate members = switch (Character.toLowerCase(letter)) {
            case 'd' -> c -> '0' <= c && c <= '9';
            case 'w' -> CharClass::isWord;
            default -> c -> ('\t' <= c && c <= '\r') || c == 0xfeff || Character.isSpaceChar(c);
        };
        String re2 = letter == 's' ? SPACE : letter == 'S' ? NO_SPACE : "\\" + letter;
        return new CharClass(Character.isUpperCase(letter) ? members.negate() : members, re2, -1);
    }

    /** For {@code \p}. Throws {@link PatternSyntaxException} if Java does not know the property. */
    static CharClass property(String written, boolean negated) {
        String value = written.replaceFirst("^(gc|General_Category)=", "");
        int index = CATEGORIES.indexOf(value);
        String name = index % 2 == 0 ? CATEGORIES.get(index + 1) : value;
        Pattern pattern = compileProperty(name);
        return new CharClass(
                c -> pattern.matcher(Character.toString(c)).matches() != negated,
                (negated ? "\\P{" : "\\p{") + name + "}",
                -1);
    }

    private static Pattern compileProperty(String name) {
        try {
            return Pattern.compile("\\p{" + name + "}");
        } catch (PatternSyntaxException e) {
            return Pattern.compile("\\p{Is" + name + "}");
        }
    }

    static boolean isLineEnd(int c) {
        return c == '\n' || c == '\r' || c == 0x2028 || c == 0x2029;
    }

    static boolean isWord(int c) {
        return c == '_' || (c < 0x80 && Character.isLetterOrDigit(c));
    }

    boolean contains(int c, boolean ignoresCase) {
        return members.test(c)
                || (ignoresCase && (members.test(Character.toLowerCase(c)) || members.test(Character.toUpperCase(c))));
    }
}
