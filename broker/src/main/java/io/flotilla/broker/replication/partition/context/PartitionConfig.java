package io.flotilla.broker.replication.partition.context;

import io.flotilla.broker.loop.Loop;
import io.flotilla.broker.storage.Flusher;
import io.flotilla.broker.storage.PartitionLog;
import io.flotilla.broker.storage.directory.DirectorySpace;
import io.flotilla.model.id.PartitionId;

/**
 * The dependencies of one partition.
 *
 * @param topic the topic's name, for messages
 * @param log the recovered log; its checkpointed high watermark is the replica's initial one
 * @param flusher group commit for the log's directory
 * @param space free space in the log's directory
 * @param loop the event loop that owns the partition
 */
public record PartitionConfig(
        PartitionId id,
        String topic,
        PartitionLog log,
        Flusher flusher,
        DirectorySpace space,
        Loop loop,
        PartitionServices services,
        PartitionSettings settings) {}
