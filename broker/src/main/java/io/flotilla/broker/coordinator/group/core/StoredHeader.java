package io.flotilla.broker.coordinator.group.core;

/**
 * The persistent group-level metadata.
 *
 * @param epoch increases with every change that may affect the target assignment
 * @param assignmentEpoch the group epoch that the target assignment was computed for
 * @param assignor the name of the assignor that computed it; empty before the first assignment
 * @param emptySinceMs when the last member left, or the group was created, in milliseconds since the Unix epoch
 */
record StoredHeader(int epoch, int assignmentEpoch, String assignor, long emptySinceMs) {
    static StoredHeader created(long nowMs) {
        return new StoredHeader(0, 0, "", nowMs);
    }

    StoredHeader nextEpoch() {
        return new StoredHeader(epoch + 1, assignmentEpoch, assignor, emptySinceMs);
    }

    StoredHeader assignedBy(String by) {
        return new StoredHeader(epoch, epoch, by, emptySinceMs);
    }

    StoredHeader emptySince(long nowMs) {
        return new StoredHeader(epoch, assignmentEpoch, assignor, nowMs);
    }
}
