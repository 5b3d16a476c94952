package io.flotilla.model.filter;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.flotilla.model.filter.Condition.Truth;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Compares random filters on random records with SQLite 3.38 or later. SQLite gets each filter as it is, except that an
 * operand becomes a column of the literal's type. SQLite computes the columns from the raw records.
 *
 * <p>Left to {@link RecordFilterTest}, since SQLite differs: literals of mixed types in one predicate, spaces around a
 * number, numbers beyond 64 bits, and JSON names that are repeated or escaped.
 */
class SqliteAgreementTest {
    private static final long SEED = Long.getLong("flotilla.filter.seed", 1);
    private static final int FILTERS = 4_000;
    private static final int RECORDS = 100;

    private static final List<String> HEADERS = List.of("a", "A", "\"b-é\"");
    private static final List<String> FIELDS = List.of(".a", ".b", ".a.b", ".b.a.a", ".a.1", ".b.0.a");
    private static final List<String> OTHERS = List.of("$key", "$value");
    private static final List<String> NUMBERS = words(
            "0 -0 1 1.0 1e0 -1 -1.5 2 10 9 0.25 25e-2 1E+2 100 9007199254740992 9007199254740993 -9223372036854775807");
    private static final List<String> OTHER_TEXTS = words("+1 007 .25 2. 1e 1.2.3 - 0x1 true false True FALSE truer");
    private static final List<String> CHARACTERS = words("a a a b b A é € 😀 ｚ % _ ! ' \" \\ \n");

    /** A cast converts any prefix, whereas the comparison converts the column only if all of it is a number. */
    private static final String NUMBER = "CASE WHEN CAST(%1$s AS NUMERIC) = %1$s THEN CAST(%1$s AS NUMERIC) END";

    private static final String BOOLEAN = "CASE lower(%s) WHEN 'true' THEN TRUE WHEN 'false' THEN FALSE END";

    private final Random random = new Random(SEED);
    private final Set<Integer> malformed = new TreeSet<>();
    private final List<String> operands = Stream.of(
                    HEADERS.stream(), FIELDS.stream().map("$value"::concat), OTHERS.stream())
            .flatMap(each -> each)
            .toList();

    private record Generated(String filter, String sql) {
        Generated within(String before, String after) {
            return new Generated(before + filter + after, before + sql + after);
        }
    }

    @Test
    @Tag("system")
    void randomFiltersSelectWhatSqliteSelects(@TempDir Path folder) throws Exception {
        System.out.println("SqliteAgreementTest: -Dflotilla.filter.seed=" + SEED);
        var script = new StringBuilder("""
                PRAGMA case_sensitive_like = ON;
                CREATE TABLE records(id INTEGER PRIMARY KEY, key TEXT, value TEXT);
                CREATE TABLE headers(record INTEGER, name TEXT, value TEXT);
                """);
        List<TestRecord> records = new ArrayList<>();
        for (int id = 0; id < RECORDS; id++) {
            records.add(insertRecord(id, script));
        }
        script.append(operandsTable());
        List<Generated> filters = Stream.generate(() -> condition(random.nextInt(4)))
                .filter(each -> Operands.utf8("NOT (" + each.filter() + ")").remaining() <= RecordFilter.BYTES_MAX)
                .limit(FILTERS)
                .toList();
        filters.forEach(
                each -> script.append("SELECT group_concat(coalesce(" + each.sql() + ", '?'), '') FROM operands;\n"));

        List<String> rows = sqlite(Files.writeString(folder.resolve("script.sql"), script));

        assertThat(rows).hasSize(FILTERS).allMatch(row -> row.matches("[01?]{" + RECORDS + "}"));
        Map<Truth, Integer> counts = new EnumMap<>(Truth.class);
        for (int i = 0; i < FILTERS; i++) {
            RecordFilter filter = RecordFilter.parse(filters.get(i).filter());
            RecordFilter negation = RecordFilter.parse("NOT (" + filter + ")");
            for (int id = 0; id < RECORDS; id++) {
                TestRecord record = records.get(id);
                if (malformed.contains(id)
                        && filter.toString().contains("$value.")
                        && (filter.test(record).problem() != null
                                || negation.test(record).problem() != null)) {
                    continue; // SQLite takes the fields of malformed JSON for null
                }
                char result = rows.get(i).charAt(id);
                Truth expected = result == '?' ? Truth.UNKNOWN : Truth.of(result == '1');
                assertThat(record.test(filter, negation))
                        .as("seed %d, record %d, filter %s", SEED, id, filter)
                        .isEqualTo(expected);
                counts.merge(expected, 1, Integer::sum);
            }
        }
        System.out.println("SqliteAgreementTest: " + counts);
        assertThat(counts.values()).hasSize(3).allMatch(count -> count > FILTERS * RECORDS / 6);
    }

    private static List<String> sqlite(Path script) throws IOException, InterruptedException {
        Path output = script.resolveSibling("output");
        Process process;
        try {
            process = new ProcessBuilder("sqlite3", "-batch", "-bail", "-init", "/dev/null", ":memory:")
                    .redirectInput(script.toFile())
                    .redirectOutput(output.toFile())
                    .redirectErrorStream(true)
                    .start();
        } catch (IOException e) {
            assumeTrue(System.getenv("CI") != null, "sqlite3 is not installed");
            throw e;
        }
        int exitCode = process.waitFor();
        List<String> lines = Files.readAllLines(output);
        assertThat(exitCode)
                .as("%s", lines.subList(Math.max(0, lines.size() - 3), lines.size()))
                .isZero();
        return lines;
    }

    /** Has four columns for operand i: text_i, number_i, boolean_i and present_i. */
    private String operandsTable() {
        List<String> raw = new ArrayList<>();
        List<String> typed = new ArrayList<>();
        for (int i = 0; i < operands.size(); i++) {
            String operand = operands.get(i);
            String text = operand.substring(1);
            String present = text;
            if (HEADERS.contains(operand)) {
                text = "(SELECT value FROM headers WHERE record = id AND name = " + quote(operand.replace("\"", ""))
                        + " ORDER BY rowid DESC LIMIT 1)";
                present = text;
            } else if (!OTHERS.contains(operand)) {
                String path = quote(operand.replace("$value", "$").replaceAll("\\.(\\d)", "[$1]"));
                present = "iif(json_valid(value), nullif(json_type(value, " + path + "), 'null'), NULL)";
                text = ("CASE WHEN %1$s = 'text' THEN value ->> %2$s"
                                + " WHEN %1$s NOT IN ('object', 'array') THEN value -> %2$s END")
                        .formatted(present, path);
            }
            raw.add("CAST(%s AS TEXT) AS text_%d, %s AS present_%d".formatted(text, i, present, i));
            typed.add(NUMBER.formatted("text_" + i) + " AS number_" + i);
            typed.add(BOOLEAN.formatted("text_" + i) + " AS boolean_" + i);
        }
        return "CREATE TABLE texts AS SELECT " + String.join(", ", raw) + " FROM records ORDER BY id;\n"
                + "CREATE TABLE operands AS SELECT *, " + String.join(", ", typed) + " FROM texts;\n";
    }

    private TestRecord insertRecord(int id, StringBuilder script) {
        String key = textOrNull();
        String json = object(3);
        String value = switch (random.nextInt(12)) {
            case 0 -> textOrNull();
            case 1 -> {
                malformed.add(id);
                yield json.substring(0, json.length() - 1);
            }
            default -> json;
        };
        script.append("INSERT INTO records VALUES (%d, %s, %s);\n".formatted(id, quote(key), quote(value)));
        var headers = new String[2 * random.nextInt(10)];
        for (int i = 0; i < headers.length; i += 2) {
            headers[i] = any(HEADERS).replace("\"", "");
            headers[i + 1] = textOrNull();
            script.append("INSERT INTO headers VALUES (%d, %s, %s);\n"
                    .formatted(id, quote(headers[i]), quote(headers[i + 1])));
        }
        return TestRecord.of(key, value, headers);
    }

    private String object(int depth) {
        return Stream.of("b", "ab", "a")
                .filter(name -> random.nextInt(8) > 0)
                .map(name -> '"' + name + "\":" + any(List.of("", " ")) + json(depth - 1))
                .collect(Collectors.joining(",", "{", "}"));
    }

    private String json(int depth) {
        return switch (random.nextInt(depth > 0 ? 12 : 7)) {
            case 0 -> any(List.of("true", "false", "null"));
            case 1, 2, 3 -> any(NUMBERS);
            case 4, 5, 6 ->
                text().codePoints().mapToObj(this::jsonCharacter).collect(Collectors.joining("", "\"", "\""));
            case 7, 8 -> "[" + json(depth - 1) + ", " + json(depth - 1) + "]";
            default -> object(depth);
        };
    }

    private String jsonCharacter(int character) {
        String plain = Character.toString(character);
        return random.nextInt(4) == 0
                ? plain.chars().mapToObj("\\u%04x"::formatted).collect(Collectors.joining())
                : plain.replace("\\", "\\\\").replace("\"", "\\\"").replace("\n", "\\n");
    }

    private Generated condition(int depth) {
        return switch (depth == 0 ? 0 : random.nextInt(6)) {
            case 0 -> predicate();
            case 1 -> condition(depth - 1).within(any(List.of("NOT ", "not ")), "");
            case 2 -> condition(depth).within("(", ")");
            default -> {
                Generated left = condition(depth - 1).within("", any(List.of(" AND ", " OR ", " and ", " or ")));
                Generated right = condition(depth - 1);
                yield new Generated(left.filter() + right.filter(), left.sql() + right.sql());
            }
        };
    }

    private Generated predicate() {
        String type = any(List.of("text", "text", "text", "number", "number", "boolean"));
        Supplier<String> literal = () -> switch (type) {
            case "text" -> quote(text());
            case "number" -> any(NUMBERS);
            default -> any(List.of("TRUE", "false"));
        };
        String not = any(List.of(" ", " NOT "));
        return switch (random.nextInt(8)) {
            case 0 -> on("present", " IS" + not + "NULL");
            case 1 -> on(type, not + "IN (" + repeat(1 + random.nextInt(4), literal, ", ") + ")");
            case 2 -> on(type, not + "BETWEEN " + repeat(2, literal, " AND "));
            case 3, 4 -> on("text", not + "LIKE " + pattern());
            default -> on(type, any(words("= <> != < <= > >=")) + literal.get());
        };
    }

    private Generated on(String type, String predicate) {
        int operand = random.nextInt(operands.size());
        return new Generated(operands.get(operand) + predicate, type + "_" + operand + predicate);
    }

    private String pattern() {
        boolean escapes = random.nextInt(3) == 0;
        String start = random.nextInt(8) == 0 ? "_".repeat(random.nextInt(58, 70)) : "";
        Supplier<String> part = () -> {
            String next = random.nextInt(3) > 0 ? any(List.of("%", "%", "_")) : any(CHARACTERS);
            return escapes && (next.equals("!") || random.nextInt(4) == 0) ? "!" + next : next;
        };
        return quote(start + repeat(random.nextInt(5), part, "")) + (escapes ? " ESCAPE '!'" : "");
    }

    private String textOrNull() {
        return random.nextInt(10) == 0 ? null : text();
    }

    private String text() {
        return switch (random.nextInt(10)) {
            case 0, 1, 2 -> any(NUMBERS);
            case 3, 4 -> any(OTHER_TEXTS);
            case 5 -> repeat(random.nextInt(58, 75), () -> any(CHARACTERS), "");
            default -> repeat(random.nextInt(4), () -> any(CHARACTERS), "");
        };
    }

    private String any(List<String> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    private static String repeat(int count, Supplier<String> part, String separator) {
        return Stream.generate(part).limit(count).collect(Collectors.joining(separator));
    }

    private static String quote(String text) {
        return text == null ? "NULL" : "'" + text.replace("'", "''") + "'";
    }

    private static List<String> words(String text) {
        return List.of(text.split(" "));
    }
}
