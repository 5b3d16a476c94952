package io.flotilla.client;

import io.flotilla.model.error.FlotillaError;
import java.util.Optional;

/**
 * The result of a leader election for one partition.
 *
 * @param leader the current or incoming leader; -1 if none
 * @param moving whether the current leader is still finishing its pending writes, for up to about a second, before it
 *     steps down
 * @param error empty on success; ELECTION_NOT_NEEDED if the partition already has the desired leader
 */
public record ElectionOutcome(TopicPartition partition, int leader, boolean moving, Optional<FlotillaError> error) {}
