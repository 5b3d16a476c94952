package io.flotilla.broker.share;

import java.util.List;

/**
 * The records that one request has locked, in offset order.
 *
 * @param ordered whether their delivery must wait until the lock is durable
 */
public record Acquisition(long lockId, List<Delivery> records, boolean ordered) {

    /** @param sizeBytes an estimate, before compression */
    public record Delivery(long offset, int deliveryCount, int sizeBytes) {}
}
