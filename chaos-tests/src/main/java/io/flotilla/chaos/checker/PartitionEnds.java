package io.flotilla.chaos.checker;

import java.util.List;

/** Checks that a reported end offset is above every record that was acknowledged or read before the request. */
final class PartitionEnds {
    private PartitionEnds() {}

    static void check(Facts facts, Findings findings) {
        facts.toldEnds().stream().filter(told -> told.end() < told.leastEnd()).forEach(told -> {
            findings.add(
                    AnomalyKind.END_OFFSET,
                    told.key() + " ends at " + told.end() + " according to op " + told.idx() + ", though offset "
                            + (told.leastEnd() - 1) + " had been acknowledged or read before the request",
                    facts.of(told.key()).opsAt(told.leastEnd() - 1, List.of(told.idx())));
        });
    }
}
