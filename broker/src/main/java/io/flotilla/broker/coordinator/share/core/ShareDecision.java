package io.flotilla.broker.coordinator.share.core;

import io.flotilla.model.coordinator.CoordinatorRecord;
import io.flotilla.model.error.FlotillaError;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The outcome of a request to {@link ShareGroups}: a value or an error, once the records are committed.
 *
 * @param records already applied
 */
public record ShareDecision<R>(
        List<CoordinatorRecord> records,
        @Nullable R value,
        @Nullable FlotillaError error) {}
