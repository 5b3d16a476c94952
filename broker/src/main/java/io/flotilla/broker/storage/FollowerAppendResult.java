package io.flotilla.broker.storage;

/** The result of appending replicated batches. */
public sealed interface FollowerAppendResult {
    /** The batches were appended. */
    record Appended(AppendedRange range) implements FollowerAppendResult {}

    /** Nothing was appended: the batches do not continue the log, or their leader epoch is too new. */
    record Rejected(String reason) implements FollowerAppendResult {}
}
