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
 */
public final class BrokerClock implements Clock {
    private static final Logger LOG = LoggerFactory.getLogger(BrokerClock.class);
    private static final long NONE = Long.MIN_VALUE;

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

    private record Sample(long offsetMs, long takenAtMs) {}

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

    /** Whether the estimate agrees with the last trusted time, or with a majority of the known clocks. */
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
                        && nowMs - sample.getValue().takenAtMs() >= settings.settleMs());
        trustAloneAtMs = Math.min(trustAloneAtMs, alone ? nowMs : nowMs + settings.settleMs());
        check();
    }

    /** Records that the peer's wall clock showed {@code wallMs} at local monotonic time {@code atNanos}. */
    synchronized void onPeerTime(int brokerId, long wallMs, long atNanos) {
        long atMs = TimeUnit.NANOSECONDS.toMillis(atNanos);
        samples.put(brokerId, new Sample(wallMs - atMs, atMs));
        check();
    }

    /** The peer runs a version that does not report its time, so waiting for it would be futile. */
    synchronized void onPeerWithoutTime() {
        trustAloneAtMs = Math.min(trustAloneAtMs, monotonicMs());
        check();
    }

    private synchronized Reading check() {
        long localMs = system.wallMs();
        long nowMs = monotonicMs();
        long offsetMs = localMs - nowMs;
        if (!agree(offsetMs, lastOffsetMs)) {
            jumpMs = offsetMs - lastOffsetMs;
            settledAtMs = nowMs + settings.settleMs();
        }
        lastOffsetMs = offsetMs;
        transitionTo(nextState(offsetMs, nowMs), localMs, nowMs);
        if (state == State.TRUSTED) {
            trustedOffsetMs = offsetMs;
            lockFreeOffsetMs = offsetMs;
            heldMs = localMs;
            return new Reading(localMs, localMs, true);
        }
        lockFreeOffsetMs = NONE;
        long[] offsets = LongStream.concat(LongStream.of(offsetMs), peerOffsets())
                .sorted()
                .toArray();
        heldMs = Math.min(heldMs, nowMs + offsets[0]);
        long estimate = Math.max(offsets[offsets.length / 2], trustedOffsetMs);
        long agreeing =
                LongStream.of(offsets).filter(other -> agree(estimate, other)).count();
        boolean verified =
                agree(estimate, trustedOffsetMs) || (state != State.UNVERIFIED && 2 * agreeing > offsets.length);
        return new Reading(nowMs + estimate, state == State.UNVERIFIED ? 0 : heldMs, verified);
    }

    private State nextState(long offsetMs, long nowMs) {
        if (state == State.UNVERIFIED && samples.isEmpty() && nowMs < trustAloneAtMs) {
            return State.UNVERIFIED;
        }
        long agreeing = 1 + peerOffsets().filter(peer -> agree(offsetMs, peer)).count();
        if (2 * agreeing <= 1 + samples.size()) {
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

    private long monotonicMs() {
        return TimeUnit.NANOSECONDS.toMillis(system.nanos());
    }
}
