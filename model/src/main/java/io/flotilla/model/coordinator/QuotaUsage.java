package io.flotilla.model.coordinator;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Supplier;

/**
 * The use of one of a coordinator's limits, by owner. Any owner may fill the limit. Beyond it lies a reserve of a
 * quarter more, for owners that hold at most twice what is left of it. A sole owner thus gets exactly the limit, and
 * cannot lock out the others. Thread-safe if its counters and map are.
 *
 * @param <K> identifies an owner
 */
public final class QuotaUsage<K> {
    /** The stored owner of the state of anonymous clients, of brokers, and of older feature levels. */
    public static final long NO_OWNER = 0;

    private final long limit;
    private final QuotaCounter total;

    /** What single owners hold beyond the whole limit, as after a failover. It does not use up the reserve. */
    private final QuotaCounter excess;

    /** Has only the owners that hold something. */
    private final Map<K, Long> byOwner;

    public QuotaUsage(long limit, Supplier<QuotaCounter> counters, Map<K, Long> byOwner) {
        this.limit = limit;
        this.total = counters.get();
        this.excess = counters.get();
        this.byOwner = byOwner;
    }

    public static <K> QuotaUsage<K> singleThreaded(long limit) {
        return new QuotaUsage<>(limit, QuotaCounter::singleThreaded, new LinkedHashMap<>());
    }

    /** A single-threaded copy with another limit. */
    public QuotaUsage<K> withLimit(long newLimit) {
        QuotaUsage<K> copy = singleThreaded(newLimit);
        byOwner.forEach(copy::add);
        return copy;
    }

    public long limit() {
        return limit;
    }

    public long total() {
        return total.get();
    }

    public long of(K owner) {
        return byOwner.getOrDefault(owner, 0L);
    }

    public void add(K owner, long amount) {
        if (amount != 0) {
            total.add(amount);
            Long merged = byOwner.merge(owner, amount, (a, b) -> a + b == 0 ? null : a + b);
            long held = merged == null ? 0 : merged;
            excess.add(Math.max(limit, held) - Math.max(limit, held - amount));
        }
    }

    /** Whether the owner may hold this much more. Reserves nothing. */
    public boolean admits(K owner, long growth) {
        long over = total() + growth - limit;
        return over <= 0 || of(owner) + growth <= 2 * (limit / 4 - (over - excess.get()));
    }
}
