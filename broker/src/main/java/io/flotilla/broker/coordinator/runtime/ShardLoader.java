package io.flotilla.broker.coordinator.runtime;

import io.flotilla.broker.coordinator.runtime.ShardLog.CommittedBatches;
import io.flotilla.broker.loop.Loop;
import io.flotilla.broker.replication.partition.request.LogBounds;
import io.flotilla.broker.replication.partition.request.ResultCallback;
import io.flotilla.broker.storage.scrub.StoredBatchCheck;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.record.BatchCheck;
import io.flotilla.model.record.BatchDefect;
import io.flotilla.model.record.BatchRegion;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.CorruptBatchException;
import io.flotilla.model.record.payload.RecordReader;
import java.util.Iterator;

/**
 * Replays a shard's log from its start to the log end offset at the time loading begins. Finishes only when all those
 * records are committed and replayed: the leader is the log's only writer, and must not act on records that may still
 * be truncated (R18). Loop thread only.
 */
final class ShardLoader {
    /** A replay yields to other tasks after this many records: on a new, busy JVM a whole read can take seconds. */
    private static final int SLICE_RECORDS = 128;

    private final ShardLog log;
    private final Loop loop;
    private final Listener listener;
    private long end;
    private long next;
    private long records;
    private boolean cancelled;

    /** Called on the loop. A load ends with one call of {@link #onLoaded} or {@link #onFailure}. */
    interface Listener {
        /** The record's key and value are valid only during the call. */
        void onRecord(RecordReader record);

        /** Called after each read. */
        void onProgress(long nextOffset, long endOffset);

        void onLoaded(long records);

        /** The cause may be transient; the caller retries with a new loader. */
        void onFailure(FlotillaError reason);
    }

    ShardLoader(ShardLog log, Loop loop, Listener listener) {
        this.log = log;
        this.loop = loop;
        this.listener = listener;
    }

    void start() {
        log.findBounds(new OnLoop<>() {
            @Override
            void handle(LogBounds bounds) {
                next = bounds.logStart();
                end = bounds.logEnd();
                readNext();
            }
        });
    }

    /** Stops all further calls of the listener. */
    void cancel() {
        cancelled = true;
    }

    private void readNext() {
        if (next >= end) {
            listener.onLoaded(records);
            return;
        }
        log.read(next, new OnLoop<>() {
            @Override
            void handle(CommittedBatches read) {
                replay(read);
            }
        });
    }

    private void replay(CommittedBatches read) {
        BatchDefect defect = BatchCheck.storedRegion(read.batches().duplicate());
        if (defect != null) {
            log.reportCorruption(StoredBatchCheck.validEnd(read.batches(), next));
            listener.onFailure(FlotillaError.notApplied(
                    ErrorCode.KAFKA_STORAGE_ERROR, "a batch at or after offset " + next + " is corrupt: " + defect));
            return;
        }
        replaySlice(read, BatchRegion.of(read.batches()).iterator());
    }

    private void replaySlice(CommittedBatches read, Iterator<BatchView> batches) {
        if (cancelled) {
            return;
        }
        try {
            long sliceEnd = records + SLICE_RECORDS;
            while (records < sliceEnd && batches.hasNext()) {
                replay(batches.next());
            }
        } catch (CorruptBatchException | IllegalArgumentException e) {
            listener.onFailure(FlotillaError.notApplied(
                    ErrorCode.KAFKA_STORAGE_ERROR, "a batch at offset " + next + " cannot be read: " + e.getMessage()));
            return;
        }
        if (batches.hasNext()) {
            loop.executeLater(() -> replaySlice(read, batches));
            return;
        }
        // An empty read below the high watermark means that compaction has removed the remaining batches.
        boolean nothingLeft = !read.batches().hasRemaining() && read.highWatermark() >= end;
        next = nothingLeft ? end : read.nextOffset();
        listener.onProgress(next, end);
        readNext();
    }

    private void replay(BatchView batch) {
        RecordReader reader = RecordReader.of(batch);
        while (reader.next()) {
            if (reader.offset() >= next) {
                records++;
                listener.onRecord(reader);
            }
        }
    }

    /** Moves the log's response to the loop, and drops it if the load was cancelled. */
    private abstract class OnLoop<T> implements ResultCallback<T> {
        abstract void handle(T response);

        @Override
        public void onResult(T response) {
            loop.execute(() -> {
                if (!cancelled) {
                    handle(response);
                }
            });
        }

        @Override
        public void onFailure(FlotillaError error) {
            loop.execute(() -> {
                if (!cancelled) {
                    listener.onFailure(error);
                }
            });
        }
    }
}
