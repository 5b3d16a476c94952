package io.flotilla.broker.coordinator;

import io.flotilla.broker.log.scrub.StoredBatchCheck;
import io.flotilla.broker.partition.loop.Loop;
import io.flotilla.broker.partition.request.LogBounds;
import io.flotilla.broker.partition.request.ResultCallback;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.record.BatchCheck;
import io.flotilla.model.record.BatchDefect;
import io.flotilla.model.record.BatchRegion;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.CorruptBatchException;
import io.flotilla.model.record.RecordReader;

/**
 * Replays a shard's log from its start to the log end offset at the time loading begins. Finishes only when all those
 * records are committed and replayed: the leader is the log's only writer, and must not act on records that may still
 * be truncated (R18). Loop thread only.
 */
final class ShardLoader {
    private final ShardLog log;
    private final Loop loop;
    private final Listener listener;
    private long end = -1;
    private long next;
    private long records;
    private boolean cancelled;

    /** Hears what is read, on the loop. */
    interface Listener {
        /** One record; its key and value are valid during the call. */
        void onRecord(RecordReader record);

        /** Some part is done. */
        void onProgress(ShardLoader progress);

        /** All is read and committed. */
        void onEnd(ShardLoader done);

        /** Nothing more comes; the reason may be gone soon. */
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
            void take(LogBounds bounds) {
                next = bounds.logStart();
                end = bounds.logEnd();
                readNext();
            }
        });
    }

    /** The listener hears nothing more. */
    void cancel() {
        cancelled = true;
    }

    /** Records handed on. */
    long records() {
        return records;
    }

    /** Where it reads next. */
    long nextOffset() {
        return next;
    }

    /** Where it ends, -1 before that is known. */
    long endOffset() {
        return end;
    }

    private void readNext() {
        if (next >= end) {
            listener.onEnd(this);
            return;
        }
        log.read(next, new OnLoop<>() {
            @Override
            void take(CommittedBatches read) {
                replay(read);
            }
        });
    }

    private void replay(CommittedBatches read) {
        BatchDefect defect = BatchCheck.storedRegion(read.batches().duplicate());
        if (defect != null) { // whatever a bad bit says of a group would be believed from now on
            log.reportCorruption(StoredBatchCheck.validEnd(read.batches(), next));
            listener.onFailure(FlotillaError.notApplied(
                    ErrorCode.KAFKA_STORAGE_ERROR, "a batch at or after offset " + next + " is corrupt: " + defect));
            return;
        }
        try {
            for (BatchView batch : BatchRegion.of(read.batches())) {
                replay(batch);
            }
        } catch (CorruptBatchException | IllegalArgumentException e) {
            listener.onFailure(FlotillaError.notApplied(
                    ErrorCode.KAFKA_STORAGE_ERROR, "a batch at offset " + next + " cannot be read: " + e.getMessage()));
            return;
        }
        boolean nothingLeft = !read.batches().hasRemaining() && read.highWatermark() >= end; // compaction took the rest
        next = nothingLeft ? end : read.nextOffset();
        listener.onProgress(this);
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

    /** Takes an answer to the loop, unless nobody wants it any more. */
    private abstract class OnLoop<T> implements ResultCallback<T> {
        abstract void take(T answer);

        @Override
        public void onResult(T answer) {
            loop.execute(() -> {
                if (!cancelled) {
                    take(answer);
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
