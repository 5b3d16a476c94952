package io.flotilla.broker.storage.producer;

import io.flotilla.model.call.CallContext;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Bounds the heap of the producer state in all logs of a broker (docs/design/replication.md). Expires idle producers,
 * evicts the longest idle under pressure, and decides whose appends a leader rejects. Thread-safe. It locks itself
 * before a {@link ProducerState}, never after.
 */
public final class ProducerStateBudget {
    private static final Logger LOG = LoggerFactory.getLogger(ProducerStateBudget.class);

    /** An owner may hold this many times what is free, so a single one leaves 1/16 for the others. */
    static final int HELD_PER_FREE_MAX = 15;

    private static final int BYTES_PER_PRODUCER_OF_ONE_LOG = 512;
    private static final int OWNER_BYTES = 256;
    private static final int CLIENT_ID_CHARS_MAX = 64;
    private static final int SAMPLES_MAX = 4_096;
    private static final long EVICTION_INTERVAL_MS = 500;
    private static final long EXPIRY_INTERVAL_MS = 60_000;
    private static final long WARNING_INTERVAL_MS = 10_000;

    private static final Pattern HEX_ID = Pattern.compile("\\p{XDigit}{8}");
    /** Has more capitals than a name. It can start with a word by chance. */
    private static final Pattern BASE64_ID = Pattern.compile("(?=[\\w+/-]{20})(?:[^A-Z]*+[A-Z]){4}");

    private static final Pattern WORD = Pattern.compile("(\\p{L}{2,}+)\\d*+(?!\\p{L})");

    /** The values of {@code producer.state.max.bytes}, {@code .min.idle.ms} and {@code producer.id.expiration.ms}. */
    public record Settings(long bytesMax, long idleMinMs, long expirationMs) {}

    /** The principal that entries are charged to. Only the leader that appended their batches knows it. */
    static final class Owner {
        private final AtomicLong bytes = new AtomicLong();
    }

    private volatile Settings settings;
    /** In the order of registration, so that a simulation is repeatable. */
    private final Map<Long, ProducerState> logs = new ConcurrentSkipListMap<>();

    private final AtomicLong registrations = new AtomicLong();
    private final Map<String, Owner> owners = new ConcurrentHashMap<>();
    /** Holds the entries that were replicated or recovered. */
    private final Owner unknownOwner = new Owner();

    private final AtomicLong entryBytes = new AtomicLong();
    private final AtomicLong evictions = new AtomicLong();
    private final AtomicLong forcedEvictions = new AtomicLong();
    private final AtomicLong rejections = new AtomicLong();

    /** The limit, or more while open transactions alone exceed it. */
    private volatile long forceAboveBytes;

    private volatile long lastRejectionWarningMs;
    private volatile long lastEvictionMs;
    private long lastExpiryMs;
    private long lastForcedWarningMs = -WARNING_INTERVAL_MS;

    public ProducerStateBudget(Settings settings) {
        this.settings = settings;
        this.forceAboveBytes = settings.bytesMax();
    }

    public Settings settings() {
        return settings;
    }

    /** One thread at a time. */
    public void setExpirationMs(long expirationMs) {
        settings = new Settings(settings.bytesMax(), settings.idleMinMs(), expirationMs);
    }

    /** The limits of a log within this budget. */
    public ProducerLimits limits() {
        long max = Math.min(ProducerLimits.DEFAULT.max(), settings.bytesMax() / BYTES_PER_PRODUCER_OF_ONE_LOG);
        return new ProducerLimits((int) max, settings.idleMinMs(), this);
    }

    public long usedBytes() {
        return entryBytes.get() + (long) owners.size() * OWNER_BYTES;
    }

    /** Entries that were removed before they expired. */
    public long evictions() {
        return evictions.get();
    }

    /** The evictions that did not wait for the minimum idle time. */
    public long forcedEvictions() {
        return forcedEvictions.get();
    }

    public long rejections() {
        return rejections.get();
    }

    /** Expires and evicts producers. Call about once a second, off the loops. */
    public synchronized void removeIdle(long nowMs) {
        if (Math.abs(nowMs - lastExpiryMs) >= Math.min(EXPIRY_INTERVAL_MS, settings.expirationMs() / 4)) {
            lastExpiryMs = nowMs;
            for (ProducerState log : logs.values()) {
                log.evict(entry -> nowMs - entry.lastAppendMs() >= settings.expirationMs());
            }
        }
        evictIdle(nowMs);
        owners.values().removeIf(owner -> owner.bytes.get() == 0);
        forceAboveBytes = Math.max(settings.bytesMax(), Math.min(forceAboveBytes, usedBytes() + sixteenths(1)));
    }

    /** Returns the action that removes the log again. */
    Runnable register(ProducerState log) {
        long number = registrations.incrementAndGet();
        logs.put(number, log);
        return () -> logs.remove(number);
    }

    void charge(@Nullable Owner owner, long bytes) {
        (owner == null ? unknownOwner : owner).bytes.addAndGet(bytes);
        entryBytes.addAndGet(bytes);
    }

    void onEvicted(int entries) {
        evictions.addAndGet(entries);
    }

    /** The owner to charge for the caller's entries; null if it may not add this many bytes. */
    @Nullable
    Owner admit(CallContext caller, long bytes, long nowMs) {
        String name = ownerName(caller);
        if (!hasRoom(name, bytes) && Math.abs(nowMs - lastEvictionMs) >= EVICTION_INTERVAL_MS) {
            evictIdle(nowMs);
        }
        return hasRoom(name, bytes) ? owners.computeIfAbsent(name, key -> new Owner()) : null;
    }

    /** Other leaders cannot take the last 1/16 from this broker's clients: {@link #enforce} evicts their entries. */
    private boolean hasRoom(String name, long bytes) {
        Owner owner = owners.get(name);
        long displaceable = Math.max(0, unknownOwner.bytes.get() - sixteenths(15));
        long free = settings.bytesMax() - usedBytes() + displaceable - bytes;
        return owner == null ? free >= OWNER_BYTES : owner.bytes.get() <= HELD_PER_FREE_MAX * free;
    }

    private static String ownerName(CallContext caller) {
        return caller.principal().equals(CallContext.ANONYMOUS)
                ? "anonymous with a client.id like '" + applicationOf(caller.clientId()) + "'"
                : caller.principal();
    }

    /** Keeps only the first word, since the rest often differs for each instance of an application. */
    private static String applicationOf(String clientId) {
        if (clientId.isEmpty()) {
            return "";
        }
        String start = HEX_ID.split(clientId.substring(0, Math.min(clientId.length(), CLIENT_ID_CHARS_MAX)), 2)[0];
        var word = WORD.matcher(start);
        return word.lookingAt() && !BASE64_ID.matcher(start).lookingAt() ? word.group(1) + "*" : "*";
    }

    void onRejected(CallContext caller, String reason, long nowMs) {
        rejections.incrementAndGet();
        if (Math.abs(nowMs - lastRejectionWarningMs) >= WARNING_INTERVAL_MS) {
            lastRejectionWarningMs = nowMs;
            LOG.warn("Rejecting new producers of {}: {}", ownerName(caller), reason);
        }
    }

    /** Starts early, so that idle entries never get an append rejected. */
    private synchronized void evictIdle(long nowMs) {
        lastEvictionMs = nowMs;
        if (usedBytes() > sixteenths(14)) {
            evictDownTo(sixteenths(13), entry -> evictableAtMs(entry) <= nowMs);
        }
    }

    /** Restores the limit after replication or recovery, which cannot reject a batch. */
    void enforce() {
        if (usedBytes() > forceAboveBytes) {
            forceEviction();
        }
    }

    private synchronized void forceEviction() {
        evictIdle(lastEvictionMs);
        if (usedBytes() <= forceAboveBytes) {
            return;
        }
        long before = evictions.get();
        evictDownTo(sixteenths(15), entry -> entry.owner() == null);
        evictDownTo(settings.bytesMax(), entry -> true);
        forcedEvictions.addAndGet(evictions.get() - before);
        forceAboveBytes = usedBytes() > settings.bytesMax() ? usedBytes() + sixteenths(1) : settings.bytesMax();
        if (Math.abs(lastEvictionMs - lastForcedWarningMs) >= WARNING_INTERVAL_MS) {
            lastForcedWarningMs = lastEvictionMs;
            LOG.warn(
                    "Replicated or recovered producer state exceeds producer.state.max.bytes {}. Evicting recently"
                            + " active producers, whose retries this broker could store twice; raise the limit",
                    settings.bytesMax());
        }
    }

    /** Evicts the longest idle of the eligible entries. */
    private void evictDownTo(long targetBytes, Predicate<ProducerStateEntry> eligible) {
        int evicted = 1;
        while (evicted > 0 && usedBytes() > targetBytes) {
            long cutoffMs = cutoffMs(usedBytes() - targetBytes, eligible);
            evicted = 0;
            for (ProducerState log : logs.values()) {
                evicted += log.evict(entry -> eligible.test(entry)
                        && (evictableAtMs(entry) < cutoffMs
                                || (evictableAtMs(entry) == cutoffMs && usedBytes() > targetBytes)));
            }
            onEvicted(evicted);
        }
    }

    /**
     * Estimates from a sample up to which time entries must go to free this many bytes. A list in the order of use
     * would be exact, but would make every append of the broker take one lock.
     */
    private long cutoffMs(long excessBytes, Predicate<ProducerStateEntry> eligible) {
        record Sample(long atMs, long bytes) {}
        long stride = 1 + usedBytes() / ProducerStateEntry.HEAP_BYTES / SAMPLES_MAX;
        List<Sample> samples = new ArrayList<>();
        long[] seen = {0};
        for (ProducerState log : logs.values()) {
            log.forEach((id, entry) -> {
                if (!entry.hasOpenTransaction() && eligible.test(entry) && seen[0]++ % stride == 0) {
                    samples.add(new Sample(evictableAtMs(entry), stride * entry.heapBytes()));
                }
            });
        }
        samples.sort(Comparator.comparingLong(Sample::atMs));
        long freed = 0;
        for (Sample sample : samples) {
            freed += sample.bytes();
            if (freed >= excessBytes) {
                return sample.atMs();
            }
        }
        return Long.MAX_VALUE;
    }

    private long evictableAtMs(ProducerStateEntry entry) {
        return entry.evictableAtMs(settings.idleMinMs());
    }

    private long sixteenths(int count) {
        return settings.bytesMax() / 16 * count;
    }
}
