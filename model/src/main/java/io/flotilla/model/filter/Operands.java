package io.flotilla.model.filter;

import io.flotilla.model.id.SchemaKey;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Numbers the parts of a record that one filter names. Only its parser changes it. */
final class Operands {
    enum Source {
        KEY,
        VALUE,
        HEADER,
        KEY_FIELD,
        VALUE_FIELD
    }

    /** By operand. */
    private final List<Source> sources = new ArrayList<>();

    /** By operand, for error messages. */
    private final List<String> names = new ArrayList<>();

    /** By operand; empty except for the fields that have a condition. */
    private final List<List<String>> paths = new ArrayList<>();

    private final Map<ByteBuffer, Integer> headers = new LinkedHashMap<>();

    /** For each header, the bit that the length of its name selects. It saves hashing most other names. */
    private long headerLengthBits;

    final Field key = new Field(add(Source.KEY, "$key"), null);
    final Field value = new Field(add(Source.VALUE, "$value"), null);

    /** The operands of the headers that can name a schema; -1 unless the filter names the key or the value. */
    int keySchemaHeader = -1;

    int valueSchemaHeader = -1;

    int header(String name) {
        headerLengthBits |= 1L << utf8(name).remaining();
        return headers.computeIfAbsent(utf8(name), bytes -> add(Source.HEADER, "header " + name));
    }

    /** @param path empty for the whole key */
    int key(List<String> path) {
        keySchemaHeader = header(SchemaKey.KEY_HEADER);
        return field(key, Source.KEY_FIELD, path);
    }

    /** @param path empty for the whole value */
    int value(List<String> path) {
        valueSchemaHeader = header(SchemaKey.VALUE_HEADER);
        return field(value, Source.VALUE_FIELD, path);
    }

    private int field(Field root, Source source, List<String> path) {
        Field field = root;
        for (String name : path) {
            field = field.addChild(name, () -> add(source, ""));
        }
        if (!path.isEmpty()) {
            names.set(field.operand, name(root.operand) + "." + String.join(".", path));
            paths.set(field.operand, path);
        }
        return field.operand;
    }

    private int add(Source source, String name) {
        sources.add(source);
        names.add(name);
        paths.add(List.of());
        return sources.size() - 1;
    }

    static ByteBuffer utf8(String text) {
        return ByteBuffer.wrap(text.getBytes(StandardCharsets.UTF_8));
    }

    boolean namesKeyOrValue() {
        return keySchemaHeader >= 0 || valueSchemaHeader >= 0;
    }

    int count() {
        return sources.size();
    }

    Source source(int operand) {
        return sources.get(operand);
    }

    String name(int operand) {
        return names.get(operand);
    }

    /** Empty unless the operand is a field. */
    List<String> path(int operand) {
        return paths.get(operand);
    }

    /** Null if the filter does not name the header. */
    @Nullable
    Integer ofHeader(ByteBuffer name) {
        return (headerLengthBits & (1L << name.remaining())) == 0 ? null : headers.get(name);
    }
}
