package io.flotilla.gateway.schema;

import io.flotilla.broker.coordinator.schema.core.Subjects;
import io.flotilla.broker.loop.memory.MemoryPool;
import io.flotilla.broker.request.api.schema.SchemaStoreClient;
import io.flotilla.broker.request.security.Authorizer;
import io.flotilla.gateway.cluster.GatewayContext;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.id.SchemaKey;
import io.flotilla.model.security.AclOperation;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.proto.internal.v1.SchemaStoreRequest;
import io.flotilla.proto.internal.v1.StoredSchema;
import io.flotilla.proto.v1.GetSchemaRequest;
import io.flotilla.proto.v1.GetSchemaVersionRequest;
import io.flotilla.schema.api.SchemaException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Finds registered schemas, and keeps the recently used ones parsed. An id never gets another schema, but its schema
 * can be deleted, so an entry in use is confirmed from time to time. Futures fail with a FlotillaException.
 * Thread-safe; never blocks.
 */
public final class SchemaResolver implements SchemaSource {
    private static final int PERMITS_MAX = 16;

    /** A heap estimate per entry, besides its schema. */
    private static final int ENTRY_BYTES = 2 << 10;

    /** How long an entry is used before the coordinator must confirm it again. */
    private static final long CONFIRMED_NANOS = TimeUnit.SECONDS.toNanos(10);

    /** How long callers wait for a confirmation before the registry counts as unreachable. */
    private static final long WAIT_NANOS = TimeUnit.SECONDS.toNanos(1);

    final RegistryCalls calls;
    private final long cacheBytesMax;

    /** Admits one load at a time. That bounds their memory, and many streams that miss one schema parse it once. */
    private final MemoryPool loads = new MemoryPool(1, bytes -> {});

    /** Admits a few confirmations at a time, since each response holds a schema's text. */
    private final MemoryPool confirmations = new MemoryPool(4, bytes -> {});

    /** In the order of use. Guarded by this object's lock, like its entries and their size. */
    private final Map<SchemaKey, Entry> cache = new LinkedHashMap<>(16, 0.75f, true);

    private long cacheBytes;

    /** Confirmations that go on after their wait has ended. While there is one, no caller waits. */
    private int overdue;

    private static final class Entry {
        final ResolvedSchema schema;
        final long bytes;

        /** Subjects whose DESCRIBE permits reading the schema; the latest few that a caller needed. */
        final Deque<String> permits = new ArrayDeque<>();

        long dueNanos;

        @Nullable
        CompletableFuture<ResolvedSchema> confirmation;

        Entry(ResolvedSchema schema, long dueNanos) {
            this.schema = schema;
            this.bytes = ENTRY_BYTES + schema.heapBytes();
            this.dueNanos = dueNanos;
        }
    }

    SchemaResolver(RegistryCalls calls) {
        this.calls = calls;
        this.cacheBytesMax = calls.context.budget().limitBytes() / 4;
    }

    /** @param workers parse and compare schemas */
    public static SchemaResolver create(
            GatewayContext context, SchemaStoreClient store, Authorizer authorizer, Executor workers) {
        return new SchemaResolver(new RegistryCalls(context, store::call, authorizer, workers));
    }

    /** Fails with SCHEMA_NOT_FOUND, or if the caller may not read the schema. */
    @Override
    public CompletableFuture<ResolvedSchema> resolve(SchemaKey key, CallContext caller) {
        CompletableFuture<ResolvedSchema> cached = confirmed(key, caller);
        return cached != null ? cached : calls.retry(caller, call -> load(key, call));
    }

    private synchronized @Nullable CompletableFuture<ResolvedSchema> confirmed(SchemaKey key, CallContext caller) {
        Entry entry = permitted(key, caller);
        if (entry == null) {
            return null;
        }
        CompletableFuture<ResolvedSchema> confirmation = entry.confirmation;
        if (confirmation == null && nowNanos() - entry.dueNanos > 0) {
            confirmation = new CompletableFuture<>();
            entry.confirmation = confirmation;
            confirm(key, entry, confirmation, /* awaited= */ true);
        }
        return confirmation == null || overdue > 0 ? CompletableFuture.completedFuture(entry.schema) : confirmation;
    }

    /** Asks for as long as callers wait. If that fails, asks on without them, to learn when the registry is back. */
    private void confirm(SchemaKey key, Entry entry, CompletableFuture<ResolvedSchema> result, boolean awaited) {
        long startNanos = nowNanos();
        CallContext broker = CallContext.internal("schema-resolver");
        var unused = calls.retry(
                        awaited ? broker.until(startNanos + WAIT_NANOS) : broker,
                        call -> calls.leased(confirmations, 1, call, () -> calls.send(get(key))))
                .whenComplete((found, failure) -> {
                    boolean deleted =
                            failure != null && StatusErrors.ofFailure(failure).code() == ErrorCode.SCHEMA_NOT_FOUND;
                    boolean goesOn = awaited && failure != null && !deleted;
                    synchronized (this) {
                        if (goesOn) {
                            overdue++;
                        } else {
                            overdue -= awaited ? 0 : 1;
                            entry.confirmation = null;
                            entry.dueNanos = failure == null ? startNanos + CONFIRMED_NANOS : nowNanos() + WAIT_NANOS;
                            if (deleted && cache.remove(key, entry)) {
                                cacheBytes -= entry.bytes;
                            }
                        }
                    }
                    if (deleted) {
                        result.completeExceptionally(failure);
                    } else {
                        result.complete(entry.schema);
                    }
                    if (goesOn) {
                        confirm(key, entry, result, /* awaited= */ false);
                    }
                });
    }

    private long nowNanos() {
        return calls.context.clock().nanos();
    }

    private static SchemaStoreRequest.Builder get(SchemaKey key) {
        var request = GetSchemaRequest.newBuilder();
        return SchemaStoreRequest.newBuilder()
                .setGet(key.guid() == null ? request.setId(key.id()) : request.setGuid(key.toString()));
    }

    /** Asks the coordinator each time, so that a version applies as soon as it is registered. */
    @Override
    public CompletableFuture<ResolvedSchema> version(String subject, int version, CallContext caller) {
        var request = GetSchemaVersionRequest.newBuilder().setSubject(subject).setVersion(version);
        return calls.retry(
                caller,
                call -> calls.send(SchemaStoreRequest.newBuilder().setVersion(request), call)
                        .thenCompose(
                                found -> load(found.getVersion().getVersion().getId(), call)));
    }

    @Override
    public boolean isCached(SchemaKey key, CallContext caller) {
        return cached(key, caller) != null;
    }

    /** For an id that the caller may read. */
    synchronized boolean isCached(int id) {
        return cache.containsKey(SchemaKey.of(id));
    }

    /** One attempt, for an id that the attempt has found, and that the caller may therefore read. */
    CompletableFuture<ResolvedSchema> load(int id, CallContext caller) {
        return RegistryCalls.retryIfDeleted(load(SchemaKey.of(id), asBroker(caller)));
    }

    private CompletableFuture<ResolvedSchema> load(SchemaKey key, CallContext caller) {
        ResolvedSchema cached = cached(key, caller);
        return cached != null
                ? CompletableFuture.completedFuture(cached)
                : calls.leased(loads, 1, caller, () -> fetch(key, caller, new TreeMap<>()));
    }

    /** @param fetched the references of this load so far, which a small cache may already have dropped */
    private CompletableFuture<ResolvedSchema> fetch(
            SchemaKey key, CallContext caller, Map<Integer, ResolvedSchema> fetched) {
        ResolvedSchema cached = cached(key, caller);
        if (cached != null) {
            return CompletableFuture.completedFuture(cached);
        }
        return calls.send(get(key), caller).thenCompose(response -> {
            StoredSchema stored = response.getGet().getSchema();
            return RegistryCalls.inOrder(
                            stored.getReferenceIdsList(),
                            id -> fetched.containsKey(id)
                                    ? CompletableFuture.completedFuture(id)
                                    : fetch(SchemaKey.of(id), asBroker(caller), fetched)
                                            .exceptionallyCompose(failure -> referenceFailed(key, id, failure))
                                            .thenAccept(used -> fetched.put(id, used)))
                    .thenApplyAsync(
                            done -> {
                                ResolvedSchema known = cached(key, asBroker(caller));
                                return put(
                                        key,
                                        known != null ? known : parse(stored, fetched),
                                        response.getGet().getPermittedBy());
                            },
                            calls.workers);
        });
    }

    /** A reference is missing if its user has been deleted too, or if a restore has skipped its corrupt record. */
    private CompletableFuture<ResolvedSchema> referenceFailed(SchemaKey user, int id, Throwable failure) {
        if (StatusErrors.ofFailure(failure).code() != ErrorCode.SCHEMA_NOT_FOUND) {
            return CompletableFuture.failedFuture(failure);
        }
        return calls.send(get(user)).thenApply(stillThere -> {
            throw Subjects.reject(
                    ErrorCode.INVALID_SCHEMA,
                    "schema " + user + " references schema " + id + ", which is missing; import it with that id");
        });
    }

    private static ResolvedSchema parse(StoredSchema stored, Map<Integer, ResolvedSchema> fetched) {
        try {
            List<ResolvedSchema> references = stored.getReferenceIdsList().stream()
                    .map(id -> Objects.requireNonNull(fetched.get(id)))
                    .toList();
            return ResolvedSchema.parse(stored.getId(), stored.getSchema(), references);
        } catch (SchemaException e) {
            throw Subjects.reject(
                    ErrorCode.INVALID_SCHEMA, "cannot parse schema " + stored.getId() + ": " + e.getMessage());
        }
    }

    private @Nullable ResolvedSchema cached(SchemaKey key, CallContext caller) {
        Entry entry = permitted(key, caller);
        return entry == null ? null : entry.schema;
    }

    private synchronized @Nullable Entry permitted(SchemaKey key, CallContext caller) {
        Entry entry = cache.get(key);
        boolean permitted = entry != null
                && (calls.authorizer.isUnrestricted(caller.principal())
                        || entry.permits.stream()
                                .anyMatch(subject -> calls.authorizer.allows(
                                        caller, AclOperation.DESCRIBE, calls.authorizer.subject(subject))));
        return permitted ? entry : null;
    }

    /** Keeps the newest entry even if it exceeds the limit alone. */
    private synchronized ResolvedSchema put(SchemaKey key, ResolvedSchema schema, String permit) {
        Entry entry = cache.get(key);
        if (entry == null) {
            entry = new Entry(schema, nowNanos() + CONFIRMED_NANOS);
            cache.put(key, entry);
            cacheBytes += entry.bytes;
        }
        entry.permits.addFirst(permit);
        if (entry.permits.size() > PERMITS_MAX) {
            entry.permits.removeLast();
        }
        for (Iterator<Entry> oldest = cache.values().iterator(); cacheBytes > cacheBytesMax && cache.size() > 1; ) {
            cacheBytes -= oldest.next().bytes;
            oldest.remove();
        }
        return schema;
    }

    private static CallContext asBroker(CallContext caller) {
        return CallContext.internal("schema-resolver").until(caller.deadlineNanos());
    }
}
