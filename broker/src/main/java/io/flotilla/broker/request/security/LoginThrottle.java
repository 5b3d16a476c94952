package io.flotilla.broker.request.security;

import com.google.common.cache.CacheBuilder;
import com.google.common.hash.HashCode;
import com.google.common.hash.Hashing;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.time.Clock;
import java.nio.charset.StandardCharsets;
import java.util.Collections;
import java.util.Set;
import java.util.function.Supplier;

/**
 * Limits a listener's failed logins. The limit for each user at an address bounds the guesses at one password. The
 * higher one for the address bounds the cost of trying many names, and exempts those that have logged in from there. A
 * refused attempt counts against neither, so one failing client cannot use up its address's limit. Thread-safe.
 *
 * <p>Kerberos tickets are not limited. They cannot be guessed, and are cheap to refuse. A refused ticket names no user,
 * so a limit would apply to every client at the address.
 */
final class LoginThrottle {
    static final int USER_BURST = 20;
    static final int ADDRESS_BURST = 100;

    /** The time after which another failure is allowed. */
    private static final long USER_FAILURE_NANOS = 1_000_000_000L;

    private static final long ADDRESS_FAILURE_NANOS = 200_000_000L;

    private final Clock clock;
    private final TokenBuckets<HashCode> users;
    private final TokenBuckets<String> addresses;

    /** The keys of the most recent successful logins. */
    private final Set<HashCode> succeeded = Collections.newSetFromMap(CacheBuilder.newBuilder()
            .maximumSize(TokenBuckets.BUCKETS_MAX)
            .<HashCode, Boolean>build()
            .asMap());

    LoginThrottle(Clock clock) {
        this.clock = clock;
        this.users = new TokenBuckets<>((USER_BURST - 1) * USER_FAILURE_NANOS, clock.nanos());
        this.addresses = new TokenBuckets<>((ADDRESS_BURST - 1) * ADDRESS_FAILURE_NANOS, clock.nanos());
    }

    /**
     * Runs the check, or throws THROTTLING_QUOTA_EXCEEDED. A FlotillaException from the check is a failure.
     *
     * @param claim the user's name, or the whole token; only a hash is kept
     */
    <T> T run(String host, String claim, Supplier<T> check) {
        HashCode key = Hashing.sha256().hashString(host + " " + claim, StandardCharsets.UTF_8);
        if (users.delayNanos(key, clock.nanos()) > 0 || (isThrottled(host) && !succeeded.contains(key))) {
            throw throttled(host);
        }
        try {
            T result = check.get();
            succeeded.add(key);
            return result;
        } catch (FlotillaException e) {
            users.spend(key, USER_FAILURE_NANOS, clock.nanos());
            throw onFailure(host, e);
        }
    }

    /** At a throttled address every failure looks the same, or it would show which users are exempt. */
    private FlotillaException onFailure(String host, FlotillaException failure) {
        if (isThrottled(host)) {
            return throttled(host);
        }
        addresses.spend(host, ADDRESS_FAILURE_NANOS, clock.nanos());
        return failure;
    }

    private boolean isThrottled(String host) {
        return addresses.delayNanos(host, clock.nanos()) > 0;
    }

    private static FlotillaException throttled(String host) {
        return FlotillaError.notApplied(
                        ErrorCode.THROTTLING_QUOTA_EXCEEDED,
                        "too many failed logins from " + host + "; retry in a second")
                .withRetryAfterMs(1_000)
                .exception();
    }
}
