package io.flotilla.kafka.api.fetch;

import io.flotilla.broker.replication.partition.Partition;
import io.flotilla.broker.request.api.TopicReference;
import io.flotilla.broker.request.api.data.PartitionWatch;
import java.util.function.Consumer;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.FetchResponse;
import org.jspecify.annotations.Nullable;

/**
 * What a {@link FetchSession} keeps of one partition: the client's parameters, and the offsets that it was last sent.
 * Used by the thread that uses the session.
 */
final class SessionPartition {
    final Key key;
    final PartitionWatch watch;

    long fetchOffset;
    int maxBytes;
    int leaderEpoch;
    int lastFetchedEpoch;

    /** Partitions are read in ascending order of this. */
    long position;

    /** Whether it is among the session's active partitions. */
    boolean active;

    /** The last poll found neither records nor an error, and the watch has reported no change since. */
    boolean idle;

    /** Null unless the current request has polled the partition. */
    @Nullable
    FetchedPartition fetched;

    private long sentHighWatermark = -1;
    private long sentLogStart = -1;

    /** The topic is identified by name or by id, depending on the request version. */
    record Key(TopicReference topic, int partition) {}

    /** @param onChange called on the partition's loop */
    SessionPartition(Key key, Consumer<SessionPartition> onChange) {
        this.key = key;
        this.watch = new PartitionWatch(() -> onChange.accept(this));
    }

    void update(FetchPartition request) {
        fetchOffset = request.fetchOffset() < 0 ? Long.MAX_VALUE : request.fetchOffset(); // out of range
        maxBytes = Math.max(1, request.partitionMaxBytes());
        leaderEpoch = Math.max(Partition.ANY_EPOCH, request.currentLeaderEpoch());
        lastFetchedEpoch = request.fetchOffset() < 0 ? -1 : request.lastFetchedEpoch();
    }

    /** Records a result as sent, and returns whether it has an error, a redirect, a divergence or new offsets. */
    boolean onResponse(PartitionData result) {
        boolean failed = result.errorCode() != Errors.NONE.code();
        boolean changed = result.highWatermark() != sentHighWatermark || result.logStartOffset() != sentLogStart;
        sentHighWatermark = failed ? -1 : result.highWatermark(); // so that the next success is reported
        sentLogStart = result.logStartOffset();
        return failed || changed || FetchResponse.isPreferredReplica(result) || FetchResponse.isDivergingEpoch(result);
    }
}
