package io.flotilla.broker.request.api.admin;

import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.filter.RecordFilter;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Compares a share group's new filter with the registered schemas of its topics. Thread-safe; never blocks. */
@FunctionalInterface
public interface FilterSchemaCheck {
    /**
     * Completes with the error for the caller: INVALID_CONFIG if the filter cannot fit, and a retriable one if the
     * topics or their schemas cannot be read.
     *
     * @param source the {@code share.source.topic} that the group will have; may be empty
     */
    CompletableFuture<Optional<FlotillaError>> check(
            String group, String source, RecordFilter filter, CallContext caller);
}
