package io.flotilla.broker.request.api.data;

import io.flotilla.broker.loop.CallFailures;
import io.flotilla.broker.loop.ControlLoop;
import io.flotilla.broker.replication.partition.Partition;
import io.flotilla.broker.replication.partition.request.ResultCallback;
import io.flotilla.broker.request.api.TopicReference;
import io.flotilla.broker.request.api.data.PartitionResolver.Availability;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.time.Clock;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Finds the partitions for the requests of one stream or call, and delays requests for a partition that was only just
 * created: CreateTopics and CreatePartitions return before the leader has applied the change and created the log.
 * Nothing waits for an election, so clients fail over at once.
 *
 * <p>Requests for one partition keep their order. While any request waits, later ones are delayed until the next retry.
 * Called on the call's thread; replies run there or on the retry loop.
 */
public final class PartitionLookup {
    static final int WAITING_MAX = 10_000;

    private static final long RETRY_NANOS = 5_000_000L;
    private static final long WAIT_NANOS_MAX = 30_000_000_000L;

    private final PartitionResolver partitions;
    private final Clock clock;
    private final Ports ports;
    private final Queue<Lookup> waiting = new ConcurrentLinkedQueue<>();

    /** Queued lookups whose callback has not finished. A retry is scheduled or running while this is positive. */
    private final AtomicInteger unfinished = new AtomicInteger();

    /**
     * Shared by all lookups of a broker.
     *
     * @param loop runs the retries
     * @param controllerRevision see {@link ControllerRevision}
     */
    public record Ports(ControlLoop loop, Supplier<CompletableFuture<Long>> controllerRevision) {}

    PartitionLookup(PartitionResolver partitions, Clock clock, Ports ports) {
        this.partitions = partitions;
        this.clock = clock;
        this.ports = ports;
    }

    /** Replies with the result of {@link PartitionResolver#find(TopicReference, int)}. */
    void find(TopicReference topic, int partition, long deadlineNanos, ResultCallback<Partition> reply) {
        submit(new Lookup(topic, partition, false, deadlineNanos, reply));
    }

    /** Replies with the result of {@link PartitionResolver#findToWrite}. */
    void findToWrite(TopicReference topic, int partition, long deadlineNanos, ResultCallback<Partition> reply) {
        submit(new Lookup(topic, partition, true, deadlineNanos, reply));
    }

    private void submit(Lookup lookup) {
        if (unfinished.get() == 0 && lookup.resolve()) {
            lookup.complete();
        } else if (unfinished.get() >= WAITING_MAX) {
            lookup.reply.onFailure(FlotillaError.notApplied(
                    ErrorCode.OVERLOADED,
                    WAITING_MAX + " requests of this stream are waiting for new partitions; retry later"));
        } else {
            boolean first = unfinished.getAndIncrement() == 0;
            waiting.add(lookup);
            if (first) {
                ports.loop().after(RETRY_NANOS, this::retry);
            }
        }
    }

    /** Resolves newest first, so that if a partition appears midway, no request overtakes an earlier one. */
    private void retry() {
        List<Lookup> snapshot = List.copyOf(waiting);
        Deque<Lookup> resolved = new ArrayDeque<>();
        for (int i = snapshot.size() - 1; i >= 0; i--) {
            if (snapshot.get(i).resolve()) {
                resolved.addFirst(snapshot.get(i));
            }
        }
        waiting.removeIf(Lookup::isResolved);
        for (Lookup lookup : resolved) {
            CallFailures.guard("a delayed request", lookup::complete, lookup.reply::onFailure)
                    .run();
        }
        if (unfinished.addAndGet(-resolved.size()) > 0) {
            ports.loop().after(RETRY_NANOS, this::retry);
        }
    }

    private final class Lookup {
        private final TopicReference topic;
        private final int partition;
        private final boolean write;
        private final long untilNanos;
        private final ResultCallback<Partition> reply;
        private @Nullable CompletableFuture<Long> controllerRevision;
        private @Nullable Partition found;
        private @Nullable FlotillaError error;

        Lookup(
                TopicReference topic,
                int partition,
                boolean write,
                long deadlineNanos,
                ResultCallback<Partition> reply) {
            this.topic = topic;
            this.partition = partition;
            this.write = write;
            this.reply = reply;
            long nowNanos = clock.nanos();
            // Give up after 90% of the timeout, so that the client gets a NOT_APPLIED error instead of timing out.
            this.untilNanos = nowNanos + Math.min((deadlineNanos - nowNanos) / 10 * 9, WAIT_NANOS_MAX);
        }

        boolean resolve() {
            try {
                if (mayAppear() && clock.nanos() - untilNanos < 0) {
                    return false;
                }
                found = write ? partitions.findToWrite(topic, partition) : partitions.find(topic, partition);
            } catch (RuntimeException e) {
                error = CallFailures.toError("a partition lookup", e);
            }
            return true;
        }

        private boolean mayAppear() {
            // Read the revision first, so that the availability below is based on metadata at least as new.
            long appliedRevision = partitions.image().revision();
            Availability availability = partitions.availability(topic, partition);
            if (availability != Availability.UNKNOWN) {
                return availability == Availability.CREATING;
            }
            if (controllerRevision == null) {
                controllerRevision = ports.controllerRevision().get();
            }
            return appliedRevision < controllerRevision.getNow(Long.MAX_VALUE);
        }

        boolean isResolved() {
            return found != null || error != null;
        }

        void complete() {
            if (found != null) {
                reply.onResult(found);
            } else {
                reply.onFailure(Objects.requireNonNull(error));
            }
        }
    }
}
