package io.flotilla.gateway.consume;

import io.flotilla.broker.api.CallbackFuture;
import io.flotilla.broker.metadata.ControlLoop;
import io.flotilla.gateway.cluster.GatewayContext;
import io.flotilla.gateway.queue.LeaderRanking;
import io.flotilla.gateway.queue.QueueApi;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.image.ShareGroupConfig;
import io.flotilla.model.wire.Errors;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.proto.v1.AcknowledgeRequest;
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
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A ReceiveStream. It has one Receive in flight while fewer than {@code prefetch} records are outstanding, and any
 * number of Acknowledge requests beside it. Confined to the loop.
 */
final class QueueSession extends AbstractSession<ReceiveStreamResponse>
        implements ConsumeSession<ReceiveStreamRequest> {
    private static final int PREFETCH_MAX = 10_000;
    private static final int RECEIVE_RECORDS_MAX = 1_000;
    private static final int RECEIVE_WAIT_MS = 20_000;
    private static final long KEEPALIVE_NANOS = TimeUnit.SECONDS.toNanos(10);
    private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(250);
    private static final long RELEASE_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(5);

    /** Heap estimates: per outstanding record, per acknowledgement in flight, and per request in flight. */
    private static final int RECEIPT_BYTES = 160;

    private static final int ACKNOWLEDGEMENT_BYTES = 256;
    private static final int REQUEST_BYTES = 1_024;

    /** No further request is read while those in flight take this much. */
    private static final int IN_FLIGHT_BYTES_MAX = 4 << 20;

    /** Nor after this many confirmations, if the client is not reading. */
    private static final int UNREAD_CONFIRMATIONS_MAX = 10_000;

    private final QueueApi queues;
    private final LeaderRanking ranking = new LeaderRanking();

    /** The receipts of outstanding records, and when their processing timeouts started, oldest first. */
    private final Map<String, Long> locked = new LinkedHashMap<>();

    /** The receipts that have timed out. They are outstanding until the client acknowledges them. */
    private final Set<String> timedOut = new HashSet<>();

    /**
     * The receipt of a record on its last attempt. No other record is received while it is outstanding and not renewed.
     */
    private @Nullable String lastAttempt;

    /** Lacks max_records. Null until the subscription arrives. */
    private @Nullable ReceiveRequest subscription;

    private int prefetch;
    private int processingTimeoutMs;
    private int unresolvedTopics;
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

    QueueSession(
            GatewayContext context,
            ConsumeMemory memory,
            ControlLoop loop,
            CallContext caller,
            ResponseSink<ReceiveStreamResponse> sink,
            QueueApi queues) {
        super(context, memory, loop, caller, sink);
        this.queues = queues;
        this.sentNanos = context.clock().nanos();
        this.receiveNanos = sentNanos;
        this.renewNanos = sentNanos;
    }

    @Override
    public void onRequest(ReceiveStreamRequest request, Runnable handled) {
        long bytes = REQUEST_BYTES
                + request.getSerializedSize()
                + (long) ACKNOWLEDGEMENT_BYTES
                        * (request.getAcknowledgementsCount()
                                + request.getSubscribe().getTopicsCount());
        sink.memory().charge(bytes);
        execute(() -> {
            if (ending) {
                return;
            }
            readNext = handled;
            if (subscription == null) {
                sink.memory().release(bytes);
                subscribe(request);
            } else if (request.hasSubscribe()) {
                throw Limits.invalid("the stream is already subscribed; open a new stream to change the subscription");
            } else {
                acknowledge(subscription, request.getAcknowledgementsList(), bytes);
            }
        });
    }

    private void subscribe(ReceiveStreamRequest request) {
        if (!request.hasSubscribe() || request.getAcknowledgementsCount() > 0) {
            throw Limits.invalid("the first request must set subscribe, and nothing else");
        }
        QueueSubscription given = request.getSubscribe();
        int msMax = ShareGroupConfig.LOCK_MS_MAX;
        int groupLockMs =
                context.image().get().shareGroupConfig(given.getGroup()).lockMs();
        prefetch = Limits.inRange("prefetch", given.getPrefetch(), 1, PREFETCH_MAX, 100);
        processingTimeoutMs =
                Limits.inRange("processing_timeout_ms", given.getProcessingTimeoutMs(), 1_000, msMax, 300_000);
        ReceiveRequest receive = ReceiveRequest.newBuilder()
                .setGroup(given.getGroup())
                .addAllTopics(given.getTopicsList())
                .setWaitMs(RECEIVE_WAIT_MS)
                .setLockMs(Limits.inRange("lock_ms", given.getLockMs(), 1_000, msMax, groupLockMs))
                .setMaxMessageBytes(given.getMaxMessageBytes())
                .build();
        queues.check(receive, caller);
        reserveStateBytes((long) prefetch * RECEIPT_BYTES, receive.getTopicsList());
        subscription = receive;
        processingTimeoutMs =
                config().renewEnabled() ? processingTimeoutMs : Math.min(processingTimeoutMs, receive.getLockMs());
        unresolvedTopics = receive.getTopicsCount();
        receive.getTopicsList().forEach(name -> requireTopic(name, 0, topic -> unresolvedTopics--));
    }

    /** A record's place in the prefetch window is free at once, so that the next Receive overlaps with the write. */
    private void acknowledge(ReceiveRequest current, List<Acknowledgement> acks, long bytes) {
        CompletableFuture<AcknowledgeResponse> confirmed = queues.acknowledgeForStream(
                AcknowledgeRequest.newBuilder()
                        .setGroup(current.getGroup())
                        .addAllAcknowledgements(acks.stream()
                                .map(ack -> keepingLock(ack, current.getLockMs()))
                                .toList())
                        .build(),
                caller);
        Long now = context.clock().nanos();
        for (Acknowledgement ack : acks) {
            boolean renew = ack.getType() == AcknowledgeType.ACKNOWLEDGE_TYPE_RENEW;
            if (locked.remove(ack.getReceipt()) != null) {
                if (renew) {
                    locked.put(ack.getReceipt(), now);
                    lastAttempt = ack.getReceipt().equals(lastAttempt) ? null : lastAttempt;
                }
            } else if (!renew) {
                timedOut.remove(ack.getReceipt());
            }
        }
        long number = ++requests;
        inFlightBytes += bytes;
        var unused = confirmed.whenComplete((response, error) -> execute(() -> {
            inFlightBytes -= bytes;
            sink.memory().release(bytes);
            if (error != null) {
                throw StatusErrors.ofFailure(CallbackFuture.cause(error)).exception();
            }
            unreadConfirmations++;
            send(ReceiveStreamResponse.newBuilder()
                    .setConfirmedRequest(number)
                    .addAllResults(response.getResultsList()));
        }));
    }

    /** A renewal must not shorten a lock that this stream renews only every {@code lockMs / 4}. */
    private Acknowledgement keepingLock(Acknowledgement ack, int lockMs) {
        boolean shortens = ack.getType() == AcknowledgeType.ACKNOWLEDGE_TYPE_RENEW
                && ack.getDelayMs() >= 0
                && ack.getDelayMs() < lockMs;
        return shortens && locked.containsKey(ack.getReceipt())
                ? ack.toBuilder().setDelayMs(lockMs).build()
                : ack;
    }

    private ShareGroupConfig config() {
        return context.image()
                .get()
                .shareGroupConfig(Objects.requireNonNull(subscription).getGroup());
    }

    @Override
    long advance(long now) {
        ReceiveRequest current = subscription;
        if (current == null) {
            if (now - sentNanos >= Limits.TIMEOUT_NANOS) {
                throw Limits.invalid("no request arrived within " + Limits.TIMEOUT_MS + " ms; send subscribe first");
            }
            return sentNanos + Limits.TIMEOUT_NANOS - now;
        } else if (ending) {
            finish(current, now);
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
        if (receiveFailure != null && locked.isEmpty()) {
            throw receiveFailure.exception();
        } else if (!ready) {
            return wait;
        } else if (now - sentNanos >= KEEPALIVE_NANOS) {
            send(ReceiveStreamResponse.newBuilder());
        }
        return Math.min(Math.min(wait, receive(current, now)), sentNanos + KEEPALIVE_NANOS - now);
    }

    private long receive(ReceiveRequest current, long now) {
        int room = Math.min(RECEIVE_RECORDS_MAX, prefetch - locked.size() - timedOut.size());
        if (now < receiveNanos) {
            return receiveNanos - now;
        } else if (room > 0
                && !locked.containsKey(lastAttempt)
                && receiving == null
                && receiveFailure == null
                && unresolvedTopics == 0) {
            receiving = queues.receiveForStream(
                    current.toBuilder().setMaxRecords(room).build(), ranking, caller);
            var unused = receiving.whenComplete((response, error) -> execute(() -> {
                receiving = null;
                if (error == null) {
                    onReceived(response.getRecordsList());
                } else if (!ending) {
                    onReceiveFailed(StatusErrors.ofFailure(CallbackFuture.cause(error)));
                }
            }));
        }
        return NEVER;
    }

    private void onReceived(List<ReceivedRecord> records) {
        Long now = context.clock().nanos();
        if (records.isEmpty()) { // shortly before the call's deadline, Receive no longer waits
            receiveNanos = now + (caller.expired(now + RETRY_NANOS) ? RETRY_NANOS : 0);
        } else if (ending && subscription != null) {
            var unused = queues.undo(
                    request(
                            subscription,
                            records.stream().map(ReceivedRecord::getReceipt).toList(),
                            Acknowledgement.newBuilder()),
                    broker(now + RELEASE_TIMEOUT_NANOS));
        } else {
            records.forEach(record -> locked.put(record.getReceipt(), now));
            int count = records.get(0).getDeliveryCount();
            lastAttempt = count > 1 && count >= config().deliveriesMax()
                    ? records.get(0).getReceipt()
                    : null;
            send(ReceiveStreamResponse.newBuilder().addAllRecords(records));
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
            List<String> renewed = new ArrayList<>();
            List<String> expired = new ArrayList<>();
            locked.forEach((receipt, sinceNanos) -> {
                if (now - sinceNanos >= TimeUnit.MILLISECONDS.toNanos(processingTimeoutMs)) {
                    expired.add(receipt);
                } else if (now - sinceNanos >= intervalNanos) {
                    renewed.add(receipt);
                }
            });
            expired.forEach(locked::remove);
            timedOut.addAll(expired);
            if (!expired.isEmpty()) {
                var unused = queues.acknowledgeForStream(
                        request(current, expired, release("not acknowledged within " + processingTimeoutMs + " ms")),
                        broker(now + RELEASE_TIMEOUT_NANOS));
            }
            if (!renewed.isEmpty()) { // if this fails, the next run tries again
                var renewal = Acknowledgement.newBuilder()
                        .setType(AcknowledgeType.ACKNOWLEDGE_TYPE_RENEW)
                        .setDelayMs(current.getLockMs());
                var unused = queues.acknowledgeForStream(request(current, renewed, renewal), broker(renewNanos))
                        .thenAccept(response -> execute(() -> onRenewed(renewed, response)));
            }
        }
        return locked.isEmpty() ? NEVER : renewNanos - now;
    }

    /** Frees the places of records that were acknowledged elsewhere, or whose locks were lost. */
    private void onRenewed(List<String> receipts, AcknowledgeResponse response) {
        for (int i = 0; i < receipts.size(); i++) {
            AcknowledgeResult result = response.getResults(i);
            if (result.hasError() && Errors.ofMessage(result.getError()).code() == ErrorCode.INVALID_RECORD_STATE) {
                locked.remove(receipts.get(i));
            }
        }
    }

    /** Returns the outstanding records, and closes the stream once nothing is in flight. Locks that remain expire. */
    private void finish(ReceiveRequest current, long now) {
        if ((cancelled || failure != null) && config().orderedByKey()) {
            // The consumer may still be processing them, so their keys stay blocked until the locks expire.
            locked.clear();
        }
        if (!locked.isEmpty()) {
            CallContext broker = broker(now + RELEASE_TIMEOUT_NANOS);
            List<String> receipts = List.copyOf(locked.keySet());
            locked.clear();
            CompletableFuture<AcknowledgeResponse> released = cancelled
                    ? queues.acknowledgeForStream(
                            request(
                                    current,
                                    receipts,
                                    release("its consumer disconnected").setDelayMs(0)),
                            broker)
                    : queues.undo(request(current, receipts, Acknowledgement.newBuilder()), broker);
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

    private static AcknowledgeRequest request(
            ReceiveRequest current, List<String> receipts, Acknowledgement.Builder each) {
        AcknowledgeRequest.Builder request = AcknowledgeRequest.newBuilder().setGroup(current.getGroup());
        receipts.forEach(
                receipt -> request.addAcknowledgements(each.setReceipt(receipt).build()));
        return request.build();
    }

    /** The broker ends its stream's locks even after the caller's deadline has passed, or its ACLs were removed. */
    private static CallContext broker(long deadlineNanos) {
        return CallContext.internal("receive-stream").until(deadlineNanos);
    }

    private void send(ReceiveStreamResponse.Builder response) {
        sentNanos = context.clock().nanos();
        sink.send(response.build());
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
    void onError(FlotillaError error) {
        failure = failure == null ? error : failure;
        end();
    }

    private void end() {
        ending = true;
        if (subscription == null) {
            close(failure);
        } else {
            releaseResources();
        }
    }

    @Override
    void releaseResources() {
        if (receiving != null) {
            receiving.cancel(false);
        }
    }
}
