package io.flotilla.broker.coordinator.group.core;

import io.flotilla.broker.coordinator.group.core.request.JoinParams;
import org.jspecify.annotations.Nullable;

/** The soft state of a member: its connection, deadlines and last reported partitions. Not persisted. One thread. */
final class Session {
    static final long NEVER = Long.MAX_VALUE;

    /** The connection id of a polling member while its heartbeat is handled. No stream has this id. */
    static final long POLL = 0;

    private static final long NO_CONNECTION = -1;

    private final String group;
    private final String memberId;
    private final long startNanos;
    private long connection = NO_CONNECTION;
    private String host = "";
    private boolean contacted;
    private boolean left;
    private boolean polls;
    /** The member is removed at this time unless it sends a heartbeat. */
    private long expiryNanos;
    /** The member is removed at this time unless it completes its revocation; {@link #NEVER} if none is pending. */
    private long revocationDeadlineNanos = NEVER;
    /** The member's leases, also those from an earlier coordinator, end by this time. */
    private long leaseEndNanos = Long.MIN_VALUE;

    /** The partitions that the member last reported as owned on this stream. */
    private PartitionSet owned = PartitionSet.EMPTY;
    /** The assignment last sent on this stream; null before the first. */
    private @Nullable PartitionSet sentAssignment;

    private int sentEpoch;
    private boolean sentPending;
    /** When the session's current timer fires; {@link #NEVER} if it has none. Used only by {@link Sessions}. */
    private long timerNanos = NEVER;

    Session(String group, String memberId, long nowNanos) {
        this.group = group;
        this.memberId = memberId;
        this.startNanos = nowNanos;
    }

    String group() {
        return group;
    }

    String memberId() {
        return memberId;
    }

    long startNanos() {
        return startNanos;
    }

    boolean isConnected() {
        return connection != NO_CONNECTION;
    }

    /** Whether the member has an open stream, or is a Kafka member that has made contact and not left. */
    boolean isLive() {
        return isConnected() || polls;
    }

    /**
     * Connects a KIP-848 member for one heartbeat. On its first one, assumes that it owns all its stored partitions,
     * because the heartbeat may have been sent before it received them.
     */
    void beginPoll(String peerHost, StoredMember member) {
        if (!polls) {
            owned = member.held();
        }
        connection = POLL;
        host = peerHost;
        contacted = true;
        onAssignmentSent(member, false);
    }

    /** Records contact from a classic member without connecting it, so that its assignment stays unchanged. */
    void onPolled(String peerHost) {
        host = peerHost;
        contacted = true;
        polls = true;
    }

    void endPoll() {
        connection = NO_CONNECTION;
        polls = true;
    }

    boolean isOn(long someConnection) {
        return isConnected() && connection == someConnection;
    }

    long connection() {
        return connection;
    }

    /** The client's address; empty while the member is disconnected. */
    String host() {
        return host;
    }

    /** Whether the member has contacted this coordinator since it loaded the group. */
    boolean wasContacted() {
        return contacted;
    }

    /** Whether this static member has left. It owns nothing, but its assignment is kept until the session expires. */
    boolean hasLeft() {
        return left;
    }

    PartitionSet owned() {
        return owned;
    }

    boolean hasSentAssignment() {
        return sentAssignment != null;
    }

    /** Whether the last assignment sent equals the member's current assignment and epoch. */
    boolean isAssignmentSent(StoredMember member, boolean pending) {
        return member.epoch() == sentEpoch && member.assigned().equals(sentAssignment) && pending == sentPending;
    }

    /** The member epoch last sent on this stream. */
    int sentEpoch() {
        return sentEpoch;
    }

    long expiryNanos() {
        return expiryNanos;
    }

    long revocationDeadlineNanos() {
        return revocationDeadlineNanos;
    }

    long dueNanos() {
        return Math.min(expiryNanos, revocationDeadlineNanos);
    }

    long timerNanos() {
        return timerNanos;
    }

    void timerAt(long nanos) {
        timerNanos = nanos;
    }

    void connect(JoinParams.Peer peer, PartitionSet nowOwned) {
        connection = peer.connection();
        host = peer.host();
        owned = nowOwned;
        sentAssignment = null;
        contacted = true;
        left = false;
    }

    /** Keeps the revocation deadline, so that a member cannot extend it by reconnecting. */
    void disconnect() {
        connection = NO_CONNECTION;
        polls = false;
        host = "";
    }

    void markLeft() {
        disconnect();
        left = true;
        owned = PartitionSet.EMPTY;
        onRevoked();
    }

    void setOwned(PartitionSet now) {
        owned = now;
    }

    void onAssignmentSent(StoredMember member, boolean pending) {
        sentPending = pending;
        sentAssignment = member.assigned();
        sentEpoch = member.epoch();
    }

    void expireAt(long nanos) {
        expiryNanos = nanos;
    }

    /** Moves the expiry forward to this time, but not to before the end of the member's lease. */
    void expireBy(long nanos) {
        expiryNanos = Math.min(expiryNanos, Math.max(nanos, leaseEndNanos));
    }

    void extendLease(long endNanos) {
        leaseEndNanos = Math.max(leaseEndNanos, endNanos);
    }

    /** Sets the revocation deadline, unless an earlier one is set. */
    void revokeBy(long nanos) {
        revocationDeadlineNanos = Math.min(revocationDeadlineNanos, nanos);
    }

    void onRevoked() {
        revocationDeadlineNanos = NEVER;
    }
}
