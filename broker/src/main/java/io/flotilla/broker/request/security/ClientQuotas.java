package io.flotilla.broker.request.security;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Multiset;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.security.QuotaKey;
import io.flotilla.model.security.SecurityImage;
import io.flotilla.model.time.Clock;
import java.net.InetAddress;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Supplier;

/**
 * Enforces the quotas of users, client ids and IP addresses on one broker. A request looks up a quota only if some
 * client has one of that type, and reads the clock only if its own caller has. Thread-safe.
 */
public final class ClientQuotas {
    /** As in Kafka, request time and new connections cause no longer a pause than this. */
    public static final long PAUSE_NANOS_MAX = 1_000_000_000L;

    private static final long SECOND_NANOS = 1_000_000_000L;

    /** Kafka's default windows: it averages a rate over 10 to 11 s, and allows 11 s of mutations at once. */
    private static final long WINDOW_NANOS = 10 * SECOND_NANOS;

    private static final long MUTATION_BURST_NANOS = 11 * SECOND_NANOS;
    private static final QuotaIndex NONE = new QuotaIndex(SecurityImage.EMPTY.quotas());

    private final Supplier<Optional<MetadataImage>> metadata;
    private final Clock clock;
    private final TokenBuckets<Quota> bytes;
    private final TokenBuckets<Quota> requestTime;
    private final TokenBuckets<Quota> mutations;
    private final TokenBuckets<Quota> newConnections;
    private final Multiset<QuotaKey> connections = HashMultiset.create();
    private final LongAdder throttled = new LongAdder();
    private volatile QuotaIndex index = NONE;

    /** @param key the user and client id, or the address, that share the limit, with names in place of defaults */
    public record Quota(QuotaKey key, Number value) {
        public long limit() {
            return value.longValue();
        }

        /** The error for a client that must wait. */
        public FlotillaError exceeded(long delayNanos) {
            long delayMs = Math.max(1, TimeUnit.NANOSECONDS.toMillis(delayNanos));
            return FlotillaError.notApplied(
                            ErrorCode.THROTTLING_QUOTA_EXCEEDED,
                            (key.ip().isEmpty() ? "this client" : key.ip()) + " is over its "
                                    + key.type().key() + "=" + value + "; retry in " + delayMs + " ms")
                    .withRetryAfterMs(delayMs);
        }
    }

    /** @param refusal if present, the connection is not counted, and must not be served after the delay either */
    public record Admission(long delayNanos, Optional<FlotillaError> refusal) {
        private static final Admission AT_ONCE = new Admission(0, Optional.empty());
    }

    public ClientQuotas(Supplier<Optional<MetadataImage>> metadata, Clock clock) {
        this.metadata = metadata;
        this.clock = clock;
        this.bytes = new TokenBuckets<>(SECOND_NANOS, clock.nanos());
        this.requestTime = new TokenBuckets<>(WINDOW_NANOS, WINDOW_NANOS, clock.nanos());
        this.mutations = new TokenBuckets<>(MUTATION_BURST_NANOS, clock.nanos());
        this.newConnections = new TokenBuckets<>(WINDOW_NANOS, clock.nanos());
    }

    private QuotaIndex index() {
        Optional<MetadataImage> image = metadata.get();
        if (image.isEmpty()) {
            return NONE;
        }
        QuotaIndex known = index;
        if (!known.isOf(image.get().security().quotas())) {
            known = new QuotaIndex(image.get().security().quotas());
            index = known;
        }
        return known;
    }

    /** Whether any client has a quota of this type. */
    public boolean isInUse(QuotaKey.Type type) {
        return index().has(type);
    }

    /** The most specific quota of a client, in Kafka's order. The broker's own work has none. */
    public Optional<Quota> find(CallContext caller, QuotaKey.Type type) {
        return index().find(caller, type);
    }

    /** Counts bytes, and returns how long the client must pause, in nanoseconds. Allows a one-second burst. */
    public long record(CallContext caller, QuotaKey.Type type, long count) {
        Optional<Quota> quota = find(caller, type);
        return quota.isEmpty() ? 0 : record(quota.get(), count);
    }

    private long record(Quota quota, long count) {
        long delayNanos = spend(quota, count);
        if (delayNanos > 0 && count > 0) {
            throttled.increment();
        }
        return delayNanos;
    }

    /** Counts bytes, nanoseconds, partitions or connections. Returns the time until the rate has covered them. */
    long spend(Quota quota, long count) {
        QuotaKey.Type type = quota.key().type();
        TokenBuckets<Quota> buckets = switch (type) {
            case REQUEST_PERCENTAGE -> requestTime;
            case CONTROLLER_MUTATION_RATE -> mutations;
            case CONNECTION_CREATION_RATE -> newConnections;
            default -> bytes;
        };
        long nowNanos = clock.nanos();
        if (count != 0) {
            double nanosAtRateOne = (double) count * (type == QuotaKey.Type.REQUEST_PERCENTAGE ? 100 : SECOND_NANOS);
            long costNanos = (long) (nanosAtRateOne / quota.value().doubleValue());
            long max = TokenBucket.COST_NANOS_MAX;
            buckets.spend(quota, Math.max(-max, Math.min(max, costNanos)), nowNanos);
        }
        return buckets.delayNanos(quota, nowNanos);
    }

    /** Counts time that was spent on a request. Returns the pause, which is at most {@link #PAUSE_NANOS_MAX}. */
    public long recordRequestTime(Quota quota, long nanos) {
        return Math.min(record(quota, nanos), PAUSE_NANOS_MAX);
    }

    /** Runs a step of a request, and counts its time against the caller's {@code request_percentage}. */
    public void runTimed(CallContext caller, Runnable step) {
        Optional<Quota> quota = find(caller, QuotaKey.Type.REQUEST_PERCENTAGE);
        if (quota.isEmpty()) {
            step.run();
            return;
        }
        long startNanos = clock.nanos();
        try {
            step.run();
        } finally {
            record(quota.get(), clock.nanos() - startNanos);
        }
    }

    /** The caller's {@code controller_mutation_rate}, for one request. */
    public MutationQuota mutations(CallContext caller, MutationQuota.Mode mode) {
        return new MutationQuota(this, find(caller, QuotaKey.Type.CONTROLLER_MUTATION_RATE), mode);
    }

    /** Checks and counts in one step, so that concurrent requests cannot all pass. */
    Optional<FlotillaError> admitMutations(Quota quota, int partitions, boolean strict) {
        synchronized (mutations) {
            long delayNanos = spend(quota, 0);
            if (delayNanos > 0) {
                throttled.increment();
                if (strict) {
                    return Optional.of(quota.exceeded(delayNanos));
                }
            }
            spend(quota, partitions);
            return Optional.empty();
        }
    }

    /** Counts a new connection against {@code connection_creation_rate}, unless it would have to wait too long. */
    public Admission admitConnection(InetAddress address, long waitNanosMax) {
        QuotaIndex quotas = index();
        Optional<Quota> quota = quotas.has(QuotaKey.Type.CONNECTION_CREATION_RATE)
                ? quotas.ofAddress(address.getHostAddress())
                : Optional.empty();
        long delayNanos = quota.isEmpty() ? 0 : record(quota.get(), 1);
        if (delayNanos <= waitNanosMax) {
            return delayNanos == 0 ? Admission.AT_ONCE : new Admission(delayNanos, Optional.empty());
        }
        spend(quota.orElseThrow(), -1);
        return new Admission(waitNanosMax, Optional.of(quota.get().exceeded(delayNanos)));
    }

    /** How long the client must still pause. */
    public long delayNanos(CallContext caller, QuotaKey.Type type) {
        return record(caller, type, 0);
    }

    /** Counts a connection until {@link #disconnect}; throws a FlotillaException at the limit. */
    public synchronized void connect(Quota quota) {
        if (connections.count(quota.key()) >= quota.limit()) {
            throttled.increment();
            throw FlotillaError.notApplied(
                            ErrorCode.THROTTLING_QUOTA_EXCEEDED,
                            "this client has reached its quota of max_connections=" + quota.limit()
                                    + " on this broker; close a connection")
                    .withRetryAfterMs(1_000)
                    .exception();
        }
        connections.add(quota.key());
    }

    public synchronized void disconnect(QuotaKey key) {
        connections.remove(key);
    }

    /** How many messages were followed by a pause, and how many connections were refused. */
    public long throttled() {
        return throttled.sum();
    }
}
