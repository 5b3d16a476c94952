package io.flotilla.chaos.history;

import java.util.EnumSet;
import java.util.List;
import java.util.Set;

/** A micro-operation, in Jepsen's terms. A key is a partition, such as "orders-0"; values are unique per key. */
public sealed interface Mop {
    /** A micro-operation that names a partition and an offset. */
    sealed interface AtOffset extends Mop {
        String key();

        long offset();
    }

    /** The outcome of a send, as the client sees it. */
    enum SendOutcome {
        ACKED,
        NOT_APPLIED,
        UNKNOWN
    }

    /**
     * The send of one record.
     *
     * @param offset the acknowledged offset, or -1
     */
    record Send(String key, long value, SendOutcome outcome, long offset) implements AtOffset {
        /** A send that was just invoked, or whose outcome is unknown. */
        public static Send unknown(String key, long value) {
            return new Send(key, value, SendOutcome.UNKNOWN, -1);
        }

        public static Send acked(String key, long value, long offset) {
            return new Send(key, value, SendOutcome.ACKED, offset);
        }

        public static Send notApplied(String key, long value) {
            return new Send(key, value, SendOutcome.NOT_APPLIED, -1);
        }
    }

    /** The delivery of one record. The value is negative if the payload is not one that a workload produces. */
    record Read(String key, long offset, long value) implements AtOffset {}

    /** A consumer's position, a committed offset or a reported end offset. */
    record Position(String key, long offset) implements AtOffset {}

    /** What a queue's worker does with a job. */
    enum AckType {
        ACCEPT,
        RELEASE,
        REJECT
    }

    /** A worker's acknowledgements of one type for one partition. */
    record Ack(String key, AckType type, List<Long> offsets) implements Mop {
        public Ack {
            offsets = List.copyOf(offsets);
        }
    }

    /** The state epoch in which a share partition locked the records of a RECEIVE. */
    record StateEpoch(String key, long epoch) implements Mop {}

    /** The leader of a partition, or of the quorum if the key is {@link #CONTROLLER}. */
    record Leader(String key, int node, long epoch) implements Mop {
        /** The key of the metadata quorum. */
        public static final String CONTROLLER = "controller";
    }

    /**
     * A finished call of the key-value store, with its messages in protobuf's text format.
     *
     * @param response in braces; empty if the call failed
     * @param startNanos on the driver's clock, like endNanos. Unlike the operation's time, a merge does not shift them
     */
    record KvCall(String method, String request, String response, boolean notApplied, long startNanos, long endNanos)
            implements Mop {}

    /** The node that a fault hits. */
    record Node(int node) implements Mop {}

    /**
     * The digest of a replica over the offsets [start, end).
     *
     * @param error why the replica could not be read; empty on success
     */
    record Digest(String key, int node, long start, long end, String sha256, String error) implements Mop {
        public static Digest of(String key, int node, long start, long end, String sha256) {
            return new Digest(key, node, start, end, sha256, "");
        }

        public static Digest failed(String key, int node, String error) {
            return new Digest(key, node, 0, 0, "", error);
        }

        public boolean isRead() {
            return error.isEmpty();
        }
    }

    /**
     * An injected fault. Its FAULT and FAULT_END operations carry equal records, which is how they are matched.
     *
     * @param survivable whether every partition must accept writes and serve reads again while the fault lasts
     */
    record Fault(String name, List<Integer> nodes, String detail, boolean survivable) implements Mop {
        public Fault {
            nodes = List.copyOf(nodes);
        }
    }

    /** The workload that a process belongs to. */
    record Client(Workload workload) implements Mop {}

    /** An error that a client saw, or the reason for an OUTAGE. */
    record Failure(String message) implements Mop {}

    /** A fact about the system under test, for the report. */
    record Setting(String name, String value) implements Mop {
        /** A version and commit that the nodes ran. */
        public static final String BUILD = "build";

        public static final String ACKS = "acks";
    }

    /**
     * The load on the host of all nodes and clients.
     *
     * @param hundredths the load average of the last minute, times 100; negative if the system does not report it
     */
    record HostLoad(int cores, int hundredths) implements Mop {}

    /** How a scenario departs from the default checks. */
    enum Rule {
        /** The faults need not leave any record with an unknown outcome. */
        UNKNOWN_OUTCOMES_OPTIONAL,
        /** Every client error is an anomaly, except in {@link Workload#HASTY}. */
        NO_CLIENT_ERRORS,
        /** No leader epoch may change, even if the same node leads again. */
        NO_ELECTIONS,
        /** The run must lose some records. The loss and its consequences are reported but do not fail the run. */
        LOSS_EXPECTED,
        /** The queue workloads need only the jobs of a short run; see {@link Job#required}. */
        FEWER_JOBS
    }

    /**
     * What a scenario requires of a run.
     *
     * @param replicas the exact number of replicas of each partition
     * @param kills minimum number of completed KILL operations
     * @param partitionLeaderChanges minimum, summed over all partitions
     * @param controllerChanges minimum
     * @param faults minimum number of faults
     */
    record Expectation(
            int replicas,
            int kills,
            int partitionLeaderChanges,
            int controllerChanges,
            int faults,
            int maxPartitionLeaderChanges,
            int maxControllerChanges,
            Set<Rule> rules)
            implements Mop {
        public static final int UNLIMITED = Integer.MAX_VALUE;

        public Expectation {
            rules = Set.copyOf(rules);
        }

        /** Minimum counts only, with the default checks. */
        public Expectation(int replicas, int kills, int partitionLeaderChanges, int controllerChanges) {
            this(replicas, kills, partitionLeaderChanges, controllerChanges, 0, UNLIMITED, UNLIMITED, Set.of());
        }

        /** Returns a copy that also has the rule. */
        public Expectation with(Rule rule) {
            Set<Rule> more = EnumSet.of(rule);
            more.addAll(rules);
            return new Expectation(
                    replicas,
                    kills,
                    partitionLeaderChanges,
                    controllerChanges,
                    faults,
                    maxPartitionLeaderChanges,
                    maxControllerChanges,
                    more);
        }
    }
}
