package io.flotilla.broker.request.api.metadata;

import io.flotilla.broker.loop.ControlLoop;
import io.flotilla.broker.membership.metadata.AppliedMetadata;
import io.flotilla.broker.peer.PeerMethod;
import io.flotilla.model.image.BrokerRegistration;
import io.flotilla.model.time.RecentDelays;
import io.flotilla.proto.internal.v1.WhoAreYouRequest;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects that no other node reaches this broker, at about the time when the controller fences it. That needs stronger
 * evidence than {@link IsolationDetector}: no probe, heartbeat response or replica fetch arrives, and the peers neither
 * answer nor refuse probes. It sends nothing while the voters' probes arrive. Confined to its loop, and ends with it.
 */
public final class CutOffDetector {
    private static final Logger LOG = LoggerFactory.getLogger(CutOffDetector.class);
    private static final int CHECKS_PER_PROBE_TIMEOUT = 8;
    private static final int CHECKS_PER_PROBE = 4;

    /** Above the probe timeout, because a retry elsewhere gains nothing before the controller has moved the leaders. */
    private static final int SILENT_CHECKS_MIN = 10;

    /** The silence must also be this many times the longest recent one, or the longest recent stall of the loop. */
    private static final int DELAY_FACTOR = 4;

    /** The silence of a single peer is as likely its own failure. */
    private static final int PEERS_MIN = 2;

    private static final int PEERS_MAX = 4;

    private final IsolationDetector isolation;
    private final AppliedMetadata applied;
    private final PeerMethod<WhoAreYouRequest, ?> probes;
    private final ControlLoop loop;
    private final long intervalNanos;
    private final RecentDelays delays;
    private final AtomicBoolean contacted = new AtomicBoolean();
    private long checkedAtNanos;
    private long contactAtNanos;
    private long silentChecks;
    private volatile boolean cutOff;

    /** @param probeTimeoutMs broker.probe.timeout.ms; 0 disables the detector */
    public CutOffDetector(
            IsolationDetector isolation,
            AppliedMetadata applied,
            PeerMethod<WhoAreYouRequest, ?> probes,
            ControlLoop loop,
            long probeTimeoutMs) {
        this.isolation = isolation;
        this.applied = applied;
        this.probes = probes;
        this.loop = loop;
        this.intervalNanos = TimeUnit.MILLISECONDS.toNanos(probeTimeoutMs) / CHECKS_PER_PROBE_TIMEOUT;
        this.checkedAtNanos = isolation.clock().nanos();
        this.contactAtNanos = checkedAtNanos;
        this.delays = new RecentDelays(checkedAtNanos);
    }

    /** Runs the action on the loop after every check that finds this broker cut off. Any thread. */
    public void start(Runnable whileCutOff) {
        if (intervalNanos > 0) {
            loop.after(intervalNanos, () -> {
                start(whileCutOff);
                check();
                if (cutOff) {
                    whileCutOff.run();
                }
            });
        }
    }

    /** A message from another node has arrived. Any thread. */
    public void onContact() {
        contacted.set(true);
    }

    /** Any thread. */
    public boolean isCutOff() {
        return cutOff;
    }

    private void check() {
        long now = isolation.clock().nanos();
        long silentNanos = now - contactAtNanos;
        delays.add(now - checkedAtNanos, now);
        if (contacted.getAndSet(false)
                || applied.image().brokers().byId().size() <= PEERS_MIN
                || heardSince(checkedAtNanos)
                || !isApplicable()) {
            if (cutOff) {
                LOG.info("In contact with other nodes again after {} ms", silentNanos / 1_000_000);
            }
            cutOff = false;
            delays.add(silentNanos, now);
            contactAtNanos = now;
            silentChecks = 0;
        } else if (++silentChecks % checksPerProbe() == 0) {
            peers().forEach(peer -> probe(peer, now));
        }
        if (!cutOff && silentChecks >= SILENT_CHECKS_MIN && silentNanos >= DELAY_FACTOR * delays.longestNanos(now)) {
            cutOff = true;
            LOG.warn("No contact with another node for {} ms; failing requests that need one", silentNanos / 1_000_000);
        }
        checkedAtNanos = now;
    }

    /** A broker colocated with the only voter receives no probes, so idle periods would inflate its timeout. */
    private int checksPerProbe() {
        return applied.controllerId() == isolation.brokerId() ? CHECKS_PER_PROBE / 2 : CHECKS_PER_PROBE;
    }

    /** A controller on this node accepts heartbeats until it steps down, so those prove nothing. */
    private boolean heardSince(long nanos) {
        int controller = applied.controllerId();
        var contacts = isolation.contacts();
        return (controller >= 0 && controller != isolation.brokerId() && contacts.controllerHeardAtNanos() > nanos)
                || applied.image().brokers().all().stream()
                        .anyMatch(broker -> contacts.replicaHeardAtNanos(broker.brokerId()) > nanos);
    }

    private boolean isApplicable() {
        return applied.image().brokers().eligible(isolation.brokerId()) && peers().size() >= PEERS_MIN;
    }

    /** The next higher ids, wrapping around, so that no broker is probed by all others while the quorum is down. */
    private List<Integer> peers() {
        int self = isolation.brokerId();
        return applied.image().brokers().eligible().stream()
                .map(BrokerRegistration::brokerId)
                .filter(id -> id != self)
                .sorted(Comparator.comparing(id -> id < self))
                .limit(PEERS_MAX)
                .toList();
    }

    /** A quick failure, such as a refused connection, suggests that the peer is down and the network works. */
    private void probe(int peer, long sentAtNanos) {
        long timeoutNanos = isolation.sessionNanos();
        var unused = probes.call(peer, WhoAreYouRequest.getDefaultInstance(), timeoutNanos / 1_000_000)
                .whenComplete((response, failure) -> {
                    if (failure == null || (!cutOff && isolation.clock().nanos() - sentAtNanos < timeoutNanos / 2)) {
                        onContact();
                    }
                });
    }
}
