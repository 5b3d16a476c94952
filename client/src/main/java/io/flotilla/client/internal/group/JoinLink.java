package io.flotilla.client.internal.group;

import io.flotilla.client.internal.group.GroupTransport.Assignment;
import io.flotilla.client.internal.group.GroupTransport.Heartbeat;
import io.flotilla.client.internal.group.GroupTransport.JoinParams;
import io.flotilla.client.internal.group.GroupTransport.JoinStream;
import io.flotilla.client.internal.group.GroupTransport.Lease;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.Endpoint;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** A member's stream to one coordinator, with its unsent changes and outstanding heartbeats. Owned by the loop. */
final class JoinLink implements GroupTransport.JoinListener {
    /**
     * The timeout of a join. The coordinator may first have to commit a record or confirm its leadership, which a
     * stalled replica can delay by the 3 s that it takes to leave the ISR.
     */
    static final long JOIN_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(4);

    static final long HEARTBEAT_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(2);

    /** In place of a request's send time: the message is not a response to any request. */
    static final long UNSOLICITED = Long.MIN_VALUE;

    private final Endpoint coordinator;
    private final Member member;
    private final long openedNanos;
    /** The join and the heartbeats that await a response. */
    private final Deque<Request> outstanding = new ArrayDeque<>();

    private @Nullable JoinStream stream;
    private boolean responded;
    private boolean ownedSent = true;
    private boolean subscriptionSent = true;
    private Optional<Lease> unsentLease = Optional.empty();
    /** The partitions owned by or offered to the member since it last reported its owned partitions. */
    private final Set<GroupPartition> claims = new TreeSet<>();

    private long sentNanos;

    private record Request(long sentNanos, boolean hasLease) {}

    /** Receives the stream's events for as long as this is the member's current link. */
    interface Member {
        /** @param requestNanos the send time of the join that this responds to; {@link #UNSOLICITED} if unsolicited */
        void assigned(Assignment assignment, long requestNanos);

        /** @param requestNanos the send time of the heartbeat that this responds to */
        void alive(int memberEpoch, long requestNanos);

        /** @param requestNanos the send time of the heartbeat that asked for the lease */
        void leased(long requestNanos);

        void rejected(JoinLink link, FlotillaError error);

        void broken(JoinLink link, FlotillaError error);

        /** Whether this is still the member's current link. */
        boolean has(JoinLink link);
    }

    JoinLink(Endpoint coordinator, Member member, long nowNanos) {
        this.coordinator = coordinator;
        this.member = member;
        this.openedNanos = nowNanos;
        this.sentNanos = nowNanos;
    }

    void open(GroupTransport transport, JoinParams hello) {
        outstanding.add(new Request(openedNanos, false));
        stream = transport.join(coordinator, hello, this);
    }

    Endpoint coordinator() {
        return coordinator;
    }

    /** Whether the coordinator has accepted the join. */
    boolean isJoined() {
        return responded;
    }

    long openedNanos() {
        return openedNanos;
    }

    /**
     * Schedules a heartbeat with the new owned partitions.
     *
     * @param before the previously owned partitions; if no heartbeat has reported them yet, the next one does
     * @param offered the partitions assigned since the last change
     */
    void ownedChanged(Collection<GroupPartition> before, Collection<GroupPartition> offered) {
        if (!ownedSent) {
            claims.addAll(before);
        }
        claims.addAll(offered);
        ownedSent = false;
    }

    /** Schedules a heartbeat with the new subscription. */
    void subscriptionChanged() {
        subscriptionSent = false;
    }

    /** Schedules a heartbeat that asks for the lease. */
    void requestLease(Lease lease) {
        unsentLease = Optional.of(lease);
    }

    /** Nanoseconds until the oldest outstanding request times out; Long.MAX_VALUE if there is none. */
    long untilTimeout(long nowNanos) {
        Request asked = outstanding.peek();
        return asked == null
                ? Long.MAX_VALUE
                : asked.sentNanos() + (responded ? HEARTBEAT_TIMEOUT_NANOS : JOIN_TIMEOUT_NANOS) - nowNanos;
    }

    /** Nanoseconds until the next heartbeat; 0 or less if it is due. */
    long untilHeartbeat(long intervalNanos, long nowNanos) {
        if (!responded) {
            return Long.MAX_VALUE;
        }
        return ownedSent && subscriptionSent && unsentLease.isEmpty() ? sentNanos + intervalNanos - nowNanos : 0;
    }

    /**
     * Sends a heartbeat with the pending changes. If partitions were both assigned and revoked since the last one, a
     * heartbeat that claims them goes first, so that the coordinator sees them being released.
     */
    void send(Collection<GroupPartition> owned, GroupSubscription subscription, long nowNanos) {
        if (!owned.containsAll(claims)) {
            claims.addAll(owned);
            send(new Heartbeat(Optional.of(new TreeSet<>(claims)), Optional.empty(), Optional.empty()), nowNanos);
        }
        send(
                new Heartbeat(
                        ownedSent ? Optional.empty() : Optional.of(owned),
                        subscriptionSent ? Optional.empty() : Optional.of(subscription),
                        unsentLease),
                nowNanos);
        claims.clear();
        unsentLease = Optional.empty();
        ownedSent = true;
        subscriptionSent = true;
    }

    private void send(Heartbeat heartbeat, long nowNanos) {
        sentNanos = nowNanos;
        outstanding.add(new Request(nowNanos, heartbeat.lease().isPresent()));
        stream().heartbeat(heartbeat);
    }

    void leave() {
        stream().leave();
    }

    void close() {
        stream().close();
    }

    private JoinStream stream() {
        if (stream == null) {
            throw new IllegalStateException("the stream is not open yet");
        }
        return stream;
    }

    @Override
    public void assigned(Assignment assignment) {
        if (member.has(this)) {
            boolean first = !responded;
            responded = true;
            member.assigned(assignment, first ? requestNanos() : UNSOLICITED);
        }
    }

    @Override
    public void alive(int memberEpoch) {
        if (member.has(this) && responded) {
            Request asked = outstanding.peek();
            member.alive(memberEpoch, requestNanos());
            if (asked != null && asked.hasLease()) {
                member.leased(asked.sentNanos());
            }
        }
    }

    private long requestNanos() {
        Request asked = outstanding.poll();
        return asked == null ? UNSOLICITED : asked.sentNanos();
    }

    @Override
    public void rejected(FlotillaError error) {
        if (member.has(this)) {
            member.rejected(this, error);
        }
    }

    @Override
    public void broken(FlotillaError error) {
        if (member.has(this)) {
            member.broken(this, error);
        }
    }
}
