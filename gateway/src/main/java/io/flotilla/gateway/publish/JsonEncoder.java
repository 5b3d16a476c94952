package io.flotilla.gateway.publish;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.UnsafeByteOperations;
import com.google.protobuf.WireFormat;
import io.flotilla.broker.coordinator.schema.core.Subjects;
import io.flotilla.broker.loop.memory.MemoryPool;
import io.flotilla.gateway.json.JsonContext;
import io.flotilla.gateway.schema.ResolvedSchema;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.id.SchemaKey;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.proto.v1.Header;
import io.flotilla.proto.v1.PublishRecord;
import io.flotilla.schema.api.SchemaException;
import io.flotilla.schema.api.SchemaLimits;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;

/**
 * Replaces the JSON in the records of one call by a schema's id and encoding. It works on serialized records, so their
 * headers never become objects. Used once; its steps run one after the other, on any thread.
 */
final class JsonEncoder {
    /** Default values can make records far larger than their JSON. */
    private static final int ENCODED_BYTES_MAX = 16 << 20;

    /** They are all in memory at once, whatever the size of their cache. */
    private static final int SCHEMAS_MAX = 32;

    /** Heap estimate for a byte of a request while it is converted: text, parsed form, and output. */
    private static final int HEAP_BYTES_PER_BYTE = 8;

    private static final int HEAP_BYTES_MIN = 256 << 10;

    private final JsonContext json;
    private final List<RawPublishRequest> requests;
    private final boolean transactional;
    private final CallContext caller;

    /** By id or subject. */
    private final Map<String, CompletableFuture<ResolvedSchema>> schemas = new LinkedHashMap<>();

    private final List<ResolvedSchema> held = new ArrayList<>();
    private CompletableFuture<?> lastLookUp = CompletableFuture.completedFuture(true);

    private long encodedBytes;

    /** The fields of a record that describe its key or its value. */
    private static final class Part {
        final String name;
        final String prefix;
        final String header;
        final int bytesField;
        boolean hasBytes;

        @Nullable
        ByteString text;

        int schemaId;
        String messageName = "";

        /** @param prefix of the names of the schema's fields */
        Part(String name, String prefix, String header, int bytesField) {
            this.name = name;
            this.prefix = prefix;
            this.header = header;
            this.bytesField = bytesField;
        }

        String schema(RawPublishRequest request) {
            return schemaId == 0 ? request.topic() + "-" + name : Integer.toString(schemaId);
        }
    }

    /** @param requests valid apart from their JSON fields, and for topics that the caller may write */
    JsonEncoder(JsonContext json, List<RawPublishRequest> requests, boolean transactional, CallContext caller) {
        this.json = json;
        this.requests = requests;
        this.transactional = transactional;
        this.caller = caller;
    }

    static boolean hasJson(PublishRecord record) {
        return record.hasValueJson()
                || record.hasKeyJson()
                || (record.getSchemaId() | record.getKeySchemaId()) != 0
                || !record.getMessageName().isEmpty()
                || !record.getKeyMessageName().isEmpty();
    }

    /**
     * Fails with a FlotillaException whose outcome is NOT_APPLIED.
     *
     * @param done once it completes, the memory by which the requests grew is released
     */
    CompletableFuture<List<RawPublishRequest>> encode(CompletableFuture<?> done) {
        long requestBytes =
                requests.stream().mapToLong(RawPublishRequest::sizeBytes).sum();
        long heapBytes = HEAP_BYTES_MIN + HEAP_BYTES_PER_BYTE * requestBytes;
        return CompletableFuture.completedFuture(requests)
                .thenComposeAsync(all -> resolveSchemas(), json.workers())
                .thenCompose(resolved -> json.convert(json.encoding(), heapBytes, lease -> {
                    List<RawPublishRequest> encoded = done.isDone()
                            ? List.of()
                            : requests.stream()
                                    .map(request -> encode(request, lease))
                                    .toList();
                    lease.tryResize(Math.max(0, encodedBytes - requestBytes));
                    MemoryPool.Lease growth = json.growth().acquire(lease.bytes(), lease::release);
                    var unused = done.whenComplete((result, failure) -> {
                        growth.release();
                        lease.release();
                    });
                    return encoded;
                }))
                // An invalid record can end the request during the look-up for an earlier one.
                .whenComplete((result, failure) -> {
                    var unused = lastLookUp.whenComplete(
                            (last, missing) -> json.held().release(held));
                });
    }

    /** Completes once every look-up has ended. A failed one is reported with the first record that needs it. */
    private CompletableFuture<Boolean> resolveSchemas() {
        for (RawPublishRequest request : requests) {
            List<ByteString> records = request.serializedRecords();
            for (int i = 0; i < records.size(); i++) {
                for (Part part : read(records.get(i))) {
                    String defect = defect(request, part);
                    if (defect != null) {
                        throw error(request, i, ErrorCode.INVALID_REQUEST, defect);
                    } else if (part.text != null) {
                        schemas.computeIfAbsent(part.schema(request), subject -> lookUpNext(subject, part));
                    }
                }
            }
        }
        return lastLookUp.handle((last, failure) -> true);
    }

    /** One look-up follows the other, so that none starts once the schemas fill their share of the heap. */
    private CompletableFuture<ResolvedSchema> lookUpNext(String subject, Part part) {
        int id = part.schemaId;
        // A key's bytes include the id, and decide its partition and what its tombstone deletes.
        int version = part.bytesField == PublishRecord.KEY_FIELD_NUMBER ? Subjects.OLDEST : 0;
        CompletableFuture<ResolvedSchema> next = lastLookUp
                .thenCompose(previous -> id == 0
                        ? json.schemas().version(subject, version, caller)
                        : json.schemas().resolve(SchemaKey.of(id), caller))
                .thenApply(schema -> {
                    json.held().hold(held, schema);
                    return schema;
                });
        lastLookUp = next;
        return next;
    }

    private @Nullable String defect(RawPublishRequest request, Part part) {
        String text = part.name + "_json";
        String id = part.prefix + "schema_id";
        if (part.text == null) {
            return part.schemaId == 0 && part.messageName.isEmpty()
                    ? null
                    : id + " and " + part.prefix + "message_name describe " + text + "; set it, or omit them";
        } else if (part.hasBytes) {
            return "both " + part.name + " and " + text + " are set; give one";
        } else if (part.schemaId < 0) {
            return id + " is " + part.schemaId + "; use the id of a registered schema";
        } else if (part.schemaId == 0
                && (transactional || !request.producerToken().isEmpty())) {
            return id + " is missing; set it, since a retry must store the same bytes even if subject '"
                    + part.schema(request) + "' gains a version";
        } else if (part.text.size() > SchemaLimits.JSON_BYTES_MAX) {
            return text + " has " + part.text.size() + " bytes; send at most " + SchemaLimits.JSON_BYTES_MAX
                    + ", or encode it in the client";
        } else if (schemas.size() == SCHEMAS_MAX && !schemas.containsKey(part.schema(request))) {
            return "the request uses more than " + SCHEMAS_MAX + " schemas; split it";
        }
        return null;
    }

    private RawPublishRequest encode(RawPublishRequest request, MemoryPool.Lease lease) {
        List<byte[]> records = new ArrayList<>(request.recordCount());
        for (ByteString given : request.serializedRecords()) {
            int i = records.size();
            var record = new ByteArrayOutputStream();
            List<Part> parts = read(given);
            copyOtherFields(given, parts, record);
            for (Part part : parts) {
                if (part.text != null) {
                    writeField(record, part.bytesField, encode(request, i, part, part.text));
                }
            }
            records.add(record.toByteArray());
            encodedBytes += record.size();
            if (encodedBytes > ENCODED_BYTES_MAX) {
                throw error(
                        request,
                        i,
                        ErrorCode.MESSAGE_TOO_LARGE,
                        "the encoded records exceed " + ENCODED_BYTES_MAX + " bytes; split the request");
            } else if (2 * encodedBytes > lease.bytes() && !lease.tryResize(2 * encodedBytes)) {
                throw error(
                        request,
                        i,
                        ErrorCode.OVERLOADED,
                        "encoding may use 1/16 of network.memory.max.bytes; retry later, or split the request");
            }
        }
        return request.withRecords(records);
    }

    private ByteString encode(RawPublishRequest request, int index, Part part, ByteString text) {
        ResolvedSchema schema;
        try {
            schema = Objects.requireNonNull(schemas.get(part.schema(request))).join();
        } catch (CompletionException e) {
            FlotillaError cause = StatusErrors.ofFailure(e);
            throw error(request, index, cause.code(), "no schema for " + part.name + "_json: " + cause.message());
        }
        try {
            byte[] payload = schema.parsed().encode(text.toStringUtf8(), part.messageName);
            return UnsafeByteOperations.unsafeWrap(ByteBuffer.allocate(SchemaKey.ID_BYTES + payload.length)
                    .put((byte) 0)
                    .putInt(schema.id())
                    .put(payload)
                    .array());
        } catch (SchemaException e) {
            throw error(
                    request,
                    index,
                    ErrorCode.INVALID_RECORD,
                    part.name + "_json does not match schema " + schema.id() + ": " + e.getMessage());
        }
    }

    /** Returns the record's key and value. */
    private static List<Part> read(ByteString record) {
        var key = new Part("key", "key_", SchemaKey.KEY_HEADER, PublishRecord.KEY_FIELD_NUMBER);
        var value = new Part("value", "", SchemaKey.VALUE_HEADER, PublishRecord.VALUE_FIELD_NUMBER);
        CodedInputStream input = record.newCodedInput();
        input.enableAliasing(true);
        try {
            while (!input.isAtEnd()) {
                int tag = input.readTag();
                int field = WireFormat.getTagFieldNumber(tag);
                switch (field) {
                    case PublishRecord.VALUE_JSON_FIELD_NUMBER -> value.text = input.readBytes();
                    case PublishRecord.SCHEMA_ID_FIELD_NUMBER -> value.schemaId = input.readInt32();
                    case PublishRecord.MESSAGE_NAME_FIELD_NUMBER -> value.messageName = input.readString();
                    case PublishRecord.KEY_JSON_FIELD_NUMBER -> key.text = input.readBytes();
                    case PublishRecord.KEY_SCHEMA_ID_FIELD_NUMBER -> key.schemaId = input.readInt32();
                    case PublishRecord.KEY_MESSAGE_NAME_FIELD_NUMBER -> key.messageName = input.readString();
                    default -> {
                        key.hasBytes |= field == key.bytesField;
                        value.hasBytes |= field == value.bytesField;
                        input.skipField(tag);
                    }
                }
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return List.of(key, value);
    }

    /** Omits the JSON fields, and a header that names a schema for the JSON: readers would prefer it to the new id. */
    private static void copyOtherFields(ByteString record, List<Part> parts, OutputStream output) {
        CodedInputStream input = record.newCodedInput();
        input.enableAliasing(true);
        try {
            while (!input.isAtEnd()) {
                int start = input.getTotalBytesRead();
                int tag = input.readTag();
                int field = WireFormat.getTagFieldNumber(tag);
                boolean omitted = field >= PublishRecord.VALUE_JSON_FIELD_NUMBER
                        && field <= PublishRecord.KEY_MESSAGE_NAME_FIELD_NUMBER;
                if (field == PublishRecord.HEADERS_FIELD_NUMBER) {
                    String name = Header.parseFrom(input.readBytes()).getKey();
                    omitted = parts.stream().anyMatch(part -> part.text != null && part.header.equals(name));
                } else {
                    input.skipField(tag);
                }
                if (!omitted) {
                    record.substring(start, input.getTotalBytesRead()).writeTo(output);
                }
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static void writeField(OutputStream record, int field, ByteString bytes) {
        try {
            CodedOutputStream output = CodedOutputStream.newInstance(record, 0);
            output.writeBytes(field, bytes);
            output.flush();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private FlotillaException error(RawPublishRequest request, int index, ErrorCode code, String message) {
        String topic = transactional ? "topic '" + request.topic() + "', " : "";
        return FlotillaError.notApplied(code, topic + "record " + index + ": " + message)
                .exception();
    }
}
