package io.flotilla.server.config;

import com.google.common.primitives.Ints;
import io.flotilla.model.image.BrokerConfigKey;
import java.util.Optional;
import java.util.function.Function;

/**
 * The settings of this node's log cleaners.
 *
 * @param threads each compacts one log at a time
 * @param bytesPerSecond read and write limit, shared by all threads
 * @param keyBytes memory for the offset maps, shared by all threads
 * @param backoffMs how long a thread sleeps when no log needs compaction
 */
public record CleanerConfig(int threads, double bytesPerSecond, long keyBytes, int backoffMs) {
    static CleanerConfig of(ServerProperties properties) {
        return new CleanerConfig(
                properties.number(ServerKey.LOG_CLEANER_THREADS),
                properties.realNumber(ServerKey.LOG_CLEANER_IO_MAX_BYTES_PER_SECOND),
                HeapDefaults.of(properties, ServerKey.LOG_CLEANER_DEDUPE_BUFFER_SIZE, 8),
                properties.number(ServerKey.LOG_CLEANER_BACKOFF_MS));
    }

    /** A dynamic buffer size is capped: a broker that it crashed would crash again after each restart. */
    public CleanerConfig with(Function<BrokerConfigKey, Optional<String>> dynamic) {
        return new CleanerConfig(
                dynamic.apply(BrokerConfigKey.LOG_CLEANER_THREADS)
                        .map(Integer::valueOf)
                        .orElse(threads),
                dynamic.apply(BrokerConfigKey.LOG_CLEANER_IO_MAX_BYTES_PER_SECOND)
                        .map(Double::valueOf)
                        .orElse(bytesPerSecond),
                dynamic.apply(BrokerConfigKey.LOG_CLEANER_DEDUPE_BUFFER_SIZE)
                        .map(bytes -> Math.min(
                                Long.parseLong(bytes), Runtime.getRuntime().maxMemory() / 4))
                        .orElse(keyBytes),
                dynamic.apply(BrokerConfigKey.LOG_CLEANER_BACKOFF_MS)
                        .map(ms -> Math.max(1, Ints.saturatedCast(Long.parseLong(ms))))
                        .orElse(backoffMs));
    }
}
