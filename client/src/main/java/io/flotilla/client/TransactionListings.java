package io.flotilla.client;

import io.flotilla.model.error.FlotillaError;
import java.util.List;

/**
 * The transactional ids of a cluster.
 *
 * @param transactions sorted by id
 * @param errors errors from unavailable coordinators, whose ids are omitted; empty if the listing is complete
 */
public record TransactionListings(List<TransactionDescription> transactions, List<FlotillaError> errors) {}
