package io.flotilla.kafka.api.fetch;

import io.flotilla.broker.membership.metadata.TopicNameCache;
import io.flotilla.broker.peer.CompletableFutures;
import io.flotilla.broker.replication.partition.Partition;
import io.flotilla.broker.replication.partition.request.CommittedLog;
import io.flotilla.broker.replication.partition.request.FetchParams;
import io.flotilla.broker.replication.partition.request.FetchResult;
import io.flotilla.broker.request.api.data.PollParams;
import io.flotilla.broker.storage.segment.LogReaders;
import io.flotilla.broker.storage.segment.LogSlice;
import io.flotilla.broker.storage.segment.ReadClass;
import io.flotilla.kafka.protocol.KafkaErrors;
import io.flotilla.kafka.protocol.MirrorTag;
import io.flotilla.kafka.record.AppendTimes;
import io.flotilla.kafka.record.OffsetsTopicConverter;
import io.flotilla.kafka.record.SliceReader;
import io.flotilla.kafka.record.StoredRecords;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.InternalTopics;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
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
    final int bytesMax;

    /** Whether the client is a mirror. */
    boolean wantsAppendTimes;

    private final short version;
    private final boolean readCommitted;
    private final String rack;

    /** The client's fetch offset, or a later one if the batches in between have no records. */
    private long fetchOffset;

    /** Open between {@link #onResult} and {@link #release}. */
    private @Nullable LogSlice slice;

    /** Where further slices come from; null if the partition's loop served the poll, or there are to be no more. */
    private @Nullable CommittedLog log;

    /** The size of the records from earlier slices. */
    private int earlierBytes;

    /** Reads the slice; created on demand. */
    private @Nullable SliceReader reader;

    private @Nullable AppendTimes appendTimes;

    /** The offset after the batches that are available. */
    private long nextOffset;

    /** The batches that were read have no records, and more batches follow. */
    private boolean onlyEmptyBatches;

    /** The size of the batches that were read, if they have no records and end at an open transaction; otherwise 0. */
    private int blockedEmptyBytes;

    /** The records at the fetch offset are remote, and their download has failed or is incomplete. */
    private boolean awaitsDownload;

    /** The same for the records after those that were read. */
    private boolean endsAtDownload;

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
    PollParams poll(int sliceBytesMax, boolean onLoop, boolean readFailed) {
        awaitsDownload = false;
        endsAtDownload = false;
        StoredRecords.release(response.setErrorCode(Errors.NONE.code()).setPreferredReadReplica(-1));
        response.divergingEpoch().setEpoch(-1).setEndOffset(-1);
        // A mirror compares the records instead. Batches that were skipped here may belong to later epochs.
        boolean checksEpoch = !wantsAppendTimes && fetchOffset == wanted.fetchOffset;
        return new PollParams(
                key().topic(),
                key().partition(),
                wanted.leaderEpoch,
                fetchOffset,
                checksEpoch ? wanted.lastFetchedEpoch : -1,
                sliceBytes(sliceBytesMax),
                onLoop,
                readFailed,
                readCommitted,
                rack);
    }

    void onReadable(CommittedLog committed) {
        log = committed;
    }

    /** Even after a failure the fetch waits, because Kafka's consumers would repeat it at once. */
    void awaitDownload() {
        awaitsDownload = true;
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

    /** Whether waiting is useless: the poll failed, diverged or was redirected, or more readable batches follow. */
    boolean isComplete() {
        return !awaitsDownload
                && (response.errorCode() != Errors.NONE.code()
                        || FetchResponse.isPreferredReplica(response)
                        || FetchResponse.isDivergingEpoch(response)
                        || nextOffset < readableEnd());
    }

    private long readableEnd() {
        return readCommitted ? response.lastStableOffset() : response.highWatermark();
    }

    /** Whether the response has all of this partition's committed batches, and one poll finds them all. */
    boolean isExhausted() {
        return !isComplete() && earlierBytes == 0 && (availableBytes() == 0 || FetchResponse.recordsSize(response) > 0);
    }

    LogSlice slice() {
        return Objects.requireNonNull(slice);
    }

    /** The reader that adds the available batches to the response, until {@link #release}. */
    SliceReader reader(StoredRecords.Factory factory, SliceReader.Options options, TopicNameCache names) {
        if (reader == null) {
            StoredRecords records = factory.create();
            response.setRecords(records);
            String topic =
                    key().topic().id().flatMap(names::find).orElse(key().topic().name());
            var converter = topic.equals(InternalTopics.CONSUMER_OFFSETS)
                    ? new OffsetsTopicConverter(names::find, fetchOffset)
                    : null;
            reader = new SliceReader(slice(), records, options, converter);
            appendTimes = wantsAppendTimes ? new AppendTimes() : null;
            reader.collect(appendTimes);
        }
        return reader;
    }

    int sizeBytes() {
        return FetchResponse.recordsSize(response);
    }

    int memoryBytes() {
        return response.records() instanceof StoredRecords records ? records.memoryBytes() : 0;
    }

    /**
     * Whether another slice is worth opening, now that the reader is done with this one. It is if there are no records
     * yet, or if this one added some and left over an eighth of the limit.
     */
    boolean wantsNextSlice(int limit) {
        SliceReader batches = Objects.requireNonNull(reader);
        if (log == null || batches.isFull() || batches.failure() != null || batches.nextOffset() >= readableEnd()) {
            return false;
        }
        return !batches.hasRecords()
                || (sizeBytes() > earlierBytes && limit - sizeBytes() > Math.max(limit / 8, batches.lastBatchBytes()));
    }

    /** Opens and loads the slice for {@link #onNextSlice}, as {@link LogReaders#read} does. */
    CompletableFuture<@Nullable LogSlice> openNextSlice(LogReaders readers, int sliceBytes) {
        long offset = Objects.requireNonNull(reader).nextOffset();
        CommittedLog source =
                CompletableFutures.resultNow(Objects.requireNonNull(log).at(offset));
        if (source == null) {
            endsAtDownload = true;
            return CompletableFuture.completedFuture(null);
        }
        var params = new FetchParams(
                wanted.leaderEpoch, offset, sliceBytes(sliceBytes), 1, 0, Integer.MAX_VALUE, readCommitted);
        return readers.read(source.view(), offset, ReadClass.CONSUMER, () -> source.slice(params));
    }

    private int sliceBytes(int limit) {
        return (int) Math.min((long) bytesMax + FRAMING_BYTES, limit);
    }

    /** @param next null if the read failed, which the next poll reports */
    void onNextSlice(@Nullable LogSlice next) {
        if (next == null || next.isEmpty()) {
            log = null;
            return;
        }
        slice().close();
        slice = next;
        Objects.requireNonNull(reader).continueWith(next);
        earlierBytes = sizeBytes();
        if (earlierBytes == 0) {
            fetchOffset = next.baseOffset();
        }
    }

    /** Ends the records. They stop before a corrupt batch, on which the next fetch then fails. */
    void finish() {
        SliceReader batches = Objects.requireNonNull(reader);
        batches.finish();
        if (appendTimes != null) {
            MirrorTag.APPEND_TIMES.set(response, appendTimes.encode());
        }
        int bytes = sizeBytes();
        FlotillaError failure = batches.failure();
        if (failure != null && bytes == 0) {
            onFailure(failure);
        }
        nextOffset = batches.nextOffset();
        onlyEmptyBatches = !batches.hasRecords() && bytes > 0 && nextOffset < readableEnd();
        blockedEmptyBytes =
                batches.hasRecords() || onlyEmptyBatches || nextOffset >= response.highWatermark() ? 0 : bytes;
    }

    /**
     * If the last read found only batches without records, advances the fetch offset past them and returns true.
     * kafkajs would otherwise fetch them forever.
     */
    boolean skipEmptyBatches() {
        if (!onlyEmptyBatches || endsAtDownload) { // or the response would not advance the client past them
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
        earlierBytes = 0;
        log = null;
        reader = null;
        appendTimes = null;
        if (slice != null) {
            slice.close();
            slice = null;
        }
    }
}
