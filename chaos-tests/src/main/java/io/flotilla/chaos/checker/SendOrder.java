package io.flotilla.chaos.checker;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Checks that a process's sends keep their order, and that a send lands above every offset acknowledged before it
 * began.
 */
final class SendOrder {
    private SendOrder() {}

    static void check(IndexedHistory history, Findings findings) {
        history.partitions().forEach(partition -> check(partition, findings));
    }

    private static void check(PartitionHistory partition, Findings findings) {
        Map<Integer, SentValue> highest = new TreeMap<>();
        for (SentValue sent : partition.sent()) {
            long offset = partition.knownOffset(sent);
            if (offset < 0) {
                continue;
            }
            SentValue before = highest.get(sent.process());
            if (before == null || partition.knownOffset(before) <= offset) {
                highest.put(sent.process(), sent);
            } else {
                findings.add(
                        AnomalyKind.NONMONOTONIC_SEND,
                        partition.key() + " " + sent + " is at " + offset + ", below the earlier " + before + " at "
                                + partition.knownOffset(before),
                        partition.opsOf(List.of(before.value(), sent.value())));
            }
            if (offset <= sent.ackedBefore()) {
                findings.add(
                        AnomalyKind.REALTIME_ORDER,
                        partition.key() + " " + sent + " is at " + offset + ", though offset " + sent.ackedBefore()
                                + " had been acknowledged before it began",
                        partition.opsAt(sent.ackedBefore(), sent.ops()));
            }
        }
    }
}
