package io.flotilla.client;

import java.util.List;

/**
 * The state of a transactional id.
 *
 * @param state Empty, Ongoing, PrepareCommit, PrepareAbort, CompleteCommit or CompleteAbort
 * @param startTimeMs milliseconds since the Unix epoch; -1 in the Empty and Complete states
 * @param durationMs the time since the start, on the coordinator's clock; -1 without a start
 * @param partitions those that the transaction writes to; empty in a listing
 * @param groups those whose offsets it commits; empty in a listing
 */
public record TransactionDescription(
        String transactionalId,
        int coordinatorId,
        long producerId,
        int producerEpoch,
        String state,
        int timeoutMs,
        long startTimeMs,
        long durationMs,
        List<TopicPartition> partitions,
        List<String> groups) {}
