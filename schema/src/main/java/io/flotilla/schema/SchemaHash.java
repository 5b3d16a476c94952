package io.flotilla.schema;

import io.flotilla.schema.api.ParsedSchema;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.SortedMap;

/** Identifies a schema by its content. Ids are derived from it, so it must never change between releases. */
public final class SchemaHash {
    private SchemaHash() {}

    /**
     * SHA-256 of the format, the canonical form, and each reference's name and hash in the order of the names. Each
     * part follows its length.
     */
    public static byte[] of(ParsedSchema schema, SortedMap<String, byte[]> referenceHashes) {
        MessageDigest digest;
        try {
            digest = MessageDigest.getInstance("SHA-256");
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("every JVM has SHA-256", e);
        }
        add(digest, schema.format().name().getBytes(StandardCharsets.UTF_8));
        add(digest, schema.canonicalForm());
        referenceHashes.forEach((name, hash) -> {
            add(digest, name.getBytes(StandardCharsets.UTF_8));
            add(digest, hash);
        });
        return digest.digest();
    }

    private static void add(MessageDigest digest, byte[] part) {
        digest.update(ByteBuffer.allocate(Integer.BYTES).putInt(part.length).array());
        digest.update(part);
    }
}
