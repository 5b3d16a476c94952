package io.flotilla.broker.group;

import org.jspecify.annotations.Nullable;

/** What is known of a living member and never logged: its stream, and when it was heard. One thread. */
final class Session {
    static final long NEVER = Long.MAX_VALUE;

    /** The connection of a polling member while its heartbeat is handled. No stream has this number. */
    static final long POLL = 0;

    private static final long NO_CONNECTION = -1;

    private final String group;
    private final String memberId;
    private final long startNanos;
    private long connection = NO_CONNECTION;
    private String host = "";
    private boolean heard;
    private boolean gone;
    private boolean polls;
    /** When the member is removed unless it is heard. */
    private long expiryNanos;
    /** When the member is removed unless it has given up what it is to give up; {@link #NEVER} for nothing. */
    private long revocationDeadlineNanos = NEVER;
    /** What the member said on this stream that it holds. */
    private PartitionSet owned = PartitionSet.EMPTY;
    /** What the member was told on this stream to hold, or null before the first time. */
    private @Nullable PartitionSet sentAssignment;

    private int sentEpoch;
    private boolean sentPending;
    /** The time of the one timer that counts; {@link #NEVER} for none. For Sessions only. */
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

    /** Whether the member has a stream, or polls and has not left. */
    boolean isLive() {
        return isConnected() || polls;
    }

    /** Unlike a new stream, a heartbeat may cross an assignment, so the member is taken to own what it was given. */
    void beginPoll(String peerHost, StoredMember member) {
        if (!polls) {
            owned = member.held();
        }
        connection = POLL;
        host = peerHost;
        heard = true;
        onAssignmentSent(member, false);
    }

    /** A classic member was heard, in a request that cannot change its assignment. */
    void onPolled(String peerHost) {
        host = peerHost;
        heard = true;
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

    /** Address of the other end; empty while there is none. */
    String host() {
        return host;
    }

    /** Whether the member was heard of since the coordinator became one. */
    boolean wasHeard() {
        return heard;
    }

    /** Whether the member left a static place that is kept for it: it holds nothing. */
    boolean hasLeft() {
        return gone;
    }

    PartitionSet owned() {
        return owned;
    }

    boolean hasSentAssignment() {
        return sentAssignment != null;
    }

    /** Whether the member was told last what it is to hold, and in which epoch. */
    boolean isAssignmentSent(StoredMember member, boolean pending) {
        return member.epoch() == sentEpoch && member.assigned().equals(sentAssignment) && pending == sentPending;
    }

    /** The epoch that the member was told last on this stream. */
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
        heard = true;
        gone = false;
    }

    /** What it is to give up by a date it still is: breaking streams wins no time. */
    void disconnect() {
        connection = NO_CONNECTION;
        polls = false;
        host = "";
    }

    void markLeft() {
        disconnect();
        gone = true;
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

    /** The member has until then to give up, unless it has an earlier date already. */
    void revokeBy(long nanos) {
        revocationDeadlineNanos = Math.min(revocationDeadlineNanos, nanos);
    }

    void onRevoked() {
        revocationDeadlineNanos = NEVER;
    }
}
