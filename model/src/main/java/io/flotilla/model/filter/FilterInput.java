package io.flotilla.model.filter;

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

    /** The value as JSON: decoded if it names a schema, and null if that fails. Called at most once per match. */
    default @Nullable ByteBuffer valueJson() {
        return value();
    }
}
