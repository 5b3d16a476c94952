package io.flotilla.chaos.checker;

import io.flotilla.chaos.history.Job;
import io.flotilla.chaos.history.Mop;
import io.flotilla.chaos.history.Op;
import io.flotilla.chaos.history.OpType;
import io.flotilla.chaos.history.Workload;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Replays the operations of one share group's workers, and checks the guarantees of docs/design/queues.md. */
final class QueueRules {
    /** A deposed leader checks its state epoch every 5 s, and stops delivering once that has taken 1 s. */
    private static final long DEPOSED_NANOS = TimeUnit.SECONDS.toNanos(6);

    private static final long NEVER = Long.MAX_VALUE;

    private final IndexedHistory history;
    private final Workload workload;
    private final Findings findings;
    private final List<Op> ops;
    private final Map<String, Partition> partitions = new TreeMap<>();

    /** The first and the last operation of each process. */
    private final Map<Integer, Op> started = new HashMap<>();

    private final Map<Integer, Op> previous = new HashMap<>();

    private final List<FailedRequest> failures = new ArrayList<>();

    /** Null if the run was aborted, in which case the history lacks the dead letters too. */
    private @Nullable Op drain;

    private long deliveries;
    private long deposedDeliveries;

    private record FailedRequest(long fromNanos, long toNanos) {}

    private static final class Partition {
        final NavigableMap<Long, JobState> jobs = new TreeMap<>();
        /** When each state epoch delivered its first record. */
        final NavigableMap<Long, Long> epochNanos = new TreeMap<>();
    }

    /** The fields that end in "At" hold the idx of the first such operation. */
    private static final class JobState {
        long deliveredAt = NEVER;
        long lastRequestedAt = -1;
        long acceptInvokedAt = NEVER;
        long acceptedAt = NEVER;
        boolean released;
        boolean rejected;
        boolean abandoned;
        boolean deadLettered;

        boolean isAccepted() {
            return acceptedAt != NEVER;
        }
    }

    private QueueRules(IndexedHistory history, Workload workload, Findings findings) {
        this.history = history;
        this.workload = workload;
        this.findings = findings;
        this.ops = history.ops().stream()
                .filter(op -> history.workload(op).orElse(null) == workload)
                .toList();
    }

    /** Returns a line for each queue workload, with the number of jobs that had each outcome. */
    static List<String> check(IndexedHistory history, Findings findings) {
        List<String> outcomes = new ArrayList<>();
        for (Workload workload : history.workloads()) {
            if (workload.isQueue()) {
                QueueRules queue = new QueueRules(history, workload, findings);
                queue.ops.forEach(queue::replay);
                queue.checkDrain();
                if (workload == Workload.ORDERED_QUEUE) {
                    history.partitions().forEach(queue::checkKeyOrder);
                }
                if (workload != Workload.QUEUE_CONSUMER) { // the Java client hides failed requests
                    queue.checkFaults();
                }
                outcomes.add(queue.checkOutcomes());
            }
        }
        return outcomes;
    }

    private void replay(Op op) {
        Op before = Objects.requireNonNullElse(previous.put(op.process(), op), op);
        if (op.type() == OpType.INFO && before.type() == OpType.INVOKE) {
            failures.add(new FailedRequest(before.tNanos(), op.tNanos()));
        }
        switch (op.f()) {
            case CLIENT -> started.put(op.process(), op);
            // The Java client prefetches, so it may have requested a job at any time since it started.
            case RECEIVE ->
                onReceive(
                        workload == Workload.QUEUE_CONSUMER ? started.getOrDefault(op.process(), before) : before, op);
            case ACKNOWLEDGE -> op.mops().forEach(mop -> onAck(op, (Mop.Ack) mop));
            case ABANDON -> reads(before).forEach(read -> job(read.key(), read.offset()).abandoned = true);
            case DEAD_LETTERS -> reads(op).forEach(read -> job(read.key(), read.offset()).deadLettered = true);
            case DRAIN -> drain = op;
            default -> {
                // Changes no job.
            }
        }
    }

    private void onReceive(Op request, Op response) {
        boolean deposed = false;
        for (Mop mop : response.mops()) {
            if (mop instanceof Mop.StateEpoch state) {
                NavigableMap<Long, Long> epochs = partition(state.key()).epochNanos;
                epochs.putIfAbsent(state.epoch(), response.tNanos());
                Map.Entry<Long, Long> successor = epochs.higherEntry(state.epoch());
                deposed = successor != null && request.tNanos() - successor.getValue() < DEPOSED_NANOS;
            }
        }
        for (Mop.Read read : reads(response)) {
            JobState job = job(read.key(), read.offset());
            deliveries++;
            job.deliveredAt = Math.min(job.deliveredAt, response.idx());
            job.lastRequestedAt = Math.max(job.lastRequestedAt, request.idx());
            if (job.acceptedAt > request.idx()) {
                continue;
            }
            // With key order, a leader commits each lock before it delivers, which a deposed one cannot.
            if (deposed && workload != Workload.ORDERED_QUEUE) {
                deposedDeliveries++;
            } else {
                findings.add(
                        AnomalyKind.ACCEPTED_REDELIVERY,
                        name(read.key(), read.offset()) + " was delivered to the request of op " + request.idx()
                                + ", but op " + job.acceptedAt + " had confirmed its acceptance",
                        List.of(job.acceptedAt, request.idx(), response.idx()));
            }
        }
    }

    private void onAck(Op op, Mop.Ack ack) {
        for (long offset : ack.offsets()) {
            JobState job = job(ack.key(), offset);
            boolean invoked = op.type() == OpType.INVOKE;
            if (ack.type() == Mop.AckType.ACCEPT && invoked) {
                job.acceptInvokedAt = Math.min(job.acceptInvokedAt, op.idx());
            } else if (ack.type() == Mop.AckType.ACCEPT) {
                job.acceptedAt = Math.min(job.acceptedAt, op.idx());
            }
            job.released |= ack.type() == Mop.AckType.RELEASE && !invoked;
            job.rejected |= ack.type() == Mop.AckType.REJECT;
        }
    }

    private void checkDrain() {
        Op drain = this.drain;
        if (drain == null) {
            findings.add(AnomalyKind.VACUOUS, "the " + workload + " workload did not wait for its queue to drain");
        } else if (drain.type() != OpType.OK) {
            findings.add(
                    AnomalyKind.UNDRAINED_QUEUE,
                    "the workers of " + workload + " were still receiving jobs or errors at op " + drain.idx(),
                    List.of(drain.idx()));
        } else {
            history.partitions()
                    .forEach(log -> log.log().keySet().forEach(offset -> {
                        JobState job = job(log.key(), offset);
                        if (!job.isAccepted() && !job.deadLettered) {
                            findings.add(
                                    AnomalyKind.LOST_JOB,
                                    name(log.key(), offset) + " was neither accepted nor dead-lettered when op "
                                            + drain.idx() + " found the queue empty",
                                    log.opsAt(offset, List.of(job.lastRequestedAt, drain.idx())));
                        }
                    }));
        }
    }

    /**
     * Compares each job with its key's previous one. That can reach the delivery limit without a worker's knowledge, so
     * if it is dead-lettered, only a later delivery shows that it was not finished.
     */
    private void checkKeyOrder(PartitionHistory log) {
        Map<Long, Long> lastOffsets = new HashMap<>();
        log.log().forEach((offset, values) -> {
            Long earlierOffset = lastOffsets.put(Job.key(values.first()), offset);
            long deliveredAt = job(log.key(), offset).deliveredAt;
            if (earlierOffset == null || deliveredAt == NEVER) {
                return;
            }
            JobState earlier = job(log.key(), earlierOffset);
            if (earlier.lastRequestedAt > deliveredAt
                    || (earlier.acceptInvokedAt > deliveredAt && !earlier.deadLettered && drain != null)) {
                findings.add(
                        AnomalyKind.KEY_ORDER,
                        name(log.key(), offset) + " was delivered by op " + deliveredAt + ", before offset "
                                + earlierOffset + " of the same key was finished",
                        List.of(deliveredAt, earlier.lastRequestedAt));
            }
        });
    }

    private void checkFaults() {
        for (FaultWindow window : FaultWindow.of(history.ops())) {
            if (failures.stream().noneMatch(failure -> window.overlaps(failure.fromNanos(), failure.toNanos()))) {
                findings.add(
                        AnomalyKind.VACUOUS,
                        "the " + window.label() + " interrupted no request of the " + workload + " workload",
                        List.of(window.start().idx()));
            }
        }
    }

    private String checkOutcomes() {
        long written = history.partitions().stream()
                .flatMap(log -> log.sent().stream())
                .filter(SentValue::isAcked)
                .count();
        int required = Job.required(history.has(Mop.Rule.FEWER_JOBS));
        if (written < required) {
            findings.add(AnomalyKind.VACUOUS, written + " jobs were written; at least " + required + " required");
        }
        return String.format(
                Locale.ROOT,
                "%s: %,d deliveries; %,d accepted (%,d after a release, %,d after a worker died);"
                        + " %,d dead-lettered (%,d rejected, %,d poison); %,d repeated by a deposed leader",
                workload,
                deliveries,
                count(JobState::isAccepted),
                require("accepted after a release", job -> job.isAccepted() && job.released),
                require("accepted after its worker died", job -> job.isAccepted() && job.abandoned),
                count(job -> job.deadLettered),
                require("rejected and dead-lettered", job -> job.deadLettered && job.rejected),
                require(
                        "released until it was dead-lettered",
                        job -> job.deadLettered && job.released && !job.rejected),
                deposedDeliveries);
    }

    private long require(String outcome, Predicate<JobState> test) {
        long count = count(test);
        if (count == 0) {
            findings.add(AnomalyKind.VACUOUS, "no job of the " + workload + " workload was " + outcome);
        }
        return count;
    }

    private long count(Predicate<JobState> test) {
        return partitions.values().stream()
                .flatMap(partition -> partition.jobs.values().stream())
                .filter(test)
                .count();
    }

    private Partition partition(String key) {
        return partitions.computeIfAbsent(key, none -> new Partition());
    }

    private JobState job(String key, long offset) {
        return partition(key).jobs.computeIfAbsent(offset, none -> new JobState());
    }

    private String name(String key, long offset) {
        return key + " offset " + offset + " (" + workload + ")";
    }

    private static List<Mop.Read> reads(Op op) {
        return op.mops().stream()
                .filter(Mop.Read.class::isInstance)
                .map(Mop.Read.class::cast)
                .toList();
    }
}
