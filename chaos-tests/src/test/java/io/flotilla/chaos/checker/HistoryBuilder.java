package io.flotilla.chaos.checker;

import io.flotilla.chaos.history.Mop;
import io.flotilla.chaos.history.Op;
import io.flotilla.chaos.history.Op.Act;
import io.flotilla.chaos.history.OpType;
import io.flotilla.chaos.history.Workload;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;

/** Builds a history of one partition, with one operation per millisecond. */
final class HistoryBuilder {
    static final String KEY = "t-0";

    private static final long MS = 1_000_000;

    private final List<Op> ops = new ArrayList<>();
    private long waitedNanos;

    HistoryBuilder waits(int seconds) {
        waitedNanos += seconds * 1_000L * MS;
        return this;
    }

    HistoryBuilder runs(int process, Workload workload) {
        return add(process, OpType.INFO, Act.CLIENT, new Mop.Client(workload));
    }

    HistoryBuilder injects(Mop.Fault fault) {
        return add(-1, OpType.INVOKE, Act.FAULT, fault).add(-1, OpType.OK, Act.FAULT, fault);
    }

    HistoryBuilder removes(Mop.Fault fault) {
        return add(-1, OpType.INVOKE, Act.FAULT_END, fault).add(-1, OpType.OK, Act.FAULT_END, fault);
    }

    HistoryBuilder isAssigned(int process) {
        return add(process, OpType.OK, Act.GROUP_ASSIGN, new Mop.Position(KEY, -1));
    }

    HistoryBuilder revokes(int process, OpType type) {
        return add(process, type, Act.GROUP_REVOKE, new Mop.Position(KEY, -1));
    }

    HistoryBuilder commits(int process, long offset, OpType result) {
        Mop position = new Mop.Position(KEY, offset);
        return add(process, OpType.INVOKE, Act.COMMIT, position).add(process, result, Act.COMMIT, position);
    }

    HistoryBuilder add(int process, OpType type, Act f, Mop... mops) {
        ops.add(new Op(ops.size(), process, type, f, List.of(mops), ops.size() * MS + waitedNanos));
        return this;
    }

    /** The process invokes a send of these values. */
    HistoryBuilder sends(int process, long... values) {
        return add(
                process,
                OpType.INVOKE,
                Act.SEND,
                Arrays.stream(values)
                        .mapToObj(value -> Mop.Send.unknown(KEY, value))
                        .toArray(Mop[]::new));
    }

    HistoryBuilder acked(int process, long value, long offset) {
        return add(process, OpType.OK, Act.SEND, Mop.Send.acked(KEY, value, offset));
    }

    HistoryBuilder rejected(int process, long value) {
        return add(process, OpType.FAIL, Act.SEND, Mop.Send.notApplied(KEY, value));
    }

    HistoryBuilder unknownOutcome(int process, long value) {
        return add(process, OpType.INFO, Act.SEND, Mop.Send.unknown(KEY, value));
    }

    /** A value is sent and acknowledged at an offset. */
    HistoryBuilder sent(int process, long value, long offset) {
        return sends(process, value).acked(process, value, offset);
    }

    /** The process polls and receives these records, each an offset and a value. */
    HistoryBuilder polls(int process, long[]... records) {
        add(process, OpType.INVOKE, Act.POLL);
        return add(
                process,
                OpType.OK,
                Act.POLL,
                Arrays.stream(records)
                        .map(record -> new Mop.Read(KEY, record[0], record[1]))
                        .toArray(Mop[]::new));
    }

    static long[] at(long offset, long value) {
        return new long[] {offset, value};
    }

    HistoryBuilder assigns(int process, long offset) {
        return add(process, OpType.OK, Act.ASSIGN, new Mop.Position(KEY, offset));
    }

    HistoryBuilder requestsEnd(int process) {
        return add(process, OpType.INVOKE, Act.END_OFFSETS);
    }

    HistoryBuilder receivesEnd(int process, long end) {
        return add(process, OpType.OK, Act.END_OFFSETS, new Mop.Position(KEY, end));
    }

    HistoryBuilder digest(int node, long end, String sha256) {
        return add(-1, OpType.OK, Act.DIGEST, Mop.Digest.of(KEY, node, 0, end, sha256));
    }

    /** Three replicas report equal digests of this range. */
    HistoryBuilder equalDigests(long start, long end) {
        for (int node = 1; node <= 3; node++) {
            add(-1, OpType.OK, Act.DIGEST, Mop.Digest.of(KEY, node, start, end, "aa"));
        }
        return this;
    }

    HistoryBuilder cannotBeRead(int node, String error) {
        return add(-1, OpType.OK, Act.DIGEST, Mop.Digest.failed(KEY, node, error));
    }

    /** Requires three replicas per partition, and at least this many kills and leader changes. */
    HistoryBuilder expects(int kills, int partitionLeaderChanges, int controllerChanges) {
        return add(
                -1, OpType.INFO, Act.EXPECT, new Mop.Expectation(3, kills, partitionLeaderChanges, controllerChanges));
    }

    HistoryBuilder leads(String key, int node) {
        return add(-2, OpType.INFO, Act.LEADER, new Mop.Leader(key, node, ops.size()));
    }

    HistoryBuilder kills(int node) {
        add(-1, OpType.INVOKE, Act.KILL, new Mop.Node(node));
        return add(-1, OpType.OK, Act.KILL, new Mop.Node(node));
    }

    HistoryBuilder heals(int node) {
        return add(-1, OpType.OK, Act.HEAL, new Mop.Node(node));
    }

    /** The process completes the final read at this offset. */
    HistoryBuilder finishes(int process, long end) {
        return add(process, OpType.OK, Act.FINAL, new Mop.Position(KEY, end));
    }

    List<Op> ops() {
        return ops;
    }

    Verdict verdict() {
        return HistoryChecker.check(ops, EnumSet.noneOf(AnomalyKind.class));
    }

    /** The anomalies other than VACUOUS, which every short history has. */
    Set<AnomalyKind> anomalies() {
        return HistoryChecker.check(ops, EnumSet.of(AnomalyKind.VACUOUS))
                .counts()
                .keySet();
    }
}
