package io.flotilla.kafka.record;

import io.flotilla.model.record.KafkaBatchValidator;
import java.nio.ByteBuffer;
import java.util.Deque;
import java.util.concurrent.ConcurrentLinkedDeque;

/**
 * Reuses validators with their buffers and zstd contexts. Grows to the peak number of concurrent callers, and never
 * shrinks. Thread-safe.
 */
final class ValidatorPool {
    private final int uncompressedBytesMax;

    /** Most recently used first, because its buffer may still be in the processor's cache. */
    private final Deque<KafkaBatchValidator> idle = new ConcurrentLinkedDeque<>();

    ValidatorPool(int uncompressedBytesMax) {
        this.uncompressedBytesMax = uncompressedBytesMax;
    }

    KafkaBatchValidator.Result validate(ByteBuffer batch) {
        KafkaBatchValidator validator = idle.poll();
        if (validator == null) {
            validator = new KafkaBatchValidator(uncompressedBytesMax);
        }
        try {
            return validator.validate(batch);
        } finally {
            idle.push(validator);
        }
    }
}
