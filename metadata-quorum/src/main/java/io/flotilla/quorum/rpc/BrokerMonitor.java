package io.flotilla.quorum.rpc;

import io.flotilla.model.image.BrokerRegistration;
import io.flotilla.quorum.liveness.LivenessConfig;
import io.flotilla.quorum.liveness.ProbeResult;
import io.flotilla.quorum.liveness.SilenceDetector;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Probes the unfenced brokers of other nodes periodically, for this voter's {@link SilenceDetector}. Each has one
 * connection, with at most one probe in flight. Owned by the controller's loop, so that a stall of the thread that
 * reads heartbeats widens the timeouts. Closed by {@link ActiveController}.
 */
final class BrokerMonitor implements AutoCloseable {
    private static final int PROBES_PER_TIMEOUT = 5;

    /** Of fewer brokers, one is not a minority. */
    private static final int BROKERS_MIN = 3;

    private final ActiveController.Ports ports;
    private final LivenessConfig config;
    private final int nodeId;
    private final SilenceDetector detector;
    private final Map<Integer, Target> targets = new TreeMap<>();
    private long roundAtNanos;
    private volatile Set<Integer> suspects = Set.of();
    private volatile long timeoutNanos;

    private static final class Target {
        private final BrokerRegistration broker;
        private final Prober.Connection connection;

        /** The probe in flight, or one that has failed. */
        private @Nullable CompletableFuture<ProbeResult> probe;

        private long sentAtNanos;
        private boolean responded;

        private Target(BrokerRegistration broker, Prober.Connection connection) {
            this.broker = broker;
            this.connection = connection;
        }
    }

    BrokerMonitor(ActiveController.Ports ports, LivenessConfig config, int nodeId) {
        this.ports = ports;
        this.config = config;
        this.nodeId = nodeId;
        this.roundAtNanos = ports.clock().nanos();
        this.detector = new SilenceDetector(config, roundAtNanos);
        this.timeoutNanos = config.sessionNanos();
    }

    SilenceDetector detector() {
        return detector;
    }

    /** As of the last tick; any thread. */
    boolean suspects(int brokerId) {
        return suspects.contains(brokerId);
    }

    /** The longest timeout of a probed broker, or the session timeout if none is probed; any thread. */
    long timeoutNanos() {
        return timeoutNanos;
    }

    /** Called after each metadata change. */
    void changed() {
        if (config.probesPeriodically()) {
            detector.brokers(brokers(), ports.clock().nanos());
        }
    }

    void tick() {
        if (!config.probesPeriodically()) {
            return;
        }
        long now = ports.clock().nanos();
        Map<Integer, BrokerRegistration> brokers = brokers();
        targets.values().removeIf(target -> {
            boolean keep = poll(target, brokers.get(target.broker.brokerId()), now);
            if (!keep) {
                target.connection.close();
            }
            return !keep;
        });
        suspects = detector.suspects(now).keySet();
        if (now - roundAtNanos >= 0) {
            roundAtNanos = now + config.probeTimeoutNanos() / PROBES_PER_TIMEOUT;
            long longest = 0;
            for (BrokerRegistration broker : brokers.values()) {
                if (!broker.fenced() && broker.brokerId() != nodeId) {
                    probe(broker, now);
                    longest = Math.max(longest, detector.timeoutNanos(broker.brokerId(), now));
                }
            }
            timeoutNanos = longest == 0 ? config.sessionNanos() : longest;
        }
    }

    private Map<Integer, BrokerRegistration> brokers() {
        Map<Integer, BrokerRegistration> all =
                ports.metadata().image().brokers().byId();
        return all.size() < BROKERS_MIN ? Map.of() : all;
    }

    /**
     * Reads the response, if any, and returns whether to keep the connection. One that breaks is replaced in the next
     * round; one that is silent or has never worked, after a session timeout.
     */
    private boolean poll(Target target, @Nullable BrokerRegistration current, long nowNanos) {
        if (current == null || current.epoch() != target.broker.epoch()) {
            return false;
        }
        CompletableFuture<ProbeResult> probe = target.probe;
        if (probe != null && probe.isDone()) {
            if (probe.join() == ProbeResult.ALIVE) {
                target.probe = null;
                target.responded = true;
                detector.responded(current.brokerId(), nowNanos);
                return true;
            } else if (target.responded) {
                return false;
            }
        }
        return nowNanos - target.sentAtNanos < config.sessionNanos();
    }

    private void probe(BrokerRegistration broker, long nowNanos) {
        Target target = targets.computeIfAbsent(
                broker.brokerId(), id -> new Target(broker, ports.prober().connect(broker)));
        if (target.probe == null) {
            target.sentAtNanos = nowNanos;
            target.probe = target.connection.probe();
        }
        detector.probeSent(broker.brokerId(), nowNanos);
    }

    @Override
    public void close() {
        targets.values().forEach(target -> target.connection.close());
        targets.clear();
        suspects = Set.of();
    }
}
