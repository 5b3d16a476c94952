package io.flotilla.schema.api;

/**
 * A schema that another one uses.
 *
 * @param name an Avro type, a Protobuf import, or the {@code $ref} of a JSON schema
 */
public record Reference(String name, ParsedSchema schema) {}
