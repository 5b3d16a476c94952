package io.flotilla.broker.storage.scrub;

import io.flotilla.model.id.PartitionId;
import java.util.concurrent.CompletableFuture;

/** Compares scrubbed ranges with the other replicas. Called on the scrubber thread. */
public interface ReplicaComparator {
    ReplicaComparator NONE =
            (partition, startOffset, endOffset) -> CompletableFuture.completedFuture(Comparison.NOTHING);

    /** Compares a locally valid range and handles any mismatch. Never blocks, and always completes normally. */
    CompletableFuture<Comparison> compare(PartitionId partition, long startOffset, long endOffset);

    /** The outcome, and the bytes read by all replicas together. */
    record Comparison(Outcome outcome, long bytesRead) {
        public static final Comparison NOTHING = new Comparison(Outcome.NOT_COMPARED, 0);
    }

    enum Outcome {
        /** This broker is not the leader, or the replicas have no comparable range. */
        NOT_COMPARED,
        ALIKE,
        /** The replicas differ although their checksums are valid. */
        DIFFERENT
    }
}
