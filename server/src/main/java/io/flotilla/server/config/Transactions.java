package io.flotilla.server.config;

import io.flotilla.broker.coordinator.transaction.core.TransactionSettings;
import io.flotilla.broker.request.api.InternalTopicCreator;

/**
 * The settings of this node's transaction coordinator.
 *
 * @param topic the size of __transaction_state, at its creation
 * @param bytesMax the heap for all transactional ids that this broker coordinates
 */
public record Transactions(InternalTopicCreator.Settings topic, TransactionSettings coordinator, long bytesMax) {
    private static final int DEFAULT_HEAP_DIVISOR = 32;

    static Transactions of(ServerProperties properties) {
        long bytes = properties.longNumber(ServerKey.TRANSACTION_COORDINATOR_MAX_BYTES);
        return new Transactions(
                new InternalTopicCreator.Settings(
                        properties.number(ServerKey.TRANSACTION_STATE_LOG_NUM_PARTITIONS),
                        properties.number(ServerKey.TRANSACTION_STATE_LOG_REPLICATION_FACTOR)),
                new TransactionSettings(
                        properties.number(ServerKey.TRANSACTION_MAX_TIMEOUT_MS),
                        properties.number(ServerKey.TRANSACTIONAL_ID_EXPIRATION_MS)),
                bytes > 0 ? bytes : Runtime.getRuntime().maxMemory() / DEFAULT_HEAP_DIVISOR);
    }
}
