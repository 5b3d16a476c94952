package io.flotilla.kafka.record;

import io.flotilla.model.record.payload.KafkaBatchValidator;
import io.flotilla.model.record.payload.SchemaIdScan;
import java.nio.ByteBuffer;
import java.util.Deque;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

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

    KafkaBatchValidator.Result validate(ByteBuffer batch, @Nullable SchemaIdScan schemaIds) {
        return apply(validator -> validator.validate(batch, schemaIds));
    }

    KafkaBatchValidator.Result apply(Function<KafkaBatchValidator, KafkaBatchValidator.Result> validation) {
        KafkaBatchValidator validator = idle.poll();
        if (validator == null) {
            validator = new KafkaBatchValidator(uncompressedBytesMax);
        }
        try {
            return validation.apply(validator);
        } finally {
            idle.push(validator);
        }
    }
}
