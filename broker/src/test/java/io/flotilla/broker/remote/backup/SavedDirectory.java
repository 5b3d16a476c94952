package io.flotilla.broker.remote.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;

import com.google.common.base.Throwables;
import io.flotilla.broker.loop.SimulatedLoop;
import io.flotilla.broker.remote.store.MemoryStore;
import io.flotilla.broker.remote.store.ObjectKeys;
import io.flotilla.broker.storage.Batches;
import io.flotilla.broker.storage.FlushTask;
import io.flotilla.broker.storage.LogConfig;
import io.flotilla.broker.storage.LogOnDisk;
import io.flotilla.broker.storage.PartitionLog;
import io.flotilla.broker.storage.cleaner.CleanerThrottler;
import io.flotilla.broker.storage.cleaner.LogCleaner;
import io.flotilla.broker.storage.directory.DirectorySettings;
import io.flotilla.broker.storage.directory.LogDirectory;
import io.flotilla.broker.storage.file.LogFileNames;
import io.flotilla.broker.storage.producer.ProducerLimits;
import io.flotilla.model.disk.Disk;
import io.flotilla.model.id.DirectoryId;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.LogSettings;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.record.Codec;
import io.flotilla.model.record.payload.RecordBatchBuilder;
import io.flotilla.proto.internal.v1.Checkpoint;
import io.flotilla.proto.internal.v1.ObjectRange;
import io.flotilla.proto.internal.v1.SavedLog;
import io.flotilla.sim.disk.PowerLostError;
import io.flotilla.sim.disk.SimulatedDisk;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.IntStream;

/** Logs on a simulated disk, and their checkpoints. Only the objects of the last checkpoint are kept. */
final class SavedDirectory {
    static final ObjectKeys KEYS = new ObjectKeys("cluster", "0-a");
    private static final TopicId TOPIC = new TopicId(new UUID(1, 1));

    final MemoryStore store = new MemoryStore();
    final SavedLogs source = new SavedLogs(store, KEYS);
    final SimulatedDisk disk = new SimulatedDisk("leader");
    final LogDirectory directory = open(disk);
    final SimulatedLoop clock = new SimulatedLoop();
    final Set<PartitionId> stale = new HashSet<>();
    final Set<PartitionId> offline = new HashSet<>();
    final Set<PartitionId> deleted = new HashSet<>();
    final Set<PartitionId> excluded = new HashSet<>();
    final LongAdder damagedObjects = new LongAdder();
    private final Packs packs;
    boolean incremental = true;
    long intervalMs = 60_000;
    long retentionMs = Purge.DAY_MS;
    long nowMs = 100 * Purge.DAY_MS;
    LogUploads uploads;
    int interruptions;
    LogRestore.Listener listener = new LogRestore.Listener() {};
    Checkpoint last = Checkpoint.getDefaultInstance();
    private long round;

    SavedDirectory(int partitions, int packBytes) {
        store.breaksConnections = true;
        var nonces = new AtomicInteger();
        packs = new Packs(store, packBytes, () -> new UUID(0, nonces.incrementAndGet()), new LongAdder());
        Map<PartitionId, String> names = new TreeMap<>();
        IntStream.range(0, partitions).forEach(i -> names.put(id(i), "t"));
        directory.create(names);
        names.keySet().forEach(directory::recoverLog);
        directory.completeRecovery();
        changeLeader();
    }

    static LogDirectory open(Disk disk) {
        var config = new LogConfig(2_000, 200, ProducerLimits.DEFAULT);
        return LogDirectory.open(
                disk,
                new DirectorySettings("cluster", 1, new DirectoryId(new UUID(2, 2)), config),
                Runnable::run,
                failure -> {
                    if (!(Throwables.getRootCause(failure) instanceof PowerLostError)) {
                        throw new AssertionError(failure);
                    }
                });
    }

    static PartitionId id(int partition) {
        return new PartitionId(TOPIC, partition);
    }

    PartitionLog log(int partition) {
        return directory.openLogs().get(id(partition));
    }

    void append(int partition, int valueBytes) {
        PartitionLog log = log(partition);
        log.appendAsLeader(Batches.ofBytes(valueBytes), Math.max(0, log.lastEpoch()), 1_000);
    }

    void put(int partition, int key, byte[] value) {
        var batch = new RecordBatchBuilder(Codec.NONE, 0).add(1_000, new byte[] {(byte) key}, value);
        log(partition).appendAsLeader(batch.build(), 0, 1_000);
    }

    void compact(int partition, long deleteRetentionMs) {
        log(partition)
                .configure(LogSettings.of(Map.of(
                        "cleanup.policy",
                        "compact",
                        "min.cleanable.dirty.ratio",
                        "0",
                        "delete.retention.ms",
                        "" + deleteRetentionMs)));
    }

    private Set<PartitionId> led() {
        Set<PartitionId> led = new TreeSet<>(directory.openLogs().keySet());
        led.removeAll(deleted);
        return led;
    }

    /** The stored object that has the range. */
    byte[] object(ObjectRange range) {
        return store.objects.get(KEYS.backup() + range.getName());
    }

    void flipByte(ObjectRange range) {
        object(range)[(int) range.getPosition() + range.getSizeBytes() / 2]++;
    }

    /** Takes a checkpoint, and returns the bytes that it has uploaded. */
    long checkpointBytes() {
        long before = uploadedBytes();
        checkpoint();
        return uploadedBytes() - before;
    }

    /** The logs of the last checkpoint, with their pages. */
    List<SavedLog> indexed() {
        List<SavedLog> logs = new ArrayList<>();
        source.forEachIndexed(last, logs::add, (range, damage) -> fail(damage)).join();
        logs.sort(Comparator.comparing(SavedLogs::id));
        return logs;
    }

    static List<ByteBuffer> content(PartitionLog log) {
        return LogOnDisk.content(log.view(), log.logStart(), 1 << 20);
    }

    void assertRestores() {
        List<PartitionLog> restored = restore();
        assertThat(restored.stream().map(SavedDirectory::content))
                .containsExactlyElementsOf(
                        led().stream().map(id -> content(log(id.partition()))).toList());
    }

    void changeLeader() {
        uploads = new LogUploads(packs, KEYS, Runnable::run, damagedObjects);
    }

    long uploadedBytes() {
        return packs.uploadedBytes().sum();
    }

    /** Compacts the logs, and deletes the segments that they have dropped. */
    void clean() {
        for (PartitionLog log : directory.openLogs().values()) {
            FlushTask flush = log.beginSync();
            flush.run();
            log.completeSync(flush);
            log.updateHighWatermark(log.logEnd());
            log.compaction().advanceMarkerCleanup(log.compaction().cleanedOffset());
        }
        new LogCleaner(List.of(directory), 1 << 16, CleanerThrottler.UNLIMITED, clock).cleanDirtyLogs();
        directory.openLogs().values().forEach(PartitionLog::installCleanedSegments);
        for (int i = 0; i < 2; i++) {
            clock.pass(100_000);
            directory.releaseUnusedResources(clock.nanos());
        }
    }

    void prepare() {
        var params = new RoundParams(++round, nowMs, last, incremental, intervalMs, retentionMs);
        uploads.begin(params, led()).join();
        for (int steps = 0; uploads.uploadBacklog(mark()).join(); steps++) {
            assertThat(steps).isLessThan(100);
        }
    }

    List<LogMark> mark() {
        List<LogMark> marks = new ArrayList<>();
        led().stream().filter(id -> !offline.contains(id)).forEach(id -> {
            PartitionLog log = log(id.partition());
            long start = excluded.contains(id) ? log.logEnd() : log.logStart();
            uploads.mark(
                            id,
                            log,
                            start,
                            log.logEnd(),
                            excluded.contains(id),
                            () -> log.producers().encodeBelow(start, 0))
                    .ifPresent(marks::add);
        });
        return marks;
    }

    SaveRound.Saved upload(List<LogMark> marks) {
        return uploads.upload(led(), stale, marks).join();
    }

    void commit(SaveRound.Saved saved) {
        nowMs += intervalMs;
        last = Checkpoint.newBuilder()
                .setNumber(round)
                .setTimeMs(nowMs)
                .addAllIndexes(saved.indexes())
                .build();
        Set<String> named = source.objectNames(last).join();
        store.objects
                .keySet()
                .removeIf(key -> !named.contains(key.substring(KEYS.backup().length())));
    }

    void checkpoint() {
        prepare();
        commit(upload(mark()));
    }

    List<SavedLog> saved() {
        List<SavedLog> logs = new ArrayList<>();
        source.forEach(last, logs::add).join();
        logs.sort(Comparator.comparing(SavedLogs::id));
        return logs;
    }

    /** The logs of the last checkpoint, after a restore that was killed at random steps, and a power loss. */
    List<PartitionLog> restore() {
        var empty = new SimulatedDisk("restored");
        var random = new Random(round);
        var interrupted = new AtomicBoolean(true);
        for (int attempt = 0; interrupted.getAndSet(false); attempt++) {
            if (attempt < interruptions) {
                empty.failPowerAfter(random.nextInt(1 << random.nextInt(10)), () -> {
                    interrupted.set(true);
                    if (random.nextBoolean()) {
                        empty.crash(random);
                    } else {
                        empty.kill();
                    }
                });
            }
            try {
                LogDirectory target = open(empty);
                new LogRestore(source, empty, target, listener)
                        .run(topic -> TopicImage.empty("t", topic), saved(), Runnable::run)
                        .join();
                target.close();
            } catch (PowerLostError | CompletionException e) {
                if (!interrupted.get()) {
                    throw e;
                }
            }
            empty.restorePower();
        }
        empty.crash(new Random(round));
        assertThat(empty.list("")).noneMatch(name -> name.endsWith(LogFileNames.TEMPORARY));
        LogDirectory reopened = open(empty);
        List<PartitionLog> logs =
                reopened.logs().stream().sorted().map(reopened::recoverLog).toList();
        assertThat(reopened.lost()).isEmpty();
        return logs;
    }
}
