package io.flotilla.broker.request.api.schema;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import io.flotilla.broker.loop.ControlLoop;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.SchemaKey;
import io.flotilla.model.time.Clock;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Caches the ids and GUIDs of the versions of subjects. It caches no absence: a miss waits for a read that starts after
 * it, which all misses of the subject share. Thread-safe; a hit takes no lock, and the rest runs on the loop.
 *
 * @param <S> names a subject
 */
public final class SubjectIdCache<S> {
    /** A hit on an older entry refreshes it in the background. */
    static final long REFRESH_MS = 5_000;

    /** A hit on an older entry waits for a read, so a deleted version passes for at most this long. */
    static final long STALE_MS = 10_000;

    /** Between two reads of one subject. Bounds the load that unknown ids put on the coordinator. */
    static final long PAUSE_MS = 20;

    /** The pause grows by a millisecond for this many ids and GUIDs in the response. */
    private static final int IDS_PER_PAUSE_MS = 50;

    static final int READS_IN_FLIGHT_MAX = 4;
    static final long WAIT_MS = 2_000;

    /** For this long after a wait has timed out, none begins, so that queued requests release their memory. */
    static final long FAIL_FAST_MS = 1_000;

    /** In ids and GUIDs, of about 80 bytes each. */
    static final int WEIGHT_MAX = 100_000;

    private static final int SUBJECT_WEIGHT = 8;

    private static final FlotillaError TIMED_OUT = FlotillaError.notApplied(
            ErrorCode.REQUEST_TIMED_OUT, "the schema registry has not responded within " + WAIT_MS + " ms");

    private final Function<S, CompletableFuture<Set<SchemaKey>>> registry;
    private final ControlLoop loop;
    private final Clock clock;
    private final Map<S, Entry> entries = new ConcurrentHashMap<>();
    private volatile long failFastUntilNanos;

    /** The subjects of the entries, least recently read first. */
    private final Set<S> evictionOrder = new LinkedHashSet<>();

    /** The reads that have not started. Each subject is either in {@link #busy} or in {@link #runnable}. */
    private final Map<S, CompletableFuture<Set<SchemaKey>>> nextReads = new HashMap<>();

    private final Queue<S> runnable = new ArrayDeque<>();

    /** The subjects that are being read, or in the pause after a read. */
    private final Set<S> busy = new HashSet<>();

    private int readsInFlight;
    private int weight;

    /** @param checkedNanos when the last successful read began, or a later one failed */
    private record Entry(Set<SchemaKey> ids, long checkedNanos, AtomicBoolean refreshing) {}

    /** @param registry reads the ids of a subject; none if it does not exist */
    public SubjectIdCache(Function<S, CompletableFuture<Set<SchemaKey>>> registry, ControlLoop loop, Clock clock) {
        this.registry = registry;
        this.loop = loop;
        this.clock = clock;
        this.failFastUntilNanos = clock.nanos();
    }

    /**
     * The subject's ids. If they lack a wanted one, they were read after this call. Fails if the registry is
     * unreachable, unless all wanted ids are cached.
     */
    CompletableFuture<Set<SchemaKey>> idsOf(S subject, Set<SchemaKey> wanted) {
        Entry entry = entries.get(subject);
        if (entry == null || !entry.ids().containsAll(wanted)) {
            return read(subject);
        }
        long ageNanos = clock.nanos() - entry.checkedNanos();
        if (ageNanos >= MILLISECONDS.toNanos(STALE_MS)) {
            return read(subject).exceptionally(unreachable -> entry.ids());
        } else if (ageNanos >= MILLISECONDS.toNanos(REFRESH_MS)
                && !entry.refreshing().getAndSet(true)) {
            loop.execute(() -> {
                var unused = nextRead(subject);
            });
        }
        return CompletableFuture.completedFuture(entry.ids());
    }

    private CompletableFuture<Set<SchemaKey>> read(S subject) {
        return clock.nanos() - failFastUntilNanos < 0
                ? CompletableFuture.failedFuture(TIMED_OUT.exception())
                : CompletableFuture.completedFuture(subject).thenComposeAsync(this::nextRead, loop);
    }

    private CompletableFuture<Set<SchemaKey>> nextRead(S subject) {
        CompletableFuture<Set<SchemaKey>> queued = nextReads.get(subject);
        if (queued != null && !queued.isDone()) {
            return queued;
        }
        var read = new CompletableFuture<Set<SchemaKey>>();
        ControlLoop.Timer timeout = loop.after(MILLISECONDS.toNanos(WAIT_MS), () -> {
            failFastUntilNanos = clock.nanos() + MILLISECONDS.toNanos(FAIL_FAST_MS);
            fail(subject, read, TIMED_OUT.exception());
        });
        var unused = read.whenComplete((ids, failure) -> timeout.cancel());
        nextReads.put(subject, read);
        if (queued == null && !busy.contains(subject)) {
            runnable.add(subject);
            startReads();
        }
        return read;
    }

    private void startReads() {
        while (readsInFlight < READS_IN_FLIGHT_MAX && !runnable.isEmpty()) {
            S subject = runnable.remove();
            CompletableFuture<Set<SchemaKey>> read = Objects.requireNonNull(nextReads.remove(subject));
            long startNanos = clock.nanos();
            busy.add(subject);
            readsInFlight++;
            var unused = CompletableFuture.completedFuture(subject)
                    .thenCompose(registry)
                    .whenCompleteAsync((ids, failure) -> onRead(subject, startNanos, read, ids, failure), loop);
        }
    }

    private void onRead(
            S subject,
            long startNanos,
            CompletableFuture<Set<SchemaKey>> read,
            Set<SchemaKey> ids,
            @Nullable Throwable failure) {
        if (failure == null) {
            put(subject, ids, startNanos);
            read.complete(ids);
        } else {
            fail(subject, read, failure);
        }
        readsInFlight--;
        startReads();
        long pauseMs = PAUSE_MS + (failure == null ? ids.size() / IDS_PER_PAUSE_MS : 0);
        loop.after(MILLISECONDS.toNanos(pauseMs), () -> {
            busy.remove(subject);
            if (nextReads.containsKey(subject)) {
                runnable.add(subject);
                startReads();
            }
        });
    }

    /** Renews the entry, so that known ids do not wait for an unreachable registry again. */
    private void fail(S subject, CompletableFuture<Set<SchemaKey>> read, Throwable failure) {
        entries.computeIfPresent(subject, (same, old) -> new Entry(old.ids(), clock.nanos(), new AtomicBoolean()));
        read.completeExceptionally(failure);
    }

    private void put(S subject, Set<SchemaKey> ids, long readNanos) {
        weight += SUBJECT_WEIGHT + ids.size();
        evictionOrder.remove(subject);
        onRemoved(entries.put(subject, new Entry(ids, readNanos, new AtomicBoolean())));
        for (var oldest = evictionOrder.iterator(); weight > WEIGHT_MAX && oldest.hasNext(); oldest.remove()) {
            onRemoved(entries.remove(oldest.next()));
        }
        evictionOrder.add(subject);
    }

    private void onRemoved(@Nullable Entry entry) {
        weight -= entry == null ? 0 : SUBJECT_WEIGHT + entry.ids().size();
    }
}
