package io.flotilla.client;

import io.flotilla.model.error.FlotillaError;
import java.util.Optional;

/**
 * The result of one acknowledgement.
 *
 * @param error empty if the acknowledgement is durable. INVALID_RECORD_STATE means that the record's lock had ended, so
 *     that it may be delivered again
 */
public record AcknowledgeOutcome(QueueRecord record, AcknowledgeType type, Optional<FlotillaError> error) {}
