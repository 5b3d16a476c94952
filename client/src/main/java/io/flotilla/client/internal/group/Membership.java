package io.flotilla.client.internal.group;

import io.flotilla.client.internal.group.GroupTransport.Assignment;
import io.flotilla.client.internal.group.GroupTransport.JoinParams;
import io.flotilla.client.internal.group.GroupTransport.Lease;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.Endpoint;
import io.flotilla.model.retry.Backoff;
import java.util.Collection;
import java.util.NavigableSet;
import java.util.OptionalInt;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A group member's state machine, after KIP-848: joins, sends heartbeats, receives target assignments and reports its
 * owned partitions. After a stream failure it resumes with the same id and epoch. If it is fenced, or gets no response
 * for the session timeout, it loses its partitions and rejoins. A coordinator that is loading keeps it waiting,
 * {@link GroupSnapshot#suspended}. Owned by the client's loop.
 */
public final class Membership {
    private static final Logger LOG = LoggerFactory.getLogger(Membership.class);
    /** How long a leaving member waits for the coordinator to close the stream. */
    static final long LEAVE_NANOS_MAX = TimeUnit.SECONDS.toNanos(2);

    /** A stream that fails sooner than this causes a backoff, even if the join succeeded. */
    static final long WORKED_AFTER_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** How much longer than its session a member waits for a coordinator that is loading. */
    private static final long SUSPENDED_NANOS_MAX = TimeUnit.MINUTES.toNanos(5);

    private static final long NEVER = Long.MAX_VALUE;

    private final GroupSettings settings;
    private final String memberId;
    private final GroupTransport transport;
    private final CoordinatorSearch search;
    private final PollDeadline polls;
    private final Consumer<GroupSnapshot> announcements;
    private final Backoff backoff;
    private final JoinLink.Member listener = new Listener();

    private Phase phase = Phase.OUT;
    private @Nullable GroupSubscription subscription;
    private volatile GroupSnapshot published = GroupSnapshot.NONE;
    /** The member epoch; 0 while it is not a member. */
    private volatile int epoch;

    private NavigableSet<GroupPartition> owned = new TreeSet<>();
    private final Offers offers = new Offers();
    private @Nullable JoinLink link;
    private @Nullable Runnable whenLeft;
    private @Nullable LeaseRequest leaseRequest;
    /** The send time of the last request that got a response. The session timeout runs from here. */
    private long lastAckedNanos;

    /** How long after {@link #lastAckedNanos} the last join was sent that found the coordinator loading; or 0. */
    private long loadingNanos;

    private boolean suspended;

    private long heartbeatNanos = JoinLink.HEARTBEAT_TIMEOUT_NANOS;
    private long sessionNanos = NEVER;
    private long leavingSinceNanos;
    private long now;
    /** A backoff that starts at the next advance: callbacks do not know the time. */
    private long pauseNanos;

    private long notBeforeNanos = Long.MIN_VALUE;

    private record LeaseRequest(Lease lease, LongConsumer granted) {}

    private enum Phase {
        /** Not subscribed, idle or permanently rejected. */
        OUT,
        /** A member, or joining. */
        IN,
        /** Has sent a leave request. */
        LEAVING
    }

    /** The membership's dependencies. */
    public record Ports(
            GroupTransport transport,
            CoordinatorSearch search,
            PollDeadline polls,
            Consumer<GroupSnapshot> announcements,
            RandomGenerator random) {}

    /** @param memberId unique, and kept across rejoins */
    public Membership(GroupSettings settings, String memberId, Ports ports) {
        this.settings = settings;
        this.memberId = memberId;
        this.transport = ports.transport();
        this.search = ports.search();
        this.polls = ports.polls();
        this.announcements = ports.announcements();
        this.backoff = new Backoff(settings.pauses(), ports.random()::nextDouble);
    }

    /** Joins the group, or changes the subscription. */
    public void subscribe(GroupSubscription wanted) {
        subscription = wanted;
        JoinLink open = link;
        if (phase == Phase.IN && open != null) {
            open.subscriptionChanged();
        } else if (phase == Phase.OUT) {
            join();
        }
    }

    /** Rejoins after leaving because max.poll.interval.ms expired. */
    public void rejoin() {
        if (phase == Phase.OUT && subscription != null && published.idle()) {
            join();
        }
    }

    private void join() {
        phase = Phase.IN;
        publishNoTarget(null, false);
    }

    /**
     * Reports the partitions that the application now owns; ignored for an earlier incarnation. A partition that was
     * assigned and revoked again before the application saw it is first reported as owned, because a member can release
     * only partitions that it has claimed.
     *
     * @param revision the revision of the last snapshot that the application has reconciled
     */
    public void own(int incarnation, long revision, Collection<GroupPartition> partitions) {
        if (incarnation != published.incarnation() || phase != Phase.IN) {
            return;
        }
        NavigableSet<GroupPartition> offered = offers.takeUpTo(revision);
        offered.removeAll(owned);
        if (link != null) {
            link.ownedChanged(owned, offered);
        }
        owned = new TreeSet<>(partitions);
    }

    /**
     * Asks for a lease, also on later streams, until it is granted or this incarnation ends. One request at a time.
     *
     * @param granted gets the time from which the lease counts
     */
    public void requestLease(Lease lease, LongConsumer granted) {
        leaseRequest = new LeaseRequest(lease, granted);
        if (link != null) {
            link.requestLease(lease);
        }
    }

    /** Leaves the group and then runs the callback; immediately if there is no stream. */
    public void leave(Runnable then) {
        subscription = null;
        whenLeft = then;
        JoinLink open = link;
        if (phase == Phase.OUT || open == null) {
            left();
        } else if (phase == Phase.IN) {
            sendLeave(open);
        }
    }

    private void sendLeave(JoinLink open) {
        phase = Phase.LEAVING;
        leavingSinceNanos = now;
        open.leave();
    }

    /** The member epoch for commits of this incarnation; empty if it has ended or has not joined yet. Any thread. */
    public OptionalInt epochIn(int incarnation) {
        int current = epoch; // read first, so that it cannot belong to a later incarnation
        return incarnation == published.incarnation() && current > 0 ? OptionalInt.of(current) : OptionalInt.empty();
    }

    /** Any thread. */
    public String memberId() {
        return memberId;
    }

    /** Runs all due work. Returns nanoseconds until the next timer. */
    long advance(long nowNanos) {
        now = nowNanos;
        if (phase == Phase.OUT) {
            return NEVER;
        }
        JoinLink open = link;
        if (phase == Phase.LEAVING) {
            return open == null ? 0 : awaitLeave(open);
        }
        long polled = polls.remainingNanos(now);
        if (polled <= 0) {
            goIdle();
            return 0;
        }
        long session = epoch > 0 ? lastAckedNanos + sessionNanos - now : NEVER;
        if (session <= -loadingNanos) {
            lose("no response from the coordinator within the session timeout");
            return 0;
        }
        if (session <= 0) {
            suspend();
            session += loadingNanos;
        }
        long wait = open == null ? connect() : supervise(open);
        return Math.min(Math.min(polled, session), wait);
    }

    private void suspend() {
        if (!suspended) {
            LOG.info("Member {} of group {} pauses until its coordinator has loaded", memberId, settings.group());
            suspended = true;
            publishNoTarget(null, false);
        }
    }

    private long awaitLeave(JoinLink open) {
        long left = leavingSinceNanos + LEAVE_NANOS_MAX - now;
        if (left <= 0) {
            drop(open);
            left();
            return 0;
        }
        return left;
    }

    private void goIdle() {
        LOG.warn(
                "Member {} is leaving group {} because poll() was not called within"
                        + " max.poll.interval.ms {}: poll more often, increase max.poll.interval.ms or reduce"
                        + " max.poll.records",
                memberId,
                settings.group(),
                settings.pollIntervalMsMax());
        JoinLink open = link;
        endIncarnation();
        if (open == null) {
            phase = Phase.OUT;
        } else {
            sendLeave(open);
        }
        publishNoTarget(null, true);
    }

    private long connect() {
        GroupSubscription wanted = subscription;
        if (pauseNanos > 0) {
            notBeforeNanos = now + pauseNanos;
            pauseNanos = 0;
        }
        if (now < notBeforeNanos) {
            return notBeforeNanos - now;
        }
        if (wanted == null) {
            throw new IllegalStateException("the member has no subscription");
        }
        FlotillaError fatalError = search.fatalError();
        Endpoint coordinator = search.coordinator();
        if (coordinator == null) {
            if (fatalError != null) {
                fail(fatalError);
            }
            return NEVER;
        }
        offers.clear();
        if (published.target() != null) { // the old stream's target may be stale; owned partitions are kept
            publishNoTarget(null, false);
        }
        JoinLink fresh = new JoinLink(coordinator, listener, now);
        link = fresh;
        if (leaseRequest != null) {
            fresh.requestLease(leaseRequest.lease());
        }
        fresh.open(transport, new JoinParams(settings, memberId, epoch, wanted, new TreeSet<>(owned)));
        return fresh.untilTimeout(now);
    }

    private long supervise(JoinLink open) {
        if (open.untilTimeout(now) <= 0) {
            drop(open);
            search.invalidate(
                    open.coordinator(),
                    FlotillaError.notApplied(ErrorCode.REQUEST_TIMED_OUT, "the coordinator is not responding"));
            pauseNanos = backoff.nextNanos();
            return 0;
        }
        GroupSubscription wanted = subscription;
        if (wanted != null && open.untilHeartbeat(heartbeatNanos, now) <= 0) {
            open.send(new TreeSet<>(owned), wanted, now);
        }
        return Math.min(open.untilHeartbeat(heartbeatNanos, now), open.untilTimeout(now));
    }

    /** Handles the events of the current stream. */
    private final class Listener implements JoinLink.Member {
        @Override
        public boolean has(JoinLink candidate) {
            return link == candidate;
        }

        @Override
        public void assigned(Assignment assignment, long requestNanos) {
            if (phase != Phase.IN) {
                return;
            }
            if (requestNanos != JoinLink.UNSOLICITED) {
                lastAckedNanos = requestNanos;
                loadingNanos = 0;
                suspended = false;
                backoff.reset();
            }
            epoch = assignment.memberEpoch();
            heartbeatNanos = TimeUnit.MILLISECONDS.toNanos(Math.max(1, assignment.heartbeatIntervalMs()));
            sessionNanos = TimeUnit.MILLISECONDS.toNanos(Math.max(1, assignment.sessionTimeoutMs()));
            publish(new GroupSnapshot(
                    published.revision() + 1,
                    published.incarnation(),
                    assignment.partitions(),
                    null,
                    false,
                    assignment.pending(),
                    suspended));
            offers.add(published.revision(), assignment.partitions());
        }

        @Override
        public void alive(int memberEpoch, long requestNanos) {
            if (phase == Phase.IN) {
                lastAckedNanos = requestNanos == JoinLink.UNSOLICITED ? lastAckedNanos : requestNanos;
                if (memberEpoch > epoch) {
                    epoch = memberEpoch;
                }
            }
        }

        @Override
        public void leased(long requestNanos) {
            LeaseRequest request = leaseRequest;
            leaseRequest = null;
            if (request != null) {
                request.granted().accept(requestNanos);
            }
        }

        @Override
        public void rejected(JoinLink ended, FlotillaError error) {
            drop(ended);
            if (phase == Phase.LEAVING) {
                left();
            } else {
                if (error.code() == ErrorCode.COORDINATOR_LOAD_IN_PROGRESS && epoch > 0 && !ended.isJoined()) {
                    // The coordinator starts a full session when it has loaded, which is after this join was sent.
                    loadingNanos = Math.min(ended.openedNanos() - lastAckedNanos, SUSPENDED_NANOS_MAX);
                }
                rejectedBy(ended.coordinator(), error);
            }
        }

        @Override
        public void broken(JoinLink ended, FlotillaError error) {
            link = null;
            if (phase == Phase.LEAVING) {
                left();
                return;
            }
            LOG.debug("Stream from member {} to coordinator {} failed: {}", memberId, ended.coordinator(), error);
            if (!ended.isJoined()) {
                search.invalidate(ended.coordinator(), error);
            }
            boolean worked = ended.isJoined() && now - ended.openedNanos() >= WORKED_AFTER_NANOS;
            pauseNanos = worked && error.retryAfterMs() == 0 ? 0 : backoff.nextNanos(error);
        }
    }

    private void rejectedBy(Endpoint coordinator, FlotillaError error) {
        long pause = backoff.nextNanos(error);
        switch (error.code()) {
            case FENCED_MEMBER_EPOCH, STALE_MEMBER_EPOCH, UNKNOWN_MEMBER_ID -> {
                pauseNanos = epoch > 0 ? 0 : pause;
                lose(error.toString());
            }
            case NOT_COORDINATOR, COORDINATOR_NOT_AVAILABLE -> {
                search.invalidate(coordinator, error);
                pauseNanos = error.leader().isPresent() ? 0 : pause;
            }
            default -> {
                pauseNanos = pause;
                if (isFatal(error)) {
                    fail(error);
                }
            }
        }
    }

    private static boolean isFatal(FlotillaError error) {
        return !error.code().mayPass() && error.retryAfterMs() == 0;
    }

    private void lose(String why) {
        LOG.warn("Member {} of group {} lost its partitions: {}", memberId, settings.group(), why);
        if (link != null) {
            drop(link);
        }
        endIncarnation();
        publishNoTarget(null, false);
    }

    private void fail(FlotillaError error) {
        endIncarnation();
        phase = Phase.OUT;
        publishNoTarget(error, false);
    }

    private void drop(JoinLink open) {
        link = null;
        open.close();
    }

    private void left() {
        boolean idle = published.idle() && subscription != null;
        Runnable then = whenLeft;
        whenLeft = null;
        link = null;
        phase = Phase.OUT;
        endIncarnation();
        publishNoTarget(null, idle);
        if (subscription != null && !idle) {
            join();
        }
        if (then != null) {
            then.run();
        }
    }

    /** Ends this incarnation. The caller must publish a snapshot. */
    private void endIncarnation() {
        published = new GroupSnapshot(
                published.revision(), published.incarnation() + 1, null, null, published.idle(), false, false);
        loadingNanos = 0;
        suspended = false;
        epoch = 0;
        leaseRequest = null;
        owned = new TreeSet<>();
        offers.clear();
    }

    private void publishNoTarget(@Nullable FlotillaError failure, boolean idle) {
        publish(new GroupSnapshot(
                published.revision() + 1, published.incarnation(), null, failure, idle, false, suspended));
    }

    private void publish(GroupSnapshot snapshot) {
        published = snapshot;
        announcements.accept(published);
    }

    /** Closes the stream without leaving the group. */
    void close() {
        phase = Phase.OUT;
        if (link != null) {
            drop(link);
        }
    }
}
