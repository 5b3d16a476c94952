package io.flotilla.broker.storage;

import static io.flotilla.broker.storage.TransactionalBatches.data;
import static io.flotilla.broker.storage.TransactionalBatches.end;
import static io.flotilla.broker.storage.TransactionalBatches.readCommitted;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.storage.producer.ProducerLimits;
import io.flotilla.broker.storage.producer.ProducerState;
import io.flotilla.broker.storage.producer.SequenceCheckResult;
import io.flotilla.broker.storage.segment.LogCorruption;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.record.BatchRegion;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The last stable offset, the aborted index and the producer state of a log with transactions. */
class TransactionalLogTest {
    private final RestartableLog storage = new RestartableLog("disk");
    private PartitionLog log = storage.log();

    @Test
    void transactionHoldsBackTheLastStableOffsetUntilItsMarkerIsCommitted() {
        append(data(1, 0, 0, "a=1"));
        append(data(2, 0, 0, "b=1"));
        end(log, 1, true);

        assertThat(log.lastStableOffset(2)).isEqualTo(0);
        assertThat(log.lastStableOffset(3)).isEqualTo(1);
    }

    @Test
    void uncommittedMarkerStillHoldsBackTheLastStableOffsetAfterARestart() {
        append(data(1, 0, 0, "a=1"));
        end(log, 1, true);
        log.updateHighWatermark(1);

        restart();

        assertThat(log.lastStableOffset(1)).isEqualTo(0);
        assertThat(log.lastStableOffset(2)).isEqualTo(2);
    }

    @Test
    void truncatingAMarkerReopensItsTransactionAndForgetsTheAbort() {
        append(data(1, 0, 0, "a=1"));
        end(log, 1, false);

        log.truncateTo(1);

        assertThat(log.lastStableOffset(1)).isEqualTo(0);
        assertThat(log.producers().entry(1).markerNumber()).isZero();
        end(log, 1, true);
        assertThat(readCommitted(log, 2)).containsExactly("a=1");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void abortsThatSpanSegmentsSurviveARestartWithOrWithoutTheIndexFiles(boolean deleteIndexFiles) {
        List<String> committed = new ArrayList<>();
        append(data(9, 0, 0, "long=aborted"));
        for (int epoch = 0; epoch < 60; epoch++) {
            append(data(1, epoch, 0, "k=" + epoch));
            end(log, 1, epoch % 3 == 0);
            if (epoch % 3 == 0) {
                committed.add("k=" + epoch);
            }
        }
        end(log, 9, false);
        append(data(2, 0, 0, "still=open"));
        ProducerState before = log.producers();
        assertThat(log.view().extents()).hasSizeGreaterThan(3);
        assertThat(readCommitted(log, log.logEnd())).isEqualTo(committed);

        sync();
        storage.disk().list("p").stream()
                .filter(name -> deleteIndexFiles && name.endsWith(".index"))
                .forEach(name -> storage.disk().delete("p/" + name));
        storage.disk().syncDirectory("p");
        restart();

        assertThat(log.producers()).isEqualTo(before);
        assertThat(readCommitted(log, log.logEnd())).isEqualTo(committed);
        assertThat(log.lastStableOffset(log.logEnd())).isEqualTo(log.logEnd() - 1);
    }

    /** The truncation deletes the index that the shutdown wrote beside its snapshot. */
    @Test
    void producersOfDeletedBatchesSurviveAShutdownATruncationAndACrash() {
        append(data(9, 0, 0, "still=open"));
        int sequence = 0;
        while (log.view().extents().size() < 8) {
            append(Batches.from(2, 0, sequence++, 1));
            sync();
        }
        log.advanceLogStart(log.logEnd() / 4);
        for (int i = 0; i < 20; i++) {
            append(Batches.from(2, 0, sequence++, 1));
        }
        log.flushForShutdown();
        restart();
        append(Batches.from(2, 0, sequence, 1));
        log.truncateTo(log.logEnd() - 1);

        restart();

        assertThat(log.producers().openTransactions()).containsOnlyKeys(0L);
    }

    private SequenceCheckResult admit(long producerId, long nowMs) {
        return log.producers()
                .admit(BatchRegion.of(data(producerId, 0, 0, "k=v")), CallContext.internal("test"), nowMs);
    }

    @Test
    void fencedProducersAreEvictedFirstAndOpenTransactionsNever() {
        append(data(1, 0, 0, "open=1"));
        append(Batches.from(2, 0, 0, 1));
        for (long id = 100; id < 100 + 3 * RestartableLog.PRODUCERS_MAX; id++) {
            assertThat(admit(id, 1_000)).isEqualTo(SequenceCheckResult.ACCEPT);
            append(data(id, 0, 0, "k=v"));
            end(log, id, true);
        }

        assertThat(log.producers().size()).isEqualTo(RestartableLog.PRODUCERS_MAX);
        assertThat(log.producers().entry(1).hasOpenTransaction()).isTrue();
        assertThat(log.producers().entry(2)).isNotNull();
    }

    @Test
    void newProducerIsRejectedWhileEveryEntryHasAnOpenTransaction() {
        for (long id = 1; id <= RestartableLog.PRODUCERS_MAX; id++) {
            append(data(id, 0, 0, "k=v"));
        }

        assertThat(admit(999L, Long.MAX_VALUE / 2)).isInstanceOf(SequenceCheckResult.TooManyProducers.class);
    }

    @Test
    void followerThatRestartsAtTheLogStartKeepsOnlyWhatLiesBelowIt() {
        append(data(1, 0, 0, "a=1"));
        append(data(2, 0, 0, "b=1"));
        end(log, 2, true);

        ProducerState below = ProducerState.decode(log.producers().encodeBelow(2, 1_000), ProducerLimits.DEFAULT);

        assertThat(below.firstOpenOffset()).isEqualTo(0);
        assertThat(below.entry(2)).isNull();
    }

    @Test
    void corruptionHidesATransactionWhoseAbortMarkerItCutsOff() {
        append(data(1, 0, 0, "a=aborted"));
        for (int sequence = 0; sequence < 100; sequence++) {
            append(Batches.from(2, 0, sequence, 1));
        }
        end(log, 1, false);
        long end = log.logEnd();

        log.markCorrupt(new LogCorruption(5, "flipped bit"));

        assertThat(log.lastStableOffset(end)).isEqualTo(0);
    }

    @Test
    void recoveryThatLosesAnAbortMarkerReopensItsTransaction() {
        append(data(1, 0, 0, "a=aborted"));
        for (int sequence = 0; sequence < 200; sequence++) {
            append(Batches.from(2, 0, sequence, 1));
            if (sequence == 100) {
                end(log, 1, false);
            }
        }
        sync();
        storage.disk()
                .delete("p/"
                        + storage.disk().list("p").stream()
                                .filter(name -> name.endsWith(".log"))
                                .sorted()
                                .toList()
                                .get(1));
        storage.disk().syncDirectory("p");

        restart();

        assertThat(log.corruption()).isNotNull();
        assertThat(log.lastStableOffset(log.logEnd())).isZero();
    }

    @Test
    void truncationKeepsTheLastStableOffsetThatReadersSee() {
        append(Batches.from(2, 0, 0, 1));
        append(Batches.from(2, 0, 1, 1));
        log.updateHighWatermark(1);

        log.truncateTo(1);

        assertThat(log.stableOffset()).isEqualTo(1);
    }

    private void append(ByteBuffer batch) {
        log.appendAsLeader(batch, 0, 1_000);
    }

    private void sync() {
        FlushTask flush = log.beginSync();
        flush.run();
        log.completeSync(flush);
    }

    private void restart() {
        sync();
        storage.checkpoint();
        log = storage.crash(new Random(1));
    }
}
