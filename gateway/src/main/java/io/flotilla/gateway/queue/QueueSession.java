package io.flotilla.gateway.queue;

import io.flotilla.broker.coordinator.share.core.Receipt;
import io.flotilla.broker.loop.ControlLoop;
import io.flotilla.client.internal.routing.PartitionName;
import io.flotilla.gateway.cluster.GatewayContext;
import io.flotilla.gateway.json.RecordDecoder;
import io.flotilla.gateway.stream.AbstractSession;
import io.flotilla.gateway.stream.ConsumeMemory;
import io.flotilla.gateway.stream.ConsumeSession;
import io.flotilla.gateway.stream.LeaderCheck;
import io.flotilla.gateway.stream.Limits;
import io.flotilla.gateway.stream.ResponseSink;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.image.BrokerRegistration;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.ShareGroupConfig;
import io.flotilla.model.wire.Errors;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.proto.v1.AcknowledgeResponse;
import io.flotilla.proto.v1.AcknowledgeResult;
import io.flotilla.proto.v1.AcknowledgeType;
import io.flotilla.proto.v1.Acknowledgement;
import io.flotilla.proto.v1.QueueSubscription;
import io.flotilla.proto.v1.ReceiveRequest;
import io.flotilla.proto.v1.ReceiveResponse;
import io.flotilla.proto.v1.ReceiveStreamRequest;
import io.flotilla.proto.v1.ReceiveStreamResponse;
import io.flotilla.proto.v1.ReceivedRecord;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves one ReceiveStream. It has one Receive in flight while its prefetch window has room, and any number of
 * Acknowledge requests beside it. Confined to the loop.
 */
public final class QueueSession extends AbstractSession<ReceiveStreamResponse>
        implements ConsumeSession<ReceiveStreamRequest> {
    private static final Logger LOG = LoggerFactory.getLogger(QueueSession.class);

    private static final int PREFETCH_MAX = 10_000;

    /**
     * Where an explicit prefetch starts with several queues, if the worker can ask for more. An urgent job waits behind
     * the jobs in the window.
     */
    private static final int PRIORITY_PREFETCH = 8;

    private static final int RECEIVE_RECORDS_MAX = 1_000;
    private static final int RECEIVE_WAIT_MS = 20_000;
    private static final long KEEPALIVE_NANOS = TimeUnit.SECONDS.toNanos(10);
    private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(250);
    private static final long RELEASE_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(5);

    /** Heap estimates: per outstanding record, per request in flight, and per topic in it. */
    private static final int RECEIPT_BYTES = 176;

    private static final int REQUEST_BYTES = 1_024;
    private static final int TOPIC_BYTES = 256;

    /** No further request is read while those in flight take this much. */
    private static final int IN_FLIGHT_BYTES_MAX = 4 << 20;

    /** Nor after this many confirmations, if the client is not reading. */
    private static final int UNREAD_CONFIRMATIONS_MAX = 10_000;

    private final QueueApi queues;
    private final LeaderCheck leaders;
    private final Map<String, LeaderRanking> rankings = new TreeMap<>();

    /** Has no room until the subscription arrives. */
    private PrefetchWindow window = new PrefetchWindow(PrefetchLimit.fixed(0));

    /**
     * The receipt of a record on its last attempt. No other record is received while it is outstanding and not renewed.
     */
    private @Nullable Receipt lastAttempt;

    /** Lacks max_records. Null until the subscription arrives. */
    private @Nullable ReceiveRequest subscription;

    /** Shared by the stream's requests, since it remembers failed look-ups. */
    private @Nullable RecordDecoder decoder;

    private boolean defaultPrefetch;

    /** Whether the worker has reported that it is idle since the last delivery. */
    private boolean idle;

    /** A record has timed out at a worker that was not idle, and no request has arrived since. */
    private boolean unresponsive;

    /** The requests in flight that may finish a record that has timed out. A Receive must not overtake them. */
    private int lateRequests;

    private int processingTimeoutMs;
    private int unresolvedTopics;
    private List<String> unsentWarnings = List.of();
    private @Nullable CompletableFuture<ReceiveResponse> receiving;
    private @Nullable Runnable readNext;
    private long requests;
    private long inFlightBytes;
    private int unreadConfirmations;
    private long receiveNanos;
    private long renewNanos;
    private long sentNanos;

    /** Ends the stream once no record is locked, so that work in progress can still be acknowledged. */
    private @Nullable FlotillaError receiveFailure;

    private @Nullable FlotillaError failure;
    private boolean ending;
    private boolean cancelled;
    private boolean releasing;

    public QueueSession(
            GatewayContext context,
            ConsumeMemory memory,
            ControlLoop loop,
            CallContext caller,
            ResponseSink<ReceiveStreamResponse> sink,
            QueueApi queues) {
        super(context, memory, loop, caller, sink);
        this.queues = queues;
        this.leaders = new LeaderCheck(context, queues::unreachableBrokers, this::partitions);
        this.sentNanos = context.clock().nanos();
        this.receiveNanos = sentNanos;
        this.renewNanos = sentNanos;
    }

    @Override
    public void onRequest(ReceiveStreamRequest request, Runnable handled) {
        long bytes = REQUEST_BYTES
                + request.getSerializedSize()
                + RecordAcknowledgement.heapBytes(request.getAcknowledgementsList())
                + (long) TOPIC_BYTES
                        * (request.getSubscribe().getTopicsCount()
                                + request.getSubscribe().getQueuesCount());
        sink.memory().charge(bytes);
        execute(() -> {
            if (ending) {
                return;
            }
            readNext = handled;
            unresponsive = false;
            if (subscription == null) {
                sink.memory().release(bytes);
                subscribe(request);
            } else if (request.hasSubscribe()) {
                throw Limits.invalid("the stream is already subscribed; open a new stream to change the subscription");
            } else if (request.getIdle() && request.getAcknowledgementsCount() == 0) {
                sink.memory().release(bytes);
                idle = true;
                window.onIdle();
            } else {
                acknowledge(subscription, request, bytes);
            }
        });
    }

    private void subscribe(ReceiveStreamRequest request) {
        if (!request.hasSubscribe() || request.getAcknowledgementsCount() > 0) {
            throw Limits.invalid("the first request must set subscribe, and nothing else");
        }
        QueueSubscription given = request.getSubscribe();
        int msMax = ShareGroupConfig.LOCK_MS_MAX;
        int prefetch = Limits.inRange("prefetch", given.getPrefetch(), 1, PREFETCH_MAX, 100);
        processingTimeoutMs =
                Limits.inRange("processing_timeout_ms", given.getProcessingTimeoutMs(), 1_000, msMax, 300_000);
        ReceiveRequest receive = ReceiveRequest.newBuilder()
                .setGroup(given.getGroup())
                .addAllTopics(given.getTopicsList())
                .addAllQueues(given.getQueuesList())
                .setWaitMs(RECEIVE_WAIT_MS)
                .setMaxMessageBytes(given.getMaxMessageBytes())
                .setCompact(given.getCompact())
                .setDecode(given.getDecode())
                .setWorkerId(given.getWorkerId())
                .build();
        queues.check(receive, caller);
        int groupLockMs =
                configs(receive).mapToInt(ShareGroupConfig::lockMs).min().orElseThrow();
        int lockMs = Limits.inRange("lock_ms", given.getLockMs(), 1_000, msMax, groupLockMs);
        if (!isRenewable(receive) && configs(receive).anyMatch(ShareGroupConfig::renewEnabled)) {
            throw Limits.invalid("the queues differ in share.renew.acknowledge.enable; use a stream for each");
        }
        List<String> topics = QueueApi.topics(receive);
        reserveStateBytes(
                (long) prefetch * RECEIPT_BYTES,
                ReceiveRoute.topics(receive, context.image().get()));
        subscription = receive.toBuilder().setLockMs(lockMs).build();
        decoder = queues.decoder(subscription, loop, caller);
        processingTimeoutMs = isRenewable(receive) ? processingTimeoutMs : Math.min(processingTimeoutMs, lockMs);
        defaultPrefetch = given.getPrefetch() == 0;
        int initial =
                given.getQueuesCount() > 1 && given.getReportsIdle() ? Math.min(prefetch, PRIORITY_PREFETCH) : prefetch;
        window = new PrefetchWindow(new PrefetchLimit(defaultPrefetch ? 1 : initial, prefetch));
        unresolvedTopics = topics.size();
        topics.forEach(name -> requireTopic(name, 0, topic -> onTopicResolved(receive)));
    }

    private void onTopicResolved(ReceiveRequest current) {
        if (--unresolvedTopics == 0) {
            unsentWarnings = queues.warn(current, caller);
            if (current.getDecode() && !unsentWarnings.isEmpty()) {
                send(ReceiveStreamResponse.newBuilder()); // JSON can fill a response, and leave no room for them
            }
        }
    }

    /** A record's place in the prefetch window is free at once, so that the next Receive overlaps with the write. */
    private void acknowledge(ReceiveRequest current, ReceiveStreamRequest request, long bytes) {
        int late = window.isBehind() ? 1 : 0;
        CompletableFuture<AcknowledgeResponse> confirmed = forward(current, request);
        lateRequests += late;
        long number = ++requests;
        inFlightBytes += bytes;
        var unused = confirmed.whenComplete((response, error) -> execute(() -> {
            lateRequests -= late;
            inFlightBytes -= bytes;
            sink.memory().release(bytes);
            if (error != null) {
                throw StatusErrors.ofFailure(error).exception();
            }
            unreadConfirmations++;
            send(ReceiveStreamResponse.newBuilder()
                    .setConfirmedRequest(number)
                    .addAllResults(response.getResultsList()));
            FlotillaError unreachable = leaders.error();
            if (unreachable != null && response.getResultsList().stream().anyMatch(QueueSession::isRetriable)) {
                throw unreachable.exception(); // so that the client retries on another broker before the locks expire
            }
        }));
    }

    private static boolean isRetriable(AcknowledgeResult result) {
        return result.hasError() && Errors.ofMessage(result.getError()).code().mayPass();
    }

    private CompletableFuture<AcknowledgeResponse> forward(ReceiveRequest current, ReceiveStreamRequest request) {
        List<RecordAcknowledgement> acks = RecordAcknowledgement.decode(request.getAcknowledgementsList());
        acks.replaceAll(ack -> keepingLock(ack, current.getLockMs()));
        CompletableFuture<AcknowledgeResponse> confirmed = queues.acknowledge(
                current.getGroup(),
                acks,
                AcknowledgeType.ACKNOWLEDGE_TYPE_ACCEPT,
                request.getDeferrable(),
                () -> leaders.error() != null,
                loop,
                caller);
        long now = context.clock().nanos();
        List<Receipt> finished = new ArrayList<>(acks.size());
        for (RecordAcknowledgement ack : acks) {
            Receipt receipt = ack.receipt();
            if (receipt != null && ack.message().getType() == AcknowledgeType.ACKNOWLEDGE_TYPE_RENEW) {
                window.onRenewed(receipt, now);
                lastAttempt = receipt.equals(lastAttempt) ? null : lastAttempt;
            } else if (receipt != null) {
                finished.add(receipt);
            }
        }
        window.onFinished(finished, now);
        return confirmed;
    }

    /** A renewal must not shorten a lock that this stream renews only every {@code lockMs / 4}. */
    private RecordAcknowledgement keepingLock(RecordAcknowledgement ack, int lockMs) {
        boolean shortens = ack.message().getType() == AcknowledgeType.ACKNOWLEDGE_TYPE_RENEW
                && ack.message().getDelayMs() < lockMs;
        return shortens && window.isLocked(ack.receipt())
                ? new RecordAcknowledgement(ack.receipt(), renewal(lockMs).build())
                : ack;
    }

    private Stream<PartitionName> partitions() {
        return ReceiveRoute.topics(
                        Objects.requireNonNull(subscription), context.image().get())
                .stream()
                .flatMap(name -> currentTopic(name).stream())
                .flatMap(topic -> IntStream.range(0, topic.partitions().size())
                        .mapToObj(number -> new PartitionName(topic.name(), number)));
    }

    private Stream<ShareGroupConfig> configs(ReceiveRequest current) {
        return QueueApi.groups(current).stream().map(context.image().get()::shareGroupConfig);
    }

    private boolean isRenewable(ReceiveRequest current) {
        return configs(current).allMatch(ShareGroupConfig::renewEnabled);
    }

    /** The config of the group that received the record. */
    private ShareGroupConfig config(Receipt receipt) {
        return QueueApi.groups(Objects.requireNonNull(subscription)).stream()
                .filter(group -> Receipt.hash(group) == receipt.groupHash())
                .findFirst()
                .map(context.image().get()::shareGroupConfig)
                .orElse(ShareGroupConfig.DEFAULT);
    }

    @Override
    protected long advance(long now) {
        ReceiveRequest current = subscription;
        if (current == null) {
            if (now - sentNanos >= Limits.TIMEOUT_NANOS) {
                throw Limits.invalid("no request arrived within " + Limits.TIMEOUT_MS + " ms; send subscribe first");
            }
            return sentNanos + Limits.TIMEOUT_NANOS - now;
        } else if (ending) {
            finish(now);
            return NEVER;
        }
        checkRequiredTopics();
        boolean ready = sink.isReady();
        unreadConfirmations = ready ? 0 : unreadConfirmations;
        if (readNext != null && inFlightBytes < IN_FLIGHT_BYTES_MAX && unreadConfirmations < UNREAD_CONFIRMATIONS_MAX) {
            readNext.run();
            readNext = null;
        }
        long wait = renew(current, now);
        leaders.advance(now);
        FlotillaError stopped = receiveFailure != null ? receiveFailure : leaders.error();
        if (stopped != null && !window.hasLocks()) {
            throw stopped.exception();
        } else if (!ready) {
            return wait;
        } else if (now - sentNanos >= KEEPALIVE_NANOS) {
            send(ReceiveStreamResponse.newBuilder());
        }
        return Math.min(Math.min(wait, receive(current, now)), sentNanos + KEEPALIVE_NANOS - now);
    }

    private long receive(ReceiveRequest current, long now) {
        int room = Math.min(RECEIVE_RECORDS_MAX, window.room());
        if (now < receiveNanos) {
            return receiveNanos - now;
        } else if (room > 0
                && !isStuck()
                && !window.isLocked(lastAttempt)
                && receiving == null
                && receiveFailure == null
                && leaders.error() == null
                && unresolvedTopics == 0) {
            int waitMs = window.limit().hasGrown() ? PrefetchLimit.PAUSE_MS : current.getWaitMs();
            receiving = queues.receiveForStream(
                    current.toBuilder().setMaxRecords(room).setWaitMs(waitMs).build(), rankings, decoder, loop, caller);
            var unused = receiving.whenComplete((response, error) -> execute(() -> {
                receiving = null;
                if (error == null) {
                    onReceived(response.getRecordsList());
                } else if (!ending && !(error instanceof CancellationException)) {
                    onReceiveFailed(StatusErrors.ofFailure(error));
                }
            }));
        }
        return NEVER;
    }

    private boolean isStuck() {
        return unresponsive || window.isBehind() || lateRequests > 0;
    }

    private void onReceived(List<ReceivedRecord> records) {
        long now = context.clock().nanos();
        if (records.isEmpty()) { // shortly before the call's deadline, Receive no longer waits
            receiveNanos = now + (caller.expired(now + RETRY_NANOS) ? RETRY_NANOS : 0);
            if (window.size() == 0) {
                window.limit().onPause();
            }
        } else if (ending || isStuck()) {
            var unused = update(QueueApi.receipts(records), Acknowledgement.newBuilder(), now + RELEASE_TIMEOUT_NANOS);
        } else {
            List<Receipt> receipts = QueueApi.receipts(records);
            window.onDelivered(receipts, now);
            idle = false;
            int count = records.get(0).getDeliveryCount();
            lastAttempt = count > 1 && count >= config(receipts.get(0)).deliveriesMax() ? receipts.get(0) : null;
            send(ReceiveStreamResponse.newBuilder().addAllRecords(records).setAdaptive(true));
        }
    }

    /** Outlasts an outage of leaders or the coordinator, unless another broker may have a better view of it. */
    private void onReceiveFailed(FlotillaError error) {
        if (error.code().mayPass() && !context.controllerLost().getAsBoolean()) {
            receiveNanos = context.clock().nanos() + RETRY_NANOS;
        } else {
            receiveFailure = error;
        }
    }

    /** Runs four times per lock duration. Skips the records delivered since its last run, which under load is all. */
    private long renew(ReceiveRequest current, long now) {
        long intervalNanos = TimeUnit.MILLISECONDS.toNanos(Math.min(current.getLockMs(), processingTimeoutMs)) / 4;
        if (now >= renewNanos) {
            renewNanos = now + intervalNanos;
            timeOut(current, now);
            List<Receipt> renewed = window.lockedSince(now - intervalNanos);
            if (!renewed.isEmpty()) { // if this fails, the next run tries again
                var unused = update(renewed, renewal(current.getLockMs()), renewNanos)
                        .thenAccept(response -> execute(() -> onRenewed(renewed, response)));
            }
        }
        return window.hasLocks() ? renewNanos - now : NEVER;
    }

    /** Releases the overdue records that the worker has started as failed, and undoes the delivery of the others. */
    private void timeOut(ReceiveRequest current, long now) {
        boolean fullByDefault = defaultPrefetch && window.room() <= 0;
        PrefetchWindow.Expired expired =
                window.timeOut(now - TimeUnit.MILLISECONDS.toNanos(processingTimeoutMs), isRenewable(current));
        if (expired.isEmpty()) {
            return;
        }
        unresponsive = !idle;
        if (isStuck()) {
            cancelReceive();
        }
        if (!expired.waiting().isEmpty()) {
            var unused = update(expired.waiting(), Acknowledgement.newBuilder(), now + RELEASE_TIMEOUT_NANOS);
        }
        if (!expired.started().isEmpty()) {
            String reason = "not acknowledged within " + processingTimeoutMs + " ms";
            if (fullByDefault) {
                reason += ", with a full window; if the worker collects jobs before it acknowledges them, set prefetch"
                        + " to at least its batch size";
            }
            LOG.warn("A job of {} at {} was {}", QueueApi.groups(current), caller.host(), reason);
            send(ReceiveStreamResponse.newBuilder()
                    .addWarnings("a job was " + reason
                            + (isStuck() ? ". Acknowledge the outstanding jobs, or send idle, to get more" : "")));
            var unused = update(expired.started(), release(reason), now + RELEASE_TIMEOUT_NANOS);
        }
    }

    /** Frees the places of records that were acknowledged elsewhere, or whose locks were lost. */
    private void onRenewed(List<Receipt> receipts, AcknowledgeResponse response) {
        for (int i = 0; i < receipts.size(); i++) {
            AcknowledgeResult result = response.getResults(i);
            if (window.isLocked(receipts.get(i))
                    && result.hasError()
                    && Errors.ofMessage(result.getError()).code() == ErrorCode.INVALID_RECORD_STATE) {
                window.onFinished(List.of(receipts.get(i)), context.clock().nanos());
            }
        }
    }

    /** Returns the outstanding records, and closes the stream once nothing is in flight. Locks that remain expire. */
    private void finish(long now) {
        // A worker that leaves a silent or stopping broker has not failed.
        boolean stopping =
                context.registration().filter(BrokerRegistration::shuttingDown).isPresent();
        boolean failed = cancelled
                && !window.areLockedWaiting()
                && !stopping
                && !context.recovering().getAsBoolean();
        List<Receipt> receipts = new ArrayList<>(window.removeLocked());
        if (cancelled && stopping && context.image().get().featureLevel() >= FeatureRange.STREAM_BROKERS) {
            receipts.clear(); // the leaders end the locks after this broker's fencing, unless the worker renews them
        } else if (cancelled || failure != null) {
            // The consumer may still be processing them, so their keys stay blocked until the locks expire.
            Map<Integer, Boolean> ordered = new TreeMap<>();
            receipts.removeIf(receipt -> ordered.computeIfAbsent(
                    receipt.groupHash(), group -> config(receipt).orderedByKey()));
        }
        if (!receipts.isEmpty()) {
            CompletableFuture<AcknowledgeResponse> released = update(
                    receipts,
                    failed ? release("its consumer disconnected").setDelayMs(0) : Acknowledgement.newBuilder(),
                    now + RELEASE_TIMEOUT_NANOS);
            releasing = true;
            var unused = released.whenComplete((response, error) -> execute(() -> releasing = false));
        }
        // Waits for the topics even after a half-close, so that an unknown one is reported.
        if (receiving == null && !releasing && inFlightBytes == 0 && (unresolvedTopics == 0 || failure != null)) {
            close(failure);
        }
    }

    private static Acknowledgement.Builder release(String reason) {
        return Acknowledgement.newBuilder()
                .setType(AcknowledgeType.ACKNOWLEDGE_TYPE_RELEASE)
                .setReason(reason);
    }

    private static Acknowledgement.Builder renewal(int lockMs) {
        return Acknowledgement.newBuilder()
                .setType(AcknowledgeType.ACKNOWLEDGE_TYPE_RENEW)
                .setDelayMs(lockMs);
    }

    /**
     * Acts as the broker, which ends its stream's locks even after the caller's deadline has passed, or its ACLs were
     * removed. An acknowledgement without a type undoes the delivery.
     */
    private CompletableFuture<AcknowledgeResponse> update(
            List<Receipt> receipts, Acknowledgement.Builder each, long deadlineNanos) {
        Acknowledgement message = each.build();
        return queues.acknowledge(
                Objects.requireNonNull(subscription).getGroup(),
                receipts.stream()
                        .map(receipt -> new RecordAcknowledgement(receipt, message))
                        .toList(),
                AcknowledgeType.ACKNOWLEDGE_TYPE_UNSPECIFIED,
                false,
                () -> false,
                loop,
                CallContext.internal("receive-stream").until(deadlineNanos));
    }

    private void send(ReceiveStreamResponse.Builder response) {
        sentNanos = context.clock().nanos();
        sink.send(response.addAllWarnings(unsentWarnings).build());
        unsentWarnings = List.of();
    }

    @Override
    public void onHalfClose() {
        execute(() -> {
            if (subscription == null) {
                throw Limits.invalid("the stream has no request; send subscribe first");
            }
            end();
        });
    }

    @Override
    public void cancel() {
        execute(() -> {
            cancelled = true;
            end();
        });
    }

    @Override
    protected void onError(FlotillaError error) {
        failure = failure == null ? error : failure;
        end();
    }

    private void end() {
        ending = true;
        if (subscription == null) {
            close(failure);
        } else {
            cancelReceive();
        }
    }

    @Override
    protected void releaseResources() {
        cancelReceive();
    }

    private void cancelReceive() {
        if (receiving != null) {
            receiving.cancel(false);
        }
    }
}
