package io.flotilla.broker.coordinator.transaction.core;

import io.flotilla.model.coordinator.QuotaUsage;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.transaction.Participants;

/**
 * Bounds the heap of the transactional ids that one broker coordinates. New ids are rejected at the limit. Existing ids
 * may add participants up to twice the limit, so that abandoned ids do not stop running producers. Thread-safe if its
 * usage is. A check reserves nothing, so simultaneous requests can exceed the limit by one request per loop.
 */
public final class TransactionQuota {
    /** An id's state with its index entries, without its characters and participants; rounded up. */
    private static final int ID_BYTES = 640;

    /** A tree node, a partition id and a topic id of its own; rounded up. */
    private static final int PARTICIPANT_BYTES = 128;

    private static final long SUPERSEDED_RETENTION_MS_MIN = 60_000;

    private final long limitBytes;
    private final QuotaUsage<Long> usage;

    /** @param usage limited to transaction.coordinator.max.bytes */
    public TransactionQuota(QuotaUsage<Long> usage) {
        this.usage = usage;
        this.limitBytes = usage.limit();
    }

    public long limitBytes() {
        return limitBytes;
    }

    public long usedBytes() {
        return usage.total();
    }

    void add(long owner, long bytes) {
        usage.add(owner, bytes);
    }

    boolean isExceededBy(long owner) {
        return !usage.admits(owner, 0);
    }

    /** Whether the owner may take less than a 32nd of the limit. */
    boolean isNearlyFull(long owner) {
        return !usage.admits(owner, limitBytes / 32);
    }

    boolean admitsId(long owner, String id) {
        return usage.admits(owner, bytes(id));
    }

    boolean admitsParticipants(long owner, Participants more) {
        return usedBytes() + bytes(more) <= 2 * limitBytes || usage.admits(owner, bytes(more));
    }

    /**
     * How long {@link SerialIds superseded ids} stay: a minute while a sixteenth of the limit is free, and twice as
     * long for each further 128th. All shards thus delete down to a similar age, and leave room for each other.
     * Unlimited for an owner that may still take an eighth of the limit, if only from the reserve.
     */
    long supersededRetentionMs(long owner) {
        if (usage.admits(owner, limitBytes / 8)) {
            return Long.MAX_VALUE;
        }
        long doublings = (limitBytes - usedBytes()) / Math.max(1, limitBytes / 128) - 8;
        return SUPERSEDED_RETENTION_MS_MIN << Math.max(0, Math.min(30, doublings));
    }

    FlotillaError exceeded() {
        return FlotillaError.notApplied(
                ErrorCode.POLICY_VIOLATION,
                "the coordinator holds " + usedBytes()
                        + " bytes of transactional ids, and transaction.coordinator.max.bytes is " + limitBytes
                        + "; reuse ids, wait until idle ones expire after an hour, or raise the limit");
    }

    static long bytes(TransactionalIdState state) {
        return bytes(state.id())
                + (state.ongoing() == null ? 0 : bytes(state.ongoing().participants()))
                + (state.ended() == null ? 0 : bytes(state.ended().transaction().participants()));
    }

    private static long bytes(String id) {
        return ID_BYTES + (long) Character.BYTES * id.length();
    }

    private static long bytes(Participants participants) {
        long bytes = (long) PARTICIPANT_BYTES * participants.size();
        for (String group : participants.groups()) {
            bytes += (long) Character.BYTES * group.length();
        }
        return bytes;
    }
}
