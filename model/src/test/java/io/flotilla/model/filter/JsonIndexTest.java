package io.flotilla.model.filter;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.id.SchemaKey;
import io.flotilla.model.record.payload.RecordReader.HeaderVisitor;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Random;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** An index changes no verdict. {@link SqliteAgreementTest} checks the verdicts without one. */
class JsonIndexTest {
    private static final long SEED = Long.getLong("flotilla.filter.seed", 1);

    /** "Aa" and "BB" have the same hash. */
    private static final List<String> NAMES = List.of("a", "b", "0", "1", "Aa", "BB", "é");

    private static final List<String> SCALARS =
            List.of("1", "2.5", "null", "true", "\"x\"", "\"{\\\"a\\\":1}\"", "NaN");
    private static final List<String> PREDICATES = List.of("= 1", "> 1", "IS NULL", "= 'x'", "= TRUE", "LIKE '{%'");
    private static final String SCHEMA_ID = "\0\0\0\0\7";

    private final Random random = new Random(SEED);

    @Test
    @Tag("system")
    void randomFiltersGetTheSameVerdictsFromOneIndex() {
        assertSameVerdicts(300, 600);
    }

    @Test
    void aFewRandomFiltersGetTheSameVerdictsFromOneIndex() {
        assertSameVerdicts(40, 60);
    }

    private void assertSameVerdicts(int filterCount, int records) {
        System.out.println("JsonIndexTest: -Dflotilla.filter.seed=" + SEED);
        List<RecordFilter> filters = Stream.generate(() -> RecordFilter.parse(
                        join(1 + random.nextInt(3), pick(List.of(" AND ", " OR ")), this::predicate)))
                .limit(filterCount)
                .toList();
        int indexed = 0;
        for (int i = 0; i < records; i++) {
            String json = pick(List.of("", " ", "\uFEFF")) + object(3) + " ".repeat(300 + random.nextInt(1_500));
            if (random.nextInt(8) == 0) {
                json = new StringBuilder(json)
                        .deleteCharAt(random.nextInt(json.strip().length()))
                        .toString();
            }
            String value = pick(List.of("", SCHEMA_ID)) + json;
            var alone = new Input("{\"a\":1}", value, false);
            var shared = new Input("{\"a\":1}", value, true);
            for (RecordFilter filter : filters) {
                assertThat(filter.test(shared)).as("%s on %s", filter, json).isEqualTo(filter.test(alone));
            }
            indexed += shared.index != null && shared.index.size() > 0 ? 1 : 0;
        }
        assertThat(indexed).isGreaterThan(records / 2);
    }

    @Test
    void fieldOfAValueWithASchemaIsNotRemembered() {
        var input = new Input("", SCHEMA_ID + "{\"a\":1}" + " ".repeat(400), true);

        assertThat(RecordFilter.parse("$value.a = 1").test(input)).isEqualTo(Verdict.SELECTED);
        assertThat(input.index.size()).isOne();
        assertThat(input.index.known(List.of("a"))).isNull();
    }

    @Test
    void oneShortFieldIsRememberedFor200Bytes() {
        var input = new Input("", "{\"a\":\"%s\",\"b\":1,\"c\":2}".formatted("x".repeat(400)), true);

        RecordFilter.parse("$value.a = '' OR $value.b = 0 OR $value.c = 0 OR $value.d = 0")
                .test(input);

        assertThat(Stream.of("a", "b", "c", "d").filter(name -> input.index.known(List.of(name)) != null))
                .containsExactly("b", "c");
    }

    @Test
    void indexIsNoLargerThanItsJson() {
        assertThat(JsonIndex.of(Operands.utf8("{" + join(1_000, ",", () -> "\"\":0") + "}"))
                        .size())
                .isZero();
        assertThat(JsonIndex.of(Operands.utf8("{" + join(1_000, ",", () -> "\"name\":0") + "}"))
                        .size())
                .isEqualTo(1_000);
    }

    @Test
    void jsonThatIsNestedTooDeeplyStaysUnreadable() {
        String deep = "{\"a\":1,\"b\":" + "[".repeat(JsonFields.DEPTH_MAX) + "]".repeat(JsonFields.DEPTH_MAX) + "}";

        assertThat(RecordFilter.parse("$value.a = 1")
                        .test(new Input("", deep, true))
                        .problem())
                .contains("nested");
    }

    private String predicate() {
        return (random.nextInt(10) == 0 ? "$key" : "$value")
                + join(1 + random.nextInt(1 + random.nextInt(4)), "", () -> ".\"" + name() + "\"") + " "
                + pick(PREDICATES);
    }

    private String name() {
        return NAMES.get(random.nextInt(1 + random.nextInt(NAMES.size())));
    }

    private String object(int depth) {
        return "{" + join(random.nextInt(6), " ,", () -> "\"" + escape(name()) + "\" :" + value(depth - 1)) + "}";
    }

    private String escape(String name) {
        return random.nextInt(5) > 0 ? name : "\\u%04x%s".formatted((int) name.charAt(0), name.substring(1));
    }

    private String value(int depth) {
        return switch (depth < 0 ? 0 : random.nextInt(4)) {
            case 1 -> object(depth);
            case 2 -> "[" + join(random.nextInt(3), ",", () -> value(depth - 1)) + "]";
            default -> pick(SCALARS);
        };
    }

    private static String join(int count, String separator, Supplier<String> part) {
        return Stream.generate(part).limit(count).collect(Collectors.joining(separator));
    }

    private String pick(List<String> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    /** Any schema is a JSON Schema. */
    private static final class Input implements FilterInput {
        JsonIndex index;
        private final ByteBuffer key;
        private final ByteBuffer value;
        private final boolean keepsIndex;

        Input(String key, String value, boolean keepsIndex) {
            this.key = Operands.utf8(key);
            this.value = Operands.utf8(value);
            this.keepsIndex = keepsIndex;
        }

        @Override
        public ByteBuffer key() {
            return key;
        }

        @Override
        public ByteBuffer value() {
            return value;
        }

        @Override
        public void forEachHeader(HeaderVisitor visitor) {}

        @Override
        public JsonIndex valueIndex() {
            return index;
        }

        @Override
        public JsonIndex indexValue(ByteBuffer json) {
            if (keepsIndex && index == null) {
                index = JsonIndex.of(json);
            }
            return index;
        }

        @Override
        public void decode(SchemaKey schema, ByteBuffer payload, Fields fields) {
            fields.setJson(fields.root(), payload);
        }
    }
}
