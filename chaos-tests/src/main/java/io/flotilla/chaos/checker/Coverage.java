package io.flotilla.chaos.checker;

import io.flotilla.chaos.history.Mop;
import io.flotilla.chaos.history.Op.Act;
import io.flotilla.chaos.history.OpType;
import io.flotilla.chaos.history.Workload;
import java.util.EnumSet;
import java.util.Set;
import java.util.function.Predicate;

/** Decides which anomalies a history can show. For the others, finding none means nothing. */
final class Coverage {
    private final IndexedHistory history;

    private Coverage(IndexedHistory history) {
        this.history = history;
    }

    static Set<AnomalyKind> searched(IndexedHistory history, Findings findings) {
        Coverage coverage = new Coverage(history);
        Set<AnomalyKind> searched = EnumSet.allOf(AnomalyKind.class);
        searched.removeIf(kind -> !findings.counts().containsKey(kind) && !coverage.canShow(kind));
        return searched;
    }

    private boolean canShow(AnomalyKind kind) {
        boolean finalRead = history.finalRead().isPresent();
        return switch (kind) {
            case INCONSISTENT_OFFSETS, DUPLICATE, NONMONOTONIC_SEND, REALTIME_ORDER -> completed(Act.SEND);
            case ABORTED_READ, LOST_WRITE, PHANTOM, POLL_SKIP, NONMONOTONIC_POLL -> completed(Act.POLL);
            case UNSEEN -> finalRead;
            case END_OFFSET -> !history.reportedEnds().isEmpty();
            case REPLICA_DIGEST -> completed(Act.DIGEST);
            case GROUP_OWNERSHIP, GROUP_STALE_COMMIT, GROUP_SKIP, GROUP_REWIND -> runs(Workload::isGroup);
            case DIRTY_READ, ZOMBIE_COMMIT -> runs(Workload::isTransactional);
            case TORN_TRANSACTION, UNBALANCED -> finalRead && runs(Workload::isTransactional);
            case TRANSFORM_SKIP, TRANSFORM_DUPLICATE -> finalRead && completed(Act.COMMITTED_OFFSETS);
            case HANGING_TRANSACTION -> !history.ops(Act.STABLE_OFFSETS).isEmpty();
            case LOST_JOB -> completed(Act.DRAIN);
            case UNDRAINED_QUEUE -> !history.ops(Act.DRAIN).isEmpty();
            case ACCEPTED_REDELIVERY -> runs(Workload::isQueue);
            case KEY_ORDER -> runs(Workload.ORDERED_QUEUE::equals);
            case NONLINEARIZABLE -> !history.ops(Act.KV).isEmpty();
            case UNAVAILABLE -> history.declaresWorkloads();
            case CLIENT_ERROR -> history.has(Mop.Rule.NO_CLIENT_ERRORS);
            case FLAPPING -> history.has(Mop.Rule.NO_ELECTIONS) || limitsLeaderChanges();
            case VACUOUS -> true;
        };
    }

    private boolean completed(Act act) {
        return history.ops().stream().anyMatch(op -> op.f() == act && op.type() == OpType.OK);
    }

    private boolean runs(Predicate<Workload> kind) {
        return history.workloads().stream().anyMatch(kind);
    }

    private boolean limitsLeaderChanges() {
        return history.expectation()
                .filter(expected -> Math.min(expected.maxPartitionLeaderChanges(), expected.maxControllerChanges())
                        < Mop.Expectation.UNLIMITED)
                .isPresent();
    }
}
