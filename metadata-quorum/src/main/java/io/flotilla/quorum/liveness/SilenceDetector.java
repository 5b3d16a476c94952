package io.flotilla.quorum.liveness;

import io.flotilla.model.image.BrokerRegistration;
import io.flotilla.model.time.RecentDelays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;

/**
 * Decides from one voter's periodic probes which brokers have fallen silent, before their sessions expire. Recent
 * delays of a broker widen its timeout, and those of this voter widen all. A broker whose timeout has reached the
 * session timeout is not suspected.
 *
 * <p>One instance spans all terms of a node, so a new active controller already knows which brokers are silent. Owned
 * by the controller's loop. Nothing to close.
 */
public final class SilenceDetector {
    /** Keeps a controller failover below the two default sessions for which brokers retry. */
    public static final int ELECTION_EXTENSION_MS_MAX = 1_500;

    /** A timeout is at least this many times the longest recent delay. */
    private static final int DELAY_FACTOR = 3;

    /** How long a broker must have responded in service before its delays are taken as known. */
    private static final long WARM_UP_NANOS = TimeUnit.SECONDS.toNanos(5);

    /** A broker that pauses twice within this time has the session timeout for as long. */
    private static final long PAUSE_MEMORY_NANOS = TimeUnit.MINUTES.toNanos(5);

    /** What this voter has observed of one broker incarnation. */
    private static final class Contact {
        private final long epoch;
        private final RecentDelays delays;
        private boolean fenced;

        /** Whether it has responded since it was unfenced. */
        private boolean responded;

        private long firstResponseNanos;

        /** Whether a probe was sent since the last response. */
        private boolean waiting;

        private long waitingSinceNanos;

        /** The later of {@link #waitingSinceNanos} and the last heartbeat. */
        private long silentSinceNanos;

        private long pausedAtNanos;
        private long exemptUntilNanos;

        private Contact(long epoch, long nowNanos) {
            this.epoch = epoch;
            this.delays = new RecentDelays(nowNanos);
            this.pausedAtNanos = nowNanos - PAUSE_MEMORY_NANOS;
            this.exemptUntilNanos = nowNanos;
        }

        private long waitedNanos(long nowNanos) {
            return waiting ? nowNanos - waitingSinceNanos : 0;
        }
    }

    private final LivenessConfig config;
    private final Map<Integer, Contact> contacts = new TreeMap<>();
    private final RecentDelays ownDelays;

    /** The part of {@link #ownDelays} in which this voter did not run. */
    private final RecentDelays ownStalls;

    private boolean started;
    private long ranAtNanos;

    public SilenceDetector(LivenessConfig config, long nowNanos) {
        this.config = config;
        this.ownDelays = new RecentDelays(nowNanos);
        this.ownStalls = new RecentDelays(nowNanos);
    }

    /** Sets the registered brokers, by id. One that is never probed counts as responsive. */
    public void brokers(Map<Integer, BrokerRegistration> brokers, long nowNanos) {
        contacts.keySet().retainAll(brokers.keySet());
        brokers.forEach((id, broker) -> {
            Contact contact = contacts.get(id);
            if (contact == null || contact.epoch != broker.epoch()) {
                contact = new Contact(broker.epoch(), nowNanos);
                contacts.put(id, contact);
            } else if (contact.fenced && !broker.fenced()) {
                if (contact.waiting) { // the unfencing can overtake the response
                    responded(id, nowNanos);
                }
                contact.responded = false;
            }
            contact.fenced = broker.fenced();
        });
    }

    public void probeSent(int brokerId, long nowNanos) {
        Contact contact = contacts.get(brokerId);
        if (contact != null && !contact.waiting) {
            contact.waiting = true;
            contact.waitingSinceNanos = nowNanos;
            contact.silentSinceNanos = nowNanos;
        }
    }

    /** The registered incarnation has responded to a probe. */
    public void responded(int brokerId, long nowNanos) {
        Contact contact = contacts.get(brokerId);
        if (contact == null) {
            return;
        }
        recordOwnDelay(nowNanos);
        long delay = contact.waitedNanos(nowNanos);
        contact.waiting = false;
        // The first delay includes connecting, and that of an outage says nothing about the next one.
        if (!contact.responded || (contact.fenced && delay >= config.sessionNanos())) {
            contact.responded = true;
            contact.firstResponseNanos = nowNanos;
            return;
        }
        contact.delays.add(delay, nowNanos);
        boolean paused = delay >= config.probeTimeoutNanos()
                && delay < config.sessionNanos()
                && delay > DELAY_FACTOR * ownDelays.longestNanos(nowNanos);
        if (paused && nowNanos - delay - contact.firstResponseNanos >= WARM_UP_NANOS) {
            if (nowNanos - contact.pausedAtNanos < PAUSE_MEMORY_NANOS) {
                contact.exemptUntilNanos = nowNanos + PAUSE_MEMORY_NANOS;
            }
            contact.pausedAtNanos = nowNanos;
        }
    }

    /** A heartbeat ends the silence, and shows that a pending probe is only delayed. */
    public void heartbeat(int brokerId, long nowNanos) {
        Contact contact = contacts.get(brokerId);
        if (contact != null && contact.responded && !contact.fenced) {
            contact.delays.add(contact.waitedNanos(nowNanos), nowNanos);
            contact.silentSinceNanos = nowNanos;
        }
    }

    /** Leaves the broker's current silence to the session timeout. */
    public void exempt(int brokerId, long nowNanos) {
        Contact contact = contacts.get(brokerId);
        if (contact != null) {
            contact.delays.add(config.sessionNanos(), nowNanos);
        }
    }

    /**
     * The suspected brokers by id, each with the timeout that it has exceeded, in nanoseconds. They are always a
     * minority of the unfenced ones. The time between two calls counts as a delay of this voter.
     */
    public Map<Integer, Long> suspects(long nowNanos) {
        recordOwnDelay(nowNanos);
        Map<Integer, Long> suspects = new TreeMap<>();
        int responsive = 0;
        int late = 0;
        long shortestWait = Long.MAX_VALUE;
        for (var entry : contacts.entrySet()) {
            Contact contact = entry.getValue();
            if (isResponsive(contact, nowNanos)) {
                responsive++;
            } else if (!contact.fenced && contact.responded) {
                late++;
                long waited = contact.waitedNanos(nowNanos);
                shortestWait = Math.min(shortestWait, waited);
                long timeout = timeoutNanos(contact, nowNanos);
                // A broker that is still unfenced after two sessions is silent only towards this voter.
                if (timeout < config.sessionNanos()
                        && nowNanos - contact.silentSinceNanos >= timeout
                        && waited < 2 * config.sessionNanos()) {
                    suspects.put(entry.getKey(), timeout);
                }
            }
        }
        if (late > 0 && late >= responsive) { // the likelier cause is this voter's network
            ownDelays.add(shortestWait, nowNanos);
            suspects.clear();
        }
        return suspects;
    }

    /** Whether the broker is unfenced, and no probe has waited for half of the configured timeout. */
    public boolean isResponsive(int brokerId, long nowNanos) {
        Contact contact = contacts.get(brokerId);
        return contact != null && isResponsive(contact, nowNanos);
    }

    private boolean isResponsive(Contact contact, long nowNanos) {
        return !contact.fenced && contact.waitedNanos(nowNanos) < config.probeTimeoutNanos() / 2;
    }

    /** The broker's current timeout, at most the session timeout. */
    public long timeoutNanos(int brokerId, long nowNanos) {
        Contact contact = contacts.get(brokerId);
        return contact == null ? config.sessionNanos() : timeoutNanos(contact, nowNanos);
    }

    private long timeoutNanos(Contact contact, long nowNanos) {
        long observedNanos = nowNanos - contact.waitedNanos(nowNanos) - contact.firstResponseNanos;
        if (!contact.responded || observedNanos < WARM_UP_NANOS || nowNanos - contact.exemptUntilNanos < 0) {
            return config.sessionNanos();
        }
        long delay = Math.max(contact.delays.longestNanos(nowNanos), ownDelays.longestNanos(nowNanos));
        return Math.min(Math.max(config.probeTimeoutNanos(), DELAY_FACTOR * delay), config.sessionNanos());
    }

    /**
     * What to add to Raft's election timeout, for the recent delays of this voter and of the brokers on the given
     * nodes. A silence that has not ended does not count, so a failure does not postpone its own detection.
     */
    public long electionExtensionNanos(List<Integer> voters, long nowNanos) {
        long delay = ownStalls.longestNanos(nowNanos);
        for (int voter : voters) {
            Contact contact = contacts.get(voter);
            if (contact != null && !contact.fenced) {
                delay = Math.max(delay, contact.delays.longestNanos(nowNanos));
            }
        }
        return Math.min(DELAY_FACTOR * delay, TimeUnit.MILLISECONDS.toNanos(ELECTION_EXTENSION_MS_MAX));
    }

    private void recordOwnDelay(long nowNanos) {
        long stall = started ? nowNanos - ranAtNanos : 0;
        ownStalls.add(stall, nowNanos);
        ownDelays.add(stall, nowNanos);
        started = true;
        ranAtNanos = nowNanos;
    }
}
