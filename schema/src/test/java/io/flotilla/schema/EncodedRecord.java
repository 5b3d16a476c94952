package io.flotilla.schema;

import io.flotilla.model.filter.Fields;
import io.flotilla.model.filter.FilterInput;
import io.flotilla.model.filter.RecordFilter;
import io.flotilla.model.filter.Verdict;
import io.flotilla.model.id.SchemaKey;
import io.flotilla.model.record.payload.RecordReader.HeaderVisitor;
import io.flotilla.schema.api.ParsedSchema;
import java.nio.ByteBuffer;

/** A record whose key and value are the same payload of a schema. */
record EncodedRecord(ParsedSchema schema, ByteBuffer payload) implements FilterInput {
    Verdict test(String filter) {
        return RecordFilter.parse(filter).test(this);
    }

    @Override
    public ByteBuffer key() {
        return value();
    }

    @Override
    public ByteBuffer value() {
        return ByteBuffer.allocate(SchemaKey.ID_BYTES + payload.remaining())
                .put((byte) 0)
                .putInt(1)
                .put(payload.duplicate())
                .flip();
    }

    @Override
    public void forEachHeader(HeaderVisitor visitor) {}

    @Override
    public void decode(SchemaKey key, ByteBuffer bytes, Fields fields) {
        schema.readFields(bytes, fields);
    }
}
