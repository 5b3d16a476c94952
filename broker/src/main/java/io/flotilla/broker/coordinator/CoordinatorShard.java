package io.flotilla.broker.coordinator;

import io.flotilla.broker.group.Decision;
import io.flotilla.broker.group.Decision.Accepted;
import io.flotilla.broker.group.Decision.Nothing;
import io.flotilla.broker.group.Decision.Rejected;
import io.flotilla.broker.group.EventTime;
import io.flotilla.broker.group.GroupCore;
import io.flotilla.broker.group.GroupRecord;
import io.flotilla.broker.group.GroupTopics;
import io.flotilla.broker.group.classic.ClassicResponse;
import io.flotilla.broker.group.request.Assignment;
import io.flotilla.broker.group.request.Heartbeat;
import io.flotilla.broker.group.request.JoinParams;
import io.flotilla.broker.group.request.ListedGroup;
import io.flotilla.broker.group.request.MemberStreamId;
import io.flotilla.broker.partition.loop.LoopMember;
import io.flotilla.broker.partition.request.ResultCallback;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.record.RecordReader;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * The groups of one offsets partition during one leader epoch of this broker. Loads them from the log, processes their
 * requests, and responds once the resulting records are committed (R18). If an append fails, the state is discarded and
 * reloaded. Loop thread only; the coordinator stops it when the epoch ends.
 */
final class CoordinatorShard implements LoopMember {
    private static final Logger LOG = LoggerFactory.getLogger(CoordinatorShard.class);
    private static final long MS = 1_000_000L;
    private static final long RETRY_NANOS_MIN = 50 * MS;
    private static final long RETRY_NANOS_MAX = 2_000 * MS;
    private static final long CALM_NANOS = 10_000 * MS;
    private static final long REPORT_NANOS = 2_000 * MS;

    private final ShardId id;
    private final ShardContext context;
    private final ShardLog log;
    private final ShardErrors errors;
    private final Streams streams = new Streams();
    private final ParkedRequests parked = new ParkedRequests();

    private GroupTopics topics;
    private GroupCore core;
    private AppendQueue queue;
    /** Set while the groups are read. */
    private @Nullable ShardLoader replay;
    /** When the groups are read again; Long.MAX_VALUE while they are, or were. */
    private long loadAtNanos = Long.MAX_VALUE;

    private long retryNanos = RETRY_NANOS_MIN;
    private long loadBeganNanos;
    /** When an append last failed. */
    private long droppedAtNanos = Long.MIN_VALUE / 2;

    private long reportAtNanos;
    private boolean serving;
    private boolean ended;

    /** @param topics of a revision that is not before the leadership's */
    CoordinatorShard(ShardId id, ShardContext context, ShardLog log, GroupTopics topics) {
        this.id = id;
        this.context = context;
        this.log = log;
        this.errors = new ShardErrors(id);
        this.topics = topics;
        this.core = context.newCore();
        this.queue = newQueue();
    }

    ShardId id() {
        return id;
    }

    /** Begins to read the groups. */
    void start() {
        loadBeganNanos = context.clock().nanos();
        load();
    }

    /**
     * The epoch is over, or this broker ends: nothing is decided any more.
     *
     * @param reason with a hint who coordinates its groups now
     */
    void stop(FlotillaError reason) {
        ended = true;
        core.release();
        serving = false;
        cancelReplay();
        LOG.info("Resigned as group coordinator for {}, closing {} member streams: {}", id, streams.count(), reason);
        queue.end(reason);
        streams.endAll(reason);
        parked.failAll(reason);
    }

    // ---- loading -------------------------------------------------------------------------------------------------

    private void load() {
        core.release();
        core = context.newCore();
        queue = newQueue();
        loadAtNanos = Long.MAX_VALUE;
        reportAtNanos = context.clock().nanos() + REPORT_NANOS;
        ShardLoader reading = new ShardLoader(log, context.loop(), new Loading());
        replay = reading;
        reading.start();
    }

    private void cancelReplay() {
        ShardLoader reading = replay;
        if (reading != null) {
            reading.cancel();
            replay = null;
        }
    }

    /** What the log tells while it is read. */
    private final class Loading implements ShardLoader.Listener {
        @Override
        public void onRecord(RecordReader record) {
            byte[] key = record.keyBytes();
            if (key != null) {
                core.replay(new GroupRecord(key, record.valueBytes()));
            }
        }

        @Override
        public void onProgress(ShardLoader progress) {
            long nowNanos = context.clock().nanos();
            if (nowNanos - reportAtNanos >= 0) {
                reportAtNanos = nowNanos + REPORT_NANOS;
                LOG.info("Loading groups from {}: at offset {} of {}", id, progress.nextOffset(), progress.endOffset());
            }
        }

        @Override
        public void onEnd(ShardLoader done) {
            replay = null;
            serving = true;
            enqueue(core.loaded(topics, now()), new NoReply());
            long tookMs = (context.clock().nanos() - loadBeganNanos) / MS;
            LOG.info(
                    "Group coordinator loaded {} groups from {} ({} records in {} ms)",
                    groups(),
                    id,
                    done.records(),
                    tookMs);
        }

        @Override
        public void onFailure(FlotillaError reason) {
            replay = null;
            if (reason.code() == ErrorCode.KAFKA_STORAGE_ERROR) {
                LOG.warn("Failed to load groups from {}: {}", id, reason);
            } else {
                LOG.debug("Cannot load groups from {} yet: {}", id, reason);
            }
            loadLater();
        }
    }

    private void loadLater() {
        loadAtNanos = context.clock().nanos() + retryNanos;
        retryNanos = Math.min(2 * retryNanos, RETRY_NANOS_MAX);
        context.loop().keepTicking(this);
    }

    /** An append failed: the state counts on it, so it is read anew. */
    private void discardAndReload(FlotillaError cause) {
        if (ended) {
            return;
        }
        long nowNanos = context.clock().nanos();
        if (nowNanos - droppedAtNanos > CALM_NANOS) { // else what fails, fails again: on a full disk, say
            retryNanos = RETRY_NANOS_MIN;
        }
        droppedAtNanos = nowNanos;
        LOG.warn("Reloading groups from {} after a failed append: {}", id, cause);
        serving = false;
        FlotillaError reason = errors.loading();
        queue.end(reason);
        streams.endAll(reason);
        parked.failAll(reason);
        loadBeganNanos = nowNanos;
        loadLater();
    }

    private AppendQueue newQueue() {
        return new AppendQueue(log, context.loop(), context.clock(), context.limits(), this::discardAndReload);
    }

    /** For the log only. */
    private int groups() {
        return core.list(Set.of()).result() instanceof Accepted<List<ListedGroup>> all
                ? all.value().size()
                : 0;
    }

    // ---- members -------------------------------------------------------------------------------------------------

    /**
     * A member joins or comes back; the answer goes to its stream. A member that is known already is told what it holds
     * without a record: by a coordinator that is cut off, that would be what another member has by now.
     */
    void join(JoinParams join, MemberStream stream) {
        FlotillaError refusal = checkAvailable();
        if (refusal != null) {
            stream.end(refusal);
            return;
        }
        long connection = join.peer().connection();
        streams.add(connection, stream);
        enqueueConfirmed(core.join(join, now()), new ResultCallback<>() {
            @Override
            public void onResult(Assignment assignment) {
                LOG.atLevel(join.memberEpoch() == 0 ? Level.INFO : Level.DEBUG)
                        .log(
                                "Member {} of group '{}' at {} joined or reconnected with epoch {}",
                                join.memberId(),
                                join.group(),
                                join.peer().host(),
                                assignment.memberEpoch());
                streams.onJoined(connection, assignment);
            }

            @Override
            public void onFailure(FlotillaError error) {
                disconnected(new MemberStreamId(join.group(), join.memberId(), connection));
                stream.end(error);
            }
        });
    }

    /** A member was heard. */
    void heartbeat(Heartbeat heartbeat, MemberStream stream) {
        if (serving) { // else its stream has an end already
            // Heartbeats write nothing, so they would keep succeeding while a new coordinator expires the member.
            log.ifIsolated(error -> context.loop().execute(() -> {
                if (streams.remove(heartbeat.stream().connection())) {
                    stream.end(errors.unconfirmed(error));
                }
            }));
            enqueue(core.heartbeat(heartbeat, now()), new ResultCallback<>() {
                @Override
                public void onResult(Integer memberEpoch) {
                    stream.onHeartbeatAccepted(memberEpoch);
                }

                @Override
                public void onFailure(FlotillaError error) {
                    disconnected(heartbeat.stream());
                    stream.end(error);
                }
            });
        }
    }

    /** A member goes. */
    void leave(MemberStreamId from, boolean releaseInstanceId, MemberStream stream) {
        if (!serving) {
            return;
        }
        enqueue(core.leave(from, releaseInstanceId, now()), new ResultCallback<>() {
            @Override
            public void onResult(Nothing nothing) {
                LOG.info("Member {} is leaving group '{}'", from.memberId(), from.group());
                streams.remove(from.connection());
                stream.onLeft();
            }

            @Override
            public void onFailure(FlotillaError error) {
                streams.remove(from.connection());
                stream.end(error);
            }
        });
    }

    /** A member's stream is gone without a word. */
    void disconnected(MemberStreamId stream) {
        if (streams.remove(stream.connection()) && serving) {
            LOG.debug("Stream of member {} of group '{}' closed", stream.memberId(), stream.group());
            core.disconnected(stream, now());
            context.loop().markDirty(this);
        }
    }

    // ---- everybody else ------------------------------------------------------------------------------------------

    /** Lets the groups decide on a request; refused while they are not there, or too much waits. */
    <R> void submit(BiFunction<GroupCore, EventTime, Decision<R>> request, ResultCallback<R> reply) {
        FlotillaError refusal = checkAvailable();
        if (refusal != null) {
            reply.onFailure(refusal);
            return;
        }
        enqueueConfirmed(request.apply(core, now()), reply);
    }

    /** As {@link #submit}, for a request that a later decision may complete. */
    void submitParked(
            long requestId,
            BiFunction<GroupCore, EventTime, Decision<Optional<ClassicResponse>>> request,
            ResultCallback<ClassicResponse> reply) {
        submit(request, parked.park(requestId, reply));
    }

    /**
     * As {@link #submit}, for a classic Heartbeat. As in Kafka, it succeeds while the groups are loading: the member
     * gets a full session afterwards. Leadership is still confirmed (R15), because an isolated leader never finishes
     * loading.
     */
    void submitHeartbeat(BiFunction<GroupCore, EventTime, Decision<Nothing>> request, ResultCallback<Nothing> reply) {
        submit(request, new ResultCallback<>() {
            @Override
            public void onResult(Nothing nothing) {
                reply.onResult(nothing);
            }

            @Override
            public void onFailure(FlotillaError error) {
                if (error.code() == ErrorCode.COORDINATOR_LOAD_IN_PROGRESS) {
                    ConfirmedReply.of(reply, log, context.loop(), errors).onResult(Nothing.NOTHING);
                } else {
                    reply.onFailure(error);
                }
            }
        });
    }

    /** The metadata changed in a way that groups may care for. */
    void topicsChanged(GroupTopics now) {
        topics = now;
        if (serving) {
            enqueue(core.topicsChanged(now, now()), new NoReply());
        }
    }

    private @Nullable FlotillaError checkAvailable() {
        if (!serving) {
            return errors.loading();
        }
        return queue.isFull() ? errors.overloaded() : null;
    }

    // ---- decisions -----------------------------------------------------------------------------------------------

    /** For inputs that nobody made. */
    private static final class NoReply implements ResultCallback<Nothing> {
        @Override
        public void onResult(Nothing nothing) {}

        @Override
        public void onFailure(FlotillaError error) {}
    }

    /** Takes a decision that is to be shown only by who still leads the log: by its own records, or because it asks. */
    private <R> void enqueueConfirmed(Decision<R> decision, ResultCallback<R> reply) {
        boolean looks = decision.records().isEmpty();
        enqueue(decision, looks ? ConfirmedReply.of(reply, log, context.loop(), errors) : reply);
    }

    /** Whatever was decided is part of the state already: its records go to the log, and the rest waits for them. */
    private <R> void enqueue(Decision<R> decision, ResultCallback<R> reply) {
        enqueue(decision, reply, "requested by a client, or the topic was deleted");
    }

    private <R> void enqueue(Decision<R> decision, ResultCallback<R> reply, String deletionCause) {
        queue.add(decision.records(), new DeferredEvent() {
            @Override
            public void complete() {
                decision.deletions().forEach(deletion -> logDeletion(deletion, deletionCause));
                if (decision.result() instanceof Accepted<R> given) {
                    reply.onResult(given.value());
                } else if (decision.result() instanceof Rejected<R> refused) {
                    reply.onFailure(refused.error());
                }
                streams.push(decision.notifications());
                parked.push(decision.notifications());
            }

            @Override
            public void fail(FlotillaError error) {
                reply.onFailure(errors.afterAppend(error));
            }
        });
        context.loop().markDirty(this);
    }

    private static void logDeletion(Decision.Deletion deletion, String cause) {
        if (deletion.wholeGroup()) {
            LOG.info(
                    "Deleted group '{}' and its {} committed offsets: {}", deletion.group(), deletion.offsets(), cause);
        } else {
            LOG.info("Deleted {} committed offsets of group '{}': {}", deletion.offsets(), deletion.group(), cause);
        }
    }

    private EventTime now() {
        return new EventTime(
                context.clock().nanos(),
                context.clock().wallMs(),
                context.clock().expiryMs());
    }

    // ---- turns ---------------------------------------------------------------------------------------------------

    @Override
    public void afterIteration(long nowNanos) {
        if (!serving) {
            return;
        }
        if (isDue(nowNanos)) {
            enqueue(core.tick(now()), new NoReply(), "expired");
            if (isDue(nowNanos)) { // more than one turn's work
                context.loop().execute(() -> context.loop().markDirty(this));
            }
        }
        queue.flush();
        if (queue.wantsRetry() || core.nextDeadlineNanos() != Long.MAX_VALUE) {
            context.loop().keepTicking(this);
        }
    }

    @Override
    public boolean onTick(long nowNanos) {
        if (ended) {
            return false;
        }
        if (loadAtNanos != Long.MAX_VALUE && nowNanos - loadAtNanos >= 0) {
            load();
        }
        if (serving && (queue.wantsRetry() || isDue(nowNanos))) {
            context.loop().markDirty(this);
        }
        boolean waits = queue.wantsRetry() || core.nextDeadlineNanos() != Long.MAX_VALUE;
        return loadAtNanos != Long.MAX_VALUE || (serving && waits);
    }

    private boolean isDue(long nowNanos) {
        long deadlineNanos = core.nextDeadlineNanos();
        return deadlineNanos != Long.MAX_VALUE && nowNanos - deadlineNanos >= 0;
    }
}
