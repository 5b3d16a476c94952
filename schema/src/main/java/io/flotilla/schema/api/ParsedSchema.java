package io.flotilla.schema.api;

import io.flotilla.model.filter.DeclaredType;
import io.flotilla.model.filter.Fields;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;

/**
 * A valid schema with its references resolved. Immutable and thread-safe. For any input, a method throws nothing but
 * {@link SchemaException}, and its time and memory are bounded by {@link SchemaLimits}.
 */
public interface ParsedSchema {
    SchemaFormat format();

    /** The direct references, which have this schema's format. */
    List<Reference> references();

    /** The text to store and to serve. Parsing it with the same references gives the same canonical form. */
    String text();

    /** The text for clients that ask for {@code format=serialized}. Only Protobuf has another one. */
    default String serialized() {
        return text();
    }

    /** Equal for all spellings of a schema. Ids are derived from it, so it must never change between releases. */
    byte[] canonicalForm();

    /**
     * What is invalid about a schema that can still be used, such as the Avro name {@code order-id}. Other registries
     * and earlier releases have stored such schemas, so only a new one is refused for it.
     */
    default Optional<String> defect() {
        return Optional.empty();
    }

    /** An upper estimate of the heap that this object keeps, without its references, in bytes. */
    long heapBytes();

    /**
     * Why this schema cannot read all data of the writer's; empty if it can.
     *
     * @param writer has this schema's format
     */
    List<Incompatibility> checkReads(ParsedSchema writer);

    /**
     * Converts plain JSON to what follows the schema id in a record, including the message indexes of Protobuf.
     *
     * @param messageName which message of a Protobuf schema, by its full or its unambiguous simple name; empty for the
     *     first, and for the other formats
     */
    default byte[] encode(String json, String messageName) {
        return encode(json, messageName, () -> {});
    }

    /** @param onRounding runs for each number that a float rounds, and may also run if that is uncertain */
    byte[] encode(String json, String messageName, Runnable onRounding);

    /**
     * The reverse of {@link #encode}: returns JSON on one line, as valid UTF-8. The buffer's position does not change.
     *
     * @param bytesMax fails as soon as the JSON would be longer
     */
    byte[] decode(ByteBuffer payload, int bytesMax);

    /**
     * Sets the fields that a filter names, with their types. The buffer's position does not change.
     *
     * @return the work done, in bytes and values; at most about {@link SchemaLimits#filterWorkMax}
     */
    int readFields(ByteBuffer payload, Fields fields);

    /** The types that a key or value of this schema can have, as {@link #readFields} reads them. */
    List<DeclaredType> rootTypes();

    /** What Confluent's serializers can call its records: an Avro record's full name, a title, or any message's. */
    List<String> recordNames();

    /** The full name of the Protobuf message that {@link #decode} reads; empty for the other formats. */
    default String messageName(ByteBuffer payload) {
        return "";
    }
}
