package io.flotilla.server.config;

/** Lowers the defaults that a small heap cannot hold. */
final class HeapDefaults {
    private HeapDefaults() {}

    /** The configured value, or else the smaller of the key's default and the heap size divided by the divisor. */
    static long of(ServerProperties properties, ServerKey key, int heapDivisor) {
        long value = properties.longNumber(key);
        return properties.isGiven(key)
                ? value
                : Math.min(value, Runtime.getRuntime().maxMemory() / heapDivisor);
    }
}
