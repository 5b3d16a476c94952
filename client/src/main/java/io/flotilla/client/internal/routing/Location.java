package io.flotilla.client.internal.routing;

import io.flotilla.model.id.TopicId;

/** The broker and leader epoch for a partition's requests. */
public record Location(TopicId topic, int partition, BrokerNode leader, int leaderEpoch) {}
