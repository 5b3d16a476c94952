package io.flotilla.broker.coordinator.share.core;

import io.flotilla.proto.internal.v1.DeadLetterCause;
import io.flotilla.proto.internal.v1.SharePage;
import io.flotilla.proto.internal.v1.ShareRun;
import io.flotilla.proto.internal.v1.ShareState;

/** Converts between unfinished records and their stored pages. */
public final class SharePages {

    /** The offsets per page. Part of the stored format. */
    static final int OFFSETS = 1_024;

    private static final int RUN_BYTES = 100;

    private SharePages() {}

    /** An estimate of the heap that a leader needs to load the page. */
    static long loadBytes(SharePage page) {
        long bytes = page.getSerializedSize()
                + (page.hasParked() ? ParkedPage.of(page).heapBytes() : 0);
        for (ShareRun run : page.getRunsList()) {
            bytes += RUN_BYTES
                    + (long) run.getCount() * UnfinishedRecords.RECORD_BYTES
                    + (long) run.getKeyHashesCount() * UnfinishedRecords.KEY_BYTES;
        }
        return bytes;
    }

    /** Whether the page can be decoded, and lists only its own offsets, each of them once. */
    static boolean isWellFormed(SharePage page) {
        long base = page.getNumber() * OFFSETS;
        ParkedPage parked = ParkedPage.of(page);
        long inRuns = page.getRunsList().stream().mapToLong(ShareRun::getCount).sum();
        return page.getNumber() >= 0
                && base / OFFSETS == page.getNumber()
                && (!page.hasParked() || parked.isWellFormed())
                && page.getRunsList().stream()
                        .allMatch(run -> run.getCount() > 0
                                && run.getState() != ShareState.SHARE_STATE_UNSPECIFIED
                                && run.getState() != ShareState.UNRECOGNIZED
                                && run.getCause() != DeadLetterCause.UNRECOGNIZED
                                && run.getFirstOffset() >= base
                                && run.getFirstOffset() - base <= OFFSETS - run.getCount()
                                && (run.getKeyHashesCount() == 0 || run.getKeyHashesCount() == run.getCount()))
                && FinishedOffsetsReader.unfinished(page, base, Long.MAX_VALUE).cardinality()
                        == parked.count() + inRuns;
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
        ParkedPage parked = records.parked.byNumber.get(number);
        if (parked != null) {
            page.setParked(parked.stored());
        }
        return page.build();
    }

    /** The page as it is stored below feature level 16, where no lock id is negated. */
    public static SharePage withoutExpiredLockIds(SharePage page) {
        SharePage.Builder result = page.toBuilder();
        for (ShareRun.Builder run : result.getRunsBuilderList()) {
            if (run.getLockId() < 0) {
                run.setLockId(run.getState() == ShareState.SHARE_STATE_LOCKED ? -run.getLockId() : 0);
            }
        }
        if (page.hasParked()) {
            result.setParked(ParkedPage.of(page).withoutExpiredLockIds());
        }
        return result.build();
    }

    private static boolean continues(ShareRecord previous, ShareRecord next) {
        return next.offset == previous.offset + 1
                && next.state == previous.state
                && next.deliveries == previous.deliveries
                && next.sinceMs == previous.sinceMs
                && next.deadlineMs == previous.deadlineMs
                && next.lock.equals(previous.lock)
                && (next.member == null) == (previous.member == null)
                && next.streamBrokerEpoch == previous.streamBrokerEpoch
                && next.sizeBytes == previous.sizeBytes
                && next.isOrdered() == previous.isOrdered()
                && next.reopened == previous.reopened
                && next.cause == previous.cause
                && next.reason.equals(previous.reason);
    }

    private static ShareRun.Builder start(ShareRun.Builder run, ShareRecord first) {
        return run.setFirstOffset(first.offset)
                .setState(first.state)
                .setDeliveries(first.deliveries)
                .setSinceMs(first.sinceMs)
                .setDeadlineMs(first.deadlineMs)
                .setLockId(first.lock.encode())
                .setSessionLock(first.member != null)
                .setStreamBrokerEpoch(first.streamBrokerEpoch)
                .setRecordBytes(first.sizeBytes)
                .setReopened(first.reopened)
                .setCause(first.cause)
                .setReason(first.reason);
    }

    /** The record at the given index of a run, without its state and deadline. */
    static ShareRecord decode(ShareRun run, int index) {
        long keyHash = run.getKeyHashesCount() == 0 ? ScannedRecord.UNORDERED : run.getKeyHashes(index);
        var record = new ShareRecord(
                run.getFirstOffset() + index, run.getFirstOffset(), run.getSinceMs(), keyHash, run.getRecordBytes());
        record.deliveries = run.getDeliveries();
        record.lock = AcquisitionLock.decode(run.getLockId());
        record.streamBrokerEpoch = run.getStreamBrokerEpoch();
        record.reopened = run.getReopened();
        record.cause = run.getCause();
        record.reason = run.getReason();
        return record;
    }
}
