package io.flotilla.kafka.api;

import io.flotilla.broker.replication.partition.Partition;
import io.flotilla.broker.replication.partition.request.FetchResult;
import io.flotilla.broker.request.api.data.PollParams;
import io.flotilla.broker.storage.segment.LogSlice;
import io.flotilla.kafka.protocol.KafkaErrors;
import io.flotilla.kafka.record.SliceReader;
import io.flotilla.kafka.record.StoredRecords;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import java.util.Objects;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.FetchResponse;
import org.jspecify.annotations.Nullable;

/** One partition of a fetch request, and its latest result. Used by one thread at a time. */
final class FetchedPartition {
    private static final short LEADER_HINT_VERSION = 16;

    /** How far a slice may exceed the fetch limit: a batch is about 100 bytes larger on disk than in a response. */
    static final int FRAMING_BYTES = 4 << 10;

    final SessionPartition wanted;
    final PartitionData response;

    private final int bytesMax;
    private final short version;
    private final boolean readCommitted;
    private final String rack;

    /** The client's fetch offset, unless {@link #skipEmptyBatches} has advanced it. */
    private long fetchOffset;

    /** Open between {@link #onResult} and {@link #release}. */
    private @Nullable LogSlice slice;

    /** Reads the slice; created on demand. */
    private @Nullable SliceReader reader;

    /** The offset after the batches that are available. */
    private long nextOffset;

    /** The batches that were read have no records, and more batches follow. */
    private boolean onlyEmptyBatches;

    /** The size of the batches that were read, if they have no records and end at an open transaction; otherwise 0. */
    private int blockedEmptyBytes;

    FetchedPartition(SessionPartition wanted, short version, boolean readCommitted, String rack) {
        this.rack = rack;
        this.readCommitted = readCommitted;
        this.wanted = wanted;
        this.version = version;
        this.bytesMax = wanted.maxBytes;
        this.fetchOffset = wanted.fetchOffset;
        this.response =
                new PartitionData().setPartitionIndex(wanted.key.partition()).setHighWatermark(-1);
    }

    SessionPartition.Key key() {
        return wanted.key;
    }

    /** Clears the last result, and returns the parameters for the next poll. */
    PollParams poll(int shareBytes, boolean onLoop, boolean readFailed) {
        StoredRecords.release(response.setErrorCode(Errors.NONE.code()).setPreferredReadReplica(-1));
        int maxBytes = (int) Math.min((long) bytesMax + FRAMING_BYTES, shareBytes);
        return new PollParams(
                key().topic(),
                key().partition(),
                wanted.leaderEpoch,
                fetchOffset,
                maxBytes,
                onLoop,
                readFailed,
                readCommitted,
                rack);
    }

    void onResult(FetchResult result) {
        slice = result.records();
        nextOffset = result.records().nextOffset();
        response.setHighWatermark(result.highWatermark())
                .setLastStableOffset(result.lastStableOffset())
                .setLogStartOffset(result.logStart())
                .setPreferredReadReplica(result.preferredReadReplica());
    }

    void onFailure(FlotillaError error) {
        if (error.code() == ErrorCode.OFFSET_NOT_AVAILABLE && error.leader().isPresent()) {
            // The offset is above the log end of an in-sync follower, and so above the high watermark.
            response.setErrorCode(Errors.OFFSET_OUT_OF_RANGE.code());
            return;
        }
        Errors code = KafkaErrors.ofFetch(error, version);
        if (code == Errors.NOT_LEADER_OR_FOLLOWER
                && !rack.isEmpty()
                && wanted.leaderEpoch == Partition.ANY_EPOCH
                && error.leader().isPresent()) {
            // librdkafka 2.0 and kafkajs send no epoch, and after this error stay with a follower for five minutes.
            response.setPreferredReadReplica(error.leader().get().brokerId());
            return;
        }
        response.setErrorCode(code.code());
        if (version >= LEADER_HINT_VERSION) {
            error.leader()
                    .ifPresent(leader -> response.currentLeader()
                            .setLeaderId(leader.brokerId())
                            .setLeaderEpoch(leader.leaderEpoch()));
        }
    }

    int availableBytes() {
        return slice == null ? 0 : slice.length();
    }

    /** Whether waiting cannot add records: the poll failed or was redirected, or more readable batches follow. */
    boolean isComplete() {
        return response.errorCode() != Errors.NONE.code()
                || FetchResponse.isPreferredReplica(response)
                || nextOffset < readableEnd();
    }

    private long readableEnd() {
        return readCommitted ? response.lastStableOffset() : response.highWatermark();
    }

    /** Whether the response has all of this partition's committed batches. */
    boolean isExhausted() {
        return !isComplete() && (availableBytes() == 0 || FetchResponse.recordsSize(response) > 0);
    }

    /** The reader of the available batches, until {@link #release}. */
    SliceReader reader(SliceReader.Options options, long nowNanos) {
        if (reader == null) {
            reader = new SliceReader(Objects.requireNonNull(slice), options, nowNanos);
        }
        return reader;
    }

    /**
     * Puts the available batches that fit into the response, and returns their size. Stops before a corrupt batch, on
     * which the next fetch then fails. Blocks as {@link SliceReader#read} does.
     *
     * @param shareBytes limits all batches but the first
     * @param atLeastOne whether to take the first batch even if it exceeds the limits (KIP-74)
     */
    int read(SliceReader batches, int shareBytes, int responseBytesLeft, boolean atLeastOne) {
        int firstBatchLimit = atLeastOne ? Integer.MAX_VALUE : Math.min(bytesMax, responseBytesLeft);
        response.setRecords(batches.read(firstBatchLimit, Math.min(bytesMax, shareBytes)));
        batches.close(); // frees the buffer of converted batches for the next partition
        int bytes = response.records().sizeInBytes();
        FlotillaError failure = batches.failure();
        if (failure != null && bytes == 0) {
            onFailure(failure);
        }
        nextOffset = batches.nextOffset();
        onlyEmptyBatches = !batches.hasRecords() && bytes > 0 && nextOffset < readableEnd();
        blockedEmptyBytes =
                batches.hasRecords() || onlyEmptyBatches || nextOffset >= response.highWatermark() ? 0 : bytes;
        return bytes;
    }

    /**
     * If the last read found only batches without records, advances the fetch offset past them and returns true.
     * kafkajs would otherwise fetch them forever.
     */
    boolean skipEmptyBatches() {
        if (!onlyEmptyBatches) {
            return false;
        }
        onlyEmptyBatches = false;
        fetchOffset = nextOffset;
        return true;
    }

    /**
     * The size of a placeholder before an open transaction, which does not count toward min_bytes. Valid until
     * {@link #release}.
     */
    int blockedEmptyBytes() {
        return blockedEmptyBytes;
    }

    /** Closes the slice. The records in the response stay valid. */
    void release() {
        blockedEmptyBytes = 0;
        if (reader != null) {
            reader.close();
            reader = null;
        }
        if (slice != null) {
            slice.close();
            slice = null;
        }
    }
}
