package io.flotilla.server.backup.topic;

import static io.flotilla.proto.v1.TrashCause.TRASH_CAUSE_COMPACTION_CHANGE;
import static io.flotilla.proto.v1.TrashCause.TRASH_CAUSE_TOPIC_DELETION;

import com.google.common.collect.Range;
import com.google.common.collect.RangeSet;
import com.google.common.collect.TreeRangeSet;
import com.google.protobuf.ByteString;
import io.flotilla.broker.storage.trash.TrashEntries;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.record.BatchView;
import io.flotilla.proto.v1.TrashMove;
import io.flotilla.server.backup.topic.TrashedReplica.Outcome;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Assembles one partition from the ranges that its replicas have kept, and notes what is missing. Where they overlap,
 * it prefers the inputs of the earliest compaction, then the newest log, and reads another if one fails.
 */
final class TrashedPartition implements PartitionSource {
    private static final Comparator<TrashedReplica> PREFERENCE = Comparator.<TrashedReplica>comparingLong(replica ->
                    replica.hasCause(TRASH_CAUSE_COMPACTION_CHANGE) ? replica.entry.getRemovedMs() : Long.MAX_VALUE)
            .thenComparing(replica -> replica.log.getLastEpoch(), Comparator.reverseOrder())
            .thenComparing(TrashedReplica::end, Comparator.reverseOrder());

    private final int number;
    private final List<TrashedReplica> replicas;
    private final TrashSpace space;
    private final List<String> doubts = new ArrayList<>();

    /** The offsets that are known to have been removed, and those of them that the trash has. */
    private final RangeSet<Long> removed = TreeRangeSet.create();

    private final RangeSet<Long> kept = TreeRangeSet.create();
    private final long start;
    private final long end;

    /** The last pass that reached the end. */
    private @Nullable Pass complete;

    /** The new topic has the offsets below its end, which the trash may no longer have. */
    private TrashMove moved = TrashMove.getDefaultInstance();

    /**
     * @param deleted whether the topic no longer exists, so that the trash should have its whole log
     * @param resumed the id of the new topic, if an earlier run has created it
     */
    TrashedPartition(int number, List<TrashedReplica> replicas, boolean deleted, ByteString resumed, TrashSpace space) {
        this.number = number;
        this.space = space;
        this.replicas = replicas;
        if (deleted) {
            agreeOnEnd();
        }
        for (TrashedReplica replica : replicas) {
            removed.add(Range.closedOpen(replica.log.getStartOffset(), replica.end()));
            kept.addAll(replica.usable);
            kept.add(replica.movedTo(resumed));
            TrashMove move = replica.log.getMoved();
            if (move.getTopicId().equals(resumed) && move.getEndOffset() > moved.getEndOffset()) {
                moved = move;
            }
        }
        this.end = replicas.stream().mapToLong(TrashedReplica::end).max().orElse(0);
        this.start = kept.isEmpty() ? end : kept.span().lowerEndpoint();
    }

    /**
     * A replica's high watermark lags, so records that every replica has count as committed too. A replica of an older
     * epoch has no committed record beyond the newest log.
     */
    private void agreeOnEnd() {
        List<TrashedReplica> logs = replicas.stream()
                .filter(replica -> replica.hasCause(TRASH_CAUSE_TOPIC_DELETION))
                .toList();
        TrashedReplica newest = logs.stream()
                .max(Comparator.<TrashedReplica>comparingInt(replica -> replica.log.getLastEpoch())
                        .thenComparingLong(replica -> replica.log.getLogEndOffset()))
                .orElse(null);
        if (newest == null) {
            doubts.add("no broker has its log as of the topic's deletion");
            return;
        }
        long logEnd = newest.log.getLogEndOffset();
        boolean all = logs.size() >= newest.entry.getTopic().getReplicationFactor();
        long everywhere = logs.stream()
                .mapToLong(replica -> all && replica.log.getLastEpoch() == newest.log.getLastEpoch()
                        ? replica.log.getLogEndOffset()
                        : 0)
                .reduce(logEnd, Math::min);
        long committed =
                Math.min(logEnd, logs.stream().mapToLong(TrashedReplica::end).reduce(everywhere, Math::max));
        for (TrashedReplica replica : logs) {
            boolean current = replica.log.getLastEpoch() == newest.log.getLastEpoch();
            replica.endAt(Math.min(committed, current ? replica.log.getLogEndOffset() : replica.end()));
        }
        if (committed < logEnd) {
            doubts.add("offsets " + describe(Range.closedOpen(committed, logEnd)) + " were not known to be committed");
        }
        if (!all && logs.stream().noneMatch(replica -> replica.log.getInSync())) {
            doubts.add(
                    "only replicas that were out of sync have it, so it may have had offsets from " + logEnd + " on");
        }
        long first =
                logs.stream().mapToLong(replica -> replica.log.getStartOffset()).reduce(logEnd, Math::min);
        if (newest.entry.getTopic().getTiered() && first > 0) {
            doubts.add(
                    "offsets below " + first + " were not on the brokers' disks, and the trash keeps no tiered objects;"
                            + " flotilla backup restore-topic restores those");
        }
    }

    @Override
    public int number() {
        return number;
    }

    @Override
    public long start() {
        return start;
    }

    @Override
    public long end() {
        return end;
    }

    List<TrashedReplica> replicas() {
        return replicas;
    }

    /** Whether the new topic has offsets that may have left the trash. */
    boolean hasMoved() {
        return moved.getEndOffset() > 0;
    }

    /** An interrupted run may have told only some of the brokers. */
    void repeatMove() {
        if (hasMoved()) {
            space.move(this, moved.toBuilder().clearComplete().build());
        }
    }

    /** The offsets that the trash had when it was listed, or had moved to the new topic. */
    RangeSet<Long> kept() {
        return kept;
    }

    /** Of the broker that has the most. */
    @Override
    public long sizeBytes() {
        return replicas.stream()
                .collect(Collectors.groupingBy(
                        replica -> replica.brokerId,
                        Collectors.summingLong(replica -> replica.segmentSizes().sum())))
                .values()
                .stream()
                .reduce(0L, Math::max);
    }

    /** Reads from the start, or from what was moved, so that a continued restore reports as much as a whole one. */
    @Override
    public boolean forEach(long offset, Visitor visitor) {
        if (Math.max(offset, start) < moved.getEndOffset()) {
            doubts.add("offsets " + describe(Range.closedOpen(Math.max(offset, start), moved.getEndOffset()))
                    + " were moved to the topic, which has lost them since, as in an unclean leader election");
        }
        var pass = new Pass(offset, visitor);
        pass.run();
        if (!pass.stopped) {
            complete = pass;
        }
        return !pass.stopped;
    }

    @Override
    public void release() {
        completePass().noteProgress(true);
        replicas.forEach(TrashedReplica::release);
    }

    private Pass completePass() {
        if (complete == null) {
            complete = new Pass(end, null);
            complete.run();
            replicas.forEach(TrashedReplica::release);
        }
        return complete;
    }

    long records() {
        return completePass().records;
    }

    /** Says what a restore lacks, or may lack. */
    List<String> omissions() {
        Pass pass = completePass();
        List<String> lines = new ArrayList<>(doubts);
        RangeSet<Long> missing = TreeRangeSet.create();
        if (!removed.isEmpty()) {
            missing.add(removed.span());
        }
        missing.removeAll(pass.read);
        for (Range<Long> range : missing.asRanges()) {
            lines.add("offsets " + describe(range) + " " + whyMissing(range, pass));
        }
        pass.compacted
                .asRanges()
                .forEach(range -> lines.add("offsets " + describe(range)
                        + " are compacted, because the compaction's inputs have left the trash"));
        if (pass.openRecords > 0) {
            lines.add(pass.openRecords + " records belong to transactions that were still open");
        }
        return lines;
    }

    private String whyMissing(Range<Long> range, Pass pass) {
        if (kept.intersects(range)) {
            return "cannot be read: " + pass.lastFailure;
        } else if (!removed.intersects(range)) {
            return "are not in the trash; retention may have deleted them";
        }
        return replicas.stream()
                .filter(replica ->
                        replica.log.getStartOffset() < range.upperEndpoint() && range.lowerEndpoint() < replica.end())
                .map(replica -> range.lowerEndpoint() < replica.log.getMoved().getEndOffset()
                        ? "were moved to another topic by an earlier restore"
                        : TrashEntries.isRoutinePurge(replica.entry)
                                ? "were not kept, because the partition is purged routinely"
                                : "were evicted from the trash, or never kept, because the disk or the trash was full")
                .distinct()
                .collect(Collectors.joining(", or "));
    }

    private static String describe(Range<Long> range) {
        return range.lowerEndpoint() + " to " + (range.upperEndpoint() - 1);
    }

    /** One reading of the partition. */
    private final class Pass {
        private final long offset;
        private final @Nullable Visitor visitor;
        private final RangeSet<Long> read = TreeRangeSet.create();
        private final RangeSet<Long> compacted = TreeRangeSet.create();
        private long next = Math.max(start, moved.getEndOffset());

        /** The end of the last batch. */
        private long visitedEnd = moved.getEndOffset();

        private long records = moved.getRecords();
        private long openRecords = moved.getOpenRecords();
        private boolean stopped;
        private boolean inVisitor;
        private boolean needsTransactions;
        private String lastFailure = "";

        /** Where the current scan began. */
        private long from;

        /** @param visitor gets the batches that end after the offset; null to only count */
        Pass(long offset, @Nullable Visitor visitor) {
            this.offset = offset;
            this.visitor = visitor;
            read.addAll(kept.subRangeSet(Range.lessThan(next)));
        }

        /**
         * Lets the trash give up what this pass has read, which the new topic has committed. A continued restore does
         * not read that again, so nothing is given up after an omission that only reading reveals.
         */
        void noteProgress(boolean finished) {
            if (compacted.isEmpty() && read.enclosesAll(kept.subRangeSet(Range.lessThan(next)))) {
                TrashMove progress = TrashMove.newBuilder()
                        .setEndOffset(next)
                        .setRecords(records)
                        .setOpenRecords(openRecords)
                        .setComplete(finished)
                        .build();
                if (space.move(TrashedPartition.this, progress)) {
                    moved = progress;
                }
            }
        }

        void run() {
            while (!stopped && next < end) {
                Optional<TrashedReplica> best = choose();
                if (best.isPresent()) {
                    readFrom(best.get());
                } else {
                    next = nextStart(replicas);
                }
            }
        }

        private Optional<TrashedReplica> choose() {
            return replicas.stream()
                    .filter(replica -> replica.usable.contains(next))
                    .min(PREFERENCE);
        }

        private long nextStart(List<TrashedReplica> candidates) {
            return candidates.stream()
                    .flatMap(replica -> replica.usable.asRanges().stream())
                    .mapToLong(Range::lowerEndpoint)
                    .filter(offset -> offset > next)
                    .reduce(end, Math::min);
        }

        private void readFrom(TrashedReplica replica) {
            from = next;
            long to = Math.min(
                    Objects.requireNonNull(replica.usable.rangeContaining(from)).upperEndpoint(), nextStart(inputs()));
            needsTransactions = false;
            try {
                replica.scan(from, to, batch -> visit(replica, batch));
                if (needsTransactions) {
                    replica.loadTransactions(moved.getEndOffset());
                }
            } catch (FlotillaException e) {
                onFailure(replica, e);
            }
            noteRead(replica);
        }

        private void noteRead(TrashedReplica replica) {
            Range<Long> done = Range.closedOpen(from, next);
            read.add(done);
            for (TrashedReplica input : inputs()) {
                Range<Long> range = Range.closedOpen(input.log.getStartOffset(), input.end());
                if (isCompactedSince(replica, input) && range.isConnected(done)) {
                    compacted.add(range.intersection(done));
                }
            }
        }

        private List<TrashedReplica> inputs() {
            return replicas.stream()
                    .filter(replica -> replica.hasCause(TRASH_CAUSE_COMPACTION_CHANGE))
                    .toList();
        }

        private boolean isCompactedSince(TrashedReplica replica, TrashedReplica input) {
            return replica.brokerId == input.brokerId && replica.entry.getRemovedMs() > input.entry.getRemovedMs();
        }

        private boolean visit(TrashedReplica replica, BatchView batch) {
            Outcome outcome = replica.outcomeOf(batch);
            if (outcome == null) {
                needsTransactions = true;
                return false;
            }
            boolean committed = outcome == Outcome.COMMITTED && batch.baseOffset() >= visitedEnd;
            long count = Math.min(batch.recordCount(), batch.nextOffset() - start);
            records += committed ? count : 0;
            openRecords += outcome == Outcome.OPEN ? count : 0;
            visitedEnd = batch.nextOffset();
            next = batch.nextOffset();
            if (visitor != null) {
                inVisitor = true;
                stopped = next > offset && !visitor.visit(batch, committed);
                if (!stopped && space.isStepDone(batch.sizeBytes())) {
                    stopped = !visitor.commit();
                    if (!stopped) {
                        noteRead(replica);
                        noteProgress(false);
                        space.nextStep();
                    }
                }
                inVisitor = false;
            }
            return !stopped;
        }

        /** Skips what is lost for good. Throws if the only replica with the next offset may return. */
        private void onFailure(TrashedReplica replica, FlotillaException failure) {
            ErrorCode code = failure.error().code();
            boolean lost = code == ErrorCode.RESOURCE_NOT_FOUND || code == ErrorCode.CORRUPT_MESSAGE;
            if (inVisitor || !(lost || code.retriable() || code.mayPass())) {
                throw failure;
            }
            lastFailure =
                    "on broker " + replica.brokerId + ", " + failure.error().message();
            long resume = lost && !needsTransactions ? replica.segmentEnd(next) : replica.end();
            replica.usable.remove(Range.closedOpen(next, Math.max(next, resume)));
            if (!lost && choose().isEmpty()) {
                throw FlotillaError.notApplied(code, "partition " + number + " cannot be read: " + lastFailure)
                        .exception();
            }
        }
    }
}
