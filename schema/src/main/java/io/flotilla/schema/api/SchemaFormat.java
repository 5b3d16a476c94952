package io.flotilla.schema.api;

/** The languages in which a schema can be written. The names are part of every schema's hash. */
public enum SchemaFormat {
    AVRO,
    JSON,
    PROTOBUF
}
