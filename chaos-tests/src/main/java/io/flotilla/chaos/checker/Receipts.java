package io.flotilla.chaos.checker;

import io.flotilla.chaos.history.Money;
import io.flotilla.chaos.history.Mop;
import io.flotilla.chaos.history.Op;
import io.flotilla.chaos.history.Op.Act;
import io.flotilla.chaos.history.OpType;
import io.flotilla.chaos.history.Workload;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Checks that a transform workload processed its input exactly once: each debit or credit below the group's final
 * committed offset has one receipt in the final read, and no other has any.
 */
final class Receipts {
    private Receipts() {}

    /** @param log the records of the final read */
    static void check(
            IndexedHistory history, Workload workload, List<Transaction> all, List<Mop.Read> log, Findings findings) {
        Op report = history.ops(Act.COMMITTED_OFFSETS).stream()
                .filter(op -> history.workload(op).equals(Optional.of(workload)))
                .findFirst()
                .orElse(null);
        if (report == null) {
            findings.add(
                    AnomalyKind.VACUOUS, "the committed offsets of the " + workload + " workload were not recorded");
        } else if (report.type() != OpType.OK) {
            findings.add(
                    AnomalyKind.HANGING_TRANSACTION,
                    "the offsets of the " + workload + " workload are still pending or cannot be fetched",
                    List.of(report.idx()));
        } else {
            Map<Mop.Read, List<Transaction>> writers = new HashMap<>();
            for (Transaction transaction : all) {
                if (transaction.workload() == workload
                        && !transaction.visibleRecords(history).isEmpty()) {
                    transaction
                            .inputs()
                            .forEach(input -> writers.computeIfAbsent(input, none -> new ArrayList<>())
                                    .add(transaction));
                }
            }
            log.stream()
                    .filter(read -> Money.amount(read.value()) != 0)
                    .forEach(input ->
                            checkInput(input, writers.getOrDefault(input, List.of()), workload, report, findings));
        }
    }

    /** @param writers the transactions that consumed the input, and whose receipts are in the final read */
    private static void checkInput(
            Mop.Read input, List<Transaction> writers, Workload workload, Op report, Findings findings) {
        long committed = IndexedHistory.positions(report).getOrDefault(input.key(), 0L);
        if (writers.size() == (input.offset() < committed ? 1 : 0)) {
            return;
        }
        AnomalyKind kind = switch (writers.size()) {
            case 0 -> AnomalyKind.TRANSFORM_SKIP;
            case 1 -> AnomalyKind.TORN_TRANSACTION;
            default -> AnomalyKind.TRANSFORM_DUPLICATE;
        };
        findings.add(
                kind,
                input.key() + " offset " + input.offset() + " has receipts from " + writers
                        + "; the committed offset of the " + workload + " workload is " + committed,
                Stream.concat(writers.stream().flatMap(writer -> writer.ops().stream()), Stream.of(report.idx()))
                        .toList());
    }
}
