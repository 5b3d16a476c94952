package io.flotilla.broker.coordinator.group.core.request;

import io.flotilla.model.error.FlotillaError;
import java.util.Optional;

/** The result for one partition of an offset commit, reset or deletion. The error is empty on success. */
public record OffsetResult(NamedTopic topic, int partition, Optional<FlotillaError> error) {}
