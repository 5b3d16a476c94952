package io.flotilla.client;

import com.google.protobuf.ByteString;
import io.flotilla.client.internal.rpc.KvCalls;
import io.flotilla.client.internal.rpc.TxnBatcher;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.error.Outcome;
import io.flotilla.model.retry.Backoff;
import io.flotilla.model.time.Clock;
import io.flotilla.proto.v1.DescribeStoreRequest;
import io.flotilla.proto.v1.DescribeStoreResponse;
import io.flotilla.proto.v1.GetRequest;
import io.flotilla.proto.v1.GetResponse;
import io.flotilla.proto.v1.GrantLeaseRequest;
import io.flotilla.proto.v1.GrantLeaseResponse;
import io.flotilla.proto.v1.ListRequest;
import io.flotilla.proto.v1.ListResponse;
import io.flotilla.proto.v1.LockRequest;
import io.flotilla.proto.v1.LockResponse;
import io.flotilla.proto.v1.LockToken;
import io.flotilla.proto.v1.TxnRequest;
import io.flotilla.proto.v1.TxnResponse;
import io.flotilla.proto.v1.UnlockRequest;
import io.flotilla.proto.v1.WatchKeysRequest;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The client of the key-value store: configuration, discovery, locks and leader election. Calls block, and are retried
 * on any broker until {@code default.api.timeout.ms} expires; a retried write is applied once. A failure is a
 * {@link FlotillaException}, whose outcome says whether a write may have been applied. Thread-safe. The caller must
 * close it.
 *
 * <pre>{@code
 * try (Kv kv = new Kv(config); KvLease lease = kv.lease(Duration.ofSeconds(10))) {
 *     kv.put("/services/billing/a", address, lease);
 *     try (KvLock lock = kv.lock("/leaders/billing", lease)) {
 *         lead(lock.token(), lock.lost());
 *     }
 * }
 * }</pre>
 */
public final class Kv implements AutoCloseable {
    /** Effectively infinite, yet small enough not to overflow a deadline. */
    private static final Duration TIMEOUT_MAX = Duration.ofDays(36_500);

    final Clock clock = ClientWiring.clock();
    final KvCalls calls;

    private final TxnBatcher batcher;
    private final ClientEngine engine;
    private final Duration apiTimeout;
    private final String idPrefix = ClientWiring.memberId() + "-";
    private final AtomicLong ids = new AtomicLong();
    private final AtomicLong knownRevision = new AtomicLong();
    private final Set<KvLease> leases = ConcurrentHashMap.newKeySet();
    private final Set<KvWatch> watches = ConcurrentHashMap.newKeySet();

    private volatile boolean described;
    private volatile long revisionStaleNanos = clock.nanos();
    private volatile boolean closed;

    /**
     * Creates a client from key-value pairs, such as {@link java.util.Properties}. It takes the keys of {@link Admin}.
     */
    public Kv(Map<?, ?> config) {
        AdminConfig parsed = AdminConfig.of(config);
        this.apiTimeout = Duration.ofMillis(parsed.apiTimeoutMs());

        var monitor = new KvCallMonitor(parsed.client(), clock);
        this.engine = monitor.engine;
        this.calls = new KvCalls(
                engine.channels(),
                monitor,
                parsed.client().bootstrap(),
                () -> new Backoff(parsed.client().retryBackoff(), ClientWiring.random()::nextDouble),
                clock,
                ClientWiring.random().nextInt());
        this.batcher = new TxnBatcher(calls, clock);
        engine.start();
    }

    public Optional<KvEntry> get(String key) {
        discoverBrokers();
        GetResponse response =
                call(KvCalls.GET, GetRequest.newBuilder().setKey(key).build());
        observe(response.getRevision());
        return response.hasEntry() ? Optional.of(KvEntry.of(response.getEntry())) : Optional.empty();
    }

    /** Returns all keys with the prefix that the caller may read, in order, as they were at one moment. */
    public List<KvEntry> list(String prefix) {
        discoverBrokers();
        List<KvEntry> entries = new ArrayList<>();
        var request = ListRequest.newBuilder().setPrefix(prefix);
        while (true) {
            ListResponse page = call(KvCalls.LIST, request.build());
            page.getEntriesList().forEach(entry -> entries.add(KvEntry.of(entry)));
            if (!page.getMore()) {
                return entries;
            }
            request.setRevision(page.getRevision())
                    .setStartAfter(entries.get(entries.size() - 1).key());
        }
    }

    /** Returns the key's new mod revision. */
    public long put(String key, byte[] value) {
        return commit(new KvTxn().put(key, value)).revision();
    }

    public long put(String key, String value) {
        return put(key, value.getBytes(StandardCharsets.UTF_8));
    }

    /** Puts a key that is deleted when the lease ends. */
    public long put(String key, String value, KvLease lease) {
        return commit(new KvTxn().put(key, value.getBytes(StandardCharsets.UTF_8), lease.id()))
                .revision();
    }

    /** Returns whether the key existed. */
    public boolean delete(String key) {
        return commit(new KvTxn().delete(key)).operations().get(0).existed();
    }

    /** Adds to a counter, and returns its new value. */
    public long add(String key, long delta) {
        return commit(new KvTxn().add(key, delta)).operations().get(0).counter();
    }

    public KvTxn.Result commit(KvTxn txn) {
        long deadlineNanos = deadline(apiTimeout);
        TxnRequest.Builder request = txn.request.clone().setRequestId(newId());
        if (clock.nanos() - revisionStaleNanos >= 0) {
            status(); // a retry is safe only if the history reaches back to the known revision
        }
        while (true) {
            try {
                TxnRequest attempt =
                        request.setKnownRevision(knownRevision.get()).build();
                TxnResponse response = batcher.commit(attempt, deadlineNanos);
                observe(response.getRevision());
                return new KvTxn.Result(
                        response.getSucceeded(),
                        response.getRevision(),
                        response.getResultsList().stream()
                                .map(result ->
                                        new KvTxn.Applied(result.getKey(), result.getExisted(), result.getCounter()))
                                .toList(),
                        response.getFailedCondition());
            } catch (FlotillaException e) {
                if (e.error().code() != ErrorCode.REVISION_COMPACTED
                        || e.error().outcome() != Outcome.NOT_APPLIED) {
                    throw e;
                }
                status(); // other clients have filled the history within a second
            }
        }
    }

    /** Watches the keys with the prefix. The first update is a snapshot of them. */
    public KvWatch watch(String prefix) {
        return watch(prefix, true, OptionalLong.empty());
    }

    /**
     * @param prefix whether to watch all keys that start with {@code key}
     * @param afterRevision starts with the changes after it; if empty, with a snapshot
     */
    public KvWatch watch(String key, boolean prefix, OptionalLong afterRevision) {
        discoverBrokers();
        var request = WatchKeysRequest.newBuilder().setKey(key).setPrefix(prefix);
        afterRevision.ifPresent(request::setAfterRevision);
        var watch = new KvWatch(this, request);
        watches.add(watch);
        return watch;
    }

    /** @param ttl 1 s to 1 hour; below 6 s, a failover of the store can outlast it */
    public KvLease lease(Duration ttl) {
        if (ttl.compareTo(Duration.ofSeconds(1)) < 0 || ttl.compareTo(Duration.ofHours(1)) > 0) {
            throw new IllegalArgumentException("the time to live is " + ttl + "; use 1 s to 1 hour");
        }
        if (closed) {
            throw new IllegalStateException("the client is closed");
        }
        discoverBrokers();
        var request =
                GrantLeaseRequest.newBuilder().setTtlMs((int) ttl.toMillis()).build();
        long[] sentNanos = new long[1];
        GrantLeaseResponse granted = calls.call(
                KvCalls.GRANT_LEASE,
                () -> {
                    sentNanos[0] = clock.nanos();
                    return request;
                },
                Math.min(KvCalls.ATTEMPT_NANOS, ttl.toNanos() / 2),
                deadline(apiTimeout));
        var lease = new KvLease(this, granted, sentNanos[0]);
        leases.add(lease);
        lease.start();
        return lease;
    }

    /** Waits for a lock for as long as the lease lives. See {@link #tryLock}. */
    public KvLock lock(String name, KvLease lease) {
        return tryLock(name, lease, new byte[0], TIMEOUT_MAX).orElseThrow();
    }

    /**
     * Waits for a lock, in order of arrival. It excludes other threads, also those with the same lease, which join the
     * store's queue one at a time. It is re-entrant: the holding thread gets the same token and keeps the first value,
     * and must close each result. If the call fails but has got the lock, the next renewal releases it.
     *
     * @param value shown to those who list or watch {@code name + "/"}, such as the candidate's address in an election
     * @return empty if the timeout expires first
     */
    public Optional<KvLock> tryLock(String name, KvLease lease, byte[] value, Duration timeout) {
        long waitEndNanos = deadline(timeout);
        return lease.locks.acquire(name, waitEndNanos, () -> await(name, lease, value, waitEndNanos));
    }

    private Optional<LockToken> await(String name, KvLease lease, byte[] value, long waitEndNanos) {
        var request =
                LockRequest.newBuilder().setName(name).setLease(lease.id()).setValue(ByteString.copyFrom(value));
        do {
            request.setRequestId(newId());
            long leftNanos = Math.max(0, waitEndNanos - clock.nanos());
            LockResponse response = calls.call(
                    KvCalls.LOCK,
                    () -> {
                        lease.check();
                        return request.setWaitMs(
                                        Math.max(0, TimeUnit.NANOSECONDS.toMillis(waitEndNanos - clock.nanos())))
                                .build();
                    },
                    leftNanos + KvCalls.ATTEMPT_NANOS,
                    deadline(apiTimeout) + leftNanos);
            if (response.hasLock()) {
                return Optional.of(response.getLock());
            }
        } while (waitEndNanos - clock.nanos() > 0);
        return Optional.empty();
    }

    public KvStatus status() {
        DescribeStoreResponse store = call(KvCalls.DESCRIBE_STORE, DescribeStoreRequest.getDefaultInstance());
        observe(store.getRevision());
        calls.onDescribed(store);
        described = true;
        return new KvStatus(
                store.getRevision(),
                store.getHistoryStartRevision(),
                store.getKeys(),
                store.getLeases(),
                store.getUsedBytes(),
                store.getLimitBytes(),
                store.getLeaderId());
    }

    private <Q, R> R call(KvCalls.Method<Q, R> method, Q request) {
        return calls.call(method, () -> request, KvCalls.ATTEMPT_NANOS, deadline(apiTimeout));
    }

    void unlock(LockToken lock) {
        call(KvCalls.UNLOCK, UnlockRequest.newBuilder().setLock(lock).build());
    }

    private void discoverBrokers() {
        if (!described) {
            status();
        }
    }

    private void observe(long revision) {
        knownRevision.accumulateAndGet(revision, Math::max);
        revisionStaleNanos = clock.nanos() + TimeUnit.SECONDS.toNanos(1);
    }

    private String newId() {
        return idPrefix + ids.incrementAndGet();
    }

    long deadline(Duration timeout) {
        return clock.nanos() + (timeout.compareTo(TIMEOUT_MAX) > 0 ? TIMEOUT_MAX : timeout).toNanos();
    }

    void forget(KvLease lease) {
        leases.remove(lease);
    }

    void forget(KvWatch watch) {
        watches.remove(watch);
    }

    /** Closes the watches, and revokes the leases. */
    @Override
    public void close() {
        closed = true;
        watches.forEach(KvWatch::close);
        leases.forEach(KvLease::close);
        engine.close(() -> {});
    }
}
