package io.flotilla.server.config;

import io.flotilla.broker.storage.producer.ProducerStateBudget;

/** The heap that all logs of a broker share, for producer state and for segment indexes. */
public record LogMemory(ProducerStateBudget.Settings producers, long indexBytes) {
    private static final long BYTES_MIN = 64 << 10;

    static LogMemory of(ServerProperties properties) {
        return new LogMemory(
                new ProducerStateBudget.Settings(
                        bytes(properties, ServerKey.PRODUCER_STATE_MAX_BYTES, 8),
                        properties.number(ServerKey.PRODUCER_STATE_MIN_IDLE_MS),
                        properties.longNumber(ServerKey.PRODUCER_ID_EXPIRATION_MS)),
                bytes(properties, ServerKey.LOG_INDEX_MEMORY_MAX_BYTES, 32));
    }

    private static long bytes(ServerProperties properties, ServerKey key, int heapDivisor) {
        long bytes = properties.longNumber(key);
        return bytes > 0 ? Math.max(BYTES_MIN, bytes) : Runtime.getRuntime().maxMemory() / heapDivisor;
    }
}
