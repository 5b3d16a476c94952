package io.flotilla.chaos.checker;

import io.flotilla.chaos.history.Mop;
import io.flotilla.chaos.history.Mop.SendOutcome;
import java.util.List;

/** Checks that offsets and values map one to one, and that every value read was sent and not rejected. */
final class LogContents {
    private LogContents() {}

    static void check(IndexedHistory history, Findings findings) {
        history.partitions().forEach(partition -> {
            checkOffsets(partition, history.has(Mop.Rule.LOSS_EXPECTED), findings);
            checkValues(partition, findings);
        });
    }

    private static void checkOffsets(PartitionHistory partition, boolean lossExpected, Findings findings) {
        partition.log().forEach((offset, values) -> {
            if (values.size() > 1) {
                findings.add(
                        AnomalyKind.INCONSISTENT_OFFSETS,
                        partition.key() + " offset " + offset + " holds the values " + values,
                        partition.opsOf(values));
            }
        });
        partition.offsets().forEach((value, offsets) -> {
            // A record that is read, lost and then resent is seen at two offsets, although the log holds it once.
            if (offsets.size() > 1 && (!lossExpected || partition.wasFinallyDuplicated(value))) {
                findings.add(
                        AnomalyKind.DUPLICATE,
                        partition.key() + " value " + value + " is at the offsets " + offsets,
                        partition.opsOf(List.of(value)));
            }
        });
    }

    private static void checkValues(PartitionHistory partition, Findings findings) {
        partition.firstReadAt().forEach((value, idx) -> {
            SentValue sent = partition.sent(value);
            if (sent == null) {
                findings.add(
                        AnomalyKind.PHANTOM,
                        partition.key() + " value " + value + " at "
                                + partition.offsets().get(value) + ", read by op " + idx + ", was never sent there",
                        partition.opsOf(List.of(value)));
            } else if (sent.outcome() == SendOutcome.NOT_APPLIED) {
                findings.add(
                        AnomalyKind.ABORTED_READ,
                        partition.key() + " " + sent + " was read by op " + idx,
                        partition.opsOf(List.of(value)));
            }
        });
    }
}
