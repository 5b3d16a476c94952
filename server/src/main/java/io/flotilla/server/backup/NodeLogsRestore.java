package io.flotilla.server.backup;

import com.google.common.collect.Lists;
import io.flotilla.broker.remote.backup.CheckpointKey;
import io.flotilla.broker.remote.backup.Checkpoints;
import io.flotilla.broker.remote.backup.LogRestore;
import io.flotilla.broker.remote.backup.SavedLogs;
import io.flotilla.broker.remote.store.ObjectStoreException;
import io.flotilla.broker.storage.LogConfig;
import io.flotilla.broker.storage.directory.DirectorySettings;
import io.flotilla.broker.storage.directory.LogDirectory;
import io.flotilla.broker.storage.disk.FileDisk;
import io.flotilla.model.id.DirectoryId;
import io.flotilla.model.id.IncarnationId;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.wire.Ids;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.proto.internal.v1.Checkpoint;
import io.flotilla.proto.internal.v1.SavedLog;
import io.flotilla.server.backup.BucketBackup.Loaded;
import io.flotilla.server.backup.RestoreClaims.Plan;
import io.flotilla.server.config.NodeConfig;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/** Downloads one broker's logs into its log directories, and continues what an earlier attempt has left. One thread. */
final class NodeLogsRestore implements LogRestore.Listener {
    private static final int DISK_THREADS = 8;
    private static final long PROGRESS_SECONDS = 10;
    private static final String SALVAGE = "salvage";

    private final NodeConfig config;
    private final BucketBackup bucket;
    private final Plan plan;
    private final boolean skipCorrupt;
    private final Consumer<String> notes;
    private final NodeDirectories directories;
    private final SavedLogs source;
    private final AtomicLong doneBytes = new AtomicLong();
    private final AtomicLong keptBytes = new AtomicLong();
    private final Queue<LogRestore.Loss> losses = new ConcurrentLinkedQueue<>();
    private long totalBytes;

    NodeLogsRestore(NodeConfig config, BucketBackup bucket, Plan plan, boolean skipCorrupt, Consumer<String> notes) {
        this.config = config;
        this.bucket = bucket;
        this.plan = plan;
        this.skipCorrupt = skipCorrupt;
        this.notes = notes;
        this.directories = new NodeDirectories(config);
        this.source = new SavedLogs(bucket.store(), plan.checkpoint().keys());
    }

    /** @param image assigns the replicas */
    void run(Loaded saved, MetadataImage image) throws IOException, InterruptedException {
        int count = directories.logs.size();
        for (int i = 0; i < count; i++) {
            String attempt = plan.generation() + " " + plan.id() + " " + config.nodeId() + " " + i + "/" + count;
            // The gaps that an interrupted salvage has filled would not be reported again, so it is not continued.
            directories.continueRestore(directories.logs.get(i), attempt, skipCorrupt ? SALVAGE : attempt);
        }
        List<String> lost = new ArrayList<>();
        List<SavedLog> own = ownLogs(saved, image, lost);
        if (!lost.isEmpty()) { // an earlier attempt may have had other logs
            directories.beginRestore(directories.logs, SALVAGE);
        }
        // By size, so that each directory gets some of the large ones; and in the same order in every attempt.
        own.sort(Comparator.<SavedLog>comparingLong(SavedLogs::sizeBytes).thenComparing(SavedLogs::id));
        totalBytes = own.stream().mapToLong(SavedLogs::sizeBytes).sum();
        for (int i = 0; i < count; i++) {
            List<SavedLog> logs = IntStream.iterate(i, next -> next < own.size(), next -> next + count)
                    .mapToObj(own::get)
                    .toList();
            restore(directories.logs.get(i), new DirectoryId(i == 0 ? plan.id() : UUID.randomUUID()), image, logs);
        }
        notes.accept("Downloaded " + (totalBytes - keptBytes.get()) + " bytes of " + own.size() + " logs"
                + (keptBytes.get() > 0 ? ", and kept " + keptBytes + " from the earlier attempt." : "."));
        losses.forEach(loss -> lost.add(name(image, loss.partition()) + ": " + loss.what()));
        if (!lost.isEmpty()) {
            lost.stream().sorted().forEach(line -> notes.accept("Lost:       " + line));
            notes.accept(
                    "A transaction whose marker was lost stays open, or takes its producer's next outcome. A loss in"
                            + " an internal topic reverts its state; see docs/operate/backup.md#corrupt-objects");
        }
    }

    private static String name(MetadataImage image, PartitionId id) {
        return image.topics().withId(id.topic()).orElseThrow().name() + "-" + id.partition();
    }

    /** If an index is lost, its logs come from the newest earlier checkpoint that has them. */
    private List<SavedLog> ownLogs(Loaded saved, MetadataImage image, List<String> lost) {
        Set<PartitionId> wanted = new TreeSet<>();
        for (TopicImage topic : image.topics().byName().values()) {
            IntStream.range(0, topic.partitions().size())
                    .filter(number -> topic.partitions()
                            .get(number)
                            .replica(config.nodeId())
                            .isPresent())
                    .forEach(number -> wanted.add(new PartitionId(topic.id(), number)));
        }
        if (!skipCorrupt) {
            List<SavedLog> own = new ArrayList<>();
            source.forEach(saved.checkpoint(), log -> take(log, wanted, own)).join();
            return own;
        }
        List<SavedLog> own = readable(saved.checkpoint(), wanted);
        var checkpoints = new Checkpoints(bucket.store(), source.keys());
        for (CheckpointKey key : Lists.reverse(checkpoints.listWithPinned().join())) {
            if (key.number() < saved.checkpoint().getNumber() && !wanted.isEmpty()) {
                for (SavedLog log : readable(readIfIntact(checkpoints, key), wanted)) {
                    own.add(log);
                    lost.add(
                            name(image, SavedLogs.id(log)) + ": any records since " + Instant.ofEpochMilli(key.timeMs())
                                    + ", from offset " + log.getEndOffset() + " on, because their index is corrupt");
                }
            }
        }
        for (PartitionId id : wanted) {
            own.add(SavedLog.newBuilder()
                    .setTopicId(Ids.bytes(id.topic()))
                    .setPartition(id.partition())
                    .setLastEpoch(-1)
                    .build());
            lost.add(name(image, id) + ": all records that are not tiered, because their index is corrupt");
        }
        return own;
    }

    private static Checkpoint readIfIntact(Checkpoints checkpoints, CheckpointKey key) {
        try {
            return checkpoints.read(key).join();
        } catch (CompletionException e) {
            if (ObjectStoreException.isLost(e)) {
                return Checkpoint.getDefaultInstance();
            }
            throw e;
        }
    }

    private List<SavedLog> readable(Checkpoint checkpoint, Set<PartitionId> wanted) {
        List<SavedLog> found = new ArrayList<>();
        source.forEach(checkpoint, log -> take(log, wanted, found), damaged -> {})
                .join();
        return found;
    }

    private static void take(SavedLog log, Set<PartitionId> wanted, List<SavedLog> found) {
        if (wanted.remove(SavedLogs.id(log))) {
            found.add(log);
        }
    }

    private void restore(Path path, DirectoryId id, MetadataImage image, List<SavedLog> logs)
            throws IOException, InterruptedException {
        var logConfig = new LogConfig(
                config.storage().logs().segmentBytes(),
                LogConfig.DEFAULT.indexIntervalBytes(),
                LogConfig.DEFAULT.producers());
        var settings = new DirectorySettings(
                config.clusterId(), config.nodeId(), id, logConfig, 0, new SecureRandom().nextLong());
        FileDisk disk = FileDisk.at(path);
        ExecutorService threads = Executors.newFixedThreadPool(DISK_THREADS);
        try {
            LogDirectory directory = LogDirectory.open(disk, settings, Runnable::run, failure -> {});
            try {
                await(new LogRestore(source, disk, directory, this).run(image, logs, threads));
                directory.recordIncarnation(new IncarnationId(plan.id()));
                image.brokers()
                        .broker(config.nodeId())
                        .ifPresent(broker -> directory.recordBrokerEpoch(broker.epoch()));
            } finally {
                directory.close(threads);
            }
            directory.health().checkOnline();
        } catch (RuntimeException e) {
            if (StatusErrors.unwrap(e) instanceof ObjectStoreException store) {
                throw store;
            }
            NodeDirectories.mark(path, "failed"); // the next attempt must not trust this disk's contents
            throw e;
        } finally {
            threads.shutdown();
        }
    }

    private void await(CompletableFuture<?> restore) throws InterruptedException {
        var ended = new CountDownLatch(1);
        var unused = restore.whenComplete((done, failure) -> ended.countDown());
        while (!ended.await(PROGRESS_SECONDS, TimeUnit.SECONDS)) {
            notes.accept("Progress:   node " + config.nodeId() + " has " + (doneBytes.get() >> 20) + " of "
                    + (totalBytes >> 20) + " MiB (" + 100 * doneBytes.get() / Math.max(1, totalBytes) + " %)");
        }
        restore.join();
    }

    @Override
    public void onRestored(long bytes, boolean earlier) {
        doneBytes.addAndGet(bytes);
        keptBytes.addAndGet(earlier ? bytes : 0);
    }

    @Override
    public boolean acceptsLoss() {
        return skipCorrupt;
    }

    @Override
    public void onLoss(LogRestore.Loss loss) {
        losses.add(loss);
    }
}
