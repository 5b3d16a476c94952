package io.flotilla.chaos.checker;

import java.util.List;

/**
 * Checks that the final read returns every record that was acknowledged or read earlier. Without a final read, every
 * acknowledged record below the highest offset read must have been read.
 */
final class Losses {
    private Losses() {}

    static void check(IndexedHistory history, Findings findings) {
        boolean finished = history.finalRead().isPresent();
        history.partitions().forEach(partition -> {
            if (finished) {
                checkFinal(partition, findings);
            } else {
                checkSoFar(partition, findings);
            }
        });
    }

    private static void checkFinal(PartitionHistory partition, Findings findings) {
        for (SentValue sent : partition.sent()) {
            boolean known = sent.isAcked() || partition.wasRead(sent.value());
            if (known && !partition.wasFinallyRead(sent.value())) {
                long offset = partition.knownOffset(sent);
                findings.add(
                        offset < partition.highestFinallyRead() ? AnomalyKind.LOST_WRITE : AnomalyKind.UNSEEN,
                        partition.key() + " " + sent + ", known at " + offset + readBy(partition, sent)
                                + ", is missing from the final read; the highest offset in that read is "
                                + partition.highestFinallyRead(),
                        partition.opsAt(offset, List.of()));
            }
        }
    }

    private static String readBy(PartitionHistory partition, SentValue sent) {
        Long idx = partition.firstReadAt().get(sent.value());
        return idx == null ? "" : " and read by op " + idx;
    }

    private static void checkSoFar(PartitionHistory partition, Findings findings) {
        for (SentValue sent : partition.sent()) {
            if (sent.isAcked() && !partition.wasRead(sent.value()) && sent.offset() < partition.highestRead()) {
                findings.add(
                        AnomalyKind.LOST_WRITE,
                        partition.key() + " " + sent + " was never read; the highest offset read is "
                                + partition.highestRead(),
                        sent.ops());
            }
        }
    }
}
