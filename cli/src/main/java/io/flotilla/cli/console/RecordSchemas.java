package io.flotilla.cli.console;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import com.google.common.collect.Maps;
import com.google.common.primitives.Bytes;
import io.flotilla.cli.common.ClusterOptions;
import io.flotilla.cli.common.CommandFailure;
import io.flotilla.client.Admin;
import io.flotilla.client.AdminConfig;
import io.flotilla.client.ClientConfig;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.id.SchemaKey;
import io.flotilla.model.record.RecordHeader;
import io.flotilla.proto.v1.GetSchemaRequest;
import io.flotilla.proto.v1.GetSchemaResponse;
import io.flotilla.proto.v1.GetSchemaVersionRequest;
import io.flotilla.proto.v1.Schema;
import io.flotilla.proto.v1.SchemaReference;
import io.flotilla.proto.v1.SchemaVersion;
import io.flotilla.schema.Schemas;
import io.flotilla.schema.api.ParsedSchema;
import io.flotilla.schema.api.Reference;
import io.flotilla.schema.api.SchemaException;
import io.flotilla.schema.api.SchemaFormat;
import io.flotilla.schema.api.SchemaLimits;
import io.flotilla.server.input.ErrorMessages;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Converts keys and values between JSON and their registered schemas. The tools do this themselves, because they use
 * the Java client, which exchanges only bytes with a broker. Not thread-safe. The caller must close it.
 */
final class RecordSchemas implements AutoCloseable {
    static final int LATEST = -1;
    static final int OLDEST = -2;

    private static final int CACHED_BYTES_MAX = 64 << 20;

    /** Longer than a failover of the registry. The records wait meanwhile. */
    private static final String LOOKUP_TIMEOUT_MS = "15000";

    private final Admin admin;
    private final Cache<SchemaKey, Registered> schemas = CacheBuilder.newBuilder()
            .concurrencyLevel(1)
            .maximumWeight(CACHED_BYTES_MAX)
            .weigher((SchemaKey key, Registered found) -> found.heapBytes())
            .build();
    /** Spares each record of an unknown schema a request, and one of an unreachable registry a timeout. */
    private final Cache<SchemaKey, String> failures = CacheBuilder.newBuilder()
            .maximumSize(1_000)
            .expireAfterWrite(Duration.ofMinutes(1))
            .build();

    /** @param heapBytes includes the references */
    record Registered(int id, ParsedSchema schema, int heapBytes) {
        /** Returns the id and the payload. Throws {@link SchemaException} if the JSON does not match. */
        byte[] encode(byte[] json, String messageName, Runnable onRounding) {
            try {
                String text = StandardCharsets.UTF_8
                        .newDecoder()
                        .decode(ByteBuffer.wrap(json))
                        .toString();
                byte[] prefix =
                        ByteBuffer.allocate(SchemaKey.ID_BYTES).putInt(1, id).array();
                return Bytes.concat(prefix, schema.encode(text, messageName, onRounding));
            } catch (CharacterCodingException e) {
                throw new SchemaException("it is not valid UTF-8; convert the input, for example with iconv -t UTF-8");
            }
        }
    }

    record Decoded(int schemaId, String messageName, String json) {}

    /** @param properties of the tool's producer or consumer, whose security settings apply here too */
    RecordSchemas(ClusterOptions cluster, Map<String, String> properties) throws IOException, CommandFailure {
        Map<String, String> config = cluster.config(Maps.filterKeys(properties, AdminConfig.defaults()::containsKey));
        config.putIfAbsent(ClientConfig.DEFAULT_API_TIMEOUT_MS, LOOKUP_TIMEOUT_MS);
        this.admin = new Admin(config);
    }

    Registered version(String subject, int version) {
        var request = GetSchemaVersionRequest.newBuilder().setSubject(subject).setVersion(version);
        SchemaVersion found = admin.schemas().getVersion(request.build()).getVersion();
        return schemas.asMap()
                .computeIfAbsent(SchemaKey.of(found.getId()), _ -> registered(found.getId(), found.getSchema()));
    }

    Registered get(SchemaKey key) {
        var request = GetSchemaRequest.newBuilder();
        GetSchemaResponse found = admin.schemas()
                .get((key.guid() == null ? request.setId(key.id()) : request.setGuid(key.toString())).build());
        return registered(found.getId(), found.getSchema());
    }

    private Registered registered(int id, Schema schema) {
        Map<SchemaReference, ParsedSchema> referenced = new HashMap<>();
        ParsedSchema parsed = parse(schema, referenced);
        long bytes = parsed.heapBytes()
                + referenced.values().stream()
                        .mapToLong(ParsedSchema::heapBytes)
                        .sum();
        // The cache would drop a heavier schema at once, and each record would fetch it again.
        return new Registered(id, parsed, (int) Math.min(bytes, CACHED_BYTES_MAX / 2));
    }

    /** The registry has bounded the number and the depth of the references. */
    private ParsedSchema parse(Schema schema, Map<SchemaReference, ParsedSchema> referenced) {
        List<Reference> references = new ArrayList<>();
        for (SchemaReference reference : schema.getReferencesList()) {
            ParsedSchema parsed = referenced.get(reference);
            if (parsed == null) {
                var request = GetSchemaVersionRequest.newBuilder()
                        .setSubject(reference.getSubject())
                        .setVersion(reference.getVersion())
                        .setIncludeDeleted(true);
                parsed = parse(
                        admin.schemas().getVersion(request.build()).getVersion().getSchema(), referenced);
                referenced.put(reference, parsed);
            }
            references.add(new Reference(reference.getName(), parsed));
        }
        SchemaFormat format = switch (schema.getType()) {
            case SCHEMA_TYPE_JSON -> SchemaFormat.JSON;
            case SCHEMA_TYPE_PROTOBUF -> SchemaFormat.PROTOBUF;
            default -> SchemaFormat.AVRO;
        };
        return Schemas.parseStored(format, schema.getText(), references);
    }

    /**
     * Returns null if the bytes name no schema. Throws {@link SchemaException} if they do, and cannot be decoded.
     *
     * @param headerName the header that can hold the id, in place of a prefix
     */
    @Nullable
    Decoded decode(byte[] bytes, List<RecordHeader> headers, String headerName) {
        ByteBuffer payload = ByteBuffer.wrap(bytes);
        for (RecordHeader header : headers) {
            ByteBuffer prefix = header.value();
            if (header.key().equals(headerName) && prefix != null && SchemaKey.read(prefix.duplicate()) != null) {
                payload = ByteBuffer.allocate(prefix.remaining() + bytes.length);
                payload.put(prefix.duplicate()).put(bytes).flip();
            }
        }
        SchemaKey key = SchemaKey.read(payload);
        if (key == null || (key.guid() == null && key.id() <= 0)) { // a small long starts with five zero bytes
            return null;
        }
        Registered found = cached(key);
        byte[] json = found.schema().decode(payload, SchemaLimits.JSON_BYTES_MAX);
        return new Decoded(found.id(), found.schema().messageName(payload), new String(json, StandardCharsets.UTF_8));
    }

    private Registered cached(SchemaKey key) {
        Registered found = schemas.getIfPresent(key);
        if (found != null) {
            return found;
        }
        String failure = failures.getIfPresent(key);
        if (failure == null) {
            try {
                found = get(key);
                schemas.put(key, found);
                return found;
            } catch (FlotillaException | SchemaException e) {
                failure = ErrorMessages.describe(e);
                failures.put(key, failure);
            }
        }
        throw new SchemaException(failure);
    }

    @Override
    public void close() {
        admin.close();
    }
}
