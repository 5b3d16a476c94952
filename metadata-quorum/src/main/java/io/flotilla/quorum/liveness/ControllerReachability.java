package io.flotilla.quorum.liveness;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;

/**
 * Detects that brokers cannot reach the active controller: those that answer its probes but send no heartbeats
 * outnumber those that send heartbeats. The controller then resigns instead of fencing them.
 *
 * <p>The fault may be the brokers' own, so a node that resigned does not do so again for ten session timeouts, unless
 * most brokers reach it meanwhile. One instance therefore spans all terms of a node. Owned by the controller's loop.
 */
public final class ControllerReachability {
    private static final int RETRY_SESSIONS = 10;

    /** The controller's action on silent brokers. */
    public enum Verdict {
        FENCE,
        WAIT,
        RESIGN
    }

    private static final class Contact {
        private long lastHeartbeatNanos;
        private boolean heartbeatInTerm;
        private long probeAtNanos;

        /** Whether it has answered probes since its last heartbeat. */
        private boolean alive;

        private long aliveSinceNanos;

        private Contact(long nowNanos) {
            lastHeartbeatNanos = nowNanos;
            probeAtNanos = nowNanos;
        }
    }

    private final long sessionNanos;
    private final Map<Integer, Contact> contacts = new TreeMap<>();
    private boolean attempted;
    private boolean resigning;
    private long attemptedAtNanos;

    public ControllerReachability(LivenessConfig config) {
        this.sessionNanos = config.sessionNanos();
    }

    /** Restarts every broker's heartbeat timer at the start of a term. */
    public void reset(long nowNanos) {
        contacts.replaceAll((id, contact) -> new Contact(nowNanos));
        resigning = false;
    }

    /** Extends the timers by the length of a pause of this process, during which heartbeats were not read. */
    public void discountPause(long nanos, long nowNanos) {
        for (Contact contact : contacts.values()) {
            contact.lastHeartbeatNanos += Math.min(nanos, nowNanos - contact.lastHeartbeatNanos);
            contact.aliveSinceNanos += nanos;
        }
    }

    /** Sets the registered brokers. Fenced ones count too: this controller may be why they are fenced. */
    public void brokers(Set<Integer> ids, long nowNanos) {
        contacts.keySet().retainAll(ids);
        ids.forEach(id -> contacts.computeIfAbsent(id, added -> new Contact(nowNanos)));
    }

    public void heartbeat(int brokerId, long nowNanos) {
        Contact contact = contacts.get(brokerId);
        if (contact != null) {
            contact.lastHeartbeatNanos = nowNanos;
            contact.heartbeatInTerm = true;
            contact.alive = false;
        }
    }

    /** Returns the brokers to probe now; none unless most are silent. */
    public List<Integer> dueProbes(long nowNanos) {
        List<Integer> due = new ArrayList<>();
        if (2 * count(contact -> isSilent(contact, nowNanos)) > contacts.size()) {
            contacts.forEach((id, contact) -> {
                if (isSilent(contact, nowNanos) && nowNanos - contact.probeAtNanos >= 0) {
                    contact.probeAtNanos = nowNanos + sessionNanos / 3;
                    due.add(id);
                }
            });
        }
        return due;
    }

    public void probed(int brokerId, ProbeResult result, long nowNanos) {
        Contact contact = contacts.get(brokerId);
        if (contact != null && isSilent(contact, nowNanos)) {
            if (!contact.alive) {
                contact.aliveSinceNanos = nowNanos;
            }
            contact.alive = result == ProbeResult.ALIVE;
        }
    }

    /** After {@code RESIGN}, call {@link #resignationStarted} if another voter can take over. */
    public Verdict decide(long nowNanos) {
        if (2 * count(contact -> contact.heartbeatInTerm && !isSilent(contact, nowNanos)) > contacts.size()) {
            attempted = false;
        }
        if (attempted && nowNanos - attemptedAtNanos < RETRY_SESSIONS * sessionNanos) {
            return resigning && nowNanos - attemptedAtNanos < sessionNanos ? Verdict.WAIT : Verdict.FENCE;
        }
        long heard = count(contact -> !isSilent(contact, nowNanos));
        if (count(contact -> contact.alive) <= heard) {
            return Verdict.FENCE;
        }
        // A broker that resumes after a pause answers the probe first, so allow time for its heartbeat.
        if (count(contact -> contact.alive && nowNanos - contact.aliveSinceNanos >= sessionNanos / 3) <= heard) {
            return Verdict.WAIT;
        }
        attempted = true;
        resigning = false;
        attemptedAtNanos = nowNanos;
        return Verdict.RESIGN;
    }

    /** Suspends fencing for one session timeout. */
    public void resignationStarted() {
        resigning = true;
    }

    private boolean isSilent(Contact contact, long nowNanos) {
        return nowNanos - contact.lastHeartbeatNanos >= sessionNanos / 2;
    }

    private long count(Predicate<Contact> test) {
        long count = 0;
        for (Contact contact : contacts.values()) { // no stream: called several times per tick
            if (test.test(contact)) {
                count++;
            }
        }
        return count;
    }
}
