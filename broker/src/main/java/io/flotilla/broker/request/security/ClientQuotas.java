package io.flotilla.broker.request.security;

import com.google.common.base.Ascii;
import com.google.common.collect.HashMultiset;
import com.google.common.collect.Multiset;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.security.Acl;
import io.flotilla.model.security.QuotaKey;
import io.flotilla.model.security.SecurityImage;
import io.flotilla.model.time.Clock;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Supplier;

/** Enforces the byte rates and connection counts of users and client ids on one broker. Thread-safe. */
public final class ClientQuotas {
    private static final long SECOND_NANOS = 1_000_000_000L;

    private final Supplier<Optional<MetadataImage>> metadata;
    private final Clock clock;
    private final TokenBuckets<Quota> buckets;
    private final Multiset<QuotaKey> connections = HashMultiset.create();
    private final LongAdder throttled = new LongAdder();

    /** @param key the user and client id that share the limit, with actual names in place of defaults */
    public record Quota(QuotaKey key, long limit) {}

    public ClientQuotas(Supplier<Optional<MetadataImage>> metadata, Clock clock) {
        this.metadata = metadata;
        this.clock = clock;
        this.buckets = new TokenBuckets<>(SECOND_NANOS, clock.nanos());
    }

    /** The most specific quota, in Kafka's order: the user's, the default user's, then the client id's alone. */
    public Optional<Quota> find(CallContext caller, QuotaKey.Type type) {
        Map<QuotaKey, Long> all = metadata.get()
                .map(MetadataImage::security)
                .orElse(SecurityImage.EMPTY)
                .quotas();
        if (all.isEmpty()) {
            return Optional.empty();
        }
        String principal = Authorizer.principal(caller.principal());
        String user = principal.startsWith(Acl.USER) ? principal.substring(Acl.USER.length()) : principal;
        String clientId = Ascii.truncate(caller.clientId(), QuotaKey.NAME_CHARS_MAX + 1, "");
        for (String byUser : List.of(user, QuotaKey.DEFAULT, "")) {
            for (String byClient : List.of(clientId.isEmpty() ? QuotaKey.DEFAULT : clientId, QuotaKey.DEFAULT, "")) {
                Long limit = all.get(new QuotaKey(byUser, byClient, type));
                if (limit != null) {
                    var shared = new QuotaKey(byUser.isEmpty() ? "" : user, byClient.isEmpty() ? "" : clientId, type);
                    return Optional.of(new Quota(shared, limit));
                }
            }
        }
        return Optional.empty();
    }

    /** Counts bytes, and returns how long the client must pause, in nanoseconds. Allows a one-second burst. */
    public long record(CallContext caller, QuotaKey.Type type, long bytes) {
        Optional<Quota> quota = find(caller, type);
        if (quota.isEmpty()) {
            return 0;
        }
        long nowNanos = clock.nanos();
        if (bytes != 0) {
            buckets.spend(quota.get(), bytes * SECOND_NANOS / quota.get().limit(), nowNanos);
        }
        long delayNanos = buckets.delayNanos(quota.get(), nowNanos);
        if (delayNanos > 0 && bytes > 0) {
            throttled.increment();
        }
        return delayNanos;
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
