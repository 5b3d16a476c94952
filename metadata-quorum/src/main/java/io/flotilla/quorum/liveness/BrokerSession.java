package io.flotilla.quorum.liveness;

/** The active controller's liveness state for one broker incarnation. */
final class BrokerSession {
    /** Progress of failure detection by probe. */
    enum Suspicion {
        /** Not suspected; the session can still expire. */
        NONE,
        /** Waits until {@link #probeAtNanos} for its next probe. */
        WAITING,
        /** A probe is in flight. */
        PROBING,
        /** Two probes showed that the process is dead. */
        CONFIRMED
    }

    final int brokerId;
    final long brokerEpoch;
    boolean fenced;
    boolean streamOpen;
    /** The controller has approved the broker's controlled shutdown. */
    boolean mayStop;
    /** The applied revision from the broker's heartbeats; -1 before the first. */
    long appliedRevision = -1;
    /** When the last heartbeat arrived. */
    long lastHeartbeatNanos;

    Suspicion suspicion = Suspicion.NONE;
    /** The first of the two probes showed that the process is dead. */
    boolean firstProbeFailed;

    /** Whether this broker was already counted toward the limit on probe-based fencing, so a retry is not recounted. */
    boolean countedAsProbed;

    long probeAtNanos;
    /** When fencing may be proposed again. */
    long fenceAtNanos;

    String finding = "";

    BrokerSession(int brokerId, long brokerEpoch, boolean fenced, long nowNanos) {
        this.brokerId = brokerId;
        this.brokerEpoch = brokerEpoch;
        this.fenced = fenced;
        this.lastHeartbeatNanos = nowNanos;
        this.fenceAtNanos = nowNanos;
    }

    void onHeartbeat(long nowNanos) {
        lastHeartbeatNanos = nowNanos;
        countedAsProbed = false;
        clearSuspicion();
    }

    void clearSuspicion() {
        suspicion = Suspicion.NONE;
        firstProbeFailed = false;
    }

    void suspect(long probeAt) {
        clearSuspicion();
        suspicion = Suspicion.WAITING;
        probeAtNanos = probeAt;
    }
}
