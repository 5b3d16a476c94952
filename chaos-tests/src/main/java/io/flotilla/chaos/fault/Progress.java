package io.flotilla.chaos.fault;

import io.flotilla.chaos.checker.Availability;
import io.flotilla.chaos.history.Mop;
import io.flotilla.chaos.history.Op;
import io.flotilla.chaos.history.Op.Act;
import io.flotilla.chaos.history.OpType;
import io.flotilla.chaos.history.Workload;
import java.util.Collections;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/** Tracks whether each workload has written or read a record on each partition since {@link #mark}. Not thread-safe. */
final class Progress {
    /** A consumer that has not polled for this long counts as closed, because the history does not record a close. */
    private static final long RETIRED_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** Shorter than the stall that {@link Availability} reports if the fault ends during it. */
    private static final long STALL_NANOS = Availability.TARGET_NANOS - TimeUnit.SECONDS.toNanos(2);

    private final List<String> partitions;
    private final Map<Integer, Client> clients = new HashMap<>();
    private final Set<Workload> workloads = EnumSet.noneOf(Workload.class);
    private final Map<Flow, Long> firstWritten = new HashMap<>();
    private final Map<Flow, Long> lastConsumed = new HashMap<>();
    private long resetNanos;
    private long markNanos;
    private long latestNanos;
    private int successfulSends;
    private long acked;
    private boolean unknownOutcome;

    private record Flow(Workload workload, String partition) {}

    private static final class Client {
        final Workload workload;
        final Map<String, Long> lastRead = new HashMap<>();
        final Map<String, Long> ackedNanos = new HashMap<>();
        Op lastOp;
        long invokedNanos;

        Client(Workload workload, Op declaration) {
            this.workload = workload;
            this.lastOp = declaration;
        }
    }

    Progress(List<String> partitions) {
        this.partitions = partitions;
    }

    /** Resets the counts at the start of a fault. */
    void reset(long nowNanos) {
        resetNanos = nowNanos;
        unknownOutcome = false;
        successfulSends = 0;
        mark(nowNanos);
    }

    /** From now on, only sends invoked after this time count as progress. */
    void mark(long nowNanos) {
        markNanos = nowNanos;
        firstWritten.clear();
    }

    void accept(Op op) {
        latestNanos = op.tNanos();
        if (op.f() == Act.CLIENT && op.mops().get(0) instanceof Mop.Client declared) {
            clients.put(op.process(), new Client(declared.workload(), op));
            workloads.add(declared.workload());
        }
        Client client = clients.get(op.process());
        if (client == null || op.f() == Act.HANDLED_ERROR) {
            return;
        }
        client.lastOp = op;
        if (op.type() == OpType.INVOKE) {
            client.invokedNanos = op.tNanos();
            return;
        }
        if (op.f() == Act.SEND && op.type() == OpType.OK && client.invokedNanos > resetNanos) {
            successfulSends++;
        }
        for (Mop mop : op.mops()) {
            if (mop instanceof Mop.Read read && !client.workload.rebalances()) {
                client.lastRead.put(read.key(), read.offset());
                lastConsumed.merge(new Flow(client.workload, read.key()), read.offset(), Math::max);
            } else if (mop instanceof Mop.Position commit && op.f() == Act.COMMIT && op.type() == OpType.OK) {
                lastConsumed.merge(new Flow(client.workload, commit.key()), commit.offset() - 1, Math::max);
            } else if (mop instanceof Mop.Ack ack && ack.type() == Mop.AckType.ACCEPT) {
                lastConsumed.merge(new Flow(client.workload, ack.key()), Collections.max(ack.offsets()), Math::max);
            } else if (mop instanceof Mop.Send send) {
                if (send.outcome() == Mop.SendOutcome.ACKED) {
                    acked++;
                    client.ackedNanos.put(send.key(), op.tNanos());
                }
                unknownOutcome |= send.outcome() == Mop.SendOutcome.UNKNOWN && op.tNanos() > resetNanos;
                if (send.outcome() == Mop.SendOutcome.ACKED && client.invokedNanos > markNanos) {
                    firstWritten.putIfAbsent(new Flow(client.workload, send.key()), send.offset());
                }
            }
        }
    }

    /** Describes the partitions or clients without progress since the mark; empty if there are none. */
    String stalled() {
        List<String> unwritten = partitions.stream()
                .filter(partition -> newOffset(partition).isEmpty())
                .toList();
        if (!unwritten.isEmpty()) {
            return "no write was acknowledged on " + unwritten;
        }
        for (Workload workload : workloads) {
            List<String> stalled = partitions.stream()
                    .filter(partition -> !advanced(new Flow(workload, partition)))
                    .toList();
            if (workload.isContinuous() && !stalled.isEmpty()) {
                return "the " + workload + " workload is stalled on " + stalled;
            }
        }
        return clients.values().stream()
                .filter(this::isStuck)
                .findFirst()
                .map(client -> "process " + client.lastOp.process() + " (" + client.workload + ") is stalled")
                .orElse("");
    }

    private boolean advanced(Flow flow) {
        return firstWritten.containsKey(flow) || isNew(flow.partition(), lastConsumed.getOrDefault(flow, -1L));
    }

    /** Checks one client, because the progress of other clients of its workload would hide that it is stuck. */
    private boolean isStuck(Client client) {
        if (client.workload.isTransactional() && !client.workload.rebalances()) {
            return isTransferStuck(client);
        }
        boolean waiting = client.lastOp.type() == OpType.INVOKE;
        if (client.lastOp.f() == Act.SEND) {
            return client.workload.isContinuous() && waiting && client.invokedNanos <= markNanos;
        }
        return client.workload == Workload.CONSUMER
                && client.lastOp.f() == Act.POLL
                && (waiting || latestNanos - client.lastOp.tNanos() < RETIRED_NANOS)
                && !partitions.stream().allMatch(key -> isNew(key, client.lastRead.getOrDefault(key, -1L)));
    }

    /** A transactional producer also waits outside a send, so only its commits show progress. */
    private boolean isTransferStuck(Client client) {
        boolean replaced = client.lastOp.f() == Act.SEND && client.lastOp.type() == OpType.INFO;
        var acks = partitions.stream()
                .mapToLong(key -> client.ackedNanos.getOrDefault(key, Long.MIN_VALUE))
                .summaryStatistics();
        return !replaced && (acks.getMax() <= markNanos || acks.getMin() < latestNanos - STALL_NANOS);
    }

    private boolean isNew(String partition, long offset) {
        return offset >= newOffset(partition).orElseThrow();
    }

    private Optional<Long> newOffset(String partition) {
        return firstWritten.entrySet().stream()
                .filter(entry -> entry.getKey().partition().equals(partition))
                .map(Map.Entry::getValue)
                .min(Long::compare);
    }

    int successfulSends() {
        return successfulSends;
    }

    /** The records acknowledged since the load began. */
    long acked() {
        return acked;
    }

    boolean sawUnknownOutcome() {
        return unknownOutcome;
    }
}
