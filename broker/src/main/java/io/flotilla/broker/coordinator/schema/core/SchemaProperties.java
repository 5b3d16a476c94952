package io.flotilla.broker.coordinator.schema.core;

import com.google.protobuf.ByteString;
import io.flotilla.proto.internal.v1.StoredSchema;
import io.flotilla.proto.v1.SchemaMetadata;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.util.SortedMap;
import java.util.TreeMap;

/** Confluent's rules for the properties in a schema's metadata. */
final class SchemaProperties {
    /** If a version has this property, the registry sets it to the version's number. */
    private static final String VERSION = "confluent:version";

    private SchemaProperties() {}

    /** Whether a look-up with the one finds a version with the other. */
    static boolean match(SchemaMetadata one, SchemaMetadata other) {
        return withoutVersion(one).equals(withoutVersion(other));
    }

    private static SortedMap<String, String> withoutVersion(SchemaMetadata metadata) {
        SortedMap<String, String> properties = new TreeMap<>(metadata.getPropertiesMap());
        properties.remove(VERSION);
        return properties;
    }

    static SchemaMetadata forVersion(SchemaMetadata metadata, int number) {
        return metadata.containsProperties(VERSION)
                ? metadata.toBuilder()
                        .putProperties(VERSION, Integer.toString(number))
                        .build()
                : metadata;
    }

    /** The schema as it is stored: with its properties in order, and without metadata if there are none. */
    static StoredSchema with(StoredSchema schema, SchemaMetadata metadata) {
        StoredSchema.Builder stored = schema.toBuilder();
        stored.getSchemaBuilder().clearMetadata();
        if (metadata.getPropertiesCount() > 0) {
            stored.getSchemaBuilder().getMetadataBuilder().putAllProperties(new TreeMap<>(metadata.getPropertiesMap()));
        }
        return stored.build();
    }

    /** What the id and the GUID are derived from. Clusters agree on them, so it must never change. */
    static ByteString identity(StoredSchema schema) {
        SchemaMetadata metadata = schema.getSchema().getMetadata();
        if (metadata.getPropertiesCount() == 0) {
            return schema.getHash();
        }
        MessageDigest digest;
        try {
            digest = MessageDigest.getInstance("SHA-256");
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("every JVM has SHA-256", e);
        }
        digest.update(schema.getHash().toByteArray());
        new TreeMap<>(metadata.getPropertiesMap()).forEach((key, value) -> {
            add(digest, key);
            add(digest, value);
        });
        return ByteString.copyFrom(digest.digest());
    }

    /** Adds the length and the UTF-16 units, little-endian. */
    private static void add(MessageDigest digest, String text) {
        ByteBuffer bytes = ByteBuffer.allocate(Integer.BYTES + Character.BYTES * text.length())
                .order(ByteOrder.LITTLE_ENDIAN);
        bytes.putInt(text.length()).asCharBuffer().put(text);
        digest.update(bytes.array());
    }
}
