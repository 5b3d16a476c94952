package io.flotilla.gateway.json;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.flotilla.gateway.json.StreamSchemas.Lookup;
import io.flotilla.gateway.schema.ResolvedSchema;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.id.SchemaKey;
import io.flotilla.model.time.Clock;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.proto.v1.ConsumedRecord;
import io.flotilla.proto.v1.Header;
import io.flotilla.schema.api.SchemaException;
import io.flotilla.schema.api.SchemaLimits;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.StringJoiner;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Converts the keys and values of one stream's records to JSON. Small ones are converted on the loop, and the others on
 * a worker. Confined to the loop.
 */
public final class RecordDecoder {
    /** How long a record waits for the registry before it is delivered with an error; longer than a failover. */
    public static final long REGISTRY_WAIT_MS = StreamSchemas.WAIT_MS;

    /** The most that is converted on the loop: a record, and the JSON of its key or value. */
    public static final int INLINE_RECORD_BYTES_MAX = 16 << 10;

    public static final int INLINE_JSON_BYTES_MAX = 64 << 10;

    /** Heap estimate for the parsed form of a byte, beside the JSON and the buffer in which that grew. */
    private static final int HEAP_BYTES_PER_BYTE = 8;

    /** JSON leaves this much of a response free for the ids, and for the start of an error about the other part. */
    private static final int RESERVED_BYTES = 128;

    private static final CompletableFuture<Lookup> NO_SCHEMA =
            CompletableFuture.completedFuture(new Lookup(null, "", true));

    private final JsonContext json;
    private final StreamSchemas schemas;
    private final Executor loop;

    /** A key or value that names a schema, without its prefix. */
    private record Part(boolean isKey, SchemaKey schema, ByteString payload, boolean namedByHeader) {
        static @Nullable Part of(ConsumedRecord record, boolean isKey) {
            if (!(isKey ? record.hasKey() : record.hasValue())) {
                return null;
            }
            ByteString bytes = isKey ? record.getKey() : record.getValue();
            String name = isKey ? SchemaKey.KEY_HEADER : SchemaKey.VALUE_HEADER;
            for (int i = record.getHeadersCount() - 1; i >= 0; i--) {
                Header header = record.getHeaders(i);
                if (header.getKey().equals(name)) {
                    ByteBuffer rest = header.getValue().asReadOnlyByteBuffer();
                    SchemaKey schema = SchemaKey.readValid(rest);
                    if (schema != null) { // the rest of the header is Protobuf's message indexes
                        return new Part(isKey, schema, ByteString.copyFrom(rest).concat(bytes), true);
                    }
                    break;
                }
            }
            ByteBuffer rest = bytes.asReadOnlyByteBuffer();
            SchemaKey schema = SchemaKey.readValid(rest);
            return schema == null
                    ? null
                    : new Part(isKey, schema, bytes.substring(bytes.size() - rest.remaining()), false);
        }

        /** Big-endian integers start with a zero byte. They are common as keys, and with 8 bytes as values. */
        boolean mayBeNumber() {
            return !namedByHeader
                    && (isKey || (schema.guid() == null && SchemaKey.ID_BYTES + payload.size() == Long.BYTES));
        }
    }

    private record Resolved(Part part, Lookup lookup) {}

    public RecordDecoder(JsonContext json, CallContext caller, Clock clock, Executor loop) {
        this.json = json;
        this.schemas = new StreamSchemas(json.schemas(), caller, clock, loop);
        this.loop = loop;
    }

    /** Whether a record is waiting for the registry. */
    public boolean isWaiting() {
        return schemas.isWaiting();
    }

    /**
     * Completes at once or on the loop. One call at a time.
     *
     * @param bytesMax the result is no larger, unless it is the given record
     */
    public CompletableFuture<ConsumedRecord> decode(ConsumedRecord record, String topic, int bytesMax) {
        Part key = Part.of(record, true);
        Part value = Part.of(record, false);
        if (key == null && value == null) {
            return CompletableFuture.completedFuture(record);
        }
        List<Resolved> parts = new ArrayList<>(2);
        return resolve(key, topic, parts)
                .thenCompose(done -> resolve(value, topic, parts))
                .thenCompose(done -> convert(record, parts, bytesMax));
    }

    private CompletableFuture<?> resolve(@Nullable Part part, String topic, List<Resolved> parts) {
        if (part == null) {
            return NO_SCHEMA;
        }
        return schemas.find(part.schema(), topic + (part.isKey() ? "-key" : "-value"))
                .thenAccept(lookup -> {
                    if (!part.mayBeNumber() || !lookup.maybePlain()) {
                        parts.add(new Resolved(part, lookup));
                    }
                });
    }

    private CompletableFuture<ConsumedRecord> convert(ConsumedRecord record, List<Resolved> parts, int bytesMax) {
        int size = record.getSerializedSize();
        if (size <= INLINE_RECORD_BYTES_MAX
                || parts.stream().allMatch(part -> part.lookup().schema() == null)) {
            ConsumedRecord converted = toJson(record, parts, bytesMax, true);
            if (converted != null) {
                return CompletableFuture.completedFuture(converted);
            }
        }
        return json.convert(json.decoding(), heapBytes(size), lease -> {
                    ConsumedRecord converted = Objects.requireNonNull(toJson(record, parts, bytesMax, false));
                    lease.release();
                    return converted;
                })
                .handleAsync(
                        (converted, failure) -> failure == null
                                ? converted
                                : finish(
                                        record,
                                        record.toBuilder(),
                                        "the conversion failed: " + StatusErrors.unwrap(failure),
                                        bytesMax),
                        loop);
    }

    /** The memory that a worker needs to convert a record of this size. */
    public static long heapBytes(int recordBytes) {
        return (long) HEAP_BYTES_PER_BYTE * Math.min(recordBytes, SchemaLimits.JSON_BYTES_MAX)
                + 2L * SchemaLimits.JSON_BYTES_MAX;
    }

    /** Returns null if an inline conversion fails, which may be due to its lower limit. */
    private static @Nullable ConsumedRecord toJson(
            ConsumedRecord record, List<Resolved> parts, int bytesMax, boolean inline) {
        ConsumedRecord.Builder result = record.toBuilder();
        StringJoiner errors = new StringJoiner("; ");
        long room = (long) bytesMax - record.getSerializedSize() - RESERVED_BYTES;
        for (Resolved resolved : parts) {
            Part part = resolved.part();
            ResolvedSchema schema = resolved.lookup().schema();
            String error = resolved.lookup().error();
            ByteString text = null;
            String name = "";
            try {
                if (schema != null) {
                    name = schema.parsed().messageName(part.payload().asReadOnlyByteBuffer());
                    text = toJson(schema, part.payload(), inline);
                }
            } catch (RuntimeException e) {
                if (inline) {
                    return null;
                }
                error = e instanceof SchemaException ? e.getMessage() : e.toString();
            }
            int growth = text == null
                    ? 0
                    : text.size()
                            + name.length()
                            - (part.isKey() ? 0 : record.getValue().size());
            if (text != null && growth > room) {
                error = "its JSON has " + text.size() + " bytes, which exceeds the response; raise max_message_bytes";
                text = null;
            }
            if (text == null) {
                errors.add((part.isKey() ? "key: " : "value: ") + error);
            } else {
                room -= growth;
            }
            set(result, part.isKey(), schema == null ? part.schema().id() : schema.id(), text, name);
        }
        return finish(record, result, errors.toString(), bytesMax);
    }

    private static ByteString toJson(ResolvedSchema schema, ByteString payload, boolean inline) {
        if (payload.size() > SchemaLimits.JSON_BYTES_MAX) {
            throw new SchemaException("it has " + payload.size() + " bytes, and at most " + SchemaLimits.JSON_BYTES_MAX
                    + " are converted; decode it in the client");
        }
        return UnsafeByteOperations.unsafeWrap(schema.parsed()
                .decode(payload.asReadOnlyByteBuffer(), inline ? INLINE_JSON_BYTES_MAX : SchemaLimits.JSON_BYTES_MAX));
    }

    private static void set(
            ConsumedRecord.Builder record, boolean isKey, int schemaId, @Nullable ByteString text, String messageName) {
        if (isKey) {
            record.setKeySchemaId(schemaId);
            if (text != null) {
                record.setStoredKey(record.getKey())
                        .clearKey()
                        .setKeyJsonBytes(text)
                        .setKeyMessageName(messageName);
            }
        } else {
            record.setSchemaId(schemaId);
            if (text != null) {
                record.clearValue().setValueJsonBytes(text).setMessageName(messageName);
                // It describes the bytes that are gone, and would make readers misread a result that copies it.
                List<Header> headers = record.getHeadersList().stream()
                        .filter(header -> !header.getKey().equals(SchemaKey.VALUE_HEADER))
                        .toList();
                record.clearHeaders().addAllHeaders(headers);
            }
        }
    }

    /** Shortens the error, or even omits it, rather than fail a record that would fit without {@code decode}. */
    private static ConsumedRecord finish(
            ConsumedRecord stored, ConsumedRecord.Builder converted, String error, int bytesMax) {
        ConsumedRecord result = converted.setDecodeError(error).build();
        int excess = result.getSerializedSize() - bytesMax;
        if (excess <= 0) {
            return result;
        }
        return excess < error.length()
                ? converted
                        .setDecodeError(error.substring(0, error.length() - excess))
                        .build()
                : stored;
    }
}
