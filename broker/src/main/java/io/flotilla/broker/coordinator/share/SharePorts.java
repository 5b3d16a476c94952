package io.flotilla.broker.coordinator.share;

import io.flotilla.broker.replication.partition.Partition;
import io.flotilla.broker.storage.segment.LogReaders;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.time.Clock;
import io.flotilla.proto.internal.v1.ShareRequest;
import io.flotilla.proto.internal.v1.ShareResponse;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * The dependencies of a broker's share partitions. All are thread-safe.
 *
 * @param partitions finds a local replica
 * @param readers reads logs
 * @param coordinator sends one request to its group's coordinator, with a timeout; fails with a FlotillaException
 */
public record SharePorts(
        int brokerId,
        Clock clock,
        Supplier<MetadataImage> image,
        Function<PartitionId, Optional<Partition>> partitions,
        LogReaders readers,
        Function<ShareRequest.Builder, CompletableFuture<ShareResponse>> coordinator,
        DeadLetterSink deadLetters,
        ValueSchemas schemas,
        ShareQuota quota) {}
