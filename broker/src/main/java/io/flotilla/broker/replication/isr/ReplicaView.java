package io.flotilla.broker.replication.isr;

/**
 * A replica in the applied metadata.
 *
 * @param logRevision the metadata revision that identifies its log; a new one resets its progress (R8)
 * @param brokerEpoch its broker's epoch in the same metadata, or -1 if it is not registered
 */
public record ReplicaView(int brokerId, long logRevision, long brokerEpoch) {}
