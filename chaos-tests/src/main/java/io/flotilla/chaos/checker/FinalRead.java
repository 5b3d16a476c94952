package io.flotilla.chaos.checker;

import io.flotilla.chaos.history.Op;
import io.flotilla.chaos.history.Op.Act;
import io.flotilla.chaos.history.OpType;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The read of all partitions from start to end, after all faults have been removed.
 *
 * @param process the process whose polls make up the read
 * @param beganAt the idx of that process's first operation
 * @param ends its final position in each partition
 */
record FinalRead(int process, long beganAt, Map<String, Long> ends) {
    /** Finds the last completed final read in the history. */
    static Optional<FinalRead> of(List<Op> ops) {
        return ops.stream()
                .filter(op -> op.f() == Act.FINAL && op.type() == OpType.OK)
                .reduce((earlier, later) -> later)
                .map(end -> new FinalRead(end.process(), beganAt(ops, end.process()), IndexedHistory.positions(end)));
    }

    private static long beganAt(List<Op> ops, int process) {
        return ops.stream()
                .filter(op -> op.process() == process)
                .findFirst()
                .orElseThrow()
                .idx();
    }
}
