package io.flotilla.broker.share;

import io.flotilla.proto.internal.v1.SharePage;
import io.flotilla.proto.internal.v1.ShareRun;
import java.util.stream.LongStream;

/** Converts between unfinished records and their stored pages. */
public final class SharePages {

    /** The offsets per page. Part of the stored format. */
    static final int OFFSETS = 1_024;

    private SharePages() {}

    /** In ascending order. After a truncation, a page can list offsets beyond the next one until it is rewritten. */
    public static LongStream unfinishedOffsets(SharePage page) {
        return page.getRunsList().stream()
                .flatMapToLong(run -> LongStream.range(run.getFirstOffset(), run.getFirstOffset() + run.getCount()));
    }

    static SharePage encode(long number, UnfinishedRecords records) {
        SharePage.Builder page = SharePage.newBuilder().setNumber(number);
        ShareRun.Builder run = null;
        ShareRecord previous = null;
        for (ShareRecord record : records.byOffset
                .subMap(number * OFFSETS, (number + 1) * OFFSETS)
                .values()) {
            if (run == null || previous == null || !continues(previous, record)) {
                run = start(page.addRunsBuilder(), record);
            }
            run.setCount(run.getCount() + 1);
            if (record.isOrdered()) {
                run.addKeyHashes(record.keyHash);
            }
            previous = record;
        }
        return page.build();
    }

    private static boolean continues(ShareRecord previous, ShareRecord next) {
        return next.offset == previous.offset + 1
                && next.state == previous.state
                && next.deliveries == previous.deliveries
                && next.sinceMs == previous.sinceMs
                && next.deadlineMs == previous.deadlineMs
                && next.lockId == previous.lockId
                && (next.member == null) == (previous.member == null)
                && next.sizeBytes == previous.sizeBytes
                && next.isOrdered() == previous.isOrdered()
                && next.cause == previous.cause
                && next.reason.equals(previous.reason);
    }

    private static ShareRun.Builder start(ShareRun.Builder run, ShareRecord first) {
        return run.setFirstOffset(first.offset)
                .setState(first.state)
                .setDeliveries(first.deliveries)
                .setSinceMs(first.sinceMs)
                .setDeadlineMs(first.deadlineMs)
                .setLockId(first.lockId)
                .setSessionLock(first.member != null)
                .setRecordBytes(first.sizeBytes)
                .setCause(first.cause)
                .setReason(first.reason);
    }

    /** The record at the given index of a run, without its state and deadline. */
    static ShareRecord decode(ShareRun run, int index) {
        long keyHash = run.getKeyHashesCount() == 0 ? ScannedRecord.UNORDERED : run.getKeyHashes(index);
        var record = new ShareRecord(
                run.getFirstOffset() + index, run.getFirstOffset(), run.getSinceMs(), keyHash, run.getRecordBytes());
        record.deliveries = run.getDeliveries();
        record.lockId = run.getLockId();
        record.cause = run.getCause();
        record.reason = run.getReason();
        return record;
    }
}
