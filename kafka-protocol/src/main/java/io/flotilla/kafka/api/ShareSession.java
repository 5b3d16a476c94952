package io.flotilla.kafka.api;

import io.flotilla.broker.network.CallMemory;
import io.flotilla.kafka.protocol.TopicIds;
import io.flotilla.model.id.PartitionId;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.UUID;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ShareFetchRequestData;
import org.apache.kafka.common.requests.ShareRequestMetadata;

/**
 * One member's share session on one connection: its partitions, and the owner of its locks. Confined to the
 * connection's event loop.
 */
final class ShareSession {
    static final int PARTITIONS_MAX = 100_000;

    /** A heap estimate, for an entry of each set. */
    private static final int PARTITION_BYTES = 160;

    final String group;

    /**
     * Stands for the member in its locks. It is unique, so that a connection that closes late cannot release the locks
     * of the member's next one.
     */
    final String owner = UUID.randomUUID().toString();

    final Set<PartitionId> partitions = new LinkedHashSet<>();

    /** Where the session may hold locks, which includes partitions that it no longer fetches. */
    private final Set<PartitionId> lockedAt = new LinkedHashSet<>();

    private final KafkaContext context;
    private final CallMemory memory;
    private long chargedBytes;

    /** The epoch of the next request. */
    int epoch;

    ShareSession(String group, KafkaContext context, CallMemory memory) {
        this.group = group;
        this.context = context;
        this.memory = memory;
    }

    /** Applies a request's changes to the partitions. False if there are too many. */
    boolean update(ShareFetchRequestData request) {
        if (request.shareSessionEpoch() == ShareRequestMetadata.INITIAL_EPOCH) {
            partitions.clear();
        }
        request.topics()
                .forEach(topic -> topic.partitions()
                        .forEach(partition -> partitions.add(id(topic.topicId(), partition.partitionIndex()))));
        request.forgottenTopicsData()
                .forEach(topic -> topic.partitions().forEach(index -> partitions.remove(id(topic.topicId(), index))));
        if (!request.forgottenTopicsData().isEmpty()) {
            lockedAt.removeIf(id -> context.image().topics().partition(id).isEmpty());
        }
        charge((long) PARTITION_BYTES * partitions.size());
        return partitions.size() <= PARTITIONS_MAX;
    }

    static PartitionId id(Uuid topic, int partition) {
        return new PartitionId(TopicIds.of(topic), partition);
    }

    void onLocked(PartitionId id) {
        lockedAt.add(id);
    }

    /** Releases the session's locks, after the acknowledgements that were submitted before. */
    void close() {
        lockedAt.forEach(id -> context.shares().release(group, owner, id));
        charge(0);
    }

    private void charge(long bytes) {
        if (bytes != chargedBytes) {
            memory.release(chargedBytes);
            memory.charge(bytes);
            chargedBytes = bytes;
        }
    }
}
