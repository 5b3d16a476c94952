package io.flotilla.client;

import io.flotilla.model.error.FlotillaError;
import java.util.List;
import java.util.SortedMap;

/**
 * The share groups of a cluster.
 *
 * @param memberCounts by group id; only Kafka's share consumers are members
 * @param errors from unavailable coordinators, whose groups are omitted
 */
public record ShareGroupListings(SortedMap<String, Integer> memberCounts, List<FlotillaError> errors) {}
