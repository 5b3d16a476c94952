package io.flotilla.schema.json;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.node.TextNode;
import io.flotilla.schema.api.ParsedSchema;
import io.flotilla.schema.api.SchemaException;
import io.flotilla.schema.text.JsonReader;
import java.util.List;
import java.util.Random;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The keyword {@code pattern}, with both of its engines. */
class PatternsTest {
    private static final long SEED = Long.getLong("flotilla.fuzz.seed", 1);

    /** Matches everywhere, and keeps RE2 from taking the pattern. */
    private static final String LOOKAHEAD = "(?=)";

    /** Each row has a pattern, a text that matches and one that does not. Pydantic writes the first for a Decimal. */
    @ParameterizedTest
    @CsvSource(delimiter = ';', textBlock = """
            ^(?!^[-+.]*$)[+-]?0*\\d*\\.?\\d*$ ; "-12.50" ; "-."
            ^(?=.*\\d)(?=.*[A-Z]).{4,}$ ; "abC1" ; "abc1"
            (?<=^a+)b ; "aaab" ; "cab"
            (?<!\\d{2}|x)b ; "1b" ; "12b"
            ^(["x]).*\\1$ ; "xax" ; "xa\\""
            ^(?<c>.)\\k<c>$ ; "😀😀" ; "😀😁"
            ^(?:(a)|b)\\1$ ; "b" ; "a"
            ^(?:(a)|b)+\\1$ ; "ab" ; "aba"
            (?<=\\1(a))b ; "aab" ; "ab"
            ^(?=(a+))a*b\\1$ ; "aabaa" ; "aaba"
            ^.{2,2000}$ ; "ab" ; "a"
            ^.$ ; "😀" ; "\\r"
            ^\\s+$ ; "\\u00a0\\u000b\\ufeff\\u2003" ; "\\u0085"
            ^[\\S]$ ; "é" ; "\\u00a0"
            ^\\w$ ; "a" ; "é"
            a$ ; "a" ; "a\\n"
            ^\\cC\\0[\\b]$ ; "\\u0003\\u0000\\b" ; "cC0b"
            ^[^]$ ; "\\n" ; ""
            ^a[]?$ ; "a" ; "a]"
            ^[]a]$ ; "]" ; "b"
            ^\\ud83d\\ude00\\u{1F601}$ ; "😀😁" ; "😀"
            ^\\p{Letter}\\p{Script=Greek}\\P{Lu}\\p{Emoji}$ ; "éλa😀" ; "éaa😀"
            ^[\\w-.\\s-x]\\é\\_a{,1}$ ; "-é_a{,1}" ; ",é_a{,1}"
            ^(?i:a)(?s:.)b$ ; "A\\nb" ; "A\\nB"
            (?i)^(?-i:a)[^b]\\S$ ; "aCd" ; "aBd"
            (?m)^b$ ; "a\\nb\\nc" ; "ab"
            \\A(?P<a>\\pL)\\x{e9}\\Z ; "aé" ; "1é"
            ^a*+a|^(?>b|bc)d ; "bd" ; "aa"
            """)
    void patternIsReadAsInJavaScript(String pattern, String matching, String other) {
        for (ParsedSchema schema : List.of(schema(pattern), schema(LOOKAHEAD + pattern))) {
            assertThat(matches(schema, JsonReader.readValue(matching).textValue()))
                    .isTrue();
            assertThat(matches(schema, JsonReader.readValue(other).textValue())).isFalse();
        }
    }

    @Test
    void syntaxOfRe2IsStillRead() {
        assertThat(matches(schema("^[[:alpha:]]\\Q.\\E\\101$"), "a.A")).isTrue();
    }

    @Test
    void bothEnginesKnowTheSameSpaces() {
        for (String pattern : List.of("\\s", "\\S", ".")) {
            ParsedSchema linear = schema(pattern);
            ParsedSchema backtracking = schema(LOOKAHEAD + pattern);
            assertThat(IntStream.concat(IntStream.range(0, 0x3010), IntStream.range(0xfef0, 0xff10))
                            .mapToObj(Character::toString)
                            .filter(text -> matches(linear, text) != matches(backtracking, text)))
                    .isEmpty();
        }
    }

    @Test
    @Timeout(10)
    void patternWithManyClassesIsParsedQuickly() {
        assertThat(matches(schema("[" + "\\S".repeat(4_990) + "]"), "a")).isTrue();
        assertThat(matches(schema("\\S".repeat(4_000)), "a".repeat(4_000))).isTrue();
    }

    @Test
    void longTextIsMatched() {
        assertThat(matches(schema("^(?!x).*b$"), "a".repeat(1 << 20) + "b")).isTrue();
        assertThat(matches(schema("^((?!ab).)*$"), "a".repeat(40_000))).isTrue();
        assertThatThrownBy(() -> matches(schema("^((?!ab).)*$"), "a".repeat(1 << 20)))
                .hasMessageContaining("limit of 500000 steps");
    }

    /** Aiven-Open/karapace#1362. A limit is no mismatch, which {@code not} would turn into a pass. */
    @ParameterizedTest
    @CsvSource(delimiter = ';', textBlock = """
            {"not":{"additionalProperties":{"pattern":"^(?=(a+)+$)"}}}
            {"patternProperties":{"^(?=(a+)+$)":true}}
            {"propertyNames":{"pattern":"(?:|){60}(?!)"}}
            {"propertyNames":{"pattern":"((?=){999999999}){999999999}"}}
            """)
    void endlessMatchEndsAtTheStepLimit(String schema) {
        String text = '"' + "a".repeat(60) + "!\"";
        assertThatThrownBy(() -> JsonValidationTest.parse(schema).encode("{" + text + ":" + text + "}", ""))
                .isInstanceOf(SchemaException.class)
                .hasMessageMatching(".*limit of \\d+ steps.*");
    }

    @Test
    void namesOfOneValueShareTheStepLimit() {
        ParsedSchema schema = JsonValidationTest.parse("{\"patternProperties\":{\"^(?=(a+)+$)\":true}}");
        String value = IntStream.range(0, 1_000)
                .mapToObj(i -> '"' + "a".repeat(14) + i + "\":1")
                .collect(Collectors.joining(",", "{", "}"));
        assertThatThrownBy(() -> schema.encode(value, "")).hasMessageContaining("limit of 5000000 steps");
    }

    /** The patterns avoid what Java reads differently, such as references to groups without a capture. */
    @Test
    void verdictsEqualThoseOfJavasMatcher() {
        Random random = new Random(SEED);
        int matched = 0;
        for (int i = 0; i < 500; i++) {
            String pattern = randomPattern(random, 3);
            ParsedSchema schema = schema(pattern);
            for (int j = 0; j < 20; j++) {
                String text = Stream.generate(() -> pick(random, "a", "b", "c", " "))
                        .limit(random.nextInt(6))
                        .collect(Collectors.joining());
                boolean expected = Pattern.compile(pattern).matcher(text).find();
                assertThat(matches(schema, text))
                        .as("seed %d: %s in '%s'", SEED, pattern, text)
                        .isEqualTo(expected);
                matched += expected ? 1 : 0;
            }
        }
        assertThat(matched).isBetween(2_000, 8_000);
    }

    private static String randomPattern(Random random, int depth) {
        String quantifier = pick(random, "", "", "*", "+", "?", "{2}", "{1,2}", "*?", "+?");
        return switch (depth == 0 ? 0 : random.nextInt(7)) {
            case 0 -> pick(random, "a", "b", ".", "[^a]", "[a-b]", "\\w") + quantifier;
            case 1 -> pick(random, "^", "$", "\\b", "(?<=a|bc)", "(?<!a)") + randomPattern(random, depth - 1);
            case 2 -> pick(random, "(?=", "(?!") + randomPattern(random, depth - 1) + ")";
            case 3 -> "(a" + randomPattern(random, depth - 1) + "|b)" + quantifier;
            default -> randomPattern(random, depth - 1) + randomPattern(random, depth - 1) + pick(random, "", "", "$");
        };
    }

    private static String pick(Random random, String... choices) {
        return choices[random.nextInt(choices.length)];
    }

    private static ParsedSchema schema(String pattern) {
        return JsonValidationTest.parse("{\"pattern\":" + new TextNode(pattern) + "}");
    }

    private static boolean matches(ParsedSchema schema, String text) {
        try {
            schema.encode(new TextNode(text).toString(), "");
            return true;
        } catch (SchemaException e) {
            if (!e.getMessage().contains("does not match the pattern")) {
                throw e;
            }
            return false;
        }
    }
}
