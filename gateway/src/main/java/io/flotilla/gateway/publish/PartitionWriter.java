package io.flotilla.gateway.publish;

import io.flotilla.client.internal.batch.ProduceTransport;
import io.flotilla.gateway.cluster.GatewayContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.Outcome;
import io.flotilla.model.id.Endpoint;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.PartitionState;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.SparseSequence;
import io.flotilla.model.retry.AttemptErrors;
import io.flotilla.model.retry.Backoff;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Sends the batches of one producer to one partition, in order. Each pipelined request names the batch before it, so
 * the leader rejects all that follow a failure; the writer waits for these responses and then resends. An idle writer
 * can be discarded. Confined to the loop.
 */
final class PartitionWriter {
    /** With this many requests in flight, batches may wait and are then coalesced into one request. */
    private static final int IN_FLIGHT_COALESCING = 5;

    /** Below 1 MiB, up to which a leader validates a request without a thread hand-off. */
    private static final int REQUEST_BYTES_MAX = 1_000_000;

    private static final int IN_FLIGHT_MAX = 32;
    private static final int ATTEMPT_TIMEOUT_MS_MAX = 10_000;
    private static final Backoff.Limits BACKOFF = new Backoff.Limits(20, 500);
    private static final String NO_RESPONSE = "the leader has not responded";

    /** A writer without an acknowledgement for this long is stalled. Longer than a leader failover takes. */
    private static final long STALL_MS = 5_000;

    private static final FlotillaError SHED = FlotillaError.notApplied(
                    ErrorCode.OVERLOADED,
                    "nothing was acknowledged for " + STALL_MS
                            + " ms and other requests wait for network.memory.max.bytes;" + " retry later")
            .withRetryAfterMs(1_000);

    /** The rejections that one member of a shared batch can cause. */
    private static final Set<ErrorCode> RECORD_ERRORS =
            Set.of(ErrorCode.INVALID_RECORD, ErrorCode.INVALID_TIMESTAMP, ErrorCode.MESSAGE_TOO_LARGE);

    private final GatewayContext context;
    private final LeaderStreams streams;
    private final PartitionId partition;
    private final LongSupplier producerId;
    private final String transactionalId;
    private final Backoff backoff;
    private final AttemptErrors errors = new AttemptErrors();

    /** Oldest first; their batches precede the queued ones. */
    private final Deque<Attempt> attempts = new ArrayDeque<>(1);

    private final Deque<PendingBatch> queue = new ArrayDeque<>(1);
    /** The batches that have left the queue, and are in no attempt yet. */
    private List<PendingBatch> sending = List.of();

    private int leaderEpoch = -1;
    /** An attempt failed, and others are still in flight. */
    private boolean draining;

    private long progressNanos;
    private long retryAtNanos;
    private String delayReason = NO_RESPONSE;

    /**
     * @param producerId negative until it is allocated
     * @param transactionalId empty unless the batches are transactional; those are sent one at a time, because they
     *     cannot name the batch before them
     */
    PartitionWriter(
            GatewayContext context,
            LeaderStreams streams,
            PartitionId partition,
            LongSupplier producerId,
            String transactionalId,
            RandomGenerator random) {
        this.context = context;
        this.streams = streams;
        this.partition = partition;
        this.producerId = producerId;
        this.transactionalId = transactionalId;
        this.backoff = new Backoff(BACKOFF, random::nextDouble);
        this.progressNanos = context.clock().nanos();
    }

    /** The caller must then call {@link #advance}. */
    void add(PendingBatch batch) {
        queue.add(batch);
    }

    boolean isIdle() {
        return queue.isEmpty() && attempts.isEmpty();
    }

    /** Applies deadlines, cancellations, metadata changes and the end of a backoff. */
    void tick() {
        long nowNanos = context.clock().nanos();
        attempts.forEach(attempt -> attempt.batches.forEach(batch -> batch.expire(nowNanos, delayReason)));
        queue.removeIf(batch -> batch.expire(nowNanos, delayReason));
        boolean stalled = nowNanos - progressNanos >= TimeUnit.MILLISECONDS.toNanos(STALL_MS);
        if (stalled && context.controllerLost().getAsBoolean()) {
            failAll(GatewayContext.ISOLATED);
            progressNanos = nowNanos;
        } else if (stalled && context.budget().waitingRequests() > 0) {
            // The first batch stays, so that the writer remembers the stall and sheds new batches without delay.
            while (queue.size() > 1) {
                queue.removeLast().fail(SHED);
            }
        }
        advance();
    }

    /** Sends what may be sent now. */
    void advance() {
        long nowNanos = context.clock().nanos();
        MetadataImage image = context.image().get();
        PartitionState state = image.topics().partition(partition).orElse(null);
        if (state == null) {
            failAll(FlotillaError.notApplied(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, "the topic was deleted"));
            return;
        }
        if (context.cutOff().getAsBoolean() && needsAnotherBroker(image, state)) {
            failAll(GatewayContext.ISOLATED);
            return;
        }
        if (state.leaderEpoch() != leaderEpoch) {
            leaderEpoch = state.leaderEpoch();
            requeueAttempts(); // the old leader may never respond
            backoff.reset();
            retryAtNanos = nowNanos;
        } else if (draining && attempts.stream().allMatch(attempt -> attempt.finished)) {
            requeueAttempts();
        }
        if (draining || queue.isEmpty() || nowNanos - retryAtNanos < 0) {
            return;
        }
        Optional<Endpoint> leader = image.brokers().internalEndpoint(state.leader());
        if (leader.isEmpty()) {
            delayReason = "the partition has no leader";
        } else if (producerId.getAsLong() < 0) {
            delayReason = "the controller has not allocated a producer id";
        } else {
            for (var batches = takeBatches(nowNanos); !batches.isEmpty(); batches = takeBatches(nowNanos)) {
                send(leader.get(), batches, nowNanos);
            }
        }
    }

    private boolean needsAnotherBroker(MetadataImage image, PartitionState state) {
        return state.isr().size() > 1
                || !image.brokers().internalEndpoint(state.leader()).equals(Optional.of(context.self()));
    }

    /** Removes the batches of the next request from the queue; none if it has to wait. */
    private List<PendingBatch> takeBatches(long nowNanos) {
        List<PendingBatch> taken = new ArrayList<>();
        sending = taken;
        long last = lastSequenceInFlight();
        int bytes = 0;
        while (!queue.isEmpty()) {
            PendingBatch next = queue.element();
            if (next.expire(nowNanos, delayReason)) {
                queue.remove();
                continue;
            }
            if (!taken.isEmpty() && next.sharesWith(taken.get(0))) {
                taken.add(queue.remove());
                continue;
            }
            bytes += next.sizeBytes();
            boolean fits = taken.isEmpty()
                    ? mayStartRequest(next)
                    : !taken.get(0).isSentAlone() && !next.isSentAlone() && bytes <= REQUEST_BYTES_MAX;
            fits &= transactionalId.isEmpty() || (attempts.isEmpty() && taken.isEmpty());
            if (!fits || next.sequence() <= last) { // a resent sequence waits until nothing is in flight
                break;
            }
            last = next.sequence();
            taken.add(queue.remove());
        }
        return taken;
    }

    /** A batch waits for a full request only while as much is in flight, which keeps the leader busy. */
    private boolean mayStartRequest(PendingBatch first) {
        if (attempts.size() >= IN_FLIGHT_MAX) {
            return false;
        }
        if (attempts.size() < IN_FLIGHT_COALESCING || first.isSentAlone()) {
            return true;
        }
        long bytesInFlight = 0;
        for (Attempt attempt : attempts) {
            bytesInFlight += attempt.sizeBytes;
        }
        return bytesInFlight >= REQUEST_BYTES_MAX
                ? queuedBytes() > REQUEST_BYTES_MAX
                : first.isLarge() || queuedBytes() > BatchEncoder.BATCH_BYTES_MAX;
    }

    /** Estimated from the first two batches, to take constant time. The queue must not be empty. */
    private long queuedBytes() {
        Iterator<PendingBatch> batches = queue.iterator();
        long first = batches.next().sizeBytes();
        return batches.hasNext() ? (first + batches.next().sizeBytes()) * queue.size() / 2 : first;
    }

    private long lastSequenceInFlight() {
        return attempts.isEmpty() ? SparseSequence.NONE : attempts.getLast().lastSequence;
    }

    private void send(Endpoint leader, List<PendingBatch> batches, long nowNanos) {
        long id = producerId.getAsLong();
        SharedBatch.mergeRuns(batches, id);
        long remainingNanos = 0;
        List<ByteBuffer> entries = new ArrayList<>(1);
        var offsetDeltas = new int[batches.size()];
        int entryStart = 0;
        int records = 0;
        for (int i = 0; i < batches.size(); i++) {
            PendingBatch batch = batches.get(i);
            remainingNanos = Math.max(remainingNanos, batch.remainingNanos(nowNanos));
            ByteBuffer entry = batch.beginAttempt(id);
            if (i == 0 || !batch.sharesWith(batches.get(i - 1))) {
                entries.add(entry.duplicate());
                entryStart = records;
                records += BatchView.at(entry, 0).recordCount();
            }
            offsetDeltas[i] = entryStart + batch.offsetDelta();
        }
        if (backoff.failures() == 0) {
            delayReason = NO_RESPONSE;
            errors.clear();
        }
        long previous = lastSequenceInFlight();
        Attempt attempt = new Attempt(batches, offsetDeltas, previous != SparseSequence.NONE);
        attempts.add(attempt);
        int timeoutMs = (int) Math.min(ATTEMPT_TIMEOUT_MS_MAX, TimeUnit.NANOSECONDS.toMillis(remainingNanos) + 1);
        var destination = new ProduceTransport.Destination(partition.topic(), partition.partition(), leaderEpoch);
        streams.send(leader, destination, entries, previous, transactionalId, timeoutMs, attempt);
    }

    /** Returns unfinished batches to the queue in their order. Outstanding responses will be ignored. */
    private void requeueAttempts() {
        while (!attempts.isEmpty()) {
            Attempt attempt = attempts.getLast();
            for (int i = attempt.batches.size() - 1; i >= 0; i--) {
                PendingBatch batch = attempt.batches.get(i);
                if (!attempt.finished) {
                    batch.onAttemptFailed(Outcome.UNKNOWN, false);
                }
                if (!batch.isDone()) {
                    queue.addFirst(batch);
                }
            }
            attempt.finished = true;
            attempts.removeLast();
        }
        draining = false;
    }

    private void failAll(FlotillaError error) {
        requeueAttempts();
        queue.forEach(batch -> batch.fail(error));
        queue.clear();
    }

    /** Fails every batch after an exception, without running the code that may have thrown it. */
    void abort(FlotillaError error) {
        for (Attempt attempt : attempts) {
            attempt.finished = true;
            attempt.batches.forEach(batch -> batch.fail(error));
        }
        attempts.clear();
        sending.forEach(batch -> batch.fail(error));
        failAll(error);
    }

    /** One produce request. */
    private final class Attempt implements LeaderStreams.ResponseHandler {
        private final List<PendingBatch> batches;
        /** For each batch, the position of its first record in the request. */
        private final int[] offsetDeltas;

        private final int sizeBytes;
        private final long lastSequence;
        private final @Nullable SharedBatch sharedInDoubt;
        private final boolean resendsSharedBatch;
        private final boolean pipelined;
        private boolean finished;

        Attempt(List<PendingBatch> batches, int[] offsetDeltas, boolean pipelined) {
            this.batches = batches;
            this.offsetDeltas = offsetDeltas;
            this.sizeBytes = batches.stream().mapToInt(PendingBatch::sizeBytes).sum();
            this.lastSequence = batches.get(batches.size() - 1).sequence();
            this.sharedInDoubt = batches.get(0).sharedInDoubt();
            this.resendsSharedBatch = sharedInDoubt != null && batches.get(0).isShared();
            this.pipelined = pipelined;
        }

        @Override
        public void onAcknowledged(long baseOffset, boolean duplicate) {
            if (finished) {
                return;
            }
            finished = true;
            backoff.reset();
            progressNanos = context.clock().nanos();
            for (int i = 0; i < batches.size(); i++) {
                batches.get(i).acknowledge(baseOffset + offsetDeltas[i], duplicate);
            }
            while (!draining && !attempts.isEmpty() && attempts.element().finished) {
                attempts.remove();
            }
            advance();
        }

        /**
         * A non-retriable error may be caused by another batch of the request or by an earlier request, so it is final
         * only for a batch that was sent alone and first.
         */
        @Override
        public void onFailed(FlotillaError error) {
            if (finished) {
                return;
            }
            finished = true;
            boolean retriable = error.code().mayPass();
            batches.forEach(batch -> batch.onAttemptFailed(error.outcome(), !retriable && !pipelined));
            long nowNanos = context.clock().nanos();
            boolean isFinal = !retriable && !pipelined && (batches.size() == 1 || resendsSharedBatch);
            if (isFinal && !tryRegroup(error.code())) {
                batches.forEach(batch -> batch.fail(error));
            } else if (retriable && nowNanos - retryAtNanos >= 0) {
                retryAtNanos = nowNanos + backoff.nextNanos(error);
                errors.add(error);
                delayReason = error.code() + ": " + errors.withCause(error).message();
            }
            draining = true;
            advance();
        }

        /** Splits or restores a shared batch with an unknown outcome, if another member may have caused the error. */
        private boolean tryRegroup(ErrorCode code) {
            SharedBatch shared = sharedInDoubt;
            if (shared == null) {
                return false;
            }
            boolean otherRecordsStored = code == ErrorCode.INVALID_REQUEST;
            if (resendsSharedBatch && shared.isSequenceTaken() && otherRecordsStored) {
                shared.fence();
                batches.forEach(PendingBatch::leaveSharedBatch);
            } else if (resendsSharedBatch && !shared.isSequenceTaken() && RECORD_ERRORS.contains(code)) {
                batches.forEach(PendingBatch::leaveSharedBatch);
            } else if (!resendsSharedBatch && otherRecordsStored) {
                shared.onSequenceTaken(); // a resend shows whether those records are its own
                batches.forEach(batch -> batch.rejoin(shared));
                queue.forEach(batch -> batch.rejoin(shared));
            } else {
                return false;
            }
            return true;
        }
    }
}
