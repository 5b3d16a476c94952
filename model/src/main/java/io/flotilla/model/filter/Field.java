package io.flotilla.model.filter;

import java.nio.ByteBuffer;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A key, a value or a field that a filter names, with the fields that it names below. An array's elements are named by
 * their index. Only the filter's parser changes it.
 */
public final class Field {
    final int operand;

    /** The field itself for a key or a value. */
    final Field parent;

    private final Map<String, Field> byName = new LinkedHashMap<>();
    private final Map<ByteBuffer, Field> byUtf8 = new LinkedHashMap<>();

    /** For each child, the bit that the hash of its name selects. */
    private long childHashBits;

    Field(int operand, @Nullable Field parent) {
        this.operand = operand;
        this.parent = parent == null ? this : parent;
    }

    Field addChild(String name, IntSupplier newOperand) {
        Field child = byName.computeIfAbsent(name, absent -> new Field(newOperand.getAsInt(), this));
        byUtf8.put(Operands.utf8(name), child);
        childHashBits |= 1L << JsonIndex.hash(Operands.utf8(name));
        return child;
    }

    /** False if no child's name has this {@link JsonIndex#hash}. */
    boolean mayHaveChild(short nameHash) {
        return (childHashBits & (1L << nameHash)) != 0;
    }

    public Map<String, Field> children() {
        return Collections.unmodifiableMap(byName);
    }

    public boolean hasChildren() {
        return !byName.isEmpty();
    }

    public @Nullable Field child(String name) {
        return byName.get(name);
    }

    public @Nullable Field child(ByteBuffer utf8) {
        return byUtf8.get(utf8);
    }

    public @Nullable Field element(long index) {
        return hasChildren() ? child(Long.toString(index)) : null;
    }
}
