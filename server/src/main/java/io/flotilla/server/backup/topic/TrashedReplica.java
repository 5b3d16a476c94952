package io.flotilla.server.backup.topic;

import com.google.common.collect.Range;
import com.google.common.collect.RangeSet;
import com.google.common.collect.TreeRangeSet;
import com.google.protobuf.ByteString;
import io.flotilla.broker.storage.segment.SegmentScan;
import io.flotilla.broker.storage.trash.TrashEntries;
import io.flotilla.model.disk.DiskFile;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.TransactionMarker;
import io.flotilla.model.wire.Errors;
import io.flotilla.proto.v1.ReadTrashRequest;
import io.flotilla.proto.v1.ReadTrashResponse;
import io.flotilla.proto.v1.TrashCause;
import io.flotilla.proto.v1.TrashEntry;
import io.flotilla.proto.v1.TrashMove;
import io.flotilla.proto.v1.TrashedLog;
import io.flotilla.proto.v1.TrashedSegment;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/** Reads one replica's range from a broker's trash, and checks its CRCs. One thread at a time; methods block. */
final class TrashedReplica {
    final int brokerId;
    final TrashEntry entry;
    final TrashedLog log;

    /** The offsets that a restore may take from it. Shrinks when a read fails. */
    final RangeSet<Long> usable = TreeRangeSet.create();

    private final Function<ReadTrashRequest, ReadTrashResponse> broker;
    private long end;
    private boolean released;
    private @Nullable Transactions transactions;

    /** What a read_committed consumer does with a batch. */
    enum Outcome {
        COMMITTED,
        SKIPPED,
        /** Its transaction had no outcome yet. */
        OPEN
    }

    /** By producer id: the offsets of its aborted transactions, and the first offset of its open one. */
    private record Transactions(Map<Long, RangeSet<Long>> aborted, Map<Long, Long> open) {
        void abort(long producerId, long firstOffset, long markerOffset) {
            aborted.computeIfAbsent(producerId, first -> TreeRangeSet.create())
                    .add(Range.closed(firstOffset, markerOffset));
        }
    }

    TrashedReplica(
            int brokerId, TrashEntry entry, TrashedLog log, Function<ReadTrashRequest, ReadTrashResponse> broker) {
        this.brokerId = brokerId;
        this.entry = entry;
        this.log = log;
        this.broker = broker;
        endAt(log.getEndOffset());
    }

    boolean hasCause(TrashCause cause) {
        return entry.getCause() == cause;
    }

    long end() {
        return end;
    }

    /** Corrects the end of its committed records by what other replicas know. */
    void endAt(long offset) {
        end = Math.max(log.getStartOffset(), offset);
        usable.clear();
        if (!entry.getEvicted()) {
            usable.add(Range.closedOpen(Math.min(TrashEntries.firstUnmoved(log), end), end));
        }
    }

    /** The offsets that a restore has moved to that topic. */
    Range<Long> movedTo(ByteString topicId) {
        TrashMove move = log.getMoved();
        return log.hasMoved() && move.getTopicId().equals(topicId)
                ? Range.closedOpen(Math.min(move.getStartOffset(), end), Math.min(move.getEndOffset(), end))
                : Range.closedOpen(end, end);
    }

    /** False if a transaction was open at the removal: only its first batch tells it from one that ended later. */
    boolean isMovable() {
        return !entry.getEvicted()
                && log.getLogEndOffset() > log.getStartOffset()
                && (hasCause(TrashCause.TRASH_CAUSE_TOPIC_DELETION) || log.getStableOffset() >= log.getEndOffset());
    }

    /** False once this run has asked for all of its segments to be deleted. */
    boolean mayRelease() {
        return isMovable() && !released;
    }

    void onMoved(TrashMove progress) {
        released = progress.getComplete() || progress.getEndOffset() >= log.getLogEndOffset();
    }

    LongStream segmentSizes() {
        return log.getSegmentsList().stream().mapToLong(TrashedSegment::getSizeBytes);
    }

    /** The base offset of the first segment after the offset, or the end. */
    long segmentEnd(long offset) {
        return log.getSegmentsList().stream()
                .mapToLong(TrashedSegment::getBaseOffset)
                .filter(base -> base > offset)
                .reduce(end, Math::min);
    }

    /**
     * Visits the batches that overlap the range, until the visitor returns false.
     *
     * @throws FlotillaException RESOURCE_NOT_FOUND or CORRUPT_MESSAGE if the next batch is lost
     */
    void scan(long from, long to, Predicate<BatchView> visitor) {
        long[] next = {from};
        boolean[] wanted = {true};
        while (wanted[0] && next[0] < to) {
            long before = next[0];
            TrashedSegment segment = log.getSegmentsList().stream()
                    .filter(each -> each.getBaseOffset() <= before)
                    .reduce((earlier, later) -> later)
                    .orElseThrow(() -> corrupt("it has no segment with offset " + before));
            // Its file may go on beyond the next segment's base, with batches that the log has truncated since.
            long segmentEnd = log.getSegmentsList().stream()
                    .mapToLong(TrashedSegment::getBaseOffset)
                    .filter(base -> base > before)
                    .reduce(to, Math::min);
            var defect = new SegmentScan(new RemoteSegment(segment), 0, segment.getBaseOffset(), 0)
                    .runWhile(bytes -> true, batch -> {
                        if (batch.nextOffset() > next[0]) {
                            wanted[0] = visitor.test(batch);
                            next[0] = batch.nextOffset();
                        }
                        return wanted[0] && next[0] < segmentEnd;
                    });
            if (defect != null || next[0] == before) {
                throw corrupt(defect == null ? "it lacks offset " + before : defect.message());
            }
        }
    }

    private static FlotillaException corrupt(String reason) {
        return FlotillaError.notApplied(ErrorCode.CORRUPT_MESSAGE, "the entry is corrupt: " + reason)
                .exception();
    }

    /** Null for a transactional batch until {@link #loadTransactions} has run. */
    @Nullable
    Outcome outcomeOf(BatchView batch) {
        if (batch.recordCount() == 0 || batch.isControl()) {
            return Outcome.SKIPPED;
        } else if (!batch.isTransactional()) {
            return Outcome.COMMITTED;
        } else if (transactions == null) {
            return null;
        }
        RangeSet<Long> aborted = transactions.aborted().get(batch.producerId());
        if (aborted != null && aborted.contains(batch.baseOffset())) {
            return Outcome.SKIPPED;
        }
        return batch.baseOffset() >= transactions.open().getOrDefault(batch.producerId(), Long.MAX_VALUE)
                ? Outcome.OPEN
                : Outcome.COMMITTED;
    }

    /**
     * Takes a pass over the range, to find the markers. Throws as {@link #scan} does.
     *
     * @param moved the segments below this offset may be gone
     */
    void loadTransactions(long moved) {
        var found = new Transactions(new HashMap<>(), new HashMap<>());
        scan(Math.max(TrashEntries.firstUnmoved(log), isMovable() ? moved : 0), end, batch -> {
            if (TransactionMarker.isMarker(batch)) {
                Long first = found.open().remove(batch.producerId());
                if (first != null && !TransactionMarker.of(batch).commit()) {
                    found.abort(batch.producerId(), first, batch.baseOffset());
                }
            } else if (batch.isTransactional() && !batch.isControl() && batch.recordCount() > 0) {
                found.open().putIfAbsent(batch.producerId(), batch.baseOffset());
            }
            return true;
        });
        log.getAbortsList().forEach(abort -> found.abort(abort.getProducerId(), abort.getFirstOffset(), end));
        found.open().values().removeIf(first -> first < log.getStableOffset());
        transactions = found;
    }

    void release() {
        transactions = null;
    }

    /** A segment file in a broker's trash; read-only. */
    private final class RemoteSegment implements DiskFile {
        private final TrashedSegment segment;

        RemoteSegment(TrashedSegment segment) {
            this.segment = segment;
        }

        @Override
        public long size() {
            return segment.getSizeBytes();
        }

        @Override
        public int read(long position, ByteBuffer target) {
            int read = 0;
            while (target.hasRemaining() && position + read < size()) {
                ReadTrashResponse response = broker.apply(ReadTrashRequest.newBuilder()
                        .setBrokerId(brokerId)
                        .setTopic(entry.getTopic().getName())
                        .setEntryId(entry.getId())
                        .setPartition(log.getPartition())
                        .setBaseOffset(segment.getBaseOffset())
                        .setPosition(position + read)
                        .build());
                if (response.hasError()) {
                    throw Errors.ofMessage(response.getError()).exception();
                } else if (response.getData().isEmpty()) {
                    break; // its log has truncated the file since
                }
                int length = Math.min(target.remaining(), response.getData().size());
                response.getData().substring(0, length).copyTo(target);
                read += length;
            }
            return read;
        }

        @Override
        public void append(ByteBuffer... buffers) {
            throw new UnsupportedOperationException();
        }

        @Override
        public void overwrite(long position, ByteBuffer bytes) {
            throw new UnsupportedOperationException();
        }

        @Override
        public void truncate(long size) {
            throw new UnsupportedOperationException();
        }

        @Override
        public void sync() {}

        @Override
        public void close() {}
    }
}
