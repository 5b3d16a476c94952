package io.flotilla.client.internal.group;

import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.LeaderHint;
import io.flotilla.model.id.Endpoint;
import io.flotilla.model.retry.Backoff;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** Caches a coordinator, and looks it up from the brokers in rotation. Owned by the client's loop. */
public final class CoordinatorSearch {
    private static final long ATTEMPT_TIMEOUT_MS = 2_000;
    private static final long NEVER = Long.MAX_VALUE;

    private final Lookup lookup;
    private final Supplier<List<Endpoint>> brokers;
    private final Backoff backoff;
    private @Nullable Endpoint found;
    /** The last coordinator that failed. Lookups go to it only if there is no other broker. */
    private @Nullable Endpoint lastFailed;

    private boolean wanted;
    private boolean lookupInFlight;
    private int turn;
    /** A backoff that starts at the next advance: callbacks do not know the time. */
    private long pauseNanos;

    private long notBeforeNanos = Long.MIN_VALUE;
    /** A non-retriable lookup error. Kept until the next advance, so that all waiting requests fail with it. */
    private @Nullable FlotillaError fatalError;

    private FlotillaError last =
            FlotillaError.notApplied(ErrorCode.COORDINATOR_NOT_AVAILABLE, "no coordinator lookup has completed yet");

    /** Asks one broker for the coordinator. */
    public interface Lookup {
        void find(Endpoint broker, long timeoutMs, GroupTransport.ResponseListener<Endpoint> listener);
    }

    /** @param brokers all known brokers, in order of preference; never empty */
    public CoordinatorSearch(
            Lookup lookup, Backoff.Limits pauses, Supplier<List<Endpoint>> brokers, RandomGenerator random) {
        this.lookup = lookup;
        this.brokers = brokers;
        this.backoff = new Backoff(pauses, random::nextDouble);
        this.turn = random.nextInt(Short.MAX_VALUE);
    }

    /** Returns the coordinator, or null if it is unknown, which triggers a lookup. */
    @Nullable
    Endpoint coordinator() {
        wanted |= found == null;
        return found;
    }

    /** The coordinator if it is known. Triggers no lookup. */
    public Optional<Endpoint> cached() {
        return Optional.ofNullable(found);
    }

    /** The last error that left the coordinator unknown. */
    FlotillaError last() {
        return last;
    }

    /** A non-retriable lookup error, or null. Cleared by {@link #advance}. */
    @Nullable
    FlotillaError fatalError() {
        return fatalError;
    }

    /** Forgets a coordinator that has failed or moved, and uses the error's hint if there is one. */
    void invalidate(Endpoint coordinator, FlotillaError why) {
        if (!coordinator.equals(found)) {
            return;
        }
        last = why;
        found = null;
        lastFailed = coordinator;
        why.leader().map(LeaderHint::endpoint).ifPresent(this::useHint);
    }

    /**
     * Forgets a coordinator that the metadata shows as fenced. Call once per attempt, so that stale metadata costs one
     * lookup and blocks nothing.
     */
    public void forgetIf(Predicate<Endpoint> fenced) {
        if (found != null && fenced.test(found)) {
            invalidate(
                    found,
                    FlotillaError.notApplied(
                            ErrorCode.COORDINATOR_NOT_AVAILABLE, "the coordinator " + found + " is fenced"));
        }
    }

    /** Takes the "host:port" that a broker has named as the coordinator, unless it is empty. */
    public void useHint(String hint) {
        try {
            found = hint.isEmpty() ? found : Endpoint.parse(hint);
        } catch (IllegalArgumentException e) {
            last = FlotillaError.notApplied(
                    ErrorCode.COORDINATOR_NOT_AVAILABLE,
                    "a broker returned the invalid coordinator endpoint '" + hint + "'");
        }
    }

    /** Sends a lookup if one is due. Returns nanoseconds until the next timer. */
    public long advance(long now) {
        fatalError = null;
        if (!wanted || lookupInFlight) {
            return NEVER;
        }
        if (pauseNanos > 0) {
            notBeforeNanos = now + pauseNanos;
            pauseNanos = 0;
        }
        if (now < notBeforeNanos) {
            return notBeforeNanos - now;
        }
        lookupInFlight = true;
        lookup.find(next(), ATTEMPT_TIMEOUT_MS, new GroupTransport.ResponseListener<>() {
            @Override
            public void onResponse(Endpoint coordinator) {
                lookupInFlight = false;
                wanted = false;
                found = coordinator;
                backoff.reset();
            }

            @Override
            public void failed(FlotillaError error) {
                lookupInFlight = false;
                last = error;
                if (!error.code().mayPass()) {
                    fatalError = error;
                    wanted = false;
                }
                pauseNanos = Math.max(1, backoff.nextNanos(error));
            }
        });
        return NEVER;
    }

    private Endpoint next() {
        List<Endpoint> candidates = new ArrayList<>(new LinkedHashSet<>(brokers.get()));
        if (candidates.size() > 1 && lastFailed != null) {
            candidates.remove(lastFailed);
        }
        return candidates.get(Math.floorMod(turn++, candidates.size()));
    }
}
