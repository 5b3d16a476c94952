package io.flotilla.schema.protobuf;

import io.flotilla.schema.api.ParsedSchema;
import io.flotilla.schema.api.Reference;
import io.flotilla.schema.api.SchemaException;
import java.util.List;

/** Parses a schema of this format. */
public final class ProtobufSchema {
    private ProtobufSchema() {}

    public static ParsedSchema parse(String text, List<Reference> references) {
        throw new SchemaException("this format is not available");
    }
}
