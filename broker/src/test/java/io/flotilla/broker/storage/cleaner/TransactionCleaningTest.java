package io.flotilla.broker.storage.cleaner;

import static io.flotilla.broker.storage.TransactionalBatches.data;
import static io.flotilla.broker.storage.TransactionalBatches.end;
import static io.flotilla.broker.storage.TransactionalBatches.readCommitted;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.storage.Batches;
import io.flotilla.broker.storage.CompactionRules;
import io.flotilla.broker.storage.LogConfig;
import io.flotilla.broker.storage.LogOnDisk;
import io.flotilla.broker.storage.PartitionLog;
import io.flotilla.broker.storage.RetentionPolicy;
import io.flotilla.broker.storage.directory.DirectorySettings;
import io.flotilla.broker.storage.directory.LogDirectory;
import io.flotilla.broker.storage.producer.ProducerLimits;
import io.flotilla.model.id.DirectoryId;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.CleanupPolicy;
import io.flotilla.model.record.BatchCheck;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.Codec;
import io.flotilla.model.record.payload.RecordBatchBuilder;
import io.flotilla.model.time.SystemClock;
import io.flotilla.sim.disk.SimulatedDisk;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Compaction of a log with transactions. Every batch has its own segment. */
class TransactionCleaningTest {
    private static final PartitionId ID = new PartitionId(new TopicId(new UUID(1, 1)), 0);

    private final PartitionLog log;
    private final LogCleaner cleaner;
    private int fillerSequence;

    TransactionCleaningTest() {
        var config = new LogConfig(
                1,
                4096,
                ProducerLimits.DEFAULT,
                Long.MAX_VALUE,
                RetentionPolicy.DEFAULT,
                new CompactionRules(new CleanupPolicy(false, true), 0, 0, Long.MAX_VALUE, 0));
        var directory = LogDirectory.open(
                new SimulatedDisk("/data"),
                new DirectorySettings("cluster", 1, new DirectoryId(new UUID(7, 7)), config),
                Runnable::run,
                failure -> {});
        directory.create(Map.of(ID, "orders"));
        log = directory.openLog(ID);
        cleaner = new LogCleaner(List.of(directory), 1 << 20, CleanerThrottler.UNLIMITED, new SystemClock());
    }

    @Test
    void abortedRecordIsRemovedAndSupersedesNothing() {
        transaction(1, 0, "k=committed", true);
        transaction(1, 1, "k=aborted", false);

        clean();

        assertThat(readCommitted(log, log.logEnd())).contains("k=committed").doesNotContain("k=aborted");
        assertThat(batches())
                .filteredOn(batch -> !batch.isControl() && batch.producerId() == 1)
                .singleElement()
                .matches(batch -> !batch.isTransactional() && batch.baseOffset() == 0);
    }

    @Test
    void cleaningStopsAtAnOpenTransaction() {
        transaction(1, 0, "k=committed", true);
        log.appendAsLeader(data(2, 0, 0, "k=open"), 0, 1_000);

        clean();
        assertThat(log.compaction().cleanedOffset()).isEqualTo(2);
        end(log, 2, false);
        clean();

        assertThat(readCommitted(log, log.logEnd())).contains("k=committed").doesNotContain("k=open");
    }

    @Test
    void cleaningStopsAtATransactionUntilItsMarkerIsDurable() {
        transaction(1, 0, "k=earlier", true);
        log.appendAsLeader(data(2, 0, 0, "k=later"), 0, 1_000);
        rollAndFlush();
        end(log, 2, true);

        assertThat(cleanCommitted()).isEqualTo(2);
        rollAndFlush();
        assertThat(cleanCommitted()).isEqualTo(5);
    }

    @ParameterizedTest(name = "the flush completes before the truncation: {0}")
    @ValueSource(booleans = {true, false})
    void flushOfATruncatedMarkerDoesNotCountForItsReplacement(boolean completesFirst) {
        transaction(1, 0, "k=earlier", true);
        log.appendAsLeader(data(2, 0, 0, "k=later"), 0, 1_000);
        rollAndFlush();
        end(log, 2, false);
        var flush = log.beginSync();
        flush.run();
        if (completesFirst) {
            log.completeSync(flush);
        }
        log.truncateTo(4);
        end(log, 2, true);
        if (!completesFirst) {
            log.completeSync(flush);
        }

        assertThat(cleanCommitted()).isEqualTo(2);
    }

    @Test
    void markersStayUntilAllReplicasHaveCleanedAndThenOnlyEachProducersLastRemains() {
        for (int epoch = 0; epoch < 5; epoch++) {
            transaction(1, epoch, "k=" + epoch, epoch != 4);
        }
        clean();
        clean();
        assertThat(batches()).filteredOn(BatchView::isControl).hasSize(5);

        log.compaction().advanceMarkerCleanup(log.compaction().cleanedOffset());
        clean();

        assertThat(batches())
                .filteredOn(BatchView::isControl)
                .extracting(BatchView::baseOffset)
                .containsExactly(9L);
        assertThat(readCommitted(log, log.logEnd()))
                .filteredOn(record -> record.startsWith("k="))
                .containsExactly("k=3");
    }

    @ParameterizedTest(name = "cleaned segments installed: {0}")
    @ValueSource(booleans = {true, false})
    void truncatingATransactionDoesNotReopenACleanedOne(boolean installed) {
        transaction(3, 0, "a=earlier", true);
        log.appendAsLeader(data(1, 0, 0, "b=overlapping"), 0, 1_000);
        log.appendAsLeader(data(2, 0, 0, "c=open"), 0, 1_000);
        end(log, 1, true);
        cleanWithoutInstalling();
        if (installed) {
            log.installCleanedSegments();
        }

        log.truncateTransaction(3);

        assertThat(log.producers().openTransactions()).isEmpty();
        assertThat(log.logEnd()).isEqualTo(2);
    }

    @Test
    void truncatingATransactionKeepsAnOverlappingOneThatIsNotCleaned() {
        log.appendAsLeader(data(1, 0, 0, "b=overlapping"), 0, 1_000);
        log.appendAsLeader(data(2, 0, 0, "c=open"), 0, 1_000);
        end(log, 1, true);

        log.truncateTransaction(1);

        assertThat(log.producers().openTransactions()).containsOnlyKeys(0L);
        assertThat(log.logEnd()).isOne();
    }

    private void transaction(long producerId, int epoch, String record, boolean commit) {
        log.appendAsLeader(data(producerId, epoch, 0, record), 0, 1_000);
        end(log, producerId, commit);
    }

    private void clean() {
        cleanWithoutInstalling();
        log.installCleanedSegments();
    }

    private void cleanWithoutInstalling() {
        rollAndFlush();
        log.updateHighWatermark(log.logEnd());
        assertThat(cleaner.cleanDirtyLogs()).isEqualTo(1);
    }

    /** Commits the whole log without a flush, cleans it, and returns how far. */
    private long cleanCommitted() {
        log.updateHighWatermark(log.logEnd());
        cleaner.cleanDirtyLogs();
        log.installCleanedSegments();
        return log.compaction().cleanedOffset();
    }

    /** Rolls the log with a record of another key. */
    private void rollAndFlush() {
        byte[] other = {(byte) fillerSequence++};
        log.appendAsLeader(
                new RecordBatchBuilder(Codec.NONE, 0).add(1_000, other, other).build(), 0, 1_000);
        var flush = log.beginSync();
        flush.run();
        log.completeSync(flush);
    }

    private List<BatchView> batches() {
        List<ByteBuffer> content = LogOnDisk.content(log.view(), 0, Integer.MAX_VALUE);
        assertThat(content).allMatch(batch -> BatchCheck.storedRegion(batch) == null);
        return content.stream().map(Batches::view).toList();
    }
}
