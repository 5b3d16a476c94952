package io.flotilla.broker.coordinator.transaction.core;

/**
 * The settings of a broker's transaction coordinator.
 *
 * @param timeoutMsMax transaction.max.timeout.ms
 * @param idExpirationMs transactional.id.expiration.ms
 */
public record TransactionSettings(int timeoutMsMax, long idExpirationMs) {
    /** Kafka's limit, the longest string of its protocol. */
    public static final int ID_BYTES_MAX = Short.MAX_VALUE;

    /** The most partitions and groups in one transaction. */
    public static final int PARTICIPANTS_MAX = 10_000;

    /** The most groups in one transaction. Their ids must fit in its record. */
    static final int GROUPS_MAX = 100;

    /** When the quota is used up, ids that have been idle for this long expire early. */
    static final long EARLY_EXPIRATION_MS = 3_600_000;
}
