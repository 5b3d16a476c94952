package io.flotilla.chaos.checker;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Multiset;
import io.flotilla.chaos.history.Money;
import io.flotilla.chaos.history.Mop;
import io.flotilla.chaos.history.Op;
import io.flotilla.chaos.history.Op.Act;
import io.flotilla.chaos.history.OpType;
import io.flotilla.proto.v1.KeyEvent;
import io.flotilla.proto.v1.TxnResponse;
import io.flotilla.proto.v1.WatchKeysRequest;
import io.flotilla.proto.v1.WatchKeysResponse;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiConsumer;

/** Compares a restored cluster with the history of one topic before the loss. Not thread-safe. */
public final class RestoreChecker {
    private final IndexedHistory history;
    private final long checkpointNanos;
    private final List<Mop.Read> log;
    private final Map<String, Long> ends;
    private final Map<Value, Long> offsets = new HashMap<>();
    private final List<String> violations = new ArrayList<>();

    private record Value(String key, long value) {}

    /** A key's state in the key-value store. */
    public record Version(String value, long revision) {}

    /**
     * @param log the committed records of the restored topic
     * @param ends by partition, the end offset of the restored log
     */
    public RestoreChecker(List<Op> ops, long checkpointNanos, List<Mop.Read> log, Map<String, Long> ends) {
        this.history = new IndexedHistory(ops);
        this.checkpointNanos = checkpointNanos;
        this.log = log;
        this.ends = ends;
        log.forEach(read ->
                require(offsets.put(new Value(read.key(), read.value()), read.offset()) == null, "duplicate", read));
    }

    public List<String> violations() {
        return List.copyOf(violations);
    }

    /** Each partition is a prefix, with at least what was acknowledged before the checkpoint. */
    public RestoreChecker records() {
        Set<Value> unexplained = new HashSet<>(offsets.keySet());
        forEach(Act.SEND, Mop.Send.class, (op, send) -> {
            Value value = new Value(send.key(), send.value());
            unexplained.remove(value);
            boolean plain = history.workload(op)
                    .map(workload -> !workload.isTransactional())
                    .orElse(true);
            if (send.outcome() == Mop.SendOutcome.NOT_APPLIED) {
                require(!offsets.containsKey(value), "aborted or refused, but restored", send);
            } else if (send.outcome() == Mop.SendOutcome.ACKED
                    && (isSaved(op) || (plain && send.offset() < end(send.key())))) {
                require(offsets.getOrDefault(value, -1L) == send.offset(), "lost", send);
            }
        });
        unexplained.forEach(value -> require(false, "never sent", value));
        requireSaved(Act.SEND);
        return this;
    }

    /** @param transformed the restored offsets of the group that writes a receipt for each debit and credit */
    public RestoreChecker money(Map<String, Long> transformed) {
        Multiset<Mop.Read> receipts = HashMultiset.create();
        for (Transaction transaction : Transaction.all(history)) {
            long restored = transaction.records().stream()
                    .filter(send -> offsets.containsKey(new Value(send.key(), send.value())))
                    .count();
            require(restored == 0 || restored == transaction.records().size(), "torn", transaction);
            if (restored > 0) {
                receipts.addAll(transaction.inputs());
            }
        }
        List<Mop.Read> transfers =
                log.stream().filter(read -> Money.amount(read.value()) != 0).toList();
        long sum =
                transfers.stream().mapToLong(read -> Money.amount(read.value())).sum();
        require(sum == 0, "the accounts do not add up", sum);
        for (Mop.Read read : transfers) {
            int expected = read.offset() < transformed.getOrDefault(read.key(), 0L) ? 1 : 0;
            require(receipts.count(read) == expected, receipts.count(read) + " receipts instead of " + expected, read);
        }
        receipts.forEach(read ->
                require(offsets.containsKey(new Value(read.key(), read.value())), "receipt without its input", read));
        require(!receipts.isEmpty(), "vacuous", "no receipt was restored");
        requireNotAhead(transformed);
        return this;
    }

    /** @param committed the restored offsets of the history's consumer group */
    public RestoreChecker group(Map<String, Long> committed) {
        Map<String, Long> lowest = new TreeMap<>();
        forEach(Act.COMMIT, Mop.Position.class, (op, commit) -> {
            if (op.type() == OpType.OK && isSaved(op)) {
                lowest.put(commit.key(), commit.offset());
            } else {
                lowest.computeIfPresent(commit.key(), (key, offset) -> Math.min(offset, commit.offset()));
            }
        });
        lowest.forEach((key, offset) ->
                require(committed.getOrDefault(key, -1L) >= offset, "lost commit", key + "@" + offset));
        requireNotAhead(committed);
        requireSaved(Act.COMMIT);
        return this;
    }

    /** @param delivered by the restored queue, until it was empty */
    public RestoreChecker queue(Set<Mop.Position> delivered) {
        Set<Mop.Position> mayBeFinished = new HashSet<>();
        forEach(Act.ACKNOWLEDGE, Mop.Ack.class, (op, ack) -> {
            boolean finished = op.type() == OpType.OK && isSaved(op) && ack.type() == Mop.AckType.ACCEPT;
            for (long offset : ack.offsets()) {
                var job = new Mop.Position(ack.key(), offset);
                mayBeFinished.add(job);
                require(!finished || !delivered.contains(job), "accepted, but delivered again", job);
            }
        });
        log.stream()
                .map(read -> new Mop.Position(read.key(), read.offset()))
                .forEach(job -> require(delivered.contains(job) || mayBeFinished.contains(job), "lost job", job));
        ends.forEach((key, end) -> require(
                delivered.contains(new Mop.Position(key, end)), "the queue skipped a new job", key + "@" + end));
        requireSaved(Act.ACKNOWLEDGE);
        return this;
    }

    /** The restored keys without a lease must be those of one revision, from the last one before the checkpoint on. */
    public RestoreChecker keys(Map<String, Version> restored) {
        TreeMap<Long, List<KeyEvent>> changes = new TreeMap<>();
        long[] saved = {0};
        forEach(Act.KV, Mop.KvCall.class, (op, text) -> {
            var call = KvRules.parse(text);
            if (call.response() instanceof TxnResponse written && isSaved(op)) {
                saved[0] = Math.max(saved[0], written.getRevision());
            } else if (call.request() instanceof WatchKeysRequest watch
                    && watch.getKey().isEmpty()
                    && call.response() instanceof WatchKeysResponse update) {
                update.getEventsList()
                        .forEach(event -> changes.computeIfAbsent(
                                        event.getEntry().getModRevision(), none -> new ArrayList<>())
                                .add(event));
            }
        });
        changes.putIfAbsent(saved[0], List.of());
        Map<String, Version> state = new TreeMap<>();
        boolean found = false;
        for (var revision : changes.entrySet()) {
            for (KeyEvent event : revision.getValue()) {
                state.remove(event.getEntry().getKey());
                if (!event.getDeleted() && event.getEntry().getLease() == 0) {
                    state.put(
                            event.getEntry().getKey(),
                            new Version(event.getEntry().getValue().toStringUtf8(), revision.getKey()));
                }
            }
            found |= revision.getKey() >= saved[0] && state.equals(restored);
        }
        require(found, "the keys match no revision from " + saved[0] + " to " + changes.lastKey(), restored);
        require(saved[0] > 0, "vacuous", "no key was written before the checkpoint");
        return this;
    }

    private <T extends Mop> void forEach(Act act, Class<T> type, BiConsumer<Op, T> action) {
        history.ops(act)
                .forEach(op ->
                        op.mops().stream().filter(type::isInstance).forEach(mop -> action.accept(op, type.cast(mop))));
    }

    private boolean isSaved(Op op) {
        return op.tNanos() < checkpointNanos;
    }

    private long end(String key) {
        return ends.getOrDefault(key, 0L);
    }

    private void requireNotAhead(Map<String, Long> committed) {
        committed.forEach((key, offset) ->
                require(offset <= end(key), "a group is ahead of offset " + end(key), key + "@" + offset));
    }

    private void requireSaved(Act act) {
        require(
                history.ops(act).stream().anyMatch(op -> op.type() == OpType.OK && isSaved(op)),
                "vacuous",
                "no " + act + " before the checkpoint");
    }

    private void require(boolean holds, String violation, Object subject) {
        if (!holds) {
            violations.add(violation + ": " + subject);
        }
    }
}
