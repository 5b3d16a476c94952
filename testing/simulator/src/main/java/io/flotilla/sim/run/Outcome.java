package io.flotilla.sim.run;

import io.flotilla.sim.check.Violation;
import io.flotilla.sim.kv.SimulatedKv;
import io.flotilla.sim.queue.Queues;
import io.flotilla.sim.remote.RemoteChecker;
import io.flotilla.sim.schema.SimulatedSchemas;
import io.flotilla.sim.settings.SameOnEveryNode;
import io.flotilla.sim.settings.StoredOnAgreement;
import io.flotilla.sim.transaction.Transactions;
import io.flotilla.sim.trash.SimulatedTrash;
import io.flotilla.sim.upgrade.UpgradePlan;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * The result of one seed.
 *
 * @param counts event counts by name
 * @param faults injected faults by kind
 * @param failure empty if the seed passed
 */
public record Outcome(
        long seed, Extent extent, Map<String, Long> counts, Map<String, Integer> faults, Optional<Failure> failure) {
    /** Name of the count of acknowledged records. */
    public static final String ACKED = "records acknowledged";
    /** Name of the count of elections that moved a leadership to another broker. */
    public static final String LEADER_CHANGES = "leader changes, to another broker";

    static final String GUARANTEED = "records acknowledged for good";
    static final String PROMISED = "partitions that must be whole in the end";
    static final String ACKED_UNDER_FAULTS = "while faults struck: acknowledged for good";
    static final String LEADER_CHANGES_UNDER_FAULTS = "while faults struck: leader changes";
    static final String CHANGES_UNDER_FAULTS = "while faults struck: events that changed something";

    private static final long EVENTS_MIN = 10_000;
    private static final long CHANGES_MIN = 500;
    private static final long ACKED_MIN = 300;
    private static final long LEADER_CHANGES_MIN = 2;
    private static final long TRANSACTIONS_MIN = 20;
    private static final long ACCEPTED_MIN = 200;
    private static final long COPIED_MIN = 50;
    private static final long VERSIONS_MIN = 30;
    private static final int FAULT_KINDS_MIN = 3;

    public Outcome {
        counts = new TreeMap<>(counts);
        faults = new TreeMap<>(faults);
    }

    /** The size of a run: its events, its simulated time and the hash of its trace. */
    public record Extent(long events, long simulatedNanos, long traceHash) {}

    /**
     * Why a seed failed.
     *
     * @param predicate the violated invariant, or the type of an uncaught exception
     * @param seen the message
     * @param atNanos simulated time
     */
    public record Failure(String predicate, String seen, long atNanos, Throwable cause) {
        static Failure of(Throwable cause, long atNanos) {
            String predicate = cause instanceof Violation violation
                    ? violation.predicate()
                    : cause.getClass().getSimpleName();
            return new Failure(predicate, String.valueOf(cause.getMessage()), atNanos, cause);
        }
    }

    /** By name, the counts that show each feature of this seed at work, and the least that each must reach. */
    public Map<String, Long> featureMinimums() {
        Map<String, Long> least = new TreeMap<>(
                switch (Family.of(seed)) {
                    case PLAIN -> Map.of(ACKED, ACKED_MIN);
                    case QUEUES -> Map.of(Queues.ACCEPTED, ACCEPTED_MIN);
                    case KV -> Map.of(SimulatedKv.TRANSACTIONS, ACCEPTED_MIN);
                    case JOBS -> Map.of(Queues.ACCEPTED, ACCEPTED_MIN, "queues: jobs acknowledged", 1L);
                    case FILTERS ->
                        Map.of("queues: records skipped", ACCEPTED_MIN, "queues: deliveries through a filter", 1L);
                    case MIRROR ->
                        Map.of(MirrorLoad.COPIED, COPIED_MIN, MirrorLoad.OFFSETS_COPIED, 1L, MirrorLoad.VERIFIED, 1L);
                    case REMOTE -> Map.of("remote: objects committed", 1L);
                    case SCHEMAS -> Map.of(SimulatedSchemas.VERSIONS, VERSIONS_MIN, "logs compacted", 1L);
                    case TRASH ->
                        Map.of(
                                SimulatedTrash.DELETED_LOGS,
                                1L,
                                SimulatedTrash.BATCHES,
                                COPIED_MIN,
                                SimulatedTrash.PURGES,
                                1L);
                    case SETTINGS -> Map.of(StoredOnAgreement.CHANGES, 1L, SameOnEveryNode.AGAINST_FILE, 1L);
                });
        Workload workload = Workload.of(seed);
        if (workload.transactional()) {
            least.put(Transactions.COMMITTED, workload.isDense() ? TRANSACTIONS_MIN / 2 : TRANSACTIONS_MIN);
        }
        if (workload.grouped()) {
            // Members of one kind, stubs or Java clients, can hold all of the few partitions for a whole run.
            least.put(
                    workload.stubs() ? "groups: commits and stubs' confirmations" : "groups: commits acknowledged", 1L);
        }
        if (workload.stubs()) {
            least.put("gateway: records acknowledged", 1L);
        }
        if (workload.compacted()) {
            least.put("logs compacted", 1L);
        }
        if (UpgradePlan.isUpgraded(seed)) {
            least.put("upgrade: raises", 1L);
        }
        return least;
    }

    /** Whether enough happened during the faults for a pass to be meaningful. */
    public boolean isNonVacuous() {
        return extent.events() >= EVENTS_MIN
                && counts.getOrDefault(CHANGES_UNDER_FAULTS, 0L) >= CHANGES_MIN
                && counts.getOrDefault(ACKED_UNDER_FAULTS, 0L) >= ACKED_MIN
                && counts.getOrDefault(PROMISED, 0L) > 0
                && counts.getOrDefault(LEADER_CHANGES_UNDER_FAULTS, 0L) >= LEADER_CHANGES_MIN
                && featureMinimums().entrySet().stream()
                        .allMatch(min -> counts.getOrDefault(min.getKey(), 0L) >= min.getValue())
                && RemoteChecker.isNonVacuous(counts)
                && faults.size() >= FAULT_KINDS_MIN;
    }
}
