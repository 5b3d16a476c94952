package io.flotilla.kafka.api;

import io.flotilla.broker.log.segment.CorruptLogException;
import io.flotilla.broker.log.segment.LogSlice;
import io.flotilla.broker.log.segment.LogTruncatedException;
import io.flotilla.broker.partition.request.FetchResult;
import io.flotilla.kafka.protocol.KafkaErrors;
import io.flotilla.kafka.record.FetchConverter;
import io.flotilla.model.disk.DiskException;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.record.BatchCheck;
import io.flotilla.model.record.BatchDefect;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.CorruptBatchException;
import io.flotilla.proto.v1.FetchRequest;
import io.flotilla.proto.v1.TopicRef;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.Objects;
import java.util.function.IntFunction;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.jspecify.annotations.Nullable;
import org.xerial.snappy.SnappyError;

/** One partition of a fetch request, and its latest result. Used by one thread at a time. */
final class FetchedPartition {
    private static final short LEADER_HINT_VERSION = 16;

    /** Stored batches of an ordinary fetch are read into this, to spare the collector an array of a megabyte. */
    private static final ThreadLocal<ByteBuffer> STORED =
            ThreadLocal.withInitial(() -> ByteBuffer.allocate((1 << 20) - 64));

    final PartitionData response;

    private final Map.Entry<TopicRef, Integer> key;
    private final FetchRequest.Builder request;
    private final int bytesMax;
    private final short version;

    /** Open between {@link #onResult} and {@link #release}. */
    private @Nullable LogSlice slice;

    /** The offset after the batches that are available. */
    private long nextOffset;

    /** The converted batches have no records, and more batches follow. */
    private boolean onlyEmptyBatches;

    FetchedPartition(TopicRef topic, FetchPartition partition, short version) {
        this.key = Map.entry(topic, partition.partition());
        this.version = version;
        this.bytesMax = Math.max(1, partition.partitionMaxBytes());
        this.request = FetchRequest.newBuilder()
                .setTopic(topic)
                .setPartition(partition.partition())
                .setOffset(partition.fetchOffset() < 0 ? Long.MAX_VALUE : partition.fetchOffset()) // out of range
                .setAcceptKafkaEncoding(true)
                .setMaxMessageBytes(Integer.MAX_VALUE);
        if (partition.currentLeaderEpoch() >= 0) {
            request.setLeaderEpoch(partition.currentLeaderEpoch());
        }
        this.response =
                new PartitionData().setPartitionIndex(partition.partition()).setHighWatermark(-1);
    }

    Map.Entry<TopicRef, Integer> key() {
        return key;
    }

    /** Forgets the last result, and asks for what is available now. */
    FetchRequest poll(int shareBytes) {
        response.setErrorCode(Errors.NONE.code()).setRecords(MemoryRecords.EMPTY);
        return request.setMaxBytes(Math.min(bytesMax, shareBytes)).build();
    }

    /** Waits for a batch beyond those that were available. */
    FetchRequest await(int waitMs) {
        return request.clone()
                .setOffset(nextOffset)
                .setMaxBytes(1)
                .setMaxWaitMs(waitMs)
                .build();
    }

    void onResult(FetchResult result) {
        slice = result.records();
        nextOffset = result.records().nextOffset();
        response.setHighWatermark(result.highWatermark())
                .setLastStableOffset(result.highWatermark())
                .setLogStartOffset(result.logStart());
    }

    void onFailure(FlotillaError error) {
        Errors code = KafkaErrors.ofFetch(error, version);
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

    /** Whether waiting is pointless: it failed, or its slice already ends at a size limit or with a segment. */
    boolean isComplete() {
        return response.errorCode() != Errors.NONE.code() || nextOffset < response.highWatermark();
    }

    /**
     * Reads and converts the available batches that fit, and returns their size. Blocks.
     *
     * @param shareBytes limits all batches but the first
     * @param atLeastOne whether to take the first batch even if it exceeds the limits (KIP-74)
     */
    int convert(IntFunction<FetchConverter> converters, int shareBytes, int responseBytesLeft, boolean atLeastOne) {
        LogSlice stored = Objects.requireNonNull(slice);
        int limit = Math.min(bytesMax, shareBytes);
        int firstBatchLimit = atLeastOne ? Integer.MAX_VALUE : Math.min(bytesMax, responseBytesLeft);
        FetchConverter converter = converters.apply(Math.min(limit, stored.length()));
        int records = 0;
        long offset = stored.baseOffset();
        try {
            ByteBuffer bytes = read(stored);
            for (int position = 0; position < bytes.limit(); ) {
                BatchView batch = checkedBatch(stored, bytes, position, offset);
                if (converter.sizeBytes() + converter.estimate(batch) > (position == 0 ? firstBatchLimit : limit)) {
                    break;
                }
                converter.add(batch);
                records += batch.recordCount();
                position = batch.end();
                offset = batch.nextOffset();
            }
        } catch (LogTruncatedException | CorruptLogException | DiskException e) {
            failIfEmpty(converter, ErrorCode.KAFKA_STORAGE_ERROR, e);
        } catch (CorruptBatchException e) {
            failIfEmpty(converter, ErrorCode.CORRUPT_MESSAGE, e);
        } catch (LinkageError | SnappyError e) {
            failIfEmpty(converter, ErrorCode.UNSUPPORTED_COMPRESSION_TYPE, e);
        }
        response.setRecords(converter.sizeBytes() == 0 ? MemoryRecords.EMPTY : converter.records());
        nextOffset = offset;
        onlyEmptyBatches = records == 0 && converter.sizeBytes() > 0 && offset < response.highWatermark();
        return converter.sizeBytes();
    }

    private static ByteBuffer read(LogSlice stored) {
        ByteBuffer reused = STORED.get().clear();
        if (stored.length() > reused.capacity()) {
            return stored.copy();
        }
        stored.read(0, reused);
        return reused.flip();
    }

    /** R19: conversion computes a new CRC, which would hide corruption. */
    private static BatchView checkedBatch(LogSlice stored, ByteBuffer bytes, int position, long offset) {
        BatchDefect defect = BatchCheck.stored(bytes, position, bytes.limit());
        if (defect != null) {
            throw stored.corrupt(offset, position, defect.message());
        }
        BatchView batch = BatchView.at(bytes, position);
        if (batch.baseOffset() != offset) {
            throw stored.corrupt(offset, position, "expected a batch at offset " + offset);
        }
        return batch;
    }

    /** Batches before a bad one are returned; the next fetch starts at it and fails. */
    private void failIfEmpty(FetchConverter converter, ErrorCode code, Throwable cause) {
        if (converter.sizeBytes() == 0) {
            onFailure(FlotillaError.notApplied(code, "the log could not be read: " + cause.getMessage()));
        }
    }

    /**
     * Moves past converted batches that compaction has emptied, if there was nothing else, and returns whether it did.
     * kafkajs would fetch them again forever.
     */
    boolean skipEmptyBatches() {
        if (!onlyEmptyBatches) {
            return false;
        }
        onlyEmptyBatches = false;
        request.setOffset(nextOffset);
        return true;
    }

    void release() {
        if (slice != null) {
            slice.close();
            slice = null;
        }
    }
}
