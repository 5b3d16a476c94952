package io.flotilla.model.image;

import java.util.Optional;

/** The warning for a replicated topic whose {@code min.insync.replicas} leaves no replica to spare. */
public final class MinIsrWarning {
    private MinIsrWarning() {}

    /**
     * Empty if the topic takes writes while one of its brokers is down, and for a single replica, which promises no
     * availability.
     *
     * @param minInsyncReplicas before capping by the replication factor
     * @param stopped what an ISR below the minimum stops, such as "consumer groups"
     */
    public static Optional<String> of(int replicationFactor, int minInsyncReplicas, String stopped) {
        if (replicationFactor < 2 || replicationFactor > minInsyncReplicas) {
            return Optional.empty();
        }
        return Optional.of("with " + replicationFactor + " replicas and min.insync.replicas=" + minInsyncReplicas
                + ", one broker that is down stops " + stopped + ". Raise the replication factor to "
                + (minInsyncReplicas + 1L) + ", or set min.insync.replicas=" + (replicationFactor - 1)
                + (replicationFactor == 2 ? ", with which an acknowledged record may have only one copy" : ""));
    }

    /** The warning for a topic that producers write to. */
    public static Optional<String> of(int replicationFactor, int minInsyncReplicas) {
        return of(replicationFactor, minInsyncReplicas, "writes with acks=all");
    }
}
