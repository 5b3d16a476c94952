package io.flotilla.kafka.api.share;

import io.flotilla.broker.request.network.CallMemory;
import io.flotilla.kafka.api.handler.KafkaContext;
import io.flotilla.kafka.protocol.TopicIds;
import io.flotilla.model.id.PartitionId;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.UUID;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ShareFetchRequestData;
import org.apache.kafka.common.requests.ShareRequestMetadata;

/** One member's share session: its partitions, and the owner of its locks. Thread-safe. */
final class ShareSession {
    static final int PARTITIONS_MAX = 100_000;

    /** A heap estimate, for an entry of each set. */
    private static final int PARTITION_BYTES = 224;

    final String group;
    final String memberId;

    /** Stands for the member in its locks. It is unique, so that no other session can end them. */
    final String owner = UUID.randomUUID().toString();

    private final Set<PartitionId> partitions = new LinkedHashSet<>();

    /** Those that no response has named since they were added, or since their last error. */
    private Set<PartitionId> unreported = new LinkedHashSet<>();

    /** Where the session may hold locks, which includes partitions that it no longer fetches. */
    private final Set<PartitionId> lockedAt = new LinkedHashSet<>();

    private final KafkaContext context;

    /** Of the connection that last opened the session; uncounted once it is closed. */
    private CallMemory memory = CallMemory.UNCOUNTED;

    private long chargedBytes;

    /** The epoch of the next request. */
    private int epoch;

    /** How often the session has been opened. */
    private int generation;

    private boolean closed;

    ShareSession(String group, String memberId, KafkaContext context) {
        this.group = group;
        this.memberId = memberId;
        this.context = context;
    }

    /** Starts again without partitions. As in Kafka, the session keeps its locks. */
    synchronized void reset(CallMemory account) {
        charge(0);
        memory = account;
        partitions.clear();
        unreported.clear();
        epoch = ShareRequestMetadata.nextEpoch(ShareRequestMetadata.INITIAL_EPOCH);
        generation++;
    }

    /** Moves to the next epoch. False if the session does not expect this one. */
    synchronized boolean advance(int requestEpoch) {
        if (requestEpoch != epoch && requestEpoch != ShareRequestMetadata.FINAL_EPOCH) {
            return false;
        }
        epoch = ShareRequestMetadata.nextEpoch(requestEpoch);
        return true;
    }

    synchronized int generation() {
        return generation;
    }

    /** Whether the session has been neither closed nor opened again since that generation. */
    synchronized boolean isOpen(int sinceGeneration) {
        return !closed && generation == sinceGeneration;
    }

    synchronized Set<PartitionId> copyPartitions() {
        return new LinkedHashSet<>(partitions);
    }

    /** Applies a request's changes to the partitions. False if there are too many. */
    synchronized boolean update(ShareFetchRequestData request) {
        request.topics()
                .forEach(topic ->
                        topic.partitions().forEach(partition -> add(id(topic.topicId(), partition.partitionIndex()))));
        request.forgottenTopicsData()
                .forEach(topic -> topic.partitions().forEach(index -> partitions.remove(id(topic.topicId(), index))));
        if (!request.forgottenTopicsData().isEmpty()) {
            unreported.retainAll(partitions);
            lockedAt.removeIf(id -> context.image().topics().partition(id).isEmpty());
        }
        charge((long) PARTITION_BYTES * partitions.size());
        return partitions.size() <= PARTITIONS_MAX;
    }

    private void add(PartitionId id) {
        if (partitions.add(id)) {
            unreported.add(id);
        }
    }

    /** The partitions that this response must name even without records. The next one must name its failed ones. */
    synchronized Set<PartitionId> takeUnreported(Set<PartitionId> failed) {
        Set<PartitionId> taken = unreported;
        unreported = new LinkedHashSet<>(failed);
        unreported.retainAll(partitions);
        return taken;
    }

    static PartitionId id(Uuid topic, int partition) {
        return new PartitionId(TopicIds.of(topic), partition);
    }

    synchronized void onLocked(PartitionId id) {
        lockedAt.add(id);
    }

    /** Releases the session's locks, after the acknowledgements that were submitted before. */
    synchronized void close() {
        closed = true;
        lockedAt.forEach(id -> context.shares().release(group, owner, id));
        charge(0);
        memory = CallMemory.UNCOUNTED;
    }

    private void charge(long bytes) {
        if (bytes != chargedBytes) {
            memory.release(chargedBytes);
            memory.charge(bytes);
            chargedBytes = bytes;
        }
    }
}
