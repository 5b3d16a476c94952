package io.flotilla.broker.membership.clock;

import io.flotilla.model.image.ExpiryHold;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.time.Clock;
import java.time.Instant;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Wraps the system clock so that a wrong time cannot expire data. While the wall clock is not trusted,
 * {@link #expiryMs} does not advance, and {@link #wallMs} returns an estimate that is biased towards later times,
 * because data with too early a timestamp would expire too soon. The local and the peers' clocks are tracked as offsets
 * from the local monotonic clock, so a jump is detected at once. Thread-safe; lock-free while the clock is trusted.
 *
 * <p>A peer's last report can always count against a time. It counts for a new time only while it is
 * {@linkplain #isCurrent current}, so that clocks that were wrong one after the other do not form a majority.
 */
public final class BrokerClock implements Clock {
    private static final Logger LOG = LoggerFactory.getLogger(BrokerClock.class);
    private static final long NONE = Long.MIN_VALUE;

    /** A peer that has not reported its time for three polls is considered unreachable. */
    private static final long SAMPLE_AGE_MS_MAX = 3 * PeerClockPoller.INTERVAL_MS;

    private final Clock system;
    private final Settings settings;
    private final Map<Integer, Sample> samples = new TreeMap<>();

    /** Whether the cluster has an {@link ExpiryHold}. */
    private volatile boolean restoreHold;

    /** Equals {@link #trustedOffsetMs} in state TRUSTED, else NONE. The other mutable fields are guarded by this. */
    private volatile long lockFreeOffsetMs = NONE;

    private State state = State.UNVERIFIED;
    private long lastOffsetMs;
    /** The offset when the clock was last trusted, or NONE. */
    private long trustedOffsetMs = NONE;
    /** The offset that a majority of the known clocks last showed at the same time, or NONE. */
    private long majorityOffsetMs = NONE;
    /** The monotonic time at which this clock or a peer's was last seen to change. */
    private long changedAtMs = NONE;
    /** The last trusted time, lowered to the earliest time that any clock has shown since. */
    private long heldMs;

    /** The monotonic time at which the expiry pause after the last jump ends. */
    private long settledAtMs = NONE;

    private long jumpMs;
    /** The monotonic time from which the clock is trusted even if no peer has reported its time. */
    private long trustAloneAtMs = Long.MAX_VALUE;

    /**
     * @param skewMsMax the largest difference between clocks that agree, and the largest step that is not a jump
     * @param settleMs how long a jump pauses expiry, and how long a starting broker waits for a peer's time
     */
    public record Settings(long skewMsMax, long settleMs) {}

    private enum State {
        /** No peer has reported its time since the start. */
        UNVERIFIED,
        /** No majority of the known clocks agrees with this one. */
        SKEWED,
        JUMPED,
        TRUSTED
    }

    private record Sample(long offsetMs, long requestedAtMs) {}

    private record Reading(long wallMs, long expiryMs, boolean verified) {}

    public BrokerClock(Clock system, Settings settings) {
        this.system = system;
        this.settings = settings;
        this.heldMs = system.wallMs();
        this.lastOffsetMs = heldMs - monotonicMs();
    }

    @Override
    public long nanos() {
        return system.nanos();
    }

    @Override
    public long wallMs() {
        long localMs = system.wallMs();
        return agree(localMs - monotonicMs(), lockFreeOffsetMs) ? localMs : check().wallMs();
    }

    @Override
    public long expiryMs() {
        long localMs = system.wallMs();
        return agree(localMs - monotonicMs(), lockFreeOffsetMs) ? localMs : check().expiryMs();
    }

    @Override
    public long heldExpiryMs() {
        return restoreHold ? 0 : expiryMs();
    }

    /** Whether the estimate is the last trusted time or the majority's, and the last reports do not contradict it. */
    @Override
    public boolean isWallTimeVerified() {
        return agree(system.wallMs() - monotonicMs(), lockFreeOffsetMs) || check().verified();
    }

    /** Call it with each image, before the partitions and coordinators see that. */
    public void onMetadata(MetadataImage image) {
        boolean held = ExpiryHold.isIn(image);
        if (held && !restoreHold) {
            LOG.warn("Nothing expires, because this cluster was restored; end that with flotilla backup adopt");
        }
        restoreHold = held;
    }

    public boolean isExpiryHeld() {
        return restoreHold;
    }

    public synchronized boolean isExpiryPaused() {
        check();
        return state != State.TRUSTED;
    }

    /** The largest difference from a peer's clock in milliseconds; 0 without peers. */
    public synchronized long maxSkewMs() {
        long offsetMs = system.wallMs() - monotonicMs();
        return peerOffsets().map(peer -> Math.abs(offsetMs - peer)).max().orElse(0);
    }

    /**
     * Call periodically, once the metadata is current.
     *
     * @param polled the peers that are asked for their time; an unreachable one keeps its last sample
     * @param alone whether no other broker is registered
     */
    synchronized void updatePeers(Set<Integer> polled, boolean alone) {
        long nowMs = monotonicMs();
        samples.entrySet()
                .removeIf(sample -> !polled.contains(sample.getKey())
                        && nowMs - sample.getValue().requestedAtMs() >= settings.settleMs());
        trustAloneAtMs = Math.min(trustAloneAtMs, alone ? nowMs : nowMs + settings.settleMs());
        check();
    }

    /** Records the peer's response to a request that was sent at local monotonic time {@code requestedAtNanos}. */
    synchronized void onPeerTime(int brokerId, long wallMs, long requestedAtNanos) {
        long requestedAtMs = TimeUnit.NANOSECONDS.toMillis(requestedAtNanos);
        long nowMs = monotonicMs();
        long offsetMs = wallMs - (requestedAtMs + (nowMs - requestedAtMs) / 2);
        Sample previous = samples.put(brokerId, new Sample(offsetMs, requestedAtMs));
        if (!agree(offsetMs, previous == null ? lastOffsetMs : previous.offsetMs())) {
            changedAtMs = nowMs;
        }
        check();
    }

    private synchronized Reading check() {
        long localMs = system.wallMs();
        long nowMs = monotonicMs();
        long offsetMs = localMs - nowMs;
        if (!agree(offsetMs, lastOffsetMs)) {
            jumpMs = offsetMs - lastOffsetMs;
            settledAtMs = nowMs + settings.settleMs();
            changedAtMs = nowMs;
        }
        lastOffsetMs = offsetMs;
        if (state == State.UNVERIFIED && samples.isEmpty() && nowMs < trustAloneAtMs) {
            heldMs = Math.min(heldMs, localMs);
            return new Reading(localMs, 0, false);
        }
        updateMajority(offsetMs, nowMs);
        transitionTo(nextState(offsetMs, nowMs), localMs, nowMs);
        if (state == State.TRUSTED) {
            trustedOffsetMs = offsetMs;
            lockFreeOffsetMs = offsetMs;
            heldMs = localMs;
            return new Reading(localMs, localMs, true);
        }
        lockFreeOffsetMs = NONE;
        long[] reported = sorted(offsetMs, peerOffsets());
        heldMs = Math.min(heldMs, nowMs + reported[0]);
        long estimate = estimate(sorted(offsetMs, presumedPeerOffsets(nowMs)));
        boolean verified = agree(estimate, estimate(reported))
                && (agree(estimate, trustedOffsetMs) || agree(estimate, majorityOffsetMs));
        return new Reading(nowMs + estimate, heldMs, verified);
    }

    private void updateMajority(long offsetMs, long nowMs) {
        long[] current = sorted(
                offsetMs,
                samples.values().stream()
                        .filter(sample -> isCurrent(sample, nowMs))
                        .mapToLong(Sample::offsetMs));
        long median = current[current.length / 2];
        if (isMajority(median, current)) {
            majorityOffsetMs = median;
        }
    }

    /** Whether the sample is recent, and no clock was seen to change since it was requested. */
    private boolean isCurrent(Sample sample, long nowMs) {
        return sample.requestedAtMs() > changedAtMs && nowMs - sample.requestedAtMs() <= SAMPLE_AGE_MS_MAX;
    }

    /** A peer without a current sample is presumed to show the majority's time, if there has been a majority. */
    private LongStream presumedPeerOffsets(long nowMs) {
        return samples.values().stream()
                .mapToLong(sample ->
                        majorityOffsetMs == NONE || isCurrent(sample, nowMs) ? sample.offsetMs() : majorityOffsetMs);
    }

    private long estimate(long[] sortedOffsets) {
        return Math.max(sortedOffsets[sortedOffsets.length / 2], trustedOffsetMs);
    }

    /** Whether more than half of the known clocks are among {@code offsets} and agree with {@code offsetMs}. */
    private boolean isMajority(long offsetMs, long[] offsets) {
        return 2
                        * LongStream.of(offsets)
                                .filter(other -> agree(offsetMs, other))
                                .count()
                > 1 + samples.size();
    }

    private State nextState(long offsetMs, long nowMs) {
        if (!agree(offsetMs, majorityOffsetMs) || !isMajority(offsetMs, sorted(offsetMs, peerOffsets()))) {
            return State.SKEWED;
        }
        // A jump pauses expiry even if the peers agree, because a faulty time server moves all clocks.
        return nowMs < settledAtMs && !agree(offsetMs, trustedOffsetMs) ? State.JUMPED : State.TRUSTED;
    }

    private void transitionTo(State next, long localMs, long nowMs) {
        if (next == state) {
            return;
        }
        if (next == State.SKEWED) {
            Map<Integer, Instant> peers = new TreeMap<>();
            samples.forEach((id, sample) -> peers.put(id, Instant.ofEpochMilli(nowMs + sample.offsetMs())));
            LOG.warn(
                    "Expiry is paused: this broker's clock shows {}, but those of other brokers show {}. It resumes"
                            + " when a majority agrees within broker.clock.skew.max.ms={}; check time synchronization",
                    Instant.ofEpochMilli(localMs),
                    peers,
                    settings.skewMsMax());
        } else if (next == State.JUMPED) {
            LOG.warn(
                    "Expiry is paused: this broker's clock jumped by {} ms and shows {}. It resumes in {} ms"
                            + " (broker.clock.settle.ms); if that time is wrong, correct it before then",
                    jumpMs,
                    Instant.ofEpochMilli(localMs),
                    settledAtMs - nowMs);
        } else if (state != State.UNVERIFIED) {
            LOG.info("Expiry has resumed: this broker's clock shows {}", Instant.ofEpochMilli(localMs));
        }
        state = next;
    }

    private boolean agree(long offsetMs, long otherMs) {
        return otherMs != NONE && Math.abs(offsetMs - otherMs) <= settings.skewMsMax();
    }

    private LongStream peerOffsets() {
        return samples.values().stream().mapToLong(Sample::offsetMs);
    }

    private static long[] sorted(long offsetMs, LongStream others) {
        return LongStream.concat(LongStream.of(offsetMs), others).sorted().toArray();
    }

    private long monotonicMs() {
        return TimeUnit.NANOSECONDS.toMillis(system.nanos());
    }
}
