package io.flotilla.gateway.consume;

import io.flotilla.broker.coordinator.transaction.core.TransactionErrors;
import io.flotilla.broker.loop.ControlLoop;
import io.flotilla.gateway.cluster.GatewayContext;
import io.flotilla.gateway.json.JsonContext;
import io.flotilla.gateway.stream.AbstractSession;
import io.flotilla.gateway.stream.ConsumeMemory;
import io.flotilla.gateway.stream.ConsumeSession;
import io.flotilla.gateway.stream.Limits;
import io.flotilla.gateway.stream.ResponseSink;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.wire.RegionBytes;
import io.flotilla.proto.v1.ConsumeRequest;
import io.flotilla.proto.v1.ConsumeResponse;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A Consume stream: its requests, responses and timeouts. Confined to the loop. */
final class GroupSession extends AbstractSession<RecordsResponse<ConsumeResponse>>
        implements ConsumeSession<ConsumeRequest> {
    private static final Logger LOG = LoggerFactory.getLogger(GroupSession.class);

    private static final long KEEPALIVE_NANOS = TimeUnit.SECONDS.toNanos(10);

    /** With the LATEST reset policy, how long an assignment is held back while its start offsets are committed. */
    private static final long ASSIGNMENT_DELAY_NANOS_MAX = TimeUnit.SECONDS.toNanos(5);

    /** Requests are read ahead up to this much, so that acknowledgements do not each wait for the loop. */
    private static final int READ_AHEAD_BYTES = 16 << 10;

    private static final int OBJECT_BYTES = 128;

    private final JsonContext json;
    private final SharedChunks chunks;
    private final CommitPacer commits;
    private final AtomicLong queuedBytes = new AtomicLong();
    private @Nullable GatewayMember member;
    private long subscriptionBytes;
    private boolean resolvingTopics;
    private boolean ending;
    private @Nullable FlotillaError failure;

    /** The deadline for the subscribe request to arrive and, after that, for joining the group. */
    private long deadlineNanos;

    private long assignmentDueNanos = NEVER;
    private long sentNanos;
    private long sentAssignmentVersion;
    private long sentCommittedId;
    private long sentRecallId;
    private boolean pinged;

    GroupSession(
            GatewayContext context,
            ConsumeMemory memory,
            ControlLoop loop,
            CallContext caller,
            ResponseSink<RecordsResponse<ConsumeResponse>> sink,
            JsonContext json,
            SharedChunks chunks,
            CommitPacer commits) {
        super(context, memory, loop, caller, sink);
        this.json = json;
        this.chunks = chunks;
        this.commits = commits;
        this.sentNanos = context.clock().nanos();
        this.deadlineNanos = sentNanos + Limits.TIMEOUT_NANOS;
    }

    @Override
    public void onRequest(ConsumeRequest request, Runnable handled) {
        long bytes = request.getSerializedSize() + (1L + request.getSubscribe().getTopicsCount()) * OBJECT_BYTES;
        boolean readAhead = queuedBytes.addAndGet(bytes) <= READ_AHEAD_BYTES;
        sink.memory().charge(bytes);
        execute(() -> {
            queuedBytes.addAndGet(-bytes);
            sink.memory().release(bytes);
            if (!readAhead) {
                handled.run();
            }
            if (!ending) {
                handle(request, bytes);
            }
        });
        if (readAhead) {
            handled.run();
        }
    }

    private void handle(ConsumeRequest request, long bytes) {
        long now = context.clock().nanos();
        if (member == null) {
            if (!request.hasSubscribe()) {
                throw Limits.invalid("the first request must set subscribe");
            }
            SubscribeSettings settings = SubscribeSettings.of(request.getSubscribe());
            if (settings.transactional()) {
                TransactionErrors.checkFeatureLevel(context.image().get().featureLevel())
                        .ifPresent(error -> {
                            throw error.exception();
                        });
            }
            reserveState(0, List.of());
            subscriptionBytes = bytes;
            sink.memory().charge(bytes);
            deadlineNanos = now + Limits.TIMEOUT_NANOS;
            member = new GatewayMember(
                    this, chunks, commits, settings, request.getSubscribe().getDecode() ? json : null);
            resolveAndJoin(member, settings.subscription().topics().iterator());
            return;
        }
        AckWindow window = member.window();
        long unacked = window.unackedRecords();
        long ackedId = window.ackedDeliveryId();
        long elapsedNanos = now - window.progressNanos();
        switch (request.getKindCase()) {
            case ACK -> {
                window.ack(request.getAck(), now);
                pinged |= request.getAck() == 0 && member.settings().serial() && sentAssignmentVersion > 0;
            }
            case ACK_RECORD -> window.ack(request.getAckRecord(), now);
            case ACK_RECALL -> {
                member.giveBack(request.getAckRecall());
                return;
            }
            case SUBSCRIBE ->
                throw Limits.invalid("the stream is already subscribed; open a new stream to change the subscription");
            case KIND_NOT_SET -> throw Limits.invalid("the request is empty; set ack or ack_record");
        }
        if (window.unackedRecords() < unacked) {
            member.pacer().onAck(unacked - window.unackedRecords(), window.ackedDeliveryId() - ackedId, elapsedNanos);
        }
    }

    private void resolveAndJoin(GatewayMember joining, Iterator<String> topics) {
        resolvingTopics = topics.hasNext();
        if (resolvingTopics) {
            requireTopic(topics.next(), 0, topic -> resolveAndJoin(joining, topics));
        } else if (!ending) {
            joining.join();
        }
    }

    @Override
    protected long advance(long now) {
        GatewayMember current = member;
        if (current == null) {
            if (now >= deadlineNanos) {
                throw Limits.invalid("no request arrived within " + Limits.TIMEOUT_MS + " ms; send subscribe first");
            }
            return deadlineNanos - now;
        }
        if (resolvingTopics && failure == null) {
            return NEVER; // wait even after a half-close, so that an unknown topic is reported
        }
        if (ending) {
            return current.leave(now, () -> finish(current));
        }
        checkRequiredTopics();
        current.reconcile();
        current.checkLeaders(now);
        long wait = sink.isReady() ? respond(current, now) : NEVER;
        wait = Math.min(wait, checkProgress(current, now));
        wait = Math.min(wait, current.advance(now));
        return Math.min(wait, current.feed().advance(now, room(current) == 0 || !sink.isReady()));
    }

    /** Enforces the join and ack timeouts. Throws a read failure once all delivered records are acked or overdue. */
    private long checkProgress(GatewayMember current, long now) {
        if (!current.hasJoined() && current.readFailure() == null) {
            if (now >= deadlineNanos) {
                throw GatewayMember.unavailable("the coordinator did not respond within " + Limits.TIMEOUT_MS + " ms");
            }
            return deadlineNanos - now;
        }
        long unacked = current.window().unackedRecords();
        long left = unacked == 0
                ? NEVER
                : current.window().progressNanos() + current.pacer().timeoutNanos(current.window()) - now;
        FlotillaError readFailure = current.readFailure();
        if (readFailure != null && (unacked == 0 || left <= 0)) {
            throw readFailure.exception();
        }
        if (left <= 0) {
            String fullWindow = current.pacer().room(current.window()) > 0
                    ? ""
                    : ". Its window was full: if it collects records before it acknowledges them, set"
                            + " max_unacked_records to at least its batch size";
            LOG.warn(
                    "Removing a member of group '{}' at {}: it acknowledged none of {} records for {} ms{}",
                    current.settings().group(),
                    caller.host(),
                    unacked,
                    TimeUnit.NANOSECONDS.toMillis(now - current.window().progressNanos()),
                    fullWindow);
            throw Limits.error(
                    ErrorCode.UNKNOWN_MEMBER_ID,
                    "the member was removed from the group because it acknowledged none of " + unacked
                            + " records within ack_timeout_ms="
                            + current.settings().ackTimeoutMs()
                            + "; acknowledge sooner, raise ack_timeout_ms or lower max_batch_records" + fullWindow);
        }
        return left;
    }

    /** How many records the next response may have. */
    private int room(GatewayMember current) {
        if (current.assignmentVersion() != sentAssignmentVersion
                || current.hasUncommittedStart()
                || current.isSuspended()
                || current.isRecalling()
                || current.readFailure() != null) {
            return 0;
        }
        return current.pacer().room(current.window());
    }

    private long respond(GatewayMember current, long now) {
        if (current.assignmentVersion() != sentAssignmentVersion) {
            assignmentDueNanos = Math.min(assignmentDueNanos, now + ASSIGNMENT_DELAY_NANOS_MAX);
            if (now < assignmentDueNanos && (current.isFindingLatest() || current.hasUncommittedStart())) {
                return assignmentDueNanos - now;
            }
            assignmentDueNanos = NEVER;
            sentAssignmentVersion = current.assignmentVersion();
            send(current, ConsumeResponse.newBuilder().setAssignment(current.assignment()), RegionBytes.NONE);
            return 0;
        }
        ConsumeResponse.Builder response = ConsumeResponse.newBuilder();
        if (current.isRecalling() && sentRecallId != current.recallId()) {
            sentRecallId = current.recallId();
            send(current, response.setRecallId(sentRecallId), RegionBytes.NONE);
            return 0;
        }
        RegionBytes records = RegionBytes.NONE;
        boolean hasRecords = false;
        if (room(current) > 0) {
            Delivery delivery =
                    current.feed().poll(room(current), current.settings().messageBytesMax());
            hasRecords = delivery.recordCount() > 0;
            records = delivery.takeRecords();
            response.addAllRecords(delivery.largeRecord())
                    .setUnknownFields(delivery.encodedRecord())
                    .setDeliveryId(current.window().add(delivery.ranges(), now));
            if (hasRecords) {
                response.setAckToken(current.ackToken(response.getDeliveryId(), delivery.ranges()));
            }
        }
        boolean hasCommit = current.committedDeliveryId() > sentCommittedId;
        if (hasRecords || hasCommit || pinged || now - sentNanos >= KEEPALIVE_NANOS) {
            pinged = false;
            send(current, response, records);
        }
        return sentNanos + KEEPALIVE_NANOS - now;
    }

    private void send(GatewayMember current, ConsumeResponse.Builder builder, RegionBytes records) {
        ConsumeResponse response =
                builder.setCommittedDeliveryId(current.committedDeliveryId()).build();
        int bytesMax = current.settings().messageBytesMax();
        if (response.hasAssignment() && response.getSerializedSize() > bytesMax) {
            throw Limits.tooLarge("the assignment", response.getSerializedSize(), bytesMax);
        }
        sentCommittedId = response.getCommittedDeliveryId();
        sentNanos = context.clock().nanos();
        sink.send(new RecordsResponse<>(response, records));
    }

    @Override
    public void onHalfClose() {
        execute(() -> {
            if (member == null) {
                throw Limits.invalid("the stream has no request; send subscribe first");
            }
            end();
        });
    }

    @Override
    public void cancel() {
        execute(this::end);
    }

    @Override
    protected void onError(FlotillaError error) {
        if (failure == null) {
            failure = error;
        }
        end();
    }

    private void end() {
        ending = true;
        if (member == null) {
            close(failure);
        } else {
            member.feed().close();
        }
    }

    private void finish(GatewayMember current) {
        if (current.committedDeliveryId() > sentCommittedId) {
            send(current, ConsumeResponse.newBuilder(), RegionBytes.NONE);
        }
        close(failure);
    }

    @Override
    protected void releaseResources() {
        sink.memory().release(subscriptionBytes);
        if (member != null) {
            member.close();
            member = null;
        }
    }
}
