package io.flotilla.gateway.stream;

import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Finds the brokers whose requests have failed without a response for {@link Limits#TIMEOUT_MS}. A dead leader would
 * have been replaced by then, so this broker is probably partitioned from it. Thread-safe.
 *
 * @param <B> identifies a broker
 */
public final class Outages<B> {
    /** An outage also ends after this long without a failure, since the broker is then no longer being asked. */
    private static final long EXPIRY_NANOS = Limits.TIMEOUT_NANOS / 2;

    private final Map<B, Outage> outages = new ConcurrentHashMap<>();

    private record Outage(long firstSentNanos, long lastFailedNanos) {}

    public void onResponse(B broker) {
        outages.remove(broker);
    }

    public void onFailure(B broker, long sentNanos, long nowNanos) {
        expire(nowNanos);
        outages.merge(
                broker,
                new Outage(sentNanos, nowNanos),
                (known, latest) -> new Outage(known.firstSentNanos(), nowNanos));
    }

    public List<B> unreachable(long nowNanos) {
        expire(nowNanos);
        return outages.entrySet().stream()
                .filter(entry ->
                        entry.getValue().lastFailedNanos() - entry.getValue().firstSentNanos() >= Limits.TIMEOUT_NANOS)
                .map(Map.Entry::getKey)
                .toList();
    }

    private void expire(long nowNanos) {
        outages.values().removeIf(outage -> nowNanos - outage.lastFailedNanos() > EXPIRY_NANOS);
    }
}
