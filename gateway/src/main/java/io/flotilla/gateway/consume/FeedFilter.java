package io.flotilla.gateway.consume;

import com.google.common.base.Throwables;
import io.flotilla.broker.coordinator.share.ScanFilter;
import io.flotilla.broker.peer.CompletableFutures;
import io.flotilla.gateway.json.FilterSchemas;
import io.flotilla.gateway.json.JsonContext;
import io.flotilla.gateway.json.RecordDecoder;
import io.flotilla.gateway.schema.ResolvedSchema;
import io.flotilla.gateway.stream.AbstractSession;
import io.flotilla.gateway.stream.Limits;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.filter.Fields;
import io.flotilla.model.filter.FilterInput;
import io.flotilla.model.filter.RecordFilter;
import io.flotilla.model.filter.Verdict;
import io.flotilla.model.id.SchemaKey;
import io.flotilla.model.record.payload.RecordReader;
import io.flotilla.model.wire.StatusErrors;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Applies a read's filter to the stored records of a feed, with the result that {@link ScanFilter} gives a share group.
 * Small records are matched on the loop, and the others on a worker. Confined to the loop.
 */
final class FeedFilter {
    private static final int UNKNOWN_SCHEMAS_MAX = 256;

    private final RecordFilter filter;
    private final AbstractSession<?> session;
    private final Executor loop;
    private final JsonContext json;

    /** Forgotten with each fetch response, since a schema may be registered before the next. Workers read it. */
    private final Set<SchemaKey> unknownSchemas = ConcurrentHashMap.newKeySet();

    /** The next record's schemas, which the cache may evict before that record is tried again. Workers read it. */
    private final Map<SchemaKey, Lookup> lookups = new ConcurrentHashMap<>();

    private boolean waitingForRegistry;

    /** Until this is done, a worker uses the record's reader and the memory of its batch. */
    private CompletableFuture<?> worker = CompletableFuture.completedFuture(true);

    /** Kept, because its record may have to wait for a later response. */
    private @Nullable Match last;

    private record Lookup(SchemaKey key, CompletableFuture<ResolvedSchema> schema) {}

    /** @param loop runs tasks even after the session has ended */
    FeedFilter(String filter, AbstractSession<?> session, Executor loop, JsonContext json) {
        try {
            this.filter = RecordFilter.parse(filter);
        } catch (IllegalArgumentException e) {
            throw Limits.invalid(String.valueOf(e.getMessage()));
        }
        this.session = session;
        this.loop = loop;
        this.json = json;
    }

    boolean isWaitingForRegistry() {
        return waitingForRegistry;
    }

    /**
     * Tests the current record of {@code stored}. Returns null while the verdict is pending. The record must then stay
     * current, and the stream advances when it can be tested again.
     */
    @Nullable
    Verdict test(RecordReader stored, Delivery delivery) {
        if (waitingForRegistry || !worker.isDone()) {
            return null;
        }
        Match match = last;
        if (match == null || match.record != stored || match.offset != stored.offset()) {
            match = new Match(stored, /* inline= */ true);
            match.run();
            delivery.onFiltered(match.readBytes);
            last = match;
        }
        if (match.failure != null) {
            Throwables.throwIfUnchecked(match.failure);
            throw new IllegalStateException(match.failure);
        } else if (match.missing != null) {
            last = null;
            await(match.missing);
            return null;
        } else if (match.needsWorker) {
            last = runOnWorker(new Match(stored, /* inline= */ false));
            return null;
        }
        lookups.clear();
        return match.verdict;
    }

    private Match runOnWorker(Match match) {
        long heapBytes = filter.mayDecode() ? RecordDecoder.heapBytes(match.record.sizeBytes()) : 0;
        worker = json.convert(json.decoding(), heapBytes, lease -> {
                    match.run();
                    lease.release();
                    return match;
                })
                .whenCompleteAsync(
                        (done, failure) -> {
                            match.failure = failure == null ? null : StatusErrors.unwrap(failure);
                            session.wake();
                        },
                        loop);
        return match;
    }

    /** Only a schema that does not exist makes the record unreadable. Any other failure ends the read. */
    private void await(Lookup missing) {
        waitingForRegistry = true;
        var unused = missing.schema()
                .whenComplete((schema, failure) -> session.execute(() -> {
                    waitingForRegistry = false;
                    if (failure == null) {
                        lookups.put(missing.key(), missing);
                    } else {
                        onLookupFailed(missing.key(), StatusErrors.ofFailure(failure));
                    }
                }));
    }

    private void onLookupFailed(SchemaKey key, FlotillaError error) {
        // Below the registry's feature level, no schema exists.
        if (!FilterSchemas.isUnknown(error) && error.code() != ErrorCode.UNSUPPORTED_VERSION) {
            throw Limits.error(error.code(), "the filter needs schema " + key + ": " + error.message());
        } else if (unknownSchemas.size() == UNKNOWN_SCHEMAS_MAX) {
            unknownSchemas.clear();
        }
        unknownSchemas.add(key);
    }

    /** Closes the batches once no worker reads them. */
    void release(FetchedBatches batches) {
        last = null;
        unknownSchemas.clear();
        if (worker.isDone()) {
            batches.close();
        } else {
            var unused = worker.whenComplete((done, failure) -> batches.close());
        }
    }

    /** One attempt to match a record. {@code verdict} holds only if it lacked neither a schema nor a worker. */
    private final class Match implements FilterInput {
        final RecordReader record;
        final long offset;
        private final boolean inline;
        long readBytes;
        Verdict verdict = Verdict.SKIPPED;
        boolean needsWorker;

        @Nullable
        Lookup missing;

        @Nullable
        Throwable failure;

        Match(RecordReader record, boolean inline) {
            this.record = record;
            this.offset = record.offset();
            this.inline = inline;
        }

        void run() {
            verdict = filter.test(this);
        }

        private boolean mayRead(int bytes) {
            needsWorker |= inline && bytes > RecordDecoder.INLINE_RECORD_BYTES_MAX;
            readBytes += needsWorker ? 0 : bytes;
            return !needsWorker;
        }

        private @Nullable ByteBuffer read(@Nullable ByteBuffer bytes) {
            return bytes != null && mayRead(bytes.remaining()) ? bytes : null;
        }

        @Override
        public @Nullable ByteBuffer key() {
            return read(record.key());
        }

        @Override
        public @Nullable ByteBuffer value() {
            return read(record.value());
        }

        @Override
        public void forEachHeader(RecordReader.HeaderVisitor visitor) {
            if (mayRead(record.overheadBytes())) {
                record.forEachHeader(visitor);
            }
        }

        @Override
        public void decode(SchemaKey key, ByteBuffer payload, Fields fields) {
            ResolvedSchema schema = needsWorker || missing != null || unknownSchemas.contains(key) ? null : find(key);
            if (schema == null) {
                fields.failWithout(key);
            } else {
                readBytes += FilterSchemas.decoder(schema).readFields(payload, fields);
            }
        }

        private @Nullable ResolvedSchema find(SchemaKey key) {
            Lookup known = lookups.get(key);
            Lookup found =
                    known != null ? known : new Lookup(key, json.schemas().resolve(key, session.caller));
            ResolvedSchema schema = CompletableFutures.resultNow(found.schema());
            missing = schema == null ? found : null;
            return schema;
        }
    }
}
