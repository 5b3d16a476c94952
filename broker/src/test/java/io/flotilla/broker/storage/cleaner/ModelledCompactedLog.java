package io.flotilla.broker.storage.cleaner;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.storage.Batches;
import io.flotilla.broker.storage.LeaderEpochCache;
import io.flotilla.broker.storage.LogOnDisk;
import io.flotilla.broker.storage.ModelledLog;
import io.flotilla.broker.storage.PartitionLog;
import io.flotilla.broker.storage.producer.ProducerLimits;
import io.flotilla.broker.storage.producer.ProducerState;
import io.flotilla.model.record.BatchPatch;
import io.flotilla.model.record.Codec;
import io.flotilla.model.record.payload.RecordBatchBuilder;
import io.flotilla.model.record.payload.RecordReader;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Models a compacted log as every record that was appended and not truncated. Remaining records are unchanged and keep
 * their offsets. The last record of each key remains, and a tombstone until it expires. Nothing is missing above the
 * cleanable range, and the producer state is preserved.
 */
final class ModelledCompactedLog {
    private static final int KEYS = 12;

    private final long deleteRetentionMs;
    private final ProducerLimits limits;
    private final TreeMap<Long, Appended> records = new TreeMap<>();

    /** The producer id of each idempotent batch, by base offset. */
    private final TreeMap<Long, Long> batches = new TreeMap<>();

    private final Map<Integer, Integer> nextSequences = new HashMap<>();

    /** If a restart brings back records below this offset, the model adopts the log's content. */
    private long unsureBelow;

    /** No record at or above this may be missing: the cleaner was never allowed to read it. */
    private long cleanedBelow;

    private record Appended(String key, @Nullable String value, long timestampMs) {}

    ModelledCompactedLog(long deleteRetentionMs, ProducerLimits limits) {
        this.deleteRetentionMs = deleteRetentionMs;
        this.limits = limits;
    }

    /** Appends a batch of random records. */
    void append(PartitionLog log, int epoch, long nowMs, Random random) {
        int producer = random.nextInt(6);
        var builder = new RecordBatchBuilder(Codec.values()[random.nextInt(Codec.values().length)], 0);
        int count = 1 + random.nextInt(4);
        var added = new ArrayList<Appended>();
        if (producer < 4) {
            int sequence = nextSequences.getOrDefault(producer, 0);
            builder.producer(producer, 0, sequence);
            nextSequences.put(producer, sequence + count);
        }
        for (int i = 0; i < count; i++) {
            String value = random.nextInt(4) == 0 ? null : "v".repeat(random.nextInt(60)) + random.nextInt();
            var record = new Appended("k" + random.nextInt(KEYS), value, nowMs - random.nextInt(50));
            added.add(record);
            builder.add(record.timestampMs(), record.key().getBytes(), value == null ? null : value.getBytes());
        }
        var region = builder.build();
        BatchPatch.assign(Batches.view(region), log.logEnd(), epoch, nowMs);
        for (int i = 0; i < count; i++) {
            records.put(log.logEnd() + i, added.get(i));
        }
        if (producer < 4) {
            batches.put(log.logEnd(), (long) producer);
        }
        log.appendAsFollower(region, epoch);
    }

    /** Offsets below this are committed, so the cleaner may remove superseded records. */
    void mayBeCleanedBelow(long offset) {
        cleanedBelow = Math.max(cleanedBelow, offset);
    }

    /** Drops the records below a durable log start offset. */
    void forgetBelow(long start) {
        records.headMap(start).clear();
        batches.headMap(start).clear();
    }

    /** Drops the records from this offset on. */
    void forgetFrom(long end) {
        records.tailMap(end, true).clear();
        batches.tailMap(end, true).clear();
        cleanedBelow = Math.min(cleanedBelow, end);
    }

    /**
     * Adopts the log's content after a truncation of committed records: earlier records of their keys may have been
     * compacted away.
     */
    void adopt(PartitionLog log) {
        var offsets = new TreeSet<Long>();
        var bases = new TreeSet<Long>();
        for (var bytes : LogOnDisk.content(log.view(), log.logStart(), 700)) {
            var batch = Batches.view(bytes);
            if (batch.isIdempotent()) {
                bases.add(batch.baseOffset());
            }
            var reader = RecordReader.of(batch);
            while (reader.next()) {
                offsets.add(reader.offset());
            }
        }
        unsureBelow = Math.max(unsureBelow, log.logStart());
        records.tailMap(log.logStart(), true).keySet().retainAll(offsets);
        batches.tailMap(log.logStart(), true).keySet().retainAll(bases);
    }

    /** Adjusts the model to a recovered log. */
    void found(PartitionLog log) {
        forgetFrom(log.logEnd());
        if (log.logStart() < unsureBelow) {
            adopt(log);
        }
    }

    /** Asserts that the log matches the model. */
    void check(PartitionLog log, long nowMs) {
        assertThat(log.corruption()).isNull();
        var last = new HashMap<String, Long>();
        records.tailMap(log.logStart(), true).forEach((offset, record) -> last.put(record.key(), offset));
        var found = new TreeMap<Long, Appended>();
        var epochs = new LeaderEpochCache();
        var producers = new ProducerState(limits);
        long next = -1;
        for (var bytes : LogOnDisk.content(log.view(), log.logStart(), 700)) {
            var batch = Batches.view(bytes);
            assertThat(batch.baseOffset()).isEqualTo(next < 0 ? batch.baseOffset() : next);
            next = batch.nextOffset();
            epochs.assign(batch.leaderEpoch(), Math.max(batch.baseOffset(), log.logStart()));
            producers.update(batch);
            var reader = RecordReader.of(batch);
            while (reader.next()) {
                if (reader.offset() >= log.logStart()) {
                    found.put(reader.offset(), appended(reader));
                }
            }
        }
        found.forEach((offset, record) -> assertThat(record).isEqualTo(records.get(offset)));
        assertThat(found.keySet())
                .containsAll(records.tailMap(Math.max(cleanedBelow, log.logStart()), true)
                        .keySet());
        last.forEach((key, offset) -> {
            var record = Objects.requireNonNull(records.get(offset));
            if (record.value() != null) {
                assertThat(found).containsKey(offset);
            } else if (!found.containsKey(offset)) { // a removed tombstone: its key must not reappear
                assertThat(found.values()).noneMatch(other -> other.key().equals(key));
                assertThat(record.timestampMs() + deleteRetentionMs).isLessThanOrEqualTo(nowMs);
            }
        });
        assertThat(ModelledLog.withBatches(log)).isEqualTo(epochs.starts());
        checkProducers(producers, log);
    }

    /** Checks that the producer state has each producer's last five batches that are still in the log. */
    private void checkProducers(ProducerState walked, PartitionLog log) {
        var expected = new TreeMap<Long, List<Long>>();
        batches.tailMap(log.logStart(), true)
                .forEach((base, producer) -> expected.computeIfAbsent(producer, id -> new ArrayList<>())
                        .add(base));
        for (var state : List.of(walked, log.producers())) {
            var known = new HashMap<Long, List<Long>>();
            state.forEach((id, entry) -> known.put(id, entry.baseOffsets()));
            expected.forEach((id, offsets) -> {
                var lastFive = offsets.subList(Math.max(0, offsets.size() - 5), offsets.size());
                assertThat(known.get(id)).endsWith(lastFive.toArray(Long[]::new));
            });
        }
    }

    private static Appended appended(RecordReader reader) {
        var value = reader.valueBytes();
        return new Appended(
                new String(Objects.requireNonNull(reader.keyBytes())),
                value == null ? null : new String(value),
                reader.timestampMs());
    }
}
