package io.flotilla.model.filter;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.filter.DeclaredType.Kind;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** In the tables, a type is a kind, then an enum's symbols or a time's unit. A + joins the branches of a union. */
class SchemaFitTest {
    private static final List<DeclaredType> NUMBER = type("NUMBER");

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            TEXT            | = 'a'             |
            TEXT            | = TRUE            |
            TEXT            | LIKE 'a%'         |
            TEXT            | = 1               | $value.x is a text, and cannot be compared with a number; write a text
            TEXT+NUMBER     | = 1               |
            TEXT+BYTES      | NOT IN ('a', 1)   | is a text or binary
            ANY             | = 1               |
            BYTES           | = TRUE            | Base64
            SYMBOL paid new | = 'paid'          |
            SYMBOL paid new | > 'o'             |
            SYMBOL paid new | LIKE 'p%'         |
            SYMBOL true     | = TRUE            |
            SYMBOL paid new | = 'payd'          | did you mean 'paid'?
            SYMBOL paid new | LIKE 'x%'         | a pattern; write one of new, paid in single quotes
            BOOLEAN         | = FALSE           |
            BOOLEAN         | IN ('true', 'false') |
            BOOLEAN         | = 'yes'           | write TRUE or FALSE
            NUMBER          | IN (1, '2', 'NaN') |
            NUMBER          | = 'one'           | 'one'; write a number
            NUMBER          | = TRUE            | TRUE or FALSE; write a number
            NUMBER          | > '2027-01-31'    | no unit of time
            COUNTED_TIME    | IN (1, '2027-01-31') |
            COUNTED_TIME    | > '2027-01'       |
            COUNTED_TIME    | = '2027-01'       | write a time
            TIME            | IN ('2027-01-31', 'infinity') |
            TIME            | < 'infinity'      | write a time
            TIME            | = '12:00'         | write a time
            TIME            | = 1               | write a time
            TIME_OF_DAY     | IN (1, '12:00')   |
            TIME_OF_DAY     | = '2027-01-31'    | '12:00:00'
            TIME_OF_DAY     | = 'noon'          | '12:00:00'
            DURATION        | > '90s'           |
            DURATION        | > '90'            | '90s'
            CONTAINER       | IS NULL           |
            CONTAINER       | = '{}'            | name one of its fields
            CONTAINER       | LIKE '%a%'        | name one of its fields
            """)
    void conditionMustFitTheTypeOfItsField(String type, String condition, String mistake) {
        assertMistake(fit("$value.x " + condition).lastingMistake(order("x", type(type))), mistake);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            CONTAINER   | IN ('{}', '[]') |
            CONTAINER   | LIKE '{%'       |
            CONTAINER   | = 'a'           | $value is an object or an array
            SYMBOL paid | LIKE '%x%'      |
            SYMBOL paid | LIKE 'x%'       | $value is an enum
            """)
    void wholeValueAlsoComparesAsItsBytes(String type, String condition, String mistake) {
        assertMistake(fit("$value " + condition).lastingMistake(type(type)), mistake);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            totla          | false | $value has no field 'totla'; did you mean $value.total?     | true
            totla          | true  | did you mean $value.total?                                  | true
            other          | false | $value has no field 'other'; it has buyer, total            | false
            other          | true  |                                                             | false
            buyer.other    | true  | $value.buyer has no field 'other'; it has region            | false
            buyer.reg_ion  | false | did you mean $value.buyer.region?                           | true
            buyer.regiment | false | it has region                                               | false
            total.cents    | false | $value.total has no field 'cents'; it has no named fields   | true
            """)
    void undeclaredFieldIsAMistakeThatLastsUnlessAVersionCanAddIt(
            String path, boolean open, String mistake, boolean lasts) {
        var buyer = named("Buyer", false, Map.of("region", NUMBER));
        var order = named("Order", open, Map.of("total", NUMBER, "buyer", buyer));
        SchemaFit fit = fit("$value." + path + " = 1");

        fit.addVersion("orders", order);

        assertMistake(fit.mistakes().stream().map(SchemaFit.Mistake::text).findFirst(), mistake);
        assertThat(fit.lastingMistake(order).isPresent()).isEqualTo(lasts);
    }

    @Test
    void mistakeIsExplainedWithTheVersionsThatHaveTheMostOfThePath() {
        SchemaFit fit = fit("$value.buyer.other = 1");

        fit.addVersion("orders", named("Order", true, Map.of("total", NUMBER)));
        fit.addVersion("orders", order("buyer", named("Buyer", false, Map.of("region", NUMBER))));
        fit.addVersion("orders", order("buyer", named("Buyer", false, Map.of("age", NUMBER))));
        fit.addVersion("orders", order("total", NUMBER));

        assertThat(fit.mistakes().getFirst().text()).endsWith("it has age, region");
    }

    @ParameterizedTest
    @CsvSource({"20, f29", "23, f29 and 3 more"})
    void mistakeListsAtMostTwentyNames(int fields, String end) {
        SchemaFit fit = fit("$value.other = 1");
        var members = IntStream.range(10, 10 + fields).boxed().collect(Collectors.toMap(i -> "f" + i, _ -> NUMBER));

        fit.addVersion("orders", named("Order", false, members));

        assertThat(fit.mistakes().getFirst().text()).endsWith(end);
    }

    @Test
    void filterNeedsToFitOnlyOneVersionOfOneTopic() {
        SchemaFit fit = fit("$value.x = 1");
        assertThat(fit.isSettled("a")).isFalse();
        fit.addVersion("a", order("y", NUMBER));
        fit.addVersion("b", order("x", type("TEXT")));
        assertThat(fit.mistakes()).extracting(SchemaFit.Mistake::topic).containsExactly("a", "b");
        assertThat(List.of("a", "b")).noneMatch(fit::isSettled);

        fit.addVersion("b", order("x", NUMBER));

        assertThat(fit.mistakes()).isEmpty();
        assertThat(fit.isSettled("b")).isTrue();
    }

    @Test
    void schemaWithoutTypesFitsAnyFilter() {
        SchemaFit fit = fit("$value.x = 1");
        fit.addVersion("a", List.of());

        assertThat(fit.mistakes()).isEmpty();
        assertThat(fit.lastingMistake(List.of())).isEmpty();
    }

    @Test
    void keyAndValueAreComparedWithTheirOwnSchemas() {
        var filter = RecordFilter.parse("$key.id = 1 AND type = 'a'");

        assertThat(filter.namesKeyFields()).isTrue();
        assertThat(filter.valueFit().isEmpty()).isTrue();
        assertThat(filter.keyFit().isEmpty()).isFalse();
        assertMistake(filter.keyFit().lastingMistake(order("id", type("TEXT"))), "$key.id is a text");
        assertThat(RecordFilter.parse("$key = 1").namesKeyFields()).isFalse();
        assertMistake(RecordFilter.parse("$key LIKE '%x%'").keyFit().lastingMistake(type("SYMBOL a")), "an enum");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            NUMBER              | NUMBER+TEXT         | = 1               | false
            NUMBER              | TEXT                | = 1               | true
            NUMBER              | TEXT                | IS NULL           | false
            NUMBER              | TEXT                | > '9'             | true
            NUMBER              | ANY                 | > '9'             | false
            TEXT                | BOOLEAN             | = 1               | false
            TEXT                | BOOLEAN             | = TRUE            | false
            TEXT                | BYTES               | = 'a'             | true
            TEXT                | TEXT+BYTES          | LIKE 'a%'         | true
            TEXT+BOOLEAN        | TEXT                | = 'a'             | false
            ANY                 | TEXT                | = 'a'             | false
            TEXT                | TIME                | > '2027-01-31'    | false
            TEXT                | TIME                | LIKE '2027%'      | true
            COUNTED_TIME millis | TIME                | LIKE '2027%'      | false
            COUNTED_TIME millis | COUNTED_TIME millis | > 5               | false
            COUNTED_TIME millis | COUNTED_TIME micros | > 5               | true
            COUNTED_TIME millis | COUNTED_TIME micros | > '1798761600000' | true
            COUNTED_TIME millis | COUNTED_TIME micros | > '2027-01-31'    | false
            COUNTED_TIME date   | COUNTED_TIME millis | = '2027-01-31'    | true
            NUMBER              | COUNTED_TIME millis | > 5               | false
            SYMBOL a b          | SYMBOL a            | = 'a'             | false
            SYMBOL a b          | SYMBOL a            | = 'b'             | true
            SYMBOL a b          | SYMBOL a c          | > 'a'             | true
            SYMBOL a b          | SYMBOL b            | > 'a'             | false
            SYMBOL a1 a2        | SYMBOL a1           | LIKE 'a%'         | true
            SYMBOL a b          | TEXT                | > 'a'             | false
            """)
    void versionBreaksAFilterIfTheFieldComparesDifferently(
            String before, String after, String condition, boolean breaks) {
        assertMistake(
                fit("$value.x " + condition).breakage(order("x", type(before)), order("x", type(after))),
                breaks ? "changes the type or the symbols of $value.x" : null);
    }

    @Test
    void versionMayAddAFieldButNotRemoveIt() {
        SchemaFit fit = fit("$value.x IS NULL");

        assertMistake(fit.breakage(order("x", NUMBER), order("y", NUMBER)), "renames or removes $value.x");
        assertThat(fit.breakage(order("y", NUMBER), order("z", NUMBER))).isEmpty();
        assertThat(fit("$value LIKE '%a%'").breakage(type("TEXT"), type("BYTES")))
                .isEmpty();
    }

    @Test
    void changeOfOneBranchOfAUnionBreaksAFilterEvenIfAnotherStillFits() {
        SchemaFit fit = fit("$value.x = 1");
        var before = orderOrRefund("x", NUMBER);

        assertMistake(fit.breakage(before, orderOrRefund("y", NUMBER)), "renames or removes");
        assertMistake(fit.breakage(before, orderOrRefund("x", type("TEXT"))), "changes the type");
        assertThat(fit.breakage(before, order("x", NUMBER))).isEmpty();
    }

    private static void assertMistake(Optional<String> actual, String expected) {
        if (expected == null) {
            assertThat(actual).isEmpty();
        } else {
            assertThat(actual).get().asString().contains(expected);
        }
    }

    private static SchemaFit fit(String filter) {
        return RecordFilter.parse(filter).valueFit();
    }

    private static List<DeclaredType> orderOrRefund(String refundField, List<DeclaredType> type) {
        return List.of(
                order("x", NUMBER).getFirst(),
                named("Refund", false, Map.of(refundField, type)).getFirst());
    }

    private static List<DeclaredType> order(String field, List<DeclaredType> type) {
        return named("Order", false, Map.of(field, type));
    }

    private static List<DeclaredType> named(String name, boolean open, Map<String, List<DeclaredType>> members) {
        return List.of(new Struct(Set.of(Kind.CONTAINER), name, open, members));
    }

    private static List<DeclaredType> type(String text) {
        return Stream.of(text.split("\\+", -1))
                .map(branch -> List.of(branch.split(" ", -1)))
                .<DeclaredType>map(words -> switch (Kind.valueOf(words.getFirst())) {
                    case SYMBOL -> new Symbols(Set.of(Kind.SYMBOL), words.subList(1, words.size()));
                    case Kind kind -> new Scalar(Set.of(kind), words.size() == 1 ? "" : words.getLast());
                })
                .toList();
    }

    private record Scalar(Set<Kind> kinds, String unit) implements DeclaredType {}

    private record Symbols(Set<Kind> kinds, Collection<String> symbols) implements DeclaredType {}

    private record Struct(Set<Kind> kinds, String name, boolean isOpen, Map<String, List<DeclaredType>> members)
            implements DeclaredType {
        @Override
        public List<DeclaredType> member(String field) {
            return members.getOrDefault(field, List.of());
        }

        @Override
        public Collection<String> memberNames() {
            return members.keySet();
        }
    }
}
