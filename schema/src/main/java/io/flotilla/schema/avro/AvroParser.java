package io.flotilla.schema.avro;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.flotilla.schema.api.SchemaException;
import io.flotilla.schema.api.SchemaLimits;
import io.flotilla.schema.text.JsonReader;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.avro.AvroRuntimeException;
import org.apache.avro.NameValidator;
import org.apache.avro.Schema;
import org.jspecify.annotations.Nullable;

/**
 * Builds the types and the canonical form of one schema. Avro's own parser logs users' text, consults the class path
 * for logical types and has no limits. The types get none of the user's properties, so nothing can act on
 * {@code java-class}.
 *
 * <p>The canonical form is frozen. It has full names, a bare name for a primitive without properties, and sorted
 * aliases. It omits what Avro's Java library omits when a serializer prints the schema for a look-up: ascending order,
 * empty aliases, and reserved attributes on types that do not have them.
 */
final class AvroParser {
    private static final int ALIASES_MAX = 100;

    /** All full names, counted at each use. A long namespace would otherwise multiply the schema's size. */
    private static final int NAME_CHARS_MAX = 2 << 20;

    /** The heap of a type, a field, and a symbol, alias or union branch, without their names. */
    private static final int TYPE_BYTES = 640;

    private static final int FIELD_BYTES = 400;
    private static final int ENTRY_BYTES = 200;

    private static final JsonNodeFactory NODES = JsonNodeFactory.instance;
    private static final Set<String> TYPE_KEYS =
            Set.of("type", "name", "namespace", "doc", "aliases", "fields", "symbols", "items", "values", "size");
    private static final Set<String> FIELD_KEYS = Set.of("type", "name", "doc", "aliases", "order");
    static final Map<String, Schema> PRIMITIVES = Stream.of(
                    "NULL", "BOOLEAN", "INT", "LONG", "FLOAT", "DOUBLE", "BYTES", "STRING")
            .map(name -> Schema.create(Schema.Type.valueOf(name)))
            .collect(Collectors.toUnmodifiableMap(Schema::getName, schema -> schema));

    record Parsed(Schema schema, JsonNode canonical) {}

    private final Map<String, Schema> imported;
    private final Map<String, Schema> defined = new HashMap<>();

    private final List<Schema> unions = new ArrayList<>();

    /** The outermost type's name, and the fields that lead to the type being parsed. */
    private final List<String> path = new ArrayList<>();

    private long nameChars;
    private long heapBytes;
    private @Nullable String defect;

    AvroParser(Map<String, Schema> imported) {
        this.imported = imported;
    }

    @SuppressWarnings("deprecation") // Only Avro's own parser has another way to choose the validator.
    Parsed parse(JsonNode tree) {
        path.add(tree.path("name").isTextual() ? tree.path("name").textValue() : "schema");
        // Avro's types check their names with the thread's validator.
        NameValidator outer = Schema.getNameValidator();
        Schema.setNameValidator(new NameValidator() {
            @Override
            public Result validate(String name) {
                Result result = UTF_VALIDATOR.validate(name);
                if (!result.isOK()) {
                    tolerate(result.getErrors() + "; use only letters, digits and underscores");
                }
                return OK;
            }
        });
        try {
            return type(tree, "", 0);
        } catch (AvroRuntimeException e) {
            throw invalid(e.getMessage() + "; names must be unique, and differ from those of Avro's own types");
        } finally {
            Schema.setNameValidator(outer);
        }
    }

    @Nullable
    String defect() {
        return defect;
    }

    Map<String, Schema> definedTypes() {
        return defined;
    }

    List<Schema> unions() {
        return unions;
    }

    long heapBytes() {
        return heapBytes + 4 * nameChars;
    }

    private Parsed type(JsonNode node, String namespace, int depth) {
        if (node.isTextual()) {
            return byName(node.textValue(), namespace);
        } else if (node.isArray()) {
            return union(node, namespace, depth);
        } else if (!node.isObject()) {
            throw invalid("expected a type's name, an object or a union, but found " + JsonReader.describe(node));
        }
        String kind = text(node, "type");
        ObjectNode canonical = properties(node, TYPE_KEYS).put("type", kind);
        Schema schema;
        switch (kind) {
            case "record", "error" -> schema = record(node, canonical, namespace, deeper(depth));
            case "enum" -> schema = enumeration(node, canonical, namespace);
            case "fixed" -> schema = fixed(node, canonical, namespace);
            case "array" -> schema = Schema.createArray(child(node, "items", canonical, namespace, deeper(depth)));
            case "map" -> schema = Schema.createMap(child(node, "values", canonical, namespace, deeper(depth)));
            default -> {
                Schema primitive = PRIMITIVES.get(kind);
                if (primitive == null || canonical.size() == 1) {
                    return byName(kind, namespace);
                }
                schema = Schema.create(primitive.getType());
            }
        }
        LogicalValues.annotate(schema, node);
        ConnectTimes.annotate(schema, node);
        heapBytes += node.has("logicalType") || node.has(ConnectTimes.NAME) ? 2 * TYPE_BYTES : TYPE_BYTES;
        return new Parsed(schema, canonical);
    }

    private Schema child(JsonNode node, String key, ObjectNode canonical, String namespace, int depth) {
        if (!node.has(key)) {
            throw invalid("\"" + key + "\" is missing; add it, with a type");
        }
        Parsed child = type(node.get(key), namespace, depth);
        canonical.set(key, child.canonical());
        return child.schema();
    }

    private Parsed byName(String name, String namespace) {
        Schema schema = PRIMITIVES.get(name);
        if (schema == null) {
            String fullName = fullName(name, namespace);
            schema = defined.getOrDefault(fullName, imported.get(fullName));
            schema = schema != null ? schema : defined.getOrDefault(name, imported.get(name));
        }
        if (schema == null) {
            throw invalid("the type '" + JsonReader.abbreviate(name) + "' is unknown; correct the name, define the"
                    + " type before its first use, or add a reference to the subject that defines it");
        }
        return new Parsed(schema, NODES.textNode(schema.getFullName()));
    }

    private Parsed union(JsonNode node, String namespace, int depth) {
        List<Schema> branches = new ArrayList<>();
        ArrayNode canonical = NODES.arrayNode(node.size());
        for (JsonNode element : node) {
            if (element.isArray()) {
                throw invalid("a union contains a union; merge the two");
            }
            Parsed branch = type(element, namespace, depth);
            branches.add(branch.schema());
            canonical.add(branch.canonical());
        }
        heapBytes += TYPE_BYTES + (long) ENTRY_BYTES * branches.size();
        Schema union = Schema.createUnion(branches);
        unions.add(union);
        return new Parsed(union, canonical);
    }

    private Schema record(JsonNode node, ObjectNode canonical, String namespace, int depth) {
        Schema record = Schema.createRecord(definedName(node, namespace), null, null, false);
        define(record, node, canonical);
        List<Schema.Field> fields = new ArrayList<>();
        ArrayNode canonicalFields = canonical.putArray("fields");
        for (JsonNode field : array(node, "fields")) {
            ObjectNode canonicalField = properties(field, FIELD_KEYS);
            fields.add(field(field, canonicalField, namespaceOf(record), depth));
            canonicalFields.add(canonicalField);
        }
        record.setFields(fields);
        return record;
    }

    private AvroField field(JsonNode node, ObjectNode canonical, String namespace, int depth) {
        String name = text(node, "name");
        path.add(name);
        AvroField field = new AvroField(name, child(node, "type", canonical, namespace, depth), node.get("default"));
        String order = node.has("order") ? text(node, "order").toLowerCase(Locale.ROOT) : "ascending";
        if (order.equals("descending") || order.equals("ignore")) {
            canonical.put("order", order);
        } else if (!order.equals("ascending")) {
            throw invalid("\"order\" must be ascending, descending or ignore");
        }
        aliases(node).forEach(field::addAlias);
        describe(canonical, name, node, field.aliases());
        heapBytes += FIELD_BYTES + 3L * name.length();
        heapBytes += node.has("default") ? JsonReader.heapBytes(node.get("default")) : 0;
        path.remove(path.size() - 1);
        return field;
    }

    private Schema enumeration(JsonNode node, ObjectNode canonical, String namespace) {
        List<String> symbols = strings(node, "symbols");
        String fallback = node.path("default").textValue();
        if (fallback == null) {
            canonical.remove("default");
        } else if (!symbols.contains(fallback)) {
            tolerate("the enum's default '" + JsonReader.abbreviate(fallback) + "' is not a symbol; add it");
            fallback = null;
        }
        canonical.set("symbols", node.get("symbols"));
        return define(Schema.createEnum(definedName(node, namespace), null, null, symbols, fallback), node, canonical);
    }

    private Schema fixed(JsonNode node, ObjectNode canonical, String namespace) {
        JsonNode size = node.path("size");
        if (!size.isInt() || size.intValue() < 0 || size.intValue() > 1 << 30) {
            throw invalid("a fixed type needs a \"size\" from 0 to " + (1 << 30));
        }
        canonical.set("size", size);
        return define(Schema.createFixed(definedName(node, namespace), null, null, size.intValue()), node, canonical);
    }

    private Schema define(Schema schema, JsonNode node, ObjectNode canonical) {
        if (defined.putIfAbsent(schema.getFullName(), schema) != null) {
            throw invalid("the type '" + schema.getFullName() + "' is defined twice; use its name the second time");
        }
        for (String alias : aliases(node)) {
            schema.addAlias(fullName(alias, namespaceOf(schema)), "");
        }
        describe(canonical, schema.getFullName(), node, schema.getAliases());
        return schema;
    }

    private static void describe(ObjectNode canonical, String name, JsonNode node, Collection<String> aliases) {
        canonical.put("name", name);
        if (node.path("doc").isTextual()) {
            canonical.set("doc", node.get("doc"));
        }
        if (!aliases.isEmpty()) {
            new TreeSet<>(aliases).forEach(canonical.putArray("aliases")::add);
        }
    }

    private static ObjectNode properties(JsonNode node, Set<String> reserved) {
        ObjectNode properties = NODES.objectNode();
        for (var property : node.properties()) {
            if (!reserved.contains(property.getKey())) {
                properties.set(property.getKey(), property.getValue());
            }
        }
        return properties;
    }

    private String definedName(JsonNode node, String enclosing) {
        JsonNode namespace = node.path("namespace");
        return fullName(text(node, "name"), namespace.isTextual() ? namespace.textValue() : enclosing);
    }

    private String fullName(String name, String namespace) {
        String fullName = namespace.isEmpty() || name.contains(".") ? name : namespace + "." + name;
        nameChars += fullName.length();
        if (nameChars > NAME_CHARS_MAX) {
            throw invalid("the full names exceed the limit of " + NAME_CHARS_MAX + " characters; shorten namespaces");
        }
        return fullName.lastIndexOf('.') == 0 ? fullName.substring(1) : fullName;
    }

    private static String namespaceOf(Schema named) {
        return named.getNamespace() == null ? "" : named.getNamespace();
    }

    private List<String> aliases(JsonNode node) {
        List<String> aliases = node.has("aliases") ? strings(node, "aliases") : List.of();
        if (aliases.size() > ALIASES_MAX) {
            throw invalid("it has " + aliases.size() + " aliases, and the limit is " + ALIASES_MAX);
        }
        return aliases;
    }

    private List<String> strings(JsonNode node, String key) {
        List<String> strings = new ArrayList<>();
        for (JsonNode element : array(node, key)) {
            if (!element.isTextual()) {
                throw invalid("\"" + key + "\" must hold strings, but has " + JsonReader.describe(element));
            }
            strings.add(element.textValue());
            heapBytes += ENTRY_BYTES;
        }
        return strings;
    }

    private JsonNode array(JsonNode node, String key) {
        if (!node.path(key).isArray()) {
            throw invalid("\"" + key + "\" must be present, and be an array");
        }
        return node.get(key);
    }

    private String text(JsonNode node, String key) {
        if (!node.path(key).isTextual()) {
            throw invalid("\"" + key + "\" must be present, and be a string");
        }
        return node.get(key).textValue();
    }

    private int deeper(int depth) {
        if (depth >= SchemaLimits.DEPTH_MAX) {
            throw invalid("types are nested deeper than the limit of " + SchemaLimits.DEPTH_MAX + "; flatten them");
        }
        return depth + 1;
    }

    private void tolerate(String problem) {
        defect = defect == null ? invalid(problem).getMessage() : defect;
    }

    private SchemaException invalid(String problem) {
        return new SchemaException(Mismatch.shortenPath(String.join(".", path)) + ": " + problem);
    }
}
