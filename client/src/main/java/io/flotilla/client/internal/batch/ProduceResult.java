package io.flotilla.client.internal.batch;

import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.image.Durability;
import org.jspecify.annotations.Nullable;

/**
 * A broker's response to one batch.
 *
 * @param baseOffset the offset of the batch's first record
 * @param appendTimeMs when the leader appended it, in milliseconds since the Unix epoch
 * @param duplicate whether an earlier attempt had already appended it
 * @param error set on failure, in which case only the correlation id is valid
 */
public record ProduceResult(
        long correlationId,
        long baseOffset,
        int leaderEpoch,
        long appendTimeMs,
        Durability durability,
        boolean duplicate,
        @Nullable FlotillaError error) {}
