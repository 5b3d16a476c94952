package io.flotilla.broker.peer;

/**
 * Bounds the responses that a relay holds for slow callers. A target frees a response once the relay has read it, so
 * the target's budget does not bound them. Thread-safe.
 */
final class RelayMemory {
    /** These always fit, so that large responses to a slow caller fail no probe, commit or acknowledgement. */
    private static final int SMALL_RESPONSE_BYTES_MAX = 8 << 10;

    private final long limitBytes;
    private long heldBytes;

    RelayMemory(long limitBytes) {
        this.limitBytes = limitBytes;
    }

    /** One response may exceed the limit, so that any record can be received. */
    synchronized boolean tryHold(int bytes) {
        boolean fits = bytes <= SMALL_RESPONSE_BYTES_MAX || heldBytes + Math.min(bytes, limitBytes / 2) <= limitBytes;
        if (fits) {
            heldBytes += bytes;
        }
        return fits;
    }

    synchronized void release(int bytes) {
        heldBytes -= bytes;
    }

    synchronized long heldBytes() {
        return heldBytes;
    }
}
