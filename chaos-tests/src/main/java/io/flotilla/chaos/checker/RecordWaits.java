package io.flotilla.chaos.checker;

import io.flotilla.chaos.checker.Availability.Lane;
import io.flotilla.chaos.checker.Stalls.Period;
import io.flotilla.chaos.history.Mop;
import io.flotilla.chaos.history.Op;
import io.flotilla.chaos.history.Op.Act;
import io.flotilla.chaos.history.OpType;
import io.flotilla.chaos.history.Workload;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Measures the time from a record's acknowledgement to its first delivery to each reading workload.
 *
 * <p>Consumers with assigned partitions are also measured one by one, from their assignment on, so that a working one
 * does not hide a stuck one. A record that is never delivered waits until its reader stops.
 */
final class RecordWaits {
    private final IndexedHistory history;
    private final Map<Lane, List<Period>> waits = new HashMap<>();
    private final Map<String, NavigableSet<Long>> ackedOffsets = new HashMap<>();
    private final Map<Workload, Reader> workloads = new EnumMap<>(Workload.class);
    private final Map<Integer, Reader> consumers = new HashMap<>();

    private RecordWaits(IndexedHistory history) {
        this.history = history;
    }

    static Map<Lane, List<Period>> of(IndexedHistory history, long loadEndNanos) {
        RecordWaits measured = new RecordWaits(history);
        Map<Integer, Op> lastOps = new HashMap<>();
        for (Op op : history.ops()) {
            lastOps.put(op.process(), op);
            measured.readingWorkload(op)
                    .ifPresent(workload ->
                            measured.workloads.computeIfAbsent(workload, first -> measured.new Reader(workload)));
        }
        for (Op op : history.ops()) {
            measured.replay(op);
            if (op.type() != OpType.INVOKE && op.equals(lastOps.get(op.process()))) {
                Optional.ofNullable(measured.consumers.remove(op.process()))
                        .ifPresent(consumer -> consumer.stop(op.tNanos()));
            }
        }
        measured.consumers.values().forEach(consumer -> consumer.stop(loadEndNanos));
        measured.workloads.values().forEach(reader -> reader.stop(loadEndNanos));
        return measured.waits;
    }

    /** In a history that declares no workloads, every poll outside the final read counts as a consumer's. */
    private Optional<Workload> readingWorkload(Op op) {
        if (history.declaresWorkloads()) {
            return history.workload(op).filter(Workload::isReader);
        }
        boolean finalReader = history.finalRead()
                .filter(finalRead -> finalRead.process() == op.process())
                .isPresent();
        return op.f() == Act.POLL && !finalReader ? Optional.of(Workload.CONSUMER) : Optional.empty();
    }

    private void replay(Op op) {
        if (op.f() == Act.SEND) {
            for (Mop mop : op.mops()) {
                if (mop instanceof Mop.Send send && send.outcome() == Mop.SendOutcome.ACKED) {
                    ackedOffsets(send.key()).add(send.offset());
                    workloads.values().forEach(reader -> reader.onAck(send, op.tNanos()));
                    consumers.values().forEach(reader -> reader.onAck(send, op.tNanos()));
                }
            }
        } else if (op.type() == OpType.OK && op.f() == Act.ASSIGN) {
            readingWorkload(op).ifPresent(workload -> assign(op, new Reader(workload)));
        } else if (op.type() == OpType.OK && (op.f() == Act.POLL || op.f() == Act.RECEIVE)) {
            readingWorkload(op).map(workloads::get).ifPresent(reader -> reader.onDelivery(op));
            Optional.ofNullable(consumers.get(op.process())).ifPresent(reader -> reader.onDelivery(op));
        }
    }

    private void assign(Op op, Reader consumer) {
        Optional.ofNullable(consumers.put(op.process(), consumer)).ifPresent(before -> before.stop(op.tNanos()));
        IndexedHistory.positions(op).forEach((key, start) -> {
            consumer.startOffsets.put(key, start);
            ackedOffsets(key)
                    .tailSet(start)
                    .forEach(offset -> consumer.waiting(key).put(offset, op.tNanos()));
        });
    }

    private NavigableSet<Long> ackedOffsets(String key) {
        return ackedOffsets.computeIfAbsent(key, none -> new TreeSet<>());
    }

    /** A workload, or one of its consumers. */
    private final class Reader {
        private final Workload workload;
        private final Map<String, Long> startOffsets = new HashMap<>();

        /** By partition and offset, since when a record has waited. */
        private final Map<String, NavigableMap<Long, Long>> waiting = new HashMap<>();

        /** A record can reach its reader before the acknowledgement reaches its writer. */
        private final Set<Mop.Read> delivered = new HashSet<>();

        private long lastPollNanos;

        Reader(Workload workload) {
            this.workload = workload;
        }

        NavigableMap<Long, Long> waiting(String key) {
            return waiting.computeIfAbsent(key, none -> new TreeMap<>());
        }

        void onAck(Mop.Send send, long nowNanos) {
            NavigableMap<Long, Long> records = waiting(send.key());
            if (send.offset() >= startOffsets.getOrDefault(send.key(), 0L)
                    && !delivered.contains(new Mop.Read(send.key(), send.offset(), send.value()))) {
                records.putIfAbsent(send.offset(), nowNanos);
            }
        }

        /** Only a queue delivers out of order. Any other reader has passed the offsets below the one that it reads. */
        void onDelivery(Op op) {
            lastPollNanos = op.tNanos();
            for (Mop mop : op.mops()) {
                if (mop instanceof Mop.Read read) {
                    delivered.add(read);
                    long from = workload.isQueue() ? read.offset() : Long.MIN_VALUE;
                    endWaits(read.key(), waiting(read.key()).subMap(from, true, read.offset(), true), op.tNanos());
                }
            }
        }

        /** A queue's workers go on after the load has ended. */
        void stop(long nowNanos) {
            waiting.forEach((key, records) -> endWaits(key, records, Math.max(nowNanos, lastPollNanos)));
        }

        private void endWaits(String key, Map<Long, Long> records, long nowNanos) {
            List<Period> ended = waits.computeIfAbsent(new Lane(workload, key), none -> new ArrayList<>());
            records.values().forEach(sinceNanos -> ended.add(new Period(sinceNanos, nowNanos)));
            records.clear();
        }
    }
}
