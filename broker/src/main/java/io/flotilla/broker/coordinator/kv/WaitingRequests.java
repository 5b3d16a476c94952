package io.flotilla.broker.coordinator.kv;

import io.flotilla.broker.coordinator.kv.core.KeyRange;
import io.flotilla.model.coordinator.QuotaUsage;
import io.flotilla.model.error.FlotillaError;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;

/** The polls and lock requests that wait for a key, indexed so that a change finds them quickly. Loop thread only. */
final class WaitingRequests {
    private final NavigableSet<Waiter> byDeadline =
            new TreeSet<>(Comparator.comparingLong(Waiter::deadlineNanos).thenComparingLong(Waiter::number));
    private final Map<KeyRange, Set<Waiter>> byRange = new LinkedHashMap<>();

    /** How many ranges are prefixes of each length. */
    private final NavigableMap<Integer, Integer> prefixLengths = new TreeMap<>();

    private final QuotaUsage<String> usage;
    private long added;

    /** Continues a request. */
    interface Resume {
        /**
         * @param unchangedUntil a revision up to which nothing in the range has changed
         * @param changed false if the wait has ended instead
         */
        void accept(long unchangedUntil, boolean changed);
    }

    private record Waiter(
            long number,
            String principal,
            KeyRange range,
            long deadlineNanos,
            Resume resume,
            Consumer<FlotillaError> onFailure) {}

    WaitingRequests(long countMax) {
        this.usage = QuotaUsage.singleThreaded(countMax);
    }

    boolean hasRoomFor(String principal) {
        return usage.admits(principal, 1);
    }

    int size() {
        return byDeadline.size();
    }

    void add(String principal, KeyRange range, long deadlineNanos, Resume resume, Consumer<FlotillaError> onFailure) {
        var waiter = new Waiter(added++, principal, range, deadlineNanos, resume, onFailure);
        byDeadline.add(waiter);
        usage.add(principal, 1);
        byRange.computeIfAbsent(range, absent -> new LinkedHashSet<>()).add(waiter);
        count(range, 1);
    }

    private void count(KeyRange range, int delta) {
        if (range.prefix()) {
            prefixLengths.merge(range.key().length(), delta, (a, b) -> a + b == 0 ? null : a + b);
        }
    }

    void onKey(String key, long previousRevision) {
        if (byDeadline.isEmpty()) {
            return;
        }
        List<Waiter> affected = new ArrayList<>(byRange.getOrDefault(new KeyRange(key, false), Set.of()));
        for (int length : prefixLengths.headMap(key.length(), true).keySet()) {
            affected.addAll(byRange.getOrDefault(new KeyRange(key.substring(0, length), true), Set.of()));
        }
        affected.forEach(waiter -> resume(waiter, previousRevision, true));
    }

    /** Long.MAX_VALUE if no request waits. */
    long nextDeadlineNanos() {
        return byDeadline.isEmpty() ? Long.MAX_VALUE : byDeadline.first().deadlineNanos();
    }

    void expire(long nowNanos, long revision) {
        while (nextDeadlineNanos() <= nowNanos) {
            resume(byDeadline.first(), revision, false);
        }
    }

    private void resume(Waiter waiter, long revision, boolean changed) {
        byDeadline.remove(waiter);
        usage.add(waiter.principal(), -1);
        byRange.computeIfPresent(
                waiter.range(), (range, waiters) -> waiters.remove(waiter) && waiters.isEmpty() ? null : waiters);
        count(waiter.range(), -1);
        waiter.resume().accept(revision, changed);
    }

    /** The instance must not be used afterwards. */
    void failAll(FlotillaError error) {
        byDeadline.forEach(waiter -> waiter.onFailure().accept(error));
    }
}
