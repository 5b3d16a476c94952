package io.flotilla.client;

import io.flotilla.client.internal.fetch.FetchEvent;
import io.flotilla.client.internal.group.GroupPartition;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.record.BatchCheck;
import io.flotilla.model.record.BatchDefect;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.CorruptBatchException;
import io.flotilla.model.record.payload.RecordReader;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The application thread's state of one assigned partition: its position and the fetched region being read. */
final class AssignedPartition {
    static final long NO_OFFSET = -1;

    /** The leader epoch of the record before the position is unknown. */
    static final int NO_EPOCH = -1;

    private final GroupPartition identity;
    private final TopicPartition name;
    private final long generation;
    private final boolean checkCrcs;
    private long position;
    private int lastEpoch = NO_EPOCH;
    /** The last offset submitted to a commit that has not failed; {@link #NO_OFFSET} if none. */
    private long submitted = NO_OFFSET;

    private boolean paused;
    /** The partition is being revoked, so poll returns no more of its records. */
    private boolean revoking;
    /** Regions fetched while the partition was paused, and the events that followed them, oldest first. */
    private final Deque<FetchEvent> held = new ArrayDeque<>();

    private long heldBytes;
    /** Fetched records were discarded during a pause, so resuming must fetch again from the position. */
    private boolean dropped;

    /** Why the partition cannot be read from its position. A seek replaces this object, which clears the failure. */
    private FetchEvent.@Nullable Failure failure;

    /** The offset after the corrupt batch at the position, {@link #NO_OFFSET} if unknown. */
    private long corruptBatchEnd = NO_OFFSET;

    /** Poll reported that the topic was deleted, so the next seek applies to any new topic of that name. */
    private boolean deletionReported;

    private FetchEvent.@Nullable Region region;
    private int at;
    private @Nullable BatchView batch;
    private @Nullable RecordReader records;

    AssignedPartition(GroupPartition identity, long generation, long position, boolean checkCrcs) {
        this.identity = identity;
        this.name = new TopicPartition(identity.name().topic(), identity.name().partition());
        this.generation = generation;
        this.position = position;
        this.checkCrcs = checkCrcs;
    }

    TopicPartition name() {
        return name;
    }

    /** The partition's name and, if the group assigned it, its topic id. */
    GroupPartition identity() {
        return identity;
    }

    long generation() {
        return generation;
    }

    long position() {
        return position;
    }

    /** The leader epoch of the last record before the position; {@link #NO_EPOCH} if unknown. */
    int lastEpoch() {
        return lastEpoch;
    }

    void moveTo(long offset, int epoch) {
        position = offset;
        lastEpoch = epoch;
    }

    /** Whether the position has moved since it was last committed. */
    boolean hasUncommittedPosition() {
        return position != NO_OFFSET && position != submitted;
    }

    void submitted(long offset) {
        submitted = offset;
    }

    boolean isPaused() {
        return paused;
    }

    void pause(boolean now) {
        paused = now;
    }

    boolean isRevoking() {
        return revoking;
    }

    void leave() {
        revoking = true;
    }

    /** Holds a region until the partition is resumed. */
    void hold(FetchEvent.Region fetched) {
        held.add(fetched);
        heldBytes += fetched.sizeBytes();
    }

    /** Queues a position change or failure behind held records, to preserve order. Returns false if none are held. */
    boolean holdBehindRecords(FetchEvent event) {
        return !held.isEmpty() && held.add(event);
    }

    long heldBytes() {
        return heldBytes;
    }

    /** Removes and returns the held events, oldest first. */
    List<FetchEvent> release() {
        List<FetchEvent> all = List.copyOf(held);
        held.clear();
        heldBytes = 0;
        return all;
    }

    boolean isDropped() {
        return dropped;
    }

    void drop() {
        dropped = true;
    }

    /** Starts reading a region, unless it is already open. The previous region must be finished. */
    void open(FetchEvent.Region fetched) {
        if (region == fetched) {
            return;
        }
        region = fetched;
        deletionReported = false;
        at = fetched.batches().position();
        batch = null;
        records = null;
    }

    /**
     * Adds records to {@code target} until it has {@code max}. Returns true if the region is finished: it was read to
     * its end, or a corrupt batch failed the partition.
     */
    boolean read(PolledRecords target, int max) {
        FetchEvent.Region current = region;
        if (current == null) {
            return true;
        }
        try {
            while (target.size() < max) {
                if (!readNext(current.batches(), target)) {
                    region = null;
                    return true;
                }
            }
            return false;
        } catch (CorruptBatchException e) {
            fail(new FetchEvent.Failure(
                    FlotillaError.notApplied(
                            ErrorCode.CORRUPT_MESSAGE, e.defect().toString()),
                    NO_OFFSET));
            corruptBatchEnd = endOfCorruptBatch(current.batches());
            region = null;
            batch = null;
            records = null;
            return true;
        }
    }

    /** Adds the next record; false at the end of the region. */
    private boolean readNext(ByteBuffer batches, PolledRecords target) {
        while (true) {
            RecordReader reader = records;
            BatchView current = batch;
            if (reader != null && current != null) {
                while (reader.next()) {
                    if (reader.offset() >= position) {
                        target.add(record(reader, current), current.hasAppendTimestamps());
                        position = reader.offset() + 1;
                        lastEpoch = current.leaderEpoch();
                        return true;
                    }
                }
                passed(current);
            }
            if (at >= batches.limit()) {
                return false;
            }
            nextBatch(batches);
        }
    }

    private void nextBatch(ByteBuffer batches) {
        batch = null;
        records = null;
        require(BatchCheck.prefix(batches, at, batches.limit(), batches.limit() - at));
        BatchView next = BatchView.at(batches, at);
        batch = next;
        boolean check = checkCrcs && !Objects.requireNonNull(region).checked();
        BatchDefect defect = check ? BatchCheck.stored(batches, at, batches.limit()) : null;
        at = next.end();
        long corruptEnd = defect == null ? NO_OFFSET : endOfCorruptBatch(batches);
        if (corruptEnd != NO_OFFSET && corruptEnd <= position) {
            return; // the position is past this batch; the broker resent it because its last offset is corrupt
        }
        require(defect);
        if (next.isControl() || next.nextOffset() <= position) {
            passed(next);
        } else {
            RecordReader reader = RecordReader.of(next);
            while (reader.next()) {
                // Validates the whole batch first, so that no record of a corrupt batch is returned.
            }
            reader.rewind();
            records = reader;
        }
    }

    private void passed(BatchView read) {
        if (read.nextOffset() > position) {
            position = read.nextOffset();
            lastEpoch = read.leaderEpoch();
        }
    }

    private ConsumerRecord record(RecordReader reader, BatchView from) {
        return new ConsumerRecord(
                name,
                reader.offset(),
                reader.timestampMs(),
                from.leaderEpoch(),
                reader.keyBytes(),
                reader.valueBytes(),
                reader.headers());
    }

    private static void require(@Nullable BatchDefect defect) {
        if (defect != null) {
            throw new CorruptBatchException(defect);
        }
    }

    /**
     * Returns the offset after the corrupt batch, or NO_OFFSET if unknown. Takes it from that batch if its checksums
     * match, else from the base offset of the next batch.
     */
    private long endOfCorruptBatch(ByteBuffer batches) {
        BatchView corrupt = batch;
        if (corrupt == null) {
            return NO_OFFSET;
        }
        if (corrupt.headerCrcMatches() && corrupt.crcMatches()) {
            return corrupt.nextOffset();
        }
        if (BatchCheck.prefix(batches, corrupt.end(), batches.limit(), batches.limit() - corrupt.end()) != null) {
            return NO_OFFSET;
        }
        BatchView following = BatchView.at(batches, corrupt.end());
        return following.headerCrcMatches() ? following.baseOffset() : NO_OFFSET;
    }

    void fail(FetchEvent.Failure cause) {
        failure = cause;
    }

    boolean isFailed() {
        return failure != null;
    }

    boolean isDeletionReported() {
        return deletionReported;
    }

    /** Returns the exception for poll. Clears an unknown-partition failure, since the topic may be created later. */
    RuntimeException reportFailure() {
        FetchEvent.Failure cause = Objects.requireNonNull(failure);
        FlotillaError error = cause.error();
        if (cause.truncatedTo() >= 0) {
            return new LogTruncationException(name, cause.truncatedTo(), error.message());
        }
        if (error.code() == ErrorCode.CORRUPT_MESSAGE && position != NO_OFFSET) {
            return new CorruptRecordException(name, position, Math.max(position + 1, corruptBatchEnd), error.message());
        }
        boolean missing = error.code() == ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
        deletionReported = missing || error.code() == ErrorCode.UNKNOWN_TOPIC_ID;
        if (missing) {
            failure = null;
        }
        return error.exception();
    }
}
