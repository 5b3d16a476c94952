package io.flotilla.broker.remote.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.storage.Batches;
import io.flotilla.broker.storage.LogOnDisk;
import io.flotilla.broker.storage.PartitionLog;
import io.flotilla.broker.storage.Seeds;
import io.flotilla.broker.storage.TransactionalBatches;
import io.flotilla.broker.storage.producer.ProducerStateEntry;
import io.flotilla.broker.storage.segment.LogSlice;
import io.flotilla.model.record.BatchPatch;
import io.flotilla.model.record.BatchRegion;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.Codec;
import io.flotilla.model.record.payload.RecordBatchBuilder;
import io.flotilla.model.record.payload.RecordReader;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletionException;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** After random histories, a restored log shows consumers and producers what its leader did at the mark. */
@Tag("system")
class RoundTripTest {
    private static final int PARTITIONS = 3;
    private static final int COMPACTED = 0;

    private Random random;
    private SavedDirectory leader;
    private int epoch;

    static LongStream seeds() {
        return LongStream.concat(Seeds.first(8), LongStream.of(22));
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void restoredLogsEqualTheMarkedOnes(long seed) {
        random = new Random(seed);
        leader = new SavedDirectory(PARTITIONS, 1_024 << random.nextInt(7));
        leader.compact(COMPACTED, random.nextInt(3) * 500_000L);
        leader.intervalMs = random.nextBoolean() ? 60_000 : Purge.DAY_MS / 5;
        leader.store.losesResponse = key -> random.nextInt(60) == 0;
        int restores = 0;
        for (int round = 0; round < 60; round++) {
            leader.incremental = round >= seed % 4 * 10;
            try {
                restores += runRound() ? 1 : 0;
            } catch (CompletionException e) {
                assertThat(e).hasMessageContaining("UNAVAILABLE");
            }
        }
        assertThat(restores).isGreaterThan(10);
        assertThat(leader.log(COMPACTED).compaction().cleanedOffset()).isPositive();
    }

    private boolean runRound() {
        if (random.nextInt(40) == 0) {
            leader.changeLeader();
        }
        PartitionLog unclean = leader.log(1);
        if (random.nextInt(10) == 0 && unclean.logEnd() - unclean.logStart() > 10) {
            unclean.truncateTo(unclean.logEnd() - random.nextInt(6));
            epoch++;
        }
        if (random.nextInt(10) == 0 && !leader.store.objects.isEmpty()) {
            List<String> keys = List.copyOf(leader.store.objects.keySet());
            String key = keys.get(random.nextInt(keys.size()));
            leader.uploads
                    .damaged()
                    .report(key.substring(SavedDirectory.KEYS.backup().length()), "is suspect");
        }
        change();
        leader.prepare();
        change();
        List<LogMark> marks = leader.mark();
        var expected = IntStream.range(0, PARTITIONS)
                .mapToObj(i -> describe(i, leader.log(i)))
                .toList();
        change();
        SaveRound.Saved saved = leader.upload(marks);
        if (random.nextInt(6) == 0) {
            return false;
        }
        leader.commit(saved);
        leader.interruptions = (int) (leader.last.getNumber() % 8);
        List<PartitionLog> restored = leader.restore();
        for (int i = 0; i < PARTITIONS; i++) {
            var actual = describe(i, restored.get(i));
            expected.get(i)
                    .forEach((name, value) -> assertThat(actual.get(name))
                            .as("%s at %s", name, actual.get("offsets"))
                            .isEqualTo(value));
            assertThat(actual).hasSameSizeAs(expected.get(i));
            assertThat(restored.get(i).highWatermark())
                    .isEqualTo(restored.get(i).logEnd());
        }
        return true;
    }

    private void change() {
        int partition = random.nextInt(PARTITIONS);
        PartitionLog log = leader.log(partition);
        for (int steps = random.nextInt(random.nextInt(4) == 0 ? 100 : 5); steps > 0; steps--) {
            int choice = random.nextInt(100);
            if (choice < 2) {
                epoch++;
            } else if (choice < 10) {
                leader.clean();
            } else if (choice < 13 && partition != COMPACTED) {
                log.advanceLogStart(choice == 10 ? log.logEnd() : random.nextLong(log.logStart(), log.logEnd() + 1));
            } else {
                log.appendAsLeader(nextBatch(log), epoch, 1_000);
            }
        }
    }

    /** Producers 1 and 2 use transactions. */
    private ByteBuffer nextBatch(PartitionLog log) {
        int producer = 1 + random.nextInt(4);
        ProducerStateEntry entry = log.producers().entry(producer);
        if (entry != null && entry.hasOpenTransaction() && random.nextBoolean()) {
            return TransactionalBatches.marker(producer, entry.epoch(), random.nextBoolean())
                    .withFirstOffset(entry.firstOpenOffset())
                    .encode(1_000);
        }
        var builder = new RecordBatchBuilder(Codec.NONE, 64)
                .producer(producer, entry == null ? 0 : entry.epoch(), entry == null ? 0 : entry.nextSequence());
        for (int i = random.nextInt(3); i >= 0; i--) {
            builder.add(1_000, new byte[] {(byte) random.nextInt(40)}, random.nextInt(3) == 0 ? null : new byte[50]);
        }
        ByteBuffer batch = builder.build();
        BatchPatch.transactional(Batches.view(batch), producer <= 2);
        return batch;
    }

    private static Map<String, Object> describe(int partition, PartitionLog log) {
        Map<String, Object> state = new TreeMap<>();
        state.put("offsets", List.of(log.logStart(), firstUndecided(log), log.logEnd()));
        state.put(
                "epochs",
                LongStream.rangeClosed(log.logStart(), log.logEnd())
                        .mapToObj(log.epochs()::epochAt)
                        .toList());
        log.producers()
                .forEach((id, entry) -> state.put(
                        "producer " + id,
                        List.of(entry.epoch(), entry.batches(), entry.hasOpenTransaction(), entry.markerNumber())));
        state.put("records", readCommitted(log, partition == COMPACTED));
        if (partition != COMPACTED) {
            state.put("batches", LogOnDisk.content(log.view(), log.logStart(), 1 << 20));
        }
        return state;
    }

    /** Not the last stable offset: as on a new follower, a transaction may begin at its first remaining batch. */
    private static long firstUndecided(PartitionLog log) {
        for (ByteBuffer bytes : LogOnDisk.content(log.view(), log.lastStableOffset(log.logEnd()), 1 << 20)) {
            BatchView batch = Batches.view(bytes);
            if (log.producers().openTransactions().headMap(batch.nextOffset()).containsValue(batch.producerId())) {
                return batch.baseOffset();
            }
        }
        return log.logEnd();
    }

    /** The offsets of the values that a read_committed consumer keeps. */
    private static Map<Long, Long> readCommitted(PartitionLog log, boolean byKey) {
        Map<Long, Long> values = new TreeMap<>();
        long stable = firstUndecided(log);
        for (long offset = log.logStart(); offset < stable; ) {
            try (LogSlice slice = log.view().readCommitted(offset, 1 << 20, stable)) {
                for (BatchView batch : BatchRegion.of(slice.copy())) {
                    RecordReader records = RecordReader.of(batch);
                    while (!batch.isControl() && !slice.aborted().contains(batch) && records.next()) {
                        values.compute(
                                byKey ? records.key().get() : records.offset(),
                                (key, old) -> records.value() == null ? null : records.offset());
                    }
                }
                assertThat(slice.nextOffset()).isGreaterThan(offset);
                offset = slice.nextOffset();
            }
        }
        return values;
    }
}
