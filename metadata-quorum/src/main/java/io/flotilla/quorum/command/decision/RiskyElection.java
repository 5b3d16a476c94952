package io.flotilla.quorum.command.decision;

import io.flotilla.model.id.PartitionId;

/**
 * An election whose winner may lack committed records; it is counted and logged.
 *
 * @param topic the topic's name
 * @param leader the new leader
 * @param election how it was chosen
 */
public record RiskyElection(PartitionId partition, String topic, int leader, Elections.Kind election) {}
