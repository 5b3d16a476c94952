package io.flotilla.gateway.json;

import io.flotilla.gateway.schema.ResolvedSchema;
import io.flotilla.gateway.schema.SchemaSource;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.SchemaKey;
import io.flotilla.model.time.Clock;
import io.flotilla.model.wire.StatusErrors;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Looks up the schemas that the records of one stream name. Plain data can look like a schema id, and the registry can
 * be unavailable, so it bounds both the number of failed look-ups and the time spent waiting. Confined to the loop.
 */
final class StreamSchemas {
    static final long WAIT_MS = 15_000;

    /** How long failures, and the existence of subjects, are remembered. */
    private static final long WINDOW_NANOS = TimeUnit.SECONDS.toNanos(10);

    /** After this many failures in a window, the keys or values of a topic that has no subject for them are plain. */
    private static final int FAILURES_WITHOUT_SUBJECT_MAX = 8;

    private static final int FAILURES_REMEMBERED_MAX = 32;

    private final SchemaSource source;
    private final CallContext caller;
    private final Clock clock;
    private final Executor loop;
    private final Map<String, Misses> missesBySubject = new HashMap<>();
    private long windowStartNanos;
    private boolean waiting;

    /** Set by a look-up that timed out. No record waits for the registry until it responds, or this is outdated. */
    private @Nullable Lookup outage;

    private long outageSeenNanos;
    private boolean probing;

    /**
     * @param error why there is no schema
     * @param maybePlain the id is unknown and the subject does not exist, so the bytes may only look like an id
     */
    record Lookup(@Nullable ResolvedSchema schema, String error, boolean maybePlain) {}

    private record Misses(boolean subjectExists, Map<SchemaKey, Lookup> failures) {}

    StreamSchemas(SchemaSource source, CallContext caller, Clock clock, Executor loop) {
        this.source = source;
        // The end of the call must not look like an outage, which would mark good records.
        this.caller = new CallContext(
                caller.principal(),
                caller.clientId(),
                caller.host(),
                caller.listener(),
                Long.MAX_VALUE,
                caller.traceId(),
                caller.clientListener(),
                caller.source());
        this.clock = clock;
        this.loop = loop;
    }

    boolean isWaiting() {
        return waiting;
    }

    /** Completes at once or on the loop, and never fails. One call at a time. */
    CompletableFuture<Lookup> find(SchemaKey key, String subject) {
        long nowNanos = clock.nanos();
        if (missesBySubject.isEmpty() || nowNanos - windowStartNanos >= WINDOW_NANOS) {
            missesBySubject.clear();
            windowStartNanos = nowNanos;
        }
        if (!probing && nowNanos - outageSeenNanos >= WINDOW_NANOS) {
            outage = null;
        }
        Misses misses = missesBySubject.get(subject);
        Lookup failed = misses == null ? null : misses.failures().get(key);
        CallContext limited = caller.until(nowNanos + TimeUnit.MILLISECONDS.toNanos(WAIT_MS));
        if (failed != null) {
            return CompletableFuture.completedFuture(failed);
        } else if (outage != null && !source.isCached(key, caller)) {
            Lookup unavailable = outage;
            probe(key, limited);
            return CompletableFuture.completedFuture(unavailable);
        } else if (misses != null
                && !misses.subjectExists()
                && misses.failures().size() >= FAILURES_WITHOUT_SUBJECT_MAX
                && !source.isCached(key, caller)) {
            return CompletableFuture.completedFuture(
                    new Lookup(null, "schema " + key + " is unknown, and there is no subject '" + subject + "'", true));
        }
        CompletableFuture<ResolvedSchema> resolved = source.resolve(key, limited);
        if (resolved.isDone() && !resolved.isCompletedExceptionally()) {
            return CompletableFuture.completedFuture(new Lookup(resolved.join(), "", false));
        }
        waiting = true;
        return resolved.thenApplyAsync(schema -> new Lookup(schema, "", false), loop)
                .exceptionallyComposeAsync(
                        failure -> onFailure(key, subject, StatusErrors.ofFailure(failure), limited), loop)
                .whenComplete((lookup, never) -> waiting = false);
    }

    private CompletableFuture<Lookup> onFailure(
            SchemaKey key, String subject, FlotillaError error, CallContext limited) {
        if (error.code().mayPass()) {
            outageSeenNanos = clock.nanos();
            outage = new Lookup(null, "the schema registry is unavailable: " + error.message(), false);
            return CompletableFuture.completedFuture(outage);
        }
        Misses known = missesBySubject.get(subject);
        CompletableFuture<Misses> loaded = known != null
                ? CompletableFuture.completedFuture(known)
                : source.version(subject, 0, limited)
                        .handleAsync((latest, failure) -> new Misses(failure == null, new HashMap<>()), loop);
        return loaded.thenApply(misses -> {
            boolean unknown =
                    error.code() == ErrorCode.SCHEMA_NOT_FOUND || error.code() == ErrorCode.UNSUPPORTED_VERSION;
            var failed = new Lookup(null, error.message(), unknown && !misses.subjectExists());
            if (misses.failures().size() == FAILURES_REMEMBERED_MAX) {
                misses.failures().clear();
            }
            misses.failures().put(key, failed);
            missesBySubject.put(subject, misses);
            return failed;
        });
    }

    private void probe(SchemaKey key, CallContext limited) {
        if (!probing) {
            probing = true;
            var unused = source.resolve(key, limited)
                    .whenCompleteAsync(
                            (schema, failure) -> {
                                probing = false;
                                outageSeenNanos = clock.nanos();
                                if (failure == null
                                        || !StatusErrors.ofFailure(failure)
                                                .code()
                                                .mayPass()) {
                                    outage = null;
                                }
                            },
                            loop);
        }
    }
}
