package io.flotilla.broker.storage.producer;

/** The result of validating an idempotent producer's batches before an append (R20). */
public sealed interface SequenceCheckResult {
    /** The batches are in sequence, or the producer is not idempotent. */
    SequenceCheckResult ACCEPT = new Accept();

    record Accept() implements SequenceCheckResult {}

    /** The batches are already in the log at these offsets. */
    record Duplicate(long baseOffset, long lastOffset) implements SequenceCheckResult {}

    /** The batches are neither next in sequence nor among the producer's last five. */
    record OutOfOrder(long producerId, int expectedSequence, int baseSequence) implements SequenceCheckResult {}

    /** A sparse sequence is at most the producer's last. Its original, if stored, starts at or below this offset. */
    record Retry(long baseOffsetMax) implements SequenceCheckResult {}

    /** The producer's last sparse sequence is not the required one, or a retry came with other batches. */
    record SparseOutOfOrder(long producerId, long lastSequence, long sequence) implements SequenceCheckResult {}

    /** The producer is unknown and its sequence does not start at 0. */
    record UnknownProducer(long producerId, int baseSequence) implements SequenceCheckResult {}

    /** Adding the producer would evict one that may still retry. The reason names the limit and remedy. */
    record TooManyProducers(String reason) implements SequenceCheckResult {}

    /** The producer is fenced by a newer epoch. */
    record InvalidEpoch(long producerId, int producerEpoch, int currentEpoch) implements SequenceCheckResult {}
}
