package io.flotilla.schema.avro;

import com.fasterxml.jackson.databind.JsonNode;
import io.flotilla.schema.api.Incompatibility;
import io.flotilla.schema.api.SchemaLimits;
import io.flotilla.schema.text.JsonReader;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.apache.avro.Schema;
import org.apache.avro.SchemaCompatibility;
import org.jspecify.annotations.Nullable;

/**
 * Applies Avro's rules of schema resolution to one reader and writer. {@link SchemaCompatibility} decides on names,
 * aliases and promotions. The walk is ours: the library repeats a shared type's errors for each path to it, which takes
 * exponential memory, and does not say which field inside a union differs.
 */
final class AvroCompatibility {
    private static final int STEPS_MAX = 2_000_000;
    private static final int PAIRS_MAX = 100_000;
    private static final int DEPTH_MAX = 5 * SchemaLimits.DEPTH_MAX;
    private static final Map<List<Schema.Type>, Boolean> PROMOTIONS = promotions();

    private static final String KEEP_UNIT = "keep the unit or scale, or add a new field with a default; if the producer"
            + " cannot, make every consumer read each record with the schema that it was written with";

    /** The problems of pairs of records, by reader and writer. A pair in progress has none, which ends recursion. */
    private final Map<Schema, Map<Schema, List<Incompatibility>>> records = new IdentityHashMap<>();

    private final boolean onlyUnits;
    private long steps;
    private int pairs;

    private AvroCompatibility(boolean onlyUnits) {
        this.onlyUnits = onlyUnits;
    }

    static List<Incompatibility> check(Schema reader, Schema writer, boolean onlyUnits) {
        String root = Mismatch.rootName(reader);
        AvroCompatibility comparison = new AvroCompatibility(onlyUnits);
        List<Incompatibility> found = new ArrayList<>();
        comparison.add(found, root, comparison.compare(reader, writer, 0));
        if (comparison.exhausted()) {
            return List.of(new Incompatibility(
                    root,
                    "the schemas are too large or too deep to compare",
                    "simplify their unions, or set the compatibility to NONE"));
        }
        return found;
    }

    private static Map<List<Schema.Type>, Boolean> promotions() {
        Map<List<Schema.Type>, Boolean> promotions = new HashMap<>();
        for (Schema reader : AvroParser.PRIMITIVES.values()) {
            for (Schema writer : AvroParser.PRIMITIVES.values()) {
                var result = SchemaCompatibility.checkReaderWriterCompatibility(reader, writer)
                        .getResult();
                promotions.put(
                        List.of(reader.getType(), writer.getType()),
                        result.getIncompatibilities().isEmpty());
            }
        }
        return Map.copyOf(promotions);
    }

    private boolean exhausted() {
        return steps > STEPS_MAX || pairs > PAIRS_MAX;
    }

    /** The paths of the result are relative to these types. */
    private List<Incompatibility> compare(Schema reader, Schema writer, int depth) {
        steps += depth > DEPTH_MAX ? STEPS_MAX : 1;
        if (exhausted()) {
            return List.of();
        } else if (writer.isUnion()) {
            List<Incompatibility> found = new ArrayList<>();
            for (Schema branch : writer.getTypes()) {
                add(found, "", compare(reader, branch, depth + 1));
            }
            return found;
        } else if (reader.isUnion()) {
            return anyBranch(reader, writer, depth + 1);
        } else if (!resolves(reader, writer)) {
            boolean renamed = reader.getType() == writer.getType();
            return problem(
                    "the reader's " + Mismatch.describe(reader) + " cannot read the writer's "
                            + Mismatch.describe(writer),
                    renamed
                            ? "keep the name, or add '" + JsonReader.abbreviate(writer.getFullName())
                                    + "' to the reader's aliases"
                            : "keep the type, give the reader a union of both, or add a new field with a default");
        }
        String readUnit = LogicalValues.unit(reader);
        String writtenUnit = LogicalValues.unit(writer);
        if (readUnit != null && writtenUnit != null && !readUnit.equals(writtenUnit)) {
            return problem(
                    "the reader's unit is " + readUnit + ", and the writer's is " + writtenUnit
                            + ", but Avro does not convert values",
                    KEEP_UNIT);
        }
        return switch (reader.getType()) {
            case ARRAY ->
                add(new ArrayList<>(), "[]", compare(reader.getElementType(), writer.getElementType(), depth + 1));
            case MAP -> add(new ArrayList<>(), ".*", compare(reader.getValueType(), writer.getValueType(), depth + 1));
            case RECORD -> record(reader, writer, depth + 1);
            case ENUM -> symbols(reader, writer);
            case FIXED ->
                reader.getFixedSize() == writer.getFixedSize()
                        ? List.of()
                        : problem(
                                "the reader's size is " + reader.getFixedSize() + ", and the writer's is "
                                        + writer.getFixedSize(),
                                "keep the size, or add a new field with a default");
            default -> List.of();
        };
    }

    private boolean resolves(Schema reader, Schema writer) {
        if (reader.getType() == writer.getType()) {
            steps += reader.getName().equals(writer.getName())
                    ? 0
                    : reader.getAliases().size();
            return SchemaCompatibility.schemaNameEquals(reader, writer);
        }
        return PROMOTIONS.getOrDefault(List.of(reader.getType(), writer.getType()), false);
    }

    private List<Incompatibility> anyBranch(Schema union, Schema writer, int depth) {
        Integer namesake = union.getIndexNamed(writer.getFullName());
        List<Incompatibility> found =
                namesake == null ? null : compare(union.getTypes().get(namesake), writer, depth);
        for (int i = 0; i < union.getTypes().size() && !isRead(found) && !exhausted(); i++) {
            steps++;
            Schema branch = union.getTypes().get(i);
            if ((namesake == null || namesake != i) && resolves(branch, writer)) {
                List<Incompatibility> problems = compare(branch, writer, depth);
                found = found == null || isRead(problems) ? problems : found;
            }
        }
        return found != null
                ? found
                : problem(
                        "the reader's union " + Mismatch.describe(union) + " lacks the writer's "
                                + Mismatch.describe(writer),
                        "add that type to the reader's union");
    }

    /** Avro's readers ignore units when they choose a branch, so a later branch does not keep them from misreading. */
    private static boolean isRead(@Nullable List<Incompatibility> problems) {
        return problems != null
                && (problems.isEmpty()
                        || problems.stream()
                                .anyMatch(problem -> problem.remedy().equals(KEEP_UNIT)));
    }

    private List<Incompatibility> record(Schema reader, Schema writer, int depth) {
        var byWriter = records.computeIfAbsent(reader, key -> new IdentityHashMap<>(2));
        List<Incompatibility> known = byWriter.putIfAbsent(writer, List.of());
        if (known != null) {
            return known;
        }
        List<Incompatibility> found = new ArrayList<>();
        for (Schema.Field field : reader.getFields()) {
            steps += 1 + field.aliases().size();
            add(found, "." + JsonReader.abbreviate(field.name()), field((AvroField) field, writer, depth));
        }
        pairs += 1 + 2 * found.size();
        byWriter.put(writer, found);
        return found;
    }

    private List<Incompatibility> field(AvroField field, Schema writer, int depth) {
        List<Schema.Field> matches = Stream.concat(Stream.of(field.name()), field.aliases().stream())
                .distinct()
                .map(writer::getField)
                .filter(Objects::nonNull)
                .toList();
        if (matches.size() > 1) {
            return problem("the reader's field matches several of the writer's", "remove one of its aliases");
        } else if (matches.size() == 1) {
            return compare(field.schema(), matches.get(0).schema(), depth);
        }
        if (field.defaultJson != null && !isDefault(field.schema(), field.defaultJson, depth)) {
            return problem(
                    "the reader's default " + JsonReader.describe(field.defaultJson) + " is not a valid "
                            + Mismatch.describe(field.schema()) + ", and the writer lacks the field",
                    "give the field a default of its type, or a union with null and the default null");
        }
        return field.defaultJson != null
                ? List.of()
                : problem(
                        "the reader's field has no default, and the writer lacks the field",
                        "give the field a default, or an alias if it was renamed");
    }

    /** Stricter than the encoder, which also takes wrapped branches and dates as text. Avro's readers do not. */
    private boolean isDefault(Schema type, @Nullable JsonNode value, int depth) {
        steps += depth > DEPTH_MAX ? STEPS_MAX : 1;
        if (value == null || exhausted()) {
            return false;
        }
        return switch (type.getType()) {
            case NULL -> value.isNull();
            case BOOLEAN -> value.isBoolean();
            case INT -> value.isIntegralNumber() && value.canConvertToInt();
            case LONG -> value.isIntegralNumber() && value.canConvertToLong();
            case FLOAT, DOUBLE -> AvroEncoder.hasShape(type, value);
            case STRING, BYTES, FIXED -> value.isTextual();
            case ENUM -> value.isTextual() && type.hasEnumSymbol(value.textValue());
            case ARRAY -> value.isArray() && areDefaults(type.getElementType(), value, depth + 1);
            case MAP -> value.isObject() && areDefaults(type.getValueType(), value, depth + 1);
            case UNION, RECORD -> (type.isUnion() || value.isObject()) && isCompoundDefault(type, value, depth + 1);
        };
    }

    private boolean areDefaults(Schema type, JsonNode values, int depth) {
        for (JsonNode value : values) {
            if (!isDefault(type, value, depth)) {
                return false;
            }
        }
        return true;
    }

    /** A union needs one branch that fits, and a record all fields. Streams would take too much stack. */
    private boolean isCompoundDefault(Schema type, JsonNode value, int depth) {
        if (type.isUnion()) {
            for (Schema branch : type.getTypes()) {
                if (isDefault(branch, value, depth)) {
                    return true;
                }
            }
            return false;
        }
        for (Schema.Field field : type.getFields()) {
            JsonNode given = value.get(field.name());
            if (!isDefault(field.schema(), given != null ? given : ((AvroField) field).defaultJson, depth)) {
                return false;
            }
        }
        return true;
    }

    private List<Incompatibility> symbols(Schema reader, Schema writer) {
        steps += writer.getEnumSymbols().size();
        List<String> missing = writer.getEnumSymbols().stream()
                .filter(symbol -> !reader.hasEnumSymbol(symbol))
                .limit(5)
                .map(JsonReader::abbreviate)
                .toList();
        return missing.isEmpty() || reader.getEnumDefault() != null
                ? List.of()
                : problem(
                        "the reader's enum lacks symbols of the writer's, such as " + missing,
                        "keep the symbols, or give the reader's enum a default");
    }

    private static List<Incompatibility> problem(String problem, String remedy) {
        return List.of(new Incompatibility("", problem, remedy));
    }

    private List<Incompatibility> add(List<Incompatibility> found, String prefix, List<Incompatibility> more) {
        for (int i = 0; i < more.size() && found.size() < SchemaLimits.INCOMPATIBILITIES_MAX; i++) {
            Incompatibility one = more.get(i);
            if (!onlyUnits || one.remedy().equals(KEEP_UNIT)) {
                found.add(new Incompatibility(Mismatch.shortenPath(prefix + one.path()), one.problem(), one.remedy()));
            }
        }
        return found;
    }
}
