package io.flotilla.schema.api;

/** The limits that bound the memory, stack and time of parsing and conversion. */
public final class SchemaLimits {
    /** A schema's text, in bytes of UTF-8. */
    public static final int TEXT_BYTES_MAX = 1 << 20;

    /** The nesting of types in a schema, and of values in a record. */
    public static final int DEPTH_MAX = 100;

    /** The schemas that one schema references, directly or not. */
    public static final int REFERENCES_MAX = 100;

    /** The length of a chain of references. */
    public static final int REFERENCE_DEPTH_MAX = 20;

    /** The texts of a schema and of all that it references, in bytes. */
    public static final int TOTAL_BYTES_MAX = 2 << 20;

    /** The JSON of one key or value, in bytes. */
    public static final int JSON_BYTES_MAX = 4 << 20;

    /** The differences that one comparison reports. */
    public static final int INCOMPATIBILITIES_MAX = 20;

    private SchemaLimits() {}

    /** The values that a filter visits in a payload of this size. A few bytes of Avro can hold billions of nulls. */
    public static int filterWorkMax(int payloadBytes) {
        return (int) Math.min(Integer.MAX_VALUE, (64 << 10) + 16L * payloadBytes);
    }
}
