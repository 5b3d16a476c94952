package io.flotilla.chaos.checker;

import io.flotilla.chaos.history.Money;
import io.flotilla.chaos.history.Mop;
import io.flotilla.chaos.history.Op;
import io.flotilla.chaos.history.Op.Act;
import io.flotilla.chaos.history.OpType;
import io.flotilla.chaos.history.Workload;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Checks that transactions are atomic and isolated, that money is conserved, and that none hangs. A transaction with an
 * unknown outcome may be in the final read completely or not at all. Aborted reads, lost writes and duplicates are
 * found by the checks for single records.
 */
final class Transactions {
    private final IndexedHistory history;
    private final Findings findings;
    private final List<Transaction> all;

    private Transactions(IndexedHistory history, Findings findings) {
        this.history = history;
        this.findings = findings;
        this.all = Transaction.all(history);
    }

    /** Returns how many transactions had each outcome; empty if the history has no transactional workload. */
    static Optional<String> check(IndexedHistory history, Findings findings) {
        List<Workload> workloads =
                history.workloads().stream().filter(Workload::isTransactional).toList();
        if (workloads.isEmpty()) {
            return Optional.empty();
        }
        Transactions checks = new Transactions(history, findings);
        checks.all.forEach(checks::checkIsolation);
        workloads.forEach(checks::checkCoverage);
        checks.checkStableOffsets();
        history.finalRead().ifPresent(finalRead -> {
            checks.all.forEach(checks::checkAtomicity);
            List<Mop.Read> log = history.ops(Act.POLL).stream()
                    .filter(op -> op.process() == finalRead.process())
                    .flatMap(op -> op.mops().stream().map(Mop.Read.class::cast))
                    .toList();
            checks.checkBalance(log);
            workloads.stream()
                    .filter(Workload::isTransform)
                    .forEach(workload -> Receipts.check(history, workload, checks.all, log, findings));
        });
        return Optional.of(checks.outcomes());
    }

    private void checkIsolation(Transaction transaction) {
        if (transaction.outcome() == OpType.OK && transaction.event(Act.FENCE).isPresent()) {
            findings.add(AnomalyKind.ZOMBIE_COMMIT, transaction + " committed after it was fenced", transaction.ops());
        }
        long commitIdx = transaction.event(Act.COMMIT_TRANSACTION).map(Op::idx).orElse(Long.MAX_VALUE);
        for (Mop.Send send : transaction.records()) {
            Long readIdx = history.of(send.key()).firstReadAt().get(send.value());
            if (readIdx != null && readIdx < commitIdx && transaction.outcome() != OpType.FAIL) {
                findings.add(
                        AnomalyKind.DIRTY_READ,
                        send.key() + " value " + send.value() + " was read by op " + readIdx + ", while " + transaction
                                + " was open",
                        Stream.concat(transaction.ops().stream(), Stream.of(readIdx))
                                .toList());
            }
        }
    }

    private void checkAtomicity(Transaction transaction) {
        int visible = transaction.visibleRecords(history).size();
        int sent = transaction.records().size();
        if (visible > 0 && visible < sent) {
            findings.add(
                    AnomalyKind.TORN_TRANSACTION,
                    "the final read has " + visible + " of the " + sent + " records of " + transaction,
                    transaction.ops());
        }
    }

    private void checkBalance(List<Mop.Read> log) {
        Map<String, Long> balances = new TreeMap<>();
        log.forEach(read -> balances.merge(read.key(), (long) Money.amount(read.value()), Long::sum));
        long total = balances.values().stream().mapToLong(Long::longValue).sum();
        if (total != 0) {
            findings.add(AnomalyKind.UNBALANCED, "the balances " + balances + " add up to " + total);
        }
    }

    private void checkStableOffsets() {
        List<Op> reports = history.ops(Act.STABLE_OFFSETS);
        if (reports.isEmpty()) {
            findings.add(AnomalyKind.VACUOUS, "no last stable offsets were recorded after the load");
        }
        for (Op report : reports) {
            Map<String, Long> stable = IndexedHistory.positions(report);
            history.ops(Act.END_OFFSETS).stream()
                    .filter(ends -> ends.process() == report.process() && ends.type() == OpType.OK)
                    .reduce((earlier, later) -> later)
                    .ifPresentOrElse(
                            ends -> IndexedHistory.positions(ends).forEach((key, end) -> {
                                long offset = stable.getOrDefault(key, -1L);
                                if (offset < end) {
                                    findings.add(
                                            AnomalyKind.HANGING_TRANSACTION,
                                            key + " has the last stable offset " + offset + " and the high watermark "
                                                    + end,
                                            List.of(ends.idx(), report.idx()));
                                }
                            }),
                            () -> findings.add(AnomalyKind.VACUOUS, "no high watermarks were recorded after the load"));
        }
    }

    /** A workload proves nothing unless it has ended a transaction in every way. */
    private void checkCoverage(Workload workload) {
        require(workload, "committed", transaction -> transaction.outcome() == OpType.OK);
        require(
                workload,
                "aborted on purpose",
                transaction -> transaction.event(Act.ABORT_TRANSACTION).isPresent());
        require(workload, "fenced", transaction -> transaction.event(Act.FENCE).isPresent());
    }

    private void require(Workload workload, String what, Predicate<Transaction> test) {
        if (count(test.and(transaction -> transaction.workload() == workload)) == 0) {
            findings.add(AnomalyKind.VACUOUS, "no transaction of the " + workload + " workload was " + what);
        }
    }

    private String outcomes() {
        return String.format(
                Locale.ROOT,
                "%,d committed; %,d aborted (%,d on purpose, %,d by a successor); %,d unknown (%,d in the final read)",
                count(transaction -> transaction.outcome() == OpType.OK),
                count(transaction -> transaction.outcome() == OpType.FAIL),
                count(transaction -> transaction.event(Act.ABORT_TRANSACTION).isPresent()),
                count(transaction -> transaction.event(Act.FENCE).isPresent()),
                count(transaction -> transaction.outcome() == OpType.INFO),
                count(transaction -> transaction.outcome() == OpType.INFO
                        && !transaction.visibleRecords(history).isEmpty()));
    }

    private long count(Predicate<Transaction> test) {
        return all.stream().filter(test).count();
    }
}
