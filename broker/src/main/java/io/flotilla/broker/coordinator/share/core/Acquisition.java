package io.flotilla.broker.coordinator.share.core;

import java.util.List;

/**
 * The records that one request has locked, in offset order.
 *
 * @param ordered whether their delivery must wait until the lock is durable
 * @param sinceMs when the last of the records was appended or became due
 */
public record Acquisition(long lockId, List<Delivery> records, boolean ordered, long sinceMs) {

    /** @param sizeBytes an estimate, before compression */
    public record Delivery(long offset, int deliveryCount, int sizeBytes) {}
}
