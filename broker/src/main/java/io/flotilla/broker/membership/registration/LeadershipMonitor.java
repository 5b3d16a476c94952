package io.flotilla.broker.membership.registration;

import static io.flotilla.broker.replication.isr.LastContactTimes.UNCONFIRMED;

import io.flotilla.broker.loop.ControlLoop;
import io.flotilla.broker.membership.metadata.AppliedMetadata;
import io.flotilla.broker.membership.registration.ControllerClient.HeartbeatResult;
import io.flotilla.model.time.Clock;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects that the controller may have replaced this broker's leaders, and confirms that the applied metadata is
 * current again (R22). A heartbeat response cannot confirm that: it may be older than a pause, precede a fencing that
 * is being committed, or come from a deposed controller. So the broker commits a barrier, and applies its revision. A
 * revision counts as applied only once every partition has its new role queued, which is after the image is visible.
 *
 * <p>Confined to the lifecycle's loop unless noted; {@link BrokerLifecycle} starts and stops it.
 */
final class LeadershipMonitor {
    private static final Logger LOG = LoggerFactory.getLogger(LeadershipMonitor.class);
    private static final int TICKS_PER_PAUSE = 4;
    private static final long NO_REVISION = Long.MAX_VALUE;

    /** A generation, and the times at which it ends unless the loop has run again. */
    private record Validity(long generation, long untilNanos, long untilWallMs) {}

    private final ControlLoop loop;
    private final Clock clock;
    private final AppliedMetadata metadata;
    private final LifecycleSettings settings;
    private final Supplier<CompletionStage<Long>> barrier;
    private final long tickNanos;

    private ControlLoop.Timer timer = ControlLoop.Timer.NONE;
    private volatile Validity validity;
    private long generation;
    private boolean confirmed = true;
    private long suspectedAtNanos;

    /** The later of {@link #suspectedAtNanos} and the last heartbeat response. */
    private long silentSinceNanos;

    /** True at first, because a broker registers as fenced and without leaderships. */
    private boolean fenced = true;

    /** A revision that includes the latest reported fencing. */
    private long fencedRevision;

    private boolean barrierInFlight;

    /** The revision of a barrier that was sent in this generation. */
    private long barrierRevision = NO_REVISION;

    LeadershipMonitor(
            ControlLoop loop,
            Clock clock,
            AppliedMetadata metadata,
            LifecycleSettings settings,
            Supplier<CompletionStage<Long>> barrier) {
        this.loop = loop;
        this.clock = clock;
        this.metadata = metadata;
        this.settings = settings;
        this.barrier = barrier;
        this.tickNanos = settings.pauseNanosMax() / TICKS_PER_PAUSE;
        this.validity = validFrom(generation, clock.nanos(), clock.wallMs());
    }

    void start() {
        validity = validFrom(generation, clock.nanos(), clock.wallMs());
        tick();
    }

    void stop() {
        timer.cancel();
    }

    /** Any thread. Reads the clocks, because after a pause the caller may run before this loop does. */
    long confirmedGeneration() {
        Validity current = validity;
        return hasExpired(current, clock.nanos(), clock.wallMs()) ? UNCONFIRMED : current.generation();
    }

    /** Whether the applied metadata predates a fencing that the controller has reported. */
    boolean isBehindFencing() {
        return metadata.notifiedRevision() < fencedRevision;
    }

    void onHeartbeat(HeartbeatResult result) {
        silentSinceNanos = clock.nanos();
        if (result.fenced() && !fenced) {
            fencedRevision = result.revision();
            suspect("the controller has fenced this broker");
        }
        fenced = result.fenced();
        update();
        // An earlier response may have waited in the socket, and the controller may still find this broker silent.
        boolean fresh = clock.nanos() - suspectedAtNanos >= tickNanos;
        if (!confirmed && fresh && !barrierInFlight && barrierRevision == NO_REVISION) {
            sendBarrier();
        }
    }

    void onCutOff() {
        if (confirmed) {
            suspect("this broker has no contact with another node");
            update();
        }
    }

    private void tick() {
        timer = loop.after(tickNanos, this::tick);
        update();
    }

    private void suspect(String reason) {
        if (confirmed) {
            LOG.info("Writes with acks=1 wait for the ISR until the leader epochs are confirmed: {}", reason);
        }
        confirmed = false;
        generation++;
        barrierRevision = NO_REVISION;
        suspectedAtNanos = clock.nanos();
        silentSinceNanos = suspectedAtNanos;
    }

    private void sendBarrier() {
        long sentIn = generation;
        barrierInFlight = true;
        barrier.get()
                .whenComplete((revision, failure) -> loop.execute(() -> {
                    barrierInFlight = false;
                    if (failure == null && sentIn == generation) {
                        barrierRevision = revision;
                        update();
                    }
                }));
    }

    /** Checks and extends the validity with one reading of the clocks, so that no pause falls between the two. */
    private void update() {
        long nowNanos = clock.nanos();
        long wallMs = clock.wallMs();
        if (hasExpired(validity, nowNanos, wallMs)) {
            suspect("this broker was paused, or its clock jumped");
        } else if (!confirmed && metadata.notifiedRevision() >= barrierRevision) {
            confirmed = true;
            generation++; // leaders may have adopted the last one while no controller responded
            LOG.info("The leader epochs are confirmed after {} ms", (nowNanos - suspectedAtNanos) / 1_000_000);
        }
        // Without a controller nothing can be confirmed, and R13 decides which leaders serve.
        boolean waived = nowNanos - silentSinceNanos >= settings.sessionNanos() && !isBehindFencing();
        validity = validFrom(confirmed || waived ? generation : UNCONFIRMED, nowNanos, wallMs);
    }

    private Validity validFrom(long valid, long nowNanos, long wallMs) {
        long nanos = settings.pauseNanosMax();
        return new Validity(valid, nowNanos + nanos, wallMs + TimeUnit.NANOSECONDS.toMillis(nanos));
    }

    /** The monotonic clock stands still while a machine is suspended. */
    private static boolean hasExpired(Validity validity, long nowNanos, long wallMs) {
        return nowNanos - validity.untilNanos() >= 0 || wallMs >= validity.untilWallMs();
    }
}
