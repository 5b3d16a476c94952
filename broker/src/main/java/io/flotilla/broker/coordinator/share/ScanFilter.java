package io.flotilla.broker.coordinator.share;

import io.flotilla.broker.coordinator.share.ValueSchemas.Decoder;
import io.flotilla.broker.coordinator.share.core.SkippedRecords;
import io.flotilla.broker.storage.segment.DecompressionLimit;
import io.flotilla.model.filter.FilterInput;
import io.flotilla.model.filter.RecordFilter;
import io.flotilla.model.id.SchemaKey;
import io.flotilla.model.record.payload.RecordReader;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Applies a group's filter to the records of one scan, in offset order. A reader thread must not wait for the schema
 * registry, so the filter <em>stops</em> at the first record whose schema is not at hand. From there on, it only notes
 * the missing schemas, which {@link #loadMissing} gets for the next scan. One thread at a time.
 */
public final class ScanFilter {
    private static final ByteBuffer SCHEMA_HEADER = StandardCharsets.US_ASCII.encode(SchemaKey.VALUE_HEADER);

    /** Binary values can look like schema ids, and each would otherwise cost a scan of its own. */
    private static final int MISSING_MAX = 256;

    /** Larger values and their JSON are held by one thread at a time. */
    private static final int SMALL_JSON_BYTES_MAX = 64 << 10;

    private static final int JSON_BYTES_MAX = 4 << 20;

    /** The filter also stops after this much JSON, since a few bytes of Avro can expand to megabytes. */
    private static final int DECODED_BYTES_MAX = 8 << 20;

    /** What a failed conversion counts as, since it does not tell how far it got. */
    private static final int FAILED_CONVERSION_BYTES = 128 << 10;

    private static final long RUNNING = Long.MAX_VALUE;

    private final RecordFilter filter;
    private final ValueSchemas schemas;
    private final Loaded loaded;
    private final SkippedRecords skipped = new SkippedRecords();
    private final Set<SchemaKey> missing = new LinkedHashSet<>();
    private long stopOffset = RUNNING;
    private long decodedBytes;

    /**
     * What the registry said of the previous scan's missing schemas.
     *
     * @param first holds the first one, so that the next scan advances even if the cache has evicted it
     * @param logEnd before the look-ups. A later record may have been written after its schema was registered
     */
    record Loaded(Map<SchemaKey, Decoder> first, Set<SchemaKey> unknown, long logEnd) {
        static final Loaded NONE = new Loaded(Map.of(), Set.of(), 0);
    }

    /** A value that names a schema, without that prefix. */
    public record EncodedValue(SchemaKey schema, ByteBuffer payload) {}

    /** Each scan parses the filter again, so that an idle share partition holds none of its tables. */
    ScanFilter(String filter, ValueSchemas schemas, Loaded loaded) {
        this.filter = RecordFilter.parse(filter);
        this.schemas = schemas;
        this.loaded = loaded;
    }

    /** Whether the group gets the record. If not, it is {@link #skipped}, unless the filter has stopped. */
    boolean selects(RecordReader record) {
        if (decodedBytes >= DECODED_BYTES_MAX) {
            stopOffset = Math.min(stopOffset, record.offset());
            return false;
        } else if (hasStopped()) {
            EncodedValue value = missing.size() < MISSING_MAX ? encodedValue(record) : null;
            if (value != null) {
                find(value.schema());
            }
            return false;
        }
        boolean matches = filter.matches(new Input(record));
        if (hasMissing()) {
            stopOffset = record.offset();
            return false;
        } else if (!matches) {
            skipped.add(record.offset());
        }
        return matches;
    }

    boolean hasStopped() {
        return stopOffset != RUNNING;
    }

    /** The first record that was neither selected nor skipped; Long.MAX_VALUE if there is none. */
    long stopOffset() {
        return stopOffset;
    }

    SkippedRecords skipped() {
        return skipped;
    }

    boolean hasMissing() {
        return !missing.isEmpty();
    }

    /** Asks for one schema at a time, so that the look-ups of other clients do not wait for all of them. */
    CompletableFuture<Loaded> loadMissing(long logEnd) {
        Set<SchemaKey> unknown = new HashSet<>();
        var all = CompletableFuture.completedFuture(Map.<SchemaKey, Decoder>of());
        for (SchemaKey key : missing) {
            all = all.thenCompose(first -> schemas.load(key).thenApply(found -> {
                if (found.isEmpty()) {
                    unknown.add(key);
                }
                return found.isPresent() && first.isEmpty() ? Map.of(key, found.get()) : first;
            }));
        }
        return all.thenApply(first -> new Loaded(first, unknown, logEnd));
    }

    /** Null if the schema is missing. */
    private @Nullable Decoder find(SchemaKey key) {
        Decoder decoder = loaded.first().containsKey(key) ? loaded.first().get(key) : schemas.cached(key);
        if (decoder == null) {
            missing.add(key);
        }
        return decoder;
    }

    private @Nullable ByteBuffer decode(EncodedValue value) {
        Decoder decoder = find(value.schema());
        if (decoder == null) {
            return null;
        }
        ByteBuffer json = decoder.toJson(value.payload(), SMALL_JSON_BYTES_MAX);
        if (json == null) {
            json = DecompressionLimit.run(Long.MAX_VALUE, () -> decoder.toJson(value.payload(), JSON_BYTES_MAX));
        }
        decodedBytes += json == null ? FAILED_CONVERSION_BYTES : json.remaining();
        return json;
    }

    /** Null unless the value names a schema, in its first bytes or in a header. */
    public static @Nullable EncodedValue encodedValue(RecordReader record) {
        ByteBuffer value = record.value();
        if (value == null) {
            return null;
        }
        @Nullable ByteBuffer[] last = {null};
        record.forEachHeader((name, bytes) -> last[0] = name.equals(SCHEMA_HEADER) ? bytes : last[0]);
        ByteBuffer header = last[0];
        SchemaKey schema = header == null ? null : SchemaKey.readValid(header);
        if (header == null || schema == null) {
            schema = SchemaKey.readValid(value);
        } else if (header.hasRemaining() && value.remaining() <= JSON_BYTES_MAX) { // Protobuf's message indexes
            value = ByteBuffer.allocate(header.remaining() + value.remaining())
                    .put(header)
                    .put(value)
                    .flip();
        }
        return schema == null ? null : new EncodedValue(schema, value);
    }

    private final class Input implements FilterInput {
        private final RecordReader record;

        Input(RecordReader record) {
            this.record = record;
        }

        @Override
        public @Nullable ByteBuffer key() {
            return record.key();
        }

        @Override
        public @Nullable ByteBuffer value() {
            return record.value();
        }

        @Override
        public void forEachHeader(RecordReader.HeaderVisitor visitor) {
            record.forEachHeader(visitor);
        }

        @Override
        public @Nullable ByteBuffer valueJson() {
            EncodedValue encoded = encodedValue(record);
            if (encoded == null) {
                return record.value();
            }
            boolean unknown =
                    record.offset() < loaded.logEnd() && loaded.unknown().contains(encoded.schema());
            return unknown ? null : decode(encoded);
        }
    }
}
