package io.flotilla.fuzz;

import io.flotilla.model.filter.FilterInput;
import io.flotilla.model.record.payload.RecordReader.HeaderVisitor;
import java.nio.ByteBuffer;

/** A record whose key, value and header {@code a} are the same bytes. */
record UniformRecord(ByteBuffer value) implements FilterInput {
    @Override
    public ByteBuffer key() {
        return value;
    }

    @Override
    public void forEachHeader(HeaderVisitor visitor) {
        visitor.visit(ByteBuffer.wrap(new byte[] {'a'}), value);
    }
}
