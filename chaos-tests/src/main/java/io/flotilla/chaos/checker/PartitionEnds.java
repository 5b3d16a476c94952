package io.flotilla.chaos.checker;

import java.util.List;

/** Checks that a reported end offset is above every record that was acknowledged or read before the request. */
final class PartitionEnds {
    private PartitionEnds() {}

    static void check(IndexedHistory history, Findings findings) {
        history.reportedEnds().stream()
                .filter(reported -> reported.end() < reported.minEnd())
                .forEach(reported -> {
                    findings.add(
                            AnomalyKind.END_OFFSET,
                            reported.key() + " ends at " + reported.end() + " according to op " + reported.idx()
                                    + ", though offset " + (reported.minEnd() - 1)
                                    + " had been acknowledged or read before the request",
                            history.of(reported.key()).opsAt(reported.minEnd() - 1, List.of(reported.idx())));
                });
    }
}
