package io.flotilla.client.internal.routing;

import io.flotilla.client.internal.routing.MetadataUpdate.Point;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.ErrorKind;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.LeaderHint;
import io.flotilla.model.id.Endpoint;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.retry.Backoff;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Maintains a {@link ClusterView} from one broker's metadata watch. Switches to another broker if the watch fails,
 * times out, misses a fencing that the {@link StandbyWatch} reports, or delivers no changes while the metadata is
 * suspected to be stale. Owned by the client's loop.
 */
public final class MetadataFollower {
    /** The timeout for the first message of a new watch. */
    static final long FIRST_MESSAGE_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(2_000);

    /** While the metadata is suspect, the broker is probed after this much silence on the watch. */
    static final long SUSPECT_AFTER_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    static final long PROBE_TIMEOUT_MS = 1_000;

    /**
     * If the metadata stays suspect and unchanged for this long in total, the watch moves to another broker even if
     * this one responds, because it may be partitioned from the controller.
     */
    static final long MOVE_ON_AFTER_NANOS = TimeUnit.MILLISECONDS.toNanos(3_000);

    /** A watch that fails sooner than this causes a backoff, even if it delivered metadata. */
    static final long WORKED_AFTER_NANOS = TimeUnit.MILLISECONDS.toNanos(1_000);

    /** A suspicion that returns this soon counts as unbroken: the next step of a transaction has stalled too. */
    private static final long RELAPSE_NANOS = TimeUnit.MILLISECONDS.toNanos(1_000);

    /** For a second after a fencing, a pending retry or the hint of a lagging broker can still lead to that broker. */
    private static final int DISCONNECT_REPEATS = 5;

    private static final long DISCONNECT_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

    private static final long NEVER = Long.MAX_VALUE;
    private static final long NO_PAUSE_DUE = -1;

    private final WatchTransport transport;
    private final List<Endpoint> bootstrap;
    private final Backoff backoff;
    private final StandbyWatch standby;
    private final RandomGenerator random;
    private final Set<String> topics = new TreeSet<>();
    private final List<MetadataUpdate> run = new ArrayList<>();

    private volatile ClusterView view = ClusterView.EMPTY;
    private Point point = Point.NONE;
    /** The latest revision seen from any broker. An older snapshot comes from a lagging broker. */
    private Point newest = Point.NONE;
    /** Whether the view covers all followed topics. */
    private boolean complete;

    private int featureLevel;

    /** The followed topics that the last snapshot omitted because this client is not authorized for them. */
    private final Set<String> unauthorized = new TreeSet<>();

    /** Why the last watch failed, if a broker rejected this client's credentials or certificate. */
    private Optional<FlotillaError> authenticationFailure = Optional.empty();

    private @Nullable Attempt attempt;
    private @Nullable Endpoint preferred;
    /** The broker of the last watch, which the rotation skips. */
    private @Nullable Endpoint previous;

    /** The brokers that were just fenced, with the number of disconnects that remain. */
    private final Map<Endpoint, Integer> disconnecting = new LinkedHashMap<>();

    private long disconnectAtNanos = NEVER;
    private List<Endpoint> dependencies = List.of();

    /** Set until a broker proves reachable at its advertised endpoint. */
    private boolean leftAlias;

    private boolean followsBrokers;
    private int ring;
    private long now;
    private long notBeforeNanos;
    /** A backoff that starts at the next advance: callbacks do not know the time. */
    private long pauseNanos = NO_PAUSE_DUE;

    private long suspectSinceNanos = NEVER;

    /**
     * How long the unchanged metadata had been suspect when the suspicion was last cleared. A seek, a pause or an abort
     * clears it without proving that the metadata is current, so the next suspicion continues from here.
     */
    private long suspectedForNanos;

    private long clearedNanos;

    public MetadataFollower(
            WatchTransport transport, List<Endpoint> bootstrap, Backoff.Limits pauses, RandomGenerator random) {
        if (bootstrap.isEmpty()) {
            throw new IllegalArgumentException("at least one bootstrap server is needed");
        }
        this.transport = transport;
        this.random = random;
        this.bootstrap = List.copyOf(bootstrap);
        this.backoff = new Backoff(pauses, random::nextDouble);
        this.ring = random.nextInt(bootstrap.size());
        this.standby = new StandbyWatch(transport, this::standbyCandidates, this::onStandbyUpdate, random);
    }

    /** One watch on one broker. */
    private final class Attempt implements WatchTransport.Listener, WatchTransport.ProbeListener {
        private final Endpoint broker;
        private WatchTransport.@Nullable Watch watch;
        private final long startedNanos = now;
        private long receivedNanos = now;
        /** A message arrived since the last advance. */
        private boolean received;
        /** A message other than a keepalive arrived since the last advance. */
        private boolean changed;

        private boolean responded;
        private boolean probing;

        /** Whether the metadata lists no broker at this address. */
        private boolean alias;
        /** The watch resumes from a revision, so a broker without changes may send nothing for a while. */
        private final boolean resumes = !point.equals(Point.NONE);

        Attempt(Endpoint broker) {
            this.broker = broker;
        }

        @Override
        public void updated(MetadataUpdate update) {
            if (attempt == this) {
                received = true;
                responded = true;
                changed |= !update.isKeepalive();
                take(update, broker);
                alias = !view.endpoints().contains(broker);
                leftAlias &= alias;
            }
        }

        @Override
        public void broken(FlotillaError error) {
            if (attempt == this) {
                authenticationFailure =
                        Optional.of(error).filter(known -> known.code().kind() == ErrorKind.UNAUTHENTICATED);
                leave(responded && now - startedNanos >= WORKED_AFTER_NANOS);
                pauseNanos = Math.max(pauseNanos, TimeUnit.MILLISECONDS.toNanos(error.retryAfterMs()));
            }
        }

        @Override
        public void alive() {
            probing = false;
            received = true;
            responded |= resumes;
        }

        @Override
        public void silent() {
            probing = false;
            if (attempt == this) {
                leave(false);
            }
        }

        void close() {
            if (watch != null) {
                watch.close();
            }
        }
    }

    /** The feature level of the cluster; 0 if it is unknown. */
    public int featureLevel() {
        return featureLevel;
    }

    /** Any thread. */
    public ClusterView view() {
        return view;
    }

    /** True once the view holds every followed topic that exists. */
    public boolean isComplete() {
        return complete;
    }

    /** Whether more metadata is unlikely to arrive: it is complete, or brokers reject this client. */
    public boolean isSettled() {
        return complete || authenticationFailure.isPresent();
    }

    /** The error for a topic or partition that is missing from the view. Call only if {@link #isSettled}. */
    public FlotillaError missing(String topic, String notFound) {
        return authenticationFailure.orElseGet(() -> unauthorized.contains(topic)
                ? FlotillaError.notApplied(
                        ErrorCode.TOPIC_AUTHORIZATION_FAILED, "no ACL allows this client to access topic " + topic)
                : FlotillaError.notApplied(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, notFound));
    }

    /**
     * Probes two bootstrap servers at once, so that a silent one does not delay a client that has no metadata yet.
     * Completes on the loop with the first to respond, which also gets the first watch, or with any if neither does.
     */
    public CompletableFuture<Endpoint> findLiveBootstrapServer() {
        List<Endpoint> servers = bootstrap.stream().distinct().toList();
        if (servers.size() == 1) {
            return CompletableFuture.completedFuture(servers.get(0));
        }
        var result = new CompletableFuture<Endpoint>();
        List<Endpoint> failed = new ArrayList<>();
        for (int turn : List.of(ring, ring + 1)) {
            Endpoint server = servers.get(Math.floorMod(turn, servers.size()));
            transport.probe(
                    server, TimeUnit.NANOSECONDS.toMillis(FIRST_MESSAGE_NANOS_MAX), new WatchTransport.ProbeListener() {
                        @Override
                        public void alive() {
                            if (result.complete(server)) {
                                ring = turn;
                            }
                        }

                        @Override
                        public void silent() {
                            failed.add(server);
                            if (failed.size() == 2) {
                                result.complete(servers.get(Math.floorMod(ring + 2, servers.size())));
                            }
                        }
                    });
        }
        return result;
    }

    /** Opens the next watch on a broker that has just committed a write, and so is not cut off from the cluster. */
    public void prefer(Endpoint broker) {
        preferred = broker;
    }

    /** Follows another topic. It appears in the view after a round trip. */
    public void follow(String topic) {
        if (topics.add(topic)) {
            complete = false;
            point = Point.NONE;
            run.clear();
            if (attempt != null) {
                moveTo(preferred == null ? attempt.broker : preferred);
            }
        }
    }

    /**
     * Watches the brokers even if no topic is followed, so that a call to one that gets fenced fails at once. Such a
     * watch skips the server that {@link #findLiveBootstrapServer} chose, which may be the one that holds the call.
     */
    public void followBrokers() {
        if (topics.isEmpty() && !followsBrokers) {
            followsBrokers = true;
            ring++;
        }
    }

    /**
     * Names the brokers that hold long-lived calls, whose silence raises no suspicion. Their fencing is noticed even if
     * they serve the watch. Takes effect at the next {@link #advance}.
     */
    public void dependOn(List<Endpoint> brokers) {
        dependencies = brokers;
    }

    /** Leaves the topic out of later watches. */
    public void unfollow(String topic) {
        topics.remove(topic);
    }

    public boolean follows(String topic) {
        return topics.contains(topic);
    }

    /** Applies the leader hint of an error, if it is newer than the view. */
    public void hint(TopicId topic, int partition, LeaderHint hint) {
        view = view.withHint(topic, partition, hint);
    }

    /** Whether an error code shows that the view's leader or leader epoch is stale. */
    public static boolean isOutdatedBy(ErrorCode refusal) {
        return switch (refusal) {
            case NOT_LEADER_OR_FOLLOWER, LEADER_NOT_AVAILABLE, FENCED_LEADER_EPOCH, UNKNOWN_LEADER_EPOCH -> true;
            default -> false;
        };
    }

    /**
     * Marks the metadata as possibly stale, because a leader is unknown or not responding. Returns nanoseconds until
     * the next {@link #advance} is due.
     */
    public long suspectStale(long nowNanos) {
        if (suspectSinceNanos == NEVER) {
            boolean unbroken = suspectedForNanos > 0 && nowNanos - clearedNanos < RELAPSE_NANOS;
            suspectSinceNanos = (unbroken ? clearedNanos : nowNanos) - suspectedForNanos;
            standby.setNeeded(true, nowNanos);
            return StandbyWatch.OPEN_AFTER_NANOS;
        }
        return SUSPECT_AFTER_NANOS;
    }

    /** Clears the suspicion as of the last {@link #advance}: no request is waiting for a leader. */
    public void clearSuspicion() {
        if (suspectSinceNanos != NEVER) {
            suspectedForNanos = now - suspectSinceNanos;
            clearedNanos = now;
            suspectSinceNanos = NEVER;
            standby.setNeeded(needsStandby(), now);
        }
    }

    /** Runs all due work. Returns nanoseconds until the next timer. */
    public long advance(long nowNanos) {
        now = nowNanos;
        if (topics.isEmpty() && !followsBrokers) {
            return NEVER;
        }
        leaveAlias();
        long wait = Math.min(advanceWatch(), repeatDisconnects());
        standby.setNeeded(needsStandby(), now);
        return Math.min(wait, standby.advance(now, previous));
    }

    private boolean needsStandby() {
        return suspectSinceNanos != NEVER
                || (!dependencies.isEmpty() && (!complete || previous == null || dependencies.contains(previous)));
    }

    /** A bootstrap address can lead to any broker: to that of the standby watch, or to one that holds a call. */
    private void leaveAlias() {
        boolean matters = !dependencies.isEmpty()
                || (suspectSinceNanos != NEVER && now - suspectSinceNanos >= StandbyWatch.OPEN_AFTER_NANOS);
        if (matters && complete && !leftAlias && attempt != null && attempt.alias) {
            leftAlias = true;
            List<Endpoint> brokers = view.withoutFenced(view.endpoints());
            moveTo(brokers.get(random.nextInt(brokers.size())));
        }
    }

    private List<Endpoint> standbyCandidates() {
        return (view.brokers().isEmpty() ? bootstrap : view.endpoints())
                .stream()
                        .filter(broker -> !broker.equals(previous) && !view.isFenced(broker))
                        .toList();
    }

    /** If the other watch was only slower, the move costs one request: the new watch resumes at the same revision. */
    private void onStandbyUpdate(Endpoint source, MetadataUpdate update) {
        boolean missedFencing = update.point().revision() > newest.revision()
                && update.brokers().changed().stream()
                        .anyMatch(broker ->
                                broker.fenced() && !broker.endpoint().equals(source) && !isKnownAsFenced(broker.id()));
        // Before the first snapshot, every fenced broker is unknown, and a move would start that snapshot again.
        boolean loading = view.brokers().isEmpty()
                && update.brokers().changed().stream()
                        .anyMatch(
                                broker -> !broker.fenced() && broker.endpoint().equals(previous));
        if (missedFencing && !loading) {
            moveTo(source);
        }
    }

    private boolean isKnownAsFenced(int id) {
        BrokerNode known = view.broker(id);
        return known != null && known.fenced();
    }

    private void moveTo(Endpoint broker) {
        leave(true);
        preferred = broker;
    }

    private long advanceWatch() {
        Attempt current = attempt;
        if (current != null) {
            long wait = supervise(current);
            if (attempt == current) {
                return wait;
            }
        }
        if (pauseNanos != NO_PAUSE_DUE) {
            notBeforeNanos = now + pauseNanos;
            pauseNanos = NO_PAUSE_DUE;
        }
        if (now < notBeforeNanos) {
            return notBeforeNanos - now;
        }
        open();
        return FIRST_MESSAGE_NANOS_MAX;
    }

    private long supervise(Attempt current) {
        if (current.received) {
            current.received = false;
            current.receivedNanos = now;
        }
        if (current.changed) {
            suspectedForNanos = 0;
            suspectSinceNanos = suspectSinceNanos == NEVER ? NEVER : now;
        }
        current.changed = false;
        if (!current.responded) {
            return awaitFirstMessage(current);
        }
        if (suspectSinceNanos == NEVER) {
            return NEVER;
        }
        if (now - suspectSinceNanos >= MOVE_ON_AFTER_NANOS) {
            suspectSinceNanos = now;
            leave(true);
            return 0;
        }
        long untilProbe = current.receivedNanos + SUSPECT_AFTER_NANOS - now;
        if (untilProbe > 0) {
            return Math.min(untilProbe, suspectSinceNanos + MOVE_ON_AFTER_NANOS - now);
        }
        probe(current);
        return SUSPECT_AFTER_NANOS;
    }

    private long awaitFirstMessage(Attempt current) {
        long left = current.startedNanos + FIRST_MESSAGE_NANOS_MAX - now;
        if (left > 0) {
            return left;
        }
        if (!current.resumes) {
            leave(false);
            return 0;
        }
        probe(current);
        return SUSPECT_AFTER_NANOS;
    }

    private void probe(Attempt current) {
        if (!current.probing) {
            current.probing = true;
            transport.probe(current.broker, PROBE_TIMEOUT_MS, current);
        }
    }

    private void open() {
        Attempt next = new Attempt(preferred == null ? nextBroker() : preferred);
        attempt = next;
        previous = next.broker;
        run.clear();
        List<String> names = topics.isEmpty() ? WatchTransport.Request.NO_TOPICS : List.copyOf(topics);
        WatchTransport.Watch watch = transport.open(next.broker, new WatchTransport.Request(names, point), next);
        if (attempt == next) {
            next.watch = watch;
        } else {
            watch.close();
        }
    }

    /** Ends the current watch. The next broker is tried immediately if the watch worked, otherwise after a backoff. */
    private void leave(boolean worked) {
        Attempt ended = attempt;
        preferred = null;
        attempt = null;
        if (ended != null) {
            ended.close();
        }
        run.clear();
        if (worked) {
            backoff.reset();
        }
        pauseNanos = worked ? 0 : backoff.nextNanos();
    }

    private Endpoint nextBroker() {
        Set<Endpoint> candidates = new LinkedHashSet<>(view.endpoints());
        candidates.addAll(bootstrap);
        List<Endpoint> order = new ArrayList<>(candidates);
        if (order.get(Math.floorMod(ring, order.size())).equals(previous)) {
            ring++;
        }
        return order.get(Math.floorMod(ring++, order.size()));
    }

    private void take(MetadataUpdate update, Endpoint source) {
        boolean startsOver =
                update.snapshot() && !run.isEmpty() && !run.get(run.size() - 1).snapshot();
        if (startsOver) {
            run.clear();
        }
        run.add(update);
        if (!update.last()) {
            return;
        }
        ClusterView next = view.after(run);
        if (next.brokers().isEmpty() || lagsBehind(update)) {
            leave(false);
            return;
        }
        if (update.snapshot()) {
            unauthorized.clear();
            run.forEach(part -> unauthorized.addAll(part.topics().unauthorized()));
        }
        authenticationFailure = Optional.empty();
        ClusterView before = view;
        view = next;
        disconnectFenced(before, next, source);
        featureLevel = update.featureLevel();
        point = update.point();
        newest = point;
        complete = true;
        run.clear();
    }

    /**
     * A frozen or cut-off broker would hold each call until its deadline. Disconnects only just after the fencing, so
     * that stale metadata blocks nothing. A broker that reports its own fencing still responds.
     */
    private void disconnectFenced(ClusterView before, ClusterView next, Endpoint source) {
        for (BrokerNode broker : next.brokers()) {
            Endpoint endpoint = broker.endpoint();
            if (broker.fenced() && !endpoint.equals(source) && next.isFenced(endpoint) && !before.isFenced(endpoint)) {
                transport.disconnect(endpoint);
                disconnecting.put(endpoint, DISCONNECT_REPEATS);
            }
        }
    }

    private long repeatDisconnects() {
        if (now >= disconnectAtNanos) {
            disconnectAtNanos = NEVER;
            disconnecting.keySet().removeIf(broker -> !view.isFenced(broker) || broker.equals(previous));
            disconnecting.keySet().forEach(transport::disconnect);
            disconnecting.replaceAll((broker, left) -> left - 1);
            disconnecting.values().removeIf(left -> left == 0);
        }
        if (disconnecting.isEmpty()) {
            return NEVER;
        }
        disconnectAtNanos = Math.min(disconnectAtNanos, now + DISCONNECT_INTERVAL_NANOS);
        return disconnectAtNanos - now;
    }

    /** An older snapshot would revert topics and leaders that are already known. */
    private boolean lagsBehind(MetadataUpdate update) {
        return update.snapshot()
                && update.point().historyId().equals(newest.historyId())
                && update.point().revision() < newest.revision();
    }

    /** Closes the watch permanently. */
    public void close() {
        if (attempt != null) {
            attempt.close();
            attempt = null;
        }
        standby.close();
        topics.clear();
        followsBrokers = false;
    }
}
