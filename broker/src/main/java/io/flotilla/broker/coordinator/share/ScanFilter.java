package io.flotilla.broker.coordinator.share;

import io.flotilla.broker.coordinator.share.ValueSchemas.Decoder;
import io.flotilla.broker.coordinator.share.core.SkippedRecords;
import io.flotilla.broker.storage.segment.DecompressionLimit;
import io.flotilla.model.filter.Fields;
import io.flotilla.model.filter.FilterInput;
import io.flotilla.model.filter.JsonIndex;
import io.flotilla.model.filter.RecordFilter;
import io.flotilla.model.filter.Verdict;
import io.flotilla.model.id.SchemaKey;
import io.flotilla.model.record.payload.RecordReader;
import io.flotilla.model.record.share.DeadLetterHeaders;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Applies a group's filter to the records of one scan, in offset order. A reader thread must not wait for the schema
 * registry, so the filter <em>stops</em> at the first record whose schema is not at hand. From there on, it only notes
 * the missing schemas, which {@link #loadMissing} gets for the next scan. It also stops at an unreadable record for
 * which the share partition has no room. One thread at a time.
 */
public final class ScanFilter {
    /** Binary values can look like schema ids, and each would otherwise cost a scan of its own. */
    private static final int MISSING_MAX = 256;

    /** Larger values are decoded by one thread at a time, since a parsed message can take 32 MiB. */
    private static final int SMALL_BYTES_MAX = 64 << 10;

    /** The filter also stops after this much work, since a few bytes of Avro can hold thousands of values. */
    private static final int DECODED_BYTES_MAX = 8 << 20;

    private static final int SCHEMAS_PER_RECORD = 2;
    private static final ByteBuffer UNREADABLE = StandardCharsets.UTF_8.encode(DeadLetterHeaders.UNREADABLE);
    private static final long RUNNING = Long.MAX_VALUE;

    private final RecordFilter filter;
    private final String queue;
    private final ValueSchemas schemas;
    private final Loaded loaded;
    private final SkippedRecords skipped = new SkippedRecords();
    private final Set<SchemaKey> missing = new LinkedHashSet<>();
    private long stopOffset = RUNNING;
    private long decodedBytes;

    /** How many more unreadable records it may keep; negative once it has stopped for that reason. */
    private int unreadableLeft;

    /**
     * What the registry said of the previous scan's missing schemas.
     *
     * @param first holds those of the first record, so that the next scan advances even if the cache has evicted them
     * @param logEnd before the look-ups. A later record may have been written after its schema was registered
     */
    record Loaded(Map<SchemaKey, Decoder> first, Set<SchemaKey> unknown, long logEnd) {
        static final Loaded NONE = new Loaded(Map.of(), Set.of(), 0);
    }

    /**
     * @param queue the bound queue whose own topic has the records, or empty. There the filter selects all, but for
     *     those that were redriven as unreadable, which it tests again
     */
    ScanFilter(RecordFilter filter, String queue, ValueSchemas schemas, Loaded loaded, int unreadableMax) {
        this.queue = queue;
        this.unreadableLeft = Math.max(0, unreadableMax);
        this.filter = filter;
        this.schemas = schemas;
        this.loaded = loaded;
    }

    /** Null if the group does not keep the record. It is then {@link #skipped}, unless the filter has stopped. */
    @Nullable
    Verdict test(VerifiedBatch batch, RecordReader record) {
        if (decodedBytes >= DECODED_BYTES_MAX || isFull()) {
            stopOffset = Math.min(stopOffset, record.offset());
            return null;
        } else if (missing.size() >= MISSING_MAX) {
            return null;
        }
        var input = new Input(batch, record);
        Verdict verdict = !queue.isEmpty() && !wasUnreadable(record) ? Verdict.SELECTED : filter.test(input);
        if (hasMissing()) {
            if (!hasStopped()) { // the next scan needs the schemas of its key and its value together
                missing.addAll(input.schemasUsed);
            }
            stopOffset = Math.min(stopOffset, record.offset());
            return null;
        } else if (verdict.isSkipped()) {
            skipped.add(record.offset());
            return null;
        } else if (verdict.problem() != null && --unreadableLeft < 0) {
            stopOffset = record.offset();
            return null;
        }
        return verdict;
    }

    private boolean wasUnreadable(RecordReader record) {
        List<ByteBuffer> marks = new ArrayList<>();
        record.forEachHeader((key, value) -> {
            if (value != null && marks.isEmpty() && UNREADABLE.equals(key)) {
                marks.add(ByteBuffer.allocate(value.remaining())
                        .put(value.duplicate())
                        .flip());
            }
        });
        return !marks.isEmpty() && marks.contains(DeadLetterHeaders.unreadableMark(queue, record.value()));
    }

    /** Whether it has stopped at an unreadable record. */
    boolean isFull() {
        return unreadableLeft < 0;
    }

    boolean hasStopped() {
        return stopOffset != RUNNING;
    }

    /** The first record that has no verdict; Long.MAX_VALUE if there is none. */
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
        Map<SchemaKey, Decoder> first = new HashMap<>();
        CompletableFuture<Void> all = CompletableFuture.completedFuture(null);
        for (SchemaKey key : missing) {
            all = all.thenCompose(previous -> schemas.load(key).thenAccept(found -> {
                if (found.isEmpty()) {
                    unknown.add(key);
                } else if (first.size() < SCHEMAS_PER_RECORD) {
                    first.put(key, found.get());
                }
            }));
        }
        return all.thenApply(done -> new Loaded(first, unknown, logEnd));
    }

    /** Null if the schema is missing. */
    private @Nullable Decoder find(SchemaKey key) {
        Decoder decoder = loaded.first().containsKey(key) ? loaded.first().get(key) : schemas.cached(key);
        if (decoder == null) {
            missing.add(key);
        }
        return decoder;
    }

    private final class Input implements FilterInput {
        final List<SchemaKey> schemasUsed = new ArrayList<>();
        private final VerifiedBatch batch;
        private final RecordReader record;

        Input(VerifiedBatch batch, RecordReader record) {
            this.batch = batch;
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
        public @Nullable JsonIndex indexValue(ByteBuffer json) {
            return batch.indexValue(record, json);
        }

        @Override
        public @Nullable JsonIndex valueIndex() {
            return batch.valueIndex(record);
        }

        @Override
        public void decode(SchemaKey schema, ByteBuffer payload, Fields fields) {
            schemasUsed.add(schema);
            boolean unknown =
                    record.offset() < loaded.logEnd() && loaded.unknown().contains(schema);
            Decoder decoder = unknown ? null : find(schema);
            if (decoder == null || hasStopped()) {
                fields.failWithout(schema);
            } else {
                decodedBytes += DecompressionLimit.run(
                        payload.remaining() > SMALL_BYTES_MAX ? Long.MAX_VALUE : 0,
                        () -> decoder.readFields(payload, fields));
            }
        }
    }
}
