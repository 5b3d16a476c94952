package io.flotilla.model.filter;

import io.flotilla.model.id.SchemaKey;
import io.flotilla.model.record.payload.RecordReader.HeaderVisitor;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/** The record that a filter is applied to. The filter asks only for the parts that it needs, and changes no buffer. */
public interface FilterInput {
    @Nullable
    ByteBuffer key();

    @Nullable
    ByteBuffer value();

    void forEachHeader(HeaderVisitor visitor);

    /**
     * {@link JsonIndex#of} the JSON, if the record keeps that for several filters; otherwise null.
     *
     * @param json the value, or what follows its schema's id
     */
    default @Nullable JsonIndex indexValue(ByteBuffer json) {
        return null;
    }

    /** What {@link #indexValue} has returned for this record, to any filter; otherwise null. */
    default @Nullable JsonIndex valueIndex() {
        return null;
    }

    /**
     * Sets the fields of a key or value that names a schema, or {@link Fields#fail fails} them. Called at most once for
     * each.
     *
     * @param payload what follows the schema's id
     */
    default void decode(SchemaKey schema, ByteBuffer payload, Fields fields) {
        fields.failWithout(schema);
    }
}
