package io.flotilla.model.filter;

import io.flotilla.model.id.SchemaKey;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/** Takes what a decoder finds in one key or value. A field that it does not set is null. One thread. */
public final class Fields {
    private final Field root;

    /** By operand. */
    private final @Nullable FieldValue[] found;

    private @Nullable String problem;

    /** The bytes that {@link #indexed} may have an index for. */
    private @Nullable ByteBuffer indexable;

    private @Nullable FilterInput indexed;

    Fields(Field root, @Nullable FieldValue[] found) {
        this.root = root;
        this.found = found;
    }

    /** The key or value itself. */
    public Field root() {
        return root;
    }

    public void set(Field field, @Nullable FieldValue value) {
        found[field.operand] = value;
    }

    /** Sets a field and those below it from JSON, or fails all fields if that is malformed. */
    @SuppressWarnings("ReferenceEquality") // a decoder may pass on the payload, or JSON that it has generated
    public void setJson(Field field, ByteBuffer json) {
        JsonIndex index = indexed != null && json == indexable ? indexed.indexValue(json) : null;
        if (index != null && index.fits(json)) {
            JsonFields.read(json, index, field, found);
            return;
        }
        String defect = JsonFields.read(json, field, found);
        if (defect != null) {
            fail(defect);
        }
    }

    /** @param value see {@link FilterInput#indexValue} */
    void allowIndex(FilterInput record, ByteBuffer value) {
        indexed = record;
        indexable = value;
    }

    /** Makes all fields unreadable, even those that are set. */
    public void fail(String reason) {
        problem = reason;
    }

    public void failWithout(SchemaKey schema) {
        fail("schema " + schema + " is not in the registry");
    }

    /** Null unless the fields have failed. */
    @Nullable
    String problem() {
        return problem;
    }
}
