package io.flotilla.quorum.liveness;

import io.flotilla.model.image.BrokerRegistration;
import io.flotilla.quorum.liveness.BrokerSession.Suspicion;
import io.flotilla.quorum.liveness.LivenessAction.Fence;
import io.flotilla.quorum.liveness.LivenessAction.Probe;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * The sessions of all registered brokers during one controller term. It takes events and the time, and {@link #due}
 * returns the probes and fencings to carry out. A false suspicion causes a leader change, but loses no committed
 * record. Failed or unanswered probes can fence only a minority of brokers per session timeout, so a controller with a
 * faulty network cannot fence them all.
 *
 * <p>Owned by the active controller's loop. Nothing to close.
 */
public final class BrokerSessions {
    private final LivenessConfig config;
    private final Map<Integer, BrokerSession> sessions = new TreeMap<>();
    /** When brokers were fenced by probe within the last session timeout, oldest first. */
    private final Deque<Long> fencedByProbeNanos = new ArrayDeque<>();

    /** Until then sessions last twice as long, because most brokers were silent at once. */
    private long extendedUntilNanos;

    /**
     * Starts a full session for every broker. An unfenced broker is probed unless it sends a heartbeat within the grace
     * period.
     */
    public BrokerSessions(LivenessConfig config, Collection<BrokerRegistration> brokers, long nowNanos) {
        this.config = config;
        this.extendedUntilNanos = nowNanos;
        for (BrokerRegistration broker : brokers) {
            BrokerSession session = session(broker, nowNanos);
            if (!broker.fenced()) {
                session.suspect(nowNanos + config.graceNanos());
            }
        }
    }

    private BrokerSession session(BrokerRegistration broker, long nowNanos) {
        BrokerSession session = new BrokerSession(broker.brokerId(), broker.epoch(), broker.fenced(), nowNanos);
        sessions.put(broker.brokerId(), session);
        return session;
    }

    /** Updates the sessions from the committed registrations. */
    public void brokers(Collection<BrokerRegistration> brokers, long nowNanos) {
        for (BrokerRegistration broker : brokers) {
            BrokerSession known = sessions.get(broker.brokerId());
            if (known == null || known.brokerEpoch != broker.epoch()) {
                session(broker, nowNanos);
            } else if (known.fenced != broker.fenced()) {
                known.fenced = broker.fenced();
                known.fenceAtNanos = nowNanos;
            }
        }
        if (sessions.size() > brokers.size()) {
            List<Integer> registered =
                    brokers.stream().map(BrokerRegistration::brokerId).toList();
            sessions.keySet().retainAll(registered);
        }
    }

    /** Extends all sessions by a pause of this process, during which heartbeats were not read. */
    public void discountPause(long nanos, long nowNanos) {
        sessions.values()
                .forEach(session ->
                        session.lastHeartbeatNanos += Math.min(nanos, nowNanos - session.lastHeartbeatNanos));
    }

    /** Records a heartbeat. Returns false for a stale or unknown broker epoch. */
    public boolean heartbeat(int brokerId, long brokerEpoch, long appliedRevision, long nowNanos) {
        Optional<BrokerSession> session = find(brokerId, brokerEpoch);
        session.ifPresent(known -> {
            known.streamOpen = true;
            known.appliedRevision = Math.max(known.appliedRevision, appliedRevision);
            known.onHeartbeat(nowNanos);
        });
        return session.isPresent();
    }

    /** Records that the broker's shutdown was approved, so that it is fenced without a probe when its stream closes. */
    public void mayStop(int brokerId, long brokerEpoch) {
        find(brokerId, brokerEpoch).ifPresent(session -> session.mayStop = true);
    }

    /**
     * The broker's heartbeat stream is closed.
     *
     * @param byPeer whether the broker's side closed it (FIN or RST); only then is the broker probed
     */
    public void streamClosed(int brokerId, long brokerEpoch, boolean byPeer, long nowNanos) {
        find(brokerId, brokerEpoch).ifPresent(session -> {
            session.streamOpen = false;
            if (session.mayStop) {
                session.suspicion = Suspicion.CONFIRMED;
                session.finding = "it stopped as agreed";
            } else if (byPeer && !session.fenced && session.suspicion == Suspicion.NONE) {
                session.suspect(nowNanos);
            }
        });
    }

    /** Records the result of a probe. */
    public void probed(int brokerId, long brokerEpoch, ProbeResult result, long nowNanos) {
        find(brokerId, brokerEpoch)
                .filter(session -> session.suspicion == Suspicion.PROBING)
                .ifPresent(session -> {
                    session.finding = result.finding();
                    if (!result.provesDead()) {
                        // An exiting process may still accept a connection and then reset it.
                        session.suspect(nowNanos + config.nextProbeNanos());
                    } else if (!session.firstProbeFailed) {
                        session.firstProbeFailed = true;
                        session.suspicion = Suspicion.WAITING;
                        session.probeAtNanos = nowNanos + config.secondProbeNanos();
                    } else {
                        session.suspicion = Suspicion.CONFIRMED;
                    }
                });
    }

    /** Returns the actions that are due, each once. A fencing that has not taken effect is returned again later. */
    public List<LivenessAction> due(long nowNanos) {
        return due(Map.of(), nowNanos);
    }

    /** As {@link #due(long)}, and also fences the given {@link SilenceDetector#suspects}. */
    public List<LivenessAction> due(Map<Integer, Long> suspects, long nowNanos) {
        if (config.probesPeriodically() && mostAreSilent(nowNanos)) {
            // Outlasts the silence, because the brokers do not all return at the same moment.
            extendedUntilNanos = nowNanos + config.sessionNanos() / 2;
        }
        List<LivenessAction> actions = new ArrayList<>();
        while (!fencedByProbeNanos.isEmpty() && nowNanos - fencedByProbeNanos.getFirst() >= config.sessionNanos()) {
            fencedByProbeNanos.removeFirst();
        }
        for (BrokerSession session : sessions.values()) {
            if (!session.fenced) {
                due(session, suspects, nowNanos, actions);
            }
        }
        return actions;
    }

    /** Several brokers, and more than half, more likely share a network fault or an overload than have all failed. */
    private boolean mostAreSilent(long nowNanos) {
        int unfenced = 0;
        int silent = 0;
        for (BrokerSession session : sessions.values()) {
            if (!session.fenced) {
                unfenced++;
                if (session.suspicion != Suspicion.CONFIRMED
                        && nowNanos - session.lastHeartbeatNanos > config.sessionNanos() / 2) {
                    silent++;
                }
            }
        }
        return silent > 1 && 2 * silent > unfenced;
    }

    private void due(BrokerSession session, Map<Integer, Long> suspects, long nowNanos, List<LivenessAction> actions) {
        if (session.suspicion == Suspicion.WAITING && nowNanos - session.probeAtNanos >= 0) {
            session.suspicion = Suspicion.PROBING;
            actions.add(new Probe(session.brokerId, session.brokerEpoch));
        }
        if (nowNanos - session.fenceAtNanos < 0) {
            return;
        }
        boolean extended = nowNanos - extendedUntilNanos < 0 && session.suspicion != Suspicion.CONFIRMED;
        long sessionNanos = (extended ? 2 : 1) * config.sessionNanos();
        Long probeTimeoutNanos = suspects.get(session.brokerId);
        if (nowNanos - session.lastHeartbeatNanos >= sessionNanos) {
            fence(session, "it was silent for " + sessionNanos / 1_000_000 + " ms", nowNanos, actions);
        } else if (session.suspicion == Suspicion.CONFIRMED && session.mayStop) {
            fence(session, session.finding, nowNanos, actions);
        } else if (session.suspicion == Suspicion.CONFIRMED && admitToMinority(session, nowNanos)) {
            fence(session, "its heartbeat stream is closed and " + session.finding, nowNanos, actions);
        } else if (probeTimeoutNanos != null && admitToMinority(session, nowNanos)) {
            String reason = "it answered no probe and sent no heartbeat for " + probeTimeoutNanos / 1_000_000
                    + " ms (broker.probe.timeout.ms)";
            fence(session, reason, nowNanos, actions);
        }
    }

    /** Counts the broker towards the limit on fencing by probe. Returns false if that is reached. */
    private boolean admitToMinority(BrokerSession session, long nowNanos) {
        if (!session.countedAsProbed && fencedByProbeNanos.size() < (sessions.size() - 1) / 2) {
            session.countedAsProbed = true;
            fencedByProbeNanos.addLast(nowNanos);
        }
        return session.countedAsProbed;
    }

    private void fence(BrokerSession session, String reason, long nowNanos, List<LivenessAction> actions) {
        session.fenceAtNanos = nowNanos + config.repeatNanos();
        actions.add(new Fence(session.brokerId, session.brokerEpoch, reason));
    }

    /** Whether every other unfenced broker has reported this revision as applied. */
    public boolean othersApplied(int brokerId, long revision) {
        return sessions.values().stream()
                .filter(session -> session.brokerId != brokerId && !session.fenced)
                .allMatch(session -> session.appliedRevision >= revision);
    }

    /** The lowest applied revision that unfenced brokers have reported; Long.MAX_VALUE if none has. */
    public long appliedByAll() {
        long applied = Long.MAX_VALUE;
        for (BrokerSession session : sessions.values()) {
            if (!session.fenced && session.appliedRevision >= 0) {
                applied = Math.min(applied, session.appliedRevision);
            }
        }
        return applied;
    }

    private Optional<BrokerSession> find(int brokerId, long brokerEpoch) {
        return Optional.ofNullable(sessions.get(brokerId)).filter(session -> session.brokerEpoch == brokerEpoch);
    }
}
