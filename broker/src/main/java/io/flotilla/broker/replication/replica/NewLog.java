package io.flotilla.broker.replication.replica;

import io.flotilla.model.id.PartitionId;

/**
 * A log to create.
 *
 * @param topic the topic name, which is part of the log's directory name
 */
record NewLog(PartitionId id, String topic) {}
