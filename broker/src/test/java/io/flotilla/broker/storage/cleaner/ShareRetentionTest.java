package io.flotilla.broker.storage.cleaner;

import static io.flotilla.broker.storage.TransactionalBatches.data;
import static io.flotilla.broker.storage.TransactionalBatches.end;
import static io.flotilla.broker.storage.TransactionalBatches.readCommitted;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.loop.SimulatedLoop;
import io.flotilla.broker.storage.Batches;
import io.flotilla.broker.storage.FinishedOffsets;
import io.flotilla.broker.storage.LogConfig;
import io.flotilla.broker.storage.LogOnDisk;
import io.flotilla.broker.storage.PartitionLog;
import io.flotilla.broker.storage.ShareRetention.Progress;
import io.flotilla.broker.storage.directory.DirectorySettings;
import io.flotilla.broker.storage.directory.LogDirectory;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.disk.DiskException;
import io.flotilla.model.id.DirectoryId;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.BrokerRegistration;
import io.flotilla.model.image.LogSettings;
import io.flotilla.model.image.Queues;
import io.flotilla.model.record.BatchCheck;
import io.flotilla.model.record.BatchPatch;
import io.flotilla.model.record.Codec;
import io.flotilla.model.record.SparseSequence;
import io.flotilla.model.record.payload.RecordBatchBuilder;
import io.flotilla.model.record.payload.RecordReader;
import io.flotilla.sim.disk.SimulatedDisk;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What retention and the cleaner remove from a log with retention.share.groups. */
class ShareRetentionTest {
    private static final PartitionId ID = new PartitionId(new TopicId(new UUID(1, 1)), 0);

    private final SimulatedDisk disk = new SimulatedDisk("/data");
    private final Map<String, String> configs = new HashMap<>(
            Map.of("retention.share.groups", "jobs", "partition.max.bytes", "64000", "retention.ms", "-1"));
    private final LogDirectory directory = open();
    private final SimulatedLoop clock = new SimulatedLoop().pass(2_000);
    private PartitionLog log;
    private Runnable duringCleaning = () -> {};
    private final LogCleaner cleaner = new LogCleaner(
            List.of(directory),
            1 << 20,
            bytes -> {
                duringCleaning.run();
                return true;
            },
            clock);

    ShareRetentionTest() {
        directory.create(Map.of(ID, "jobs"));
        log = directory.openLog(ID);
        log.configure(LogSettings.of(configs));
    }

    @Test
    void retentionStopsAtTheFirstUnfinishedRecord() {
        configure("retention.bytes", "0");
        append(100, 0);
        assertThat(retentionStart()).isZero();

        finishAllBut(List.of(300L));
        assertThat(retentionStart()).isBetween(250L, 300L);

        finishAllBut(List.of());
        assertThat(retentionStart()).isEqualTo(log.logEnd());
    }

    @Test
    void finishedRecordsStayUpToHalfOfTheLimit() {
        append(100, 0);
        finishAllBut(List.of());

        log.advanceLogStart(retentionStart());

        assertThat(log.view().sizeBytes()).isBetween(24_000L, 32_000L);
    }

    @Test
    void recordsThatTookTheOffsetsOfLostOnesAreUnfinished() {
        append(2, 0);
        append(2, 1);

        finishAllBut(List.of());

        assertThat(log.shareRetention().finished().end()).isEqualTo(10);
    }

    @Test
    void onlyABrokersRedriveMayExceedTheLimit() {
        append(10, 0);
        configure("partition.max.bytes", Long.toString(log.view().sizeBytes()));
        String id = Queues.REDRIVE_CLIENT_ID;

        assertThat(log.shareRetention()
                        .isFullFor(new CallContext(
                                "User:alice", id, "", BrokerRegistration.INTERNAL_LISTENER, Long.MAX_VALUE, "")))
                .isFalse();
        assertThat(log.shareRetention().isFullFor(new CallContext("User:alice", id, "", "CLIENT", Long.MAX_VALUE, "")))
                .isTrue();
    }

    @Test
    void redriveMayExceedTheLimitByLessThanAQuarter() {
        append(10, 0);
        long size = log.view().sizeBytes();
        var redrive = new CallContext(
                "User:alice", Queues.REDRIVE_CLIENT_ID, "", BrokerRegistration.INTERNAL_LISTENER, Long.MAX_VALUE, "");

        configure("partition.max.bytes", Long.toString(size + 1));
        assertThat(log.shareRetention().rejectsProducers()).isFalse();
        configure("partition.max.bytes", Long.toString(size * 4 / 5 + 4));
        assertThat(log.shareRetention().isFullFor(redrive)).isFalse();
        configure("partition.max.bytes", Long.toString(size * 4 / 5));
        assertThat(log.shareRetention().isFullFor(redrive)).isTrue();
    }

    @Test
    void finishedRecordsInRemoteStorageCountUpToHalfOfTheLimit() {
        append(10, 0);
        var retention = log.shareRetention();
        long local = log.view().sizeBytes();
        long pending = local / 2;
        assertThat(retention.discountsRemote()).isFalse();

        retention.setRemote(true, 25, 32_000 - pending, 0);
        assertThat(retention.discountsRemote()).isFalse();
        assertThat(retention.sizeBytes()).isEqualTo(32_000);

        retention.setRemote(true, 25, 32_001 - pending, 0);
        assertThat(retention.discountsRemote()).isTrue();
        assertThat(retention.sizeBytes()).isEqualTo(local);

        retention.setRemote(true, 25, 90_000, 20_000);
        assertThat(retention.sizeBytes()).isEqualTo(20_000 + pending);

        configure("retention.share.groups", "");
        assertThat(retention.sizeBytes()).isEqualTo(90_000 + pending);
    }

    @Test
    void localCopiesOfUploadedRecordsTakeHalfOfTheRoomThatUnfinishedOnesLeave() {
        append(40, 0);
        var retention = log.shareRetention();
        long end = log.logEnd();
        long second = log.view().extents().get(1).baseOffset();
        long unfinished = 2 * log.view().sizeBytes() - 64_000;
        log.advanceLogStart(1);

        retention.setRemote(true, 0, 0, 0);
        assertThat(retention.localStartForSpace(log.view(), end)).isOne();
        retention.setRemote(true, end, 90_000, unfinished);
        assertThat(retention.localStartForSpace(log.view(), end)).isOne();
        retention.setRemote(true, end, 90_000, unfinished - 2);
        assertThat(retention.localStartForSpace(log.view(), end)).isEqualTo(second);
        assertThat(retention.localStartForSpace(log.view(), second)).isEqualTo(second);
        assertThat(retention.localStartForSpace(log.view(), second - 1)).isOne();
    }

    @Test
    void cleanerRemovesWhatExceedsHalfOfTheLimitOrRetentionBytesUnlessTheLogIsTiered() {
        append(40, 0);
        var retention = log.shareRetention();
        long size = log.view().sizeBytes();
        assertThat(retention.excessBytes()).isEqualTo(size - 32_000);

        configure("retention.bytes", "1000");
        assertThat(retention.excessBytes()).isEqualTo(size - log.config().segmentBytes() - 1_000);

        retention.setRemote(true, 0, 0, 0);
        assertThat(retention.excessBytes()).isZero();
    }

    @Test
    void parkedRetentionLetsOffsetsReopenButNotFinish() {
        append(4, 0);
        finishAllBut(List.of(7L));
        log.parkRetention(new CompletableFuture<>());

        finishAllBut(List.of(3L));

        assertThat(List.of(3L, 7L)).noneMatch(log.shareRetention().finished()::contains);
        assertThat(log.shareRetention().lastReported().contains(7)).isTrue();
    }

    @Test
    void lastReportIsKnownOnlyIfItIsCompleteAndOfThisLeadership() {
        append(4, 0);
        var retention = log.shareRetention();
        retention.update(FinishedOffsets.ALL, List.of(new Progress("jobs", 0, 1)), 1, 10);
        retention.setRemote(true, 5, 1_000, 0);
        assertThat(retention.lastReported().end()).isEqualTo(10);

        retention.setRemote(true, 0, 0, 0);
        assertThat(retention.lastReported()).isNull();

        retention.update(FinishedOffsets.ALL, List.of(), 1, 10);
        assertThat(retention.lastReported()).isNull();
    }

    @Test
    void logWithoutGroupsWaitsForNoneAndIsNotShortenedForSpace() {
        List<List<String>> announced = new ArrayList<>();
        log.shareRetention().onRetained(() -> announced.add(log.shareRetention().groups()));
        configure("retention.share.groups", "audit");
        configure("retention.share.groups", "");
        append(40, 0);
        log.advanceLogStart(1);

        assertThat(announced).containsExactly(List.of("audit"));
        assertThat(log.shareRetention().finished().contains(log.logEnd())).isTrue();
        assertThat(log.shareRetention().bytesMax()).isEqualTo(64_000);
        assertThat(retentionStart()).isOne();
    }

    @Test
    void uncommittedRecordsAreUnfinished() {
        append(4, 0);

        log.shareRetention().update(FinishedOffsets.ALL, List.of(new Progress("jobs", 0, 0)), 0, 10);

        assertThat(log.shareRetention().finished().end()).isEqualTo(10);
    }

    @Test
    void truncationAnotherGroupAndALaterLeaderVoidWhatIsFinished() {
        append(4, 0);
        finishAllBut(List.of());
        log.truncateTo(10);
        assertThat(log.shareRetention().finished().end()).isZero();

        log.shareRetention().update(FinishedOffsets.ALL, List.of(new Progress("jobs", 0, 2)), 1, 10);
        assertThat(log.shareRetention().finished().end()).isZero();

        finishAllBut(List.of());
        configure("retention.share.groups", "jobs,audit");
        assertThat(log.shareRetention().finished().end()).isZero();
        finishAllBut(List.of());
        assertThat(log.shareRetention().finished().end()).isZero();
    }

    @Test
    void busyQueueStaysSmallBehindUnfinishedRecords() {
        var random = new Random(1);
        var unfinished = new TreeSet<>(List.of(0L));
        for (int round = 0; round < 60; round++) {
            append(15, 0);
            unfinished.add(log.logEnd() - 1 - random.nextInt(75));
            unfinished.removeIf(offset -> offset > 0 && random.nextInt(20) == 0);
            assertThat(log.shareRetention().isFull()).isFalse();
            finishAllBut(unfinished);
            removeFinished();
            assertThat(offsets()).containsAll(unfinished);
        }
        assertThat(log.view().extents()).hasSizeLessThan(20);

        List<Long> before = offsets();
        directory.close();
        log = open().openLog(ID);
        assertThat(offsets()).isEqualTo(before);
    }

    @Test
    void recordThatIsReopenedDuringACleaningStays() {
        append(100, 0);
        finishAllBut(List.of(0L));
        duringCleaning = () -> finishAllBut(List.of(0L, 7L));

        removeFinished();
        removeFinished();

        assertThat(offsets()).contains(0L, 7L).doesNotContain(6L);
    }

    @Test
    void failedCleaningIsRetriedOnlyAfterAPause() {
        append(100, 0);
        finishAllBut(List.of(0L));
        duringCleaning = () -> {
            throw new DiskException(DiskException.Kind.IO, "bad sector");
        };
        assertThat(cleaner.removeFinished()).isZero();
        duringCleaning = () -> {};

        clock.pass(1_000);
        assertThat(cleaner.removeFinished()).isZero();

        clock.pass(30_000);
        assertThat(cleaner.removeFinished()).isOne();
    }

    @Test
    void activeSegmentAboveALoweredLimitIsRolledAndCleaned() {
        configure("partition.max.bytes", "-1");
        append(100, 0);
        configure("partition.max.bytes", "64000");
        finishAllBut(List.of(3L));

        log.rollIfFull();
        commit();
        removeFinished();

        assertThat(offsets()).containsExactly(3L);
    }

    @Test
    void transactionsKeepTheirOutcome() {
        log.appendAsLeader(data(1, 0, 0, "a=finished"), 0, 1_000);
        log.appendAsLeader(data(1, 0, 1, "a=aborted"), 0, 1_000);
        log.appendAsLeader(data(2, 0, 0, "b=finished"), 0, 1_000);
        log.appendAsLeader(data(2, 0, 1, "b=committed"), 0, 1_000);
        end(log, 1, false);
        end(log, 2, true);
        append(100, 0);
        finishAllBut(List.of(1L, 3L));

        removeFinished();
        directory.close();
        log = open().openLog(ID);

        assertThat(offsets()).startsWith(1L, 3L);
        assertThat(readCommitted(log, 6)).containsExactly("b=committed");
        assertThat(log.producers().openTransactions()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void compactedKafkaBatchLosesOnlyItsFinishedRecords(boolean keepEncoding) {
        if (keepEncoding) {
            directory.enableCompactedKafkaBatches();
        }
        byte[] value = {7};
        var compacted = Batches.compacted(Batches.kafka(value, value, value, value, null, value), 0b011010, true);
        log.appendAsFollower(compacted.duplicate(), 0);
        append(100, 0);
        finishAllBut(List.of(0L, 3L, 4L));

        removeFinished();
        directory.close();
        log = open().openLog(ID);

        assertThat(offsets()).filteredOn(offset -> offset < 6).containsExactly(3L, 4L);
        var batch =
                Batches.view(LogOnDisk.content(log.view(), 0, Integer.MAX_VALUE).get(0));
        assertThat(batch.isKafkaEncoded()).isEqualTo(keepEncoding);
        assertThat(batch.lastOffset()).isEqualTo(5);
        assertThat(batch.deleteHorizonMs()).isEqualTo(Batches.view(compacted).deleteHorizonMs());
        for (var record = RecordReader.of(batch); record.next(); ) {
            assertThat(record.timestampMs()).isEqualTo(1_000 + record.offset());
            assertThat(record.valueBytes()).isEqualTo(record.offset() == 3 ? value : null);
        }
    }

    @Test
    void partlyFinishedKafkaBatchStaysAborted() {
        directory.enableCompactedKafkaBatches();
        var aborted = Batches.kafka(new byte[1], new byte[1], new byte[1]);
        SparseSequence.assign(
                Batches.view(aborted), Batches.view(data(1, 0, 0, "a=1")).producerId(), 0);
        BatchPatch.transactional(Batches.view(aborted), true);
        log.appendAsLeader(aborted, 0, 1_000);
        end(log, 1, false);
        append(100, 0);
        finishAllBut(List.of(1L));

        removeFinished();

        assertThat(offsets()).startsWith(1L, 3L);
        assertThat(readCommitted(log, 4)).isEmpty();
    }

    @Test
    void compactionKeepsSupersededRecordsThatAreUnfinished() {
        configure("cleanup.policy", "compact");
        append(100, 0);
        assertThat(cleaner.cleanDirtyLogs()).isZero();

        finishAllBut(List.of(200L));
        cleaner.cleanDirtyLogs();
        log.installCleanedSegments();

        assertThat(offsets()).contains(200L).doesNotContain(0L);
    }

    @Test
    void offsetIsFinishedOnlyForAllGroupsAndWithinThePageLimit() {
        var both = finished(9_000, List.of(5L, 3_000L)).intersect(finished(8_000, List.of(6L, 5_000L)), 2);

        assertThat(both.end()).isEqualTo(5_000);
        assertThat(both.unfinishedIn(0, 5_000)).isEqualTo(3);
        assertThat(List.of(5L, 6L, 3_000L, 5_001L)).noneMatch(both::contains);
    }

    private LogDirectory open() {
        var settings = new DirectorySettings("cluster", 1, new DirectoryId(new UUID(7, 7)), LogConfig.DEFAULT);
        return LogDirectory.open(disk, settings, Runnable::run, failure -> {});
    }

    private void configure(String key, String value) {
        configs.put(key, value);
        log.configure(LogSettings.of(configs));
    }

    /** Each batch has five records of one key, and about 1 KB. */
    private void append(int batches, int epoch) {
        for (int i = 0; i < batches; i++) {
            var batch = new RecordBatchBuilder(Codec.NONE, 0);
            for (int record = 0; record < 5; record++) {
                batch.add(1_000, new byte[1], new byte[180]);
            }
            log.appendAsLeader(batch.build(), epoch, 1_000);
        }
        commit();
    }

    private void commit() {
        var flush = log.beginSync();
        flush.run();
        log.completeSync(flush);
        log.updateHighWatermark(log.durableEnd());
    }

    private void finishAllBut(Collection<Long> unfinished) {
        log.shareRetention()
                .update(finished(log.logEnd(), unfinished), List.of(new Progress("jobs", 0, 0)), 1, log.logEnd());
    }

    private static FinishedOffsets finished(long end, Collection<Long> unfinished) {
        Map<Long, BitSet> pages = new HashMap<>();
        for (long offset : unfinished) {
            int bit = (int) (offset % FinishedOffsets.PAGE_OFFSETS);
            pages.computeIfAbsent(offset - bit, base -> new BitSet()).set(bit);
        }
        return new FinishedOffsets(end, pages);
    }

    private long retentionStart() {
        return log.retentionStartOffset(log.logEnd(), 2_000);
    }

    private void removeFinished() {
        for (int round = 0; cleaner.removeFinished() > 0; round++) {
            assertThat(round).as("the cleaner comes to rest").isLessThan(20);
            log.installCleanedSegments();
        }
    }

    private List<Long> offsets() {
        List<Long> offsets = new ArrayList<>();
        for (var batch : LogOnDisk.content(log.view(), 0, Integer.MAX_VALUE)) {
            assertThat(BatchCheck.storedRegion(batch)).isNull();
            var records = RecordReader.of(Batches.view(batch));
            while (records.next()) {
                offsets.add(records.offset());
            }
        }
        return offsets;
    }
}
