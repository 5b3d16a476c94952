package io.flotilla.client.internal.routing;

import io.flotilla.model.id.Endpoint;

/**
 * A broker in the client's metadata.
 *
 * @param rack empty if not configured
 * @param fenced whether it is fenced, so that it leads no partitions and is in no ISR
 */
public record BrokerNode(int id, Endpoint endpoint, String rack, boolean fenced) {}
