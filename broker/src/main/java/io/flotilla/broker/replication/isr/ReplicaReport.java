package io.flotilla.broker.replication.isr;

/**
 * A follower's progress report in the current leader epoch.
 *
 * @param brokerEpoch the epoch that its fetch stream was opened with
 * @param logRevision the metadata revision that identifies its log (R8)
 * @param session increases with each truncation and restart
 * @param reportedOffset its durable end offset on synced topics, its log end offset on replicated ones
 * @param seenRound the latest confirmation round that it received in this epoch
 */
public record ReplicaReport(
        int brokerId, long brokerEpoch, long logRevision, long session, long reportedOffset, long seenRound) {}
