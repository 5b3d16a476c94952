package io.flotilla.broker.coordinator.share.core;

import org.jspecify.annotations.Nullable;

/**
 * A consumer's request for records.
 *
 * @param member a Kafka member id; null for a consumer that gets receipts
 * @param recordsMax 0 locks nothing, and only waits until records are available
 * @param bytesMax an estimate, before compression; the first record may exceed it
 * @param lockMs 0 means the group's lock duration
 * @param wholeBatches whether to exceed both limits up to the end of a batch
 * @param principal which a new group counts against; empty for none
 * @param streamBrokerEpoch of the broker whose ReceiveStream will hold the locks; 0 for any other consumer
 */
public record AcquireParams(
        @Nullable String member,
        int recordsMax,
        int bytesMax,
        int lockMs,
        boolean wholeBatches,
        String principal,
        long streamBrokerEpoch) {
    public AcquireParams(@Nullable String member, int recordsMax, int bytesMax, int lockMs, boolean wholeBatches) {
        this(member, recordsMax, bytesMax, lockMs, wholeBatches, "", 0);
    }
}
