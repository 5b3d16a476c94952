package io.flotilla.sim.cli.heap;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.flotilla.broker.coordinator.manifest.ManifestCoordinator;
import io.flotilla.broker.coordinator.manifest.core.Deletion;
import io.flotilla.broker.coordinator.manifest.core.ManifestCore;
import io.flotilla.broker.coordinator.manifest.core.ManifestEntry;
import io.flotilla.broker.coordinator.manifest.core.PageTask;
import io.flotilla.broker.remote.store.RemoteSettings;
import io.flotilla.broker.replication.partition.request.TieredLog;
import io.flotilla.model.coordinator.CoordinatorRecord;
import io.flotilla.model.delta.MetadataRecord;
import io.flotilla.model.delta.Replay;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.InternalTopic;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.RemoteGenerations;
import io.flotilla.model.image.TopicTiering;
import io.flotilla.proto.internal.v1.EpochStart;
import io.flotilla.proto.internal.v1.ManifestKey;
import io.flotilla.proto.internal.v1.ManifestPage;
import io.flotilla.proto.internal.v1.ManifestRequest;
import io.flotilla.proto.internal.v1.RemoteObject;
import io.flotilla.proto.internal.v1.RetainedCheckpoints;
import io.flotilla.proto.internal.v1.TrimManifest;
import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.pcollections.TreePMap;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/**
 * Gives the coordinator's state machines a year of simulated objects, under the limit that this JVM's heap gives them,
 * and then runs uploads, retention and checkpoints for some days. All partitions have the same history, so only the
 * first one commits that year, and the others replay its records. No page is stored. One thread.
 */
@Command(
        name = "manifest-heap",
        description = "Measure the heap that all manifest shards take on one broker. Fails if a shard fills up.",
        showDefaultValues = true,
        mixinStandardHelpOptions = true)
public final class ManifestHeapCommand implements Runnable {
    private static final int OBJECT_BYTES = 64 << 20;
    private static final long OBJECT_OFFSETS = 65_536;
    private static final long CHECKPOINTS_PER_DAY = 1_440;
    private static final double MIB = 1 << 20;
    private static final String GENERATION = "0-0123456789abcdef";
    private static final TopicId TOPIC = new TopicId(new UUID(1, 1));
    private static final RemoteSettings.Pages PAGES = RemoteSettings.Pages.DEFAULT;

    @Option(names = "--partitions", description = "tiered partitions")
    int partitions = 10_000;

    @Option(names = "--objects", description = "retained objects of 64 MiB; the default is 1 PiB")
    long objects = 1 << 24;

    @Option(names = "--epochs", description = "leader epochs in each partition's retained records")
    int epochs = 52;

    @Option(names = "--feature-level", description = "below 16, nothing is paged")
    int featureLevel = FeatureRange.MANIFEST_PAGES;

    @Spec
    @SuppressWarnings("NullAway.Init") // picocli sets it
    CommandSpec spec;

    private final long shardBytesMax = Runtime.getRuntime().maxMemory() / 8 / ManifestCoordinator.SHARDS;
    private final List<ManifestCore> shards = new ArrayList<>();

    /** The compacted log of each shard. */
    private final Map<ManifestCore, Map<ByteString, byte[]>> logs = new LinkedHashMap<>();

    private final List<RemoteObject> history = new ArrayList<>();
    private long perPartition;
    private long checkpoint;
    private long pageWrites;
    private int peakPercent;

    @Override
    public void run() {
        perPartition = (objects + partitions - 1) / partitions;
        MetadataImage image = Replay.all(
                        MetadataImage.EMPTY,
                        List.of(
                                new MetadataRecord.FeatureLevelSet(featureLevel),
                                new MetadataRecord.RemoteGenerationsSet(
                                        new RemoteGenerations(GENERATION, List.of(), List.of())),
                                new MetadataRecord.TopicCreated("history", TOPIC),
                                new MetadataRecord.TopicTieringSet(TOPIC, new TopicTiering(1, TreePMap.empty()))))
                .withRevision(1);
        for (int i = 0; i < ManifestCoordinator.SHARDS; i++) {
            shards.add(new ManifestCore(shardBytesMax));
            shards.get(i).onMetadata(image);
        }
        fill(0);
        Map<ByteString, byte[]> year = new LinkedHashMap<>(logOf(shardOf(0)));
        for (int partition = 1; partition < partitions; partition++) {
            copy(year, partition);
        }
        runRetention();
        report();
    }

    private void fill(int partition) {
        send(partition, ManifestRequest.newBuilder().setOpen(true));
        for (long index = 0; index < perPartition; index++) {
            send(partition, ManifestRequest.newBuilder().setCommit(object(index)));
            if (index > 0 && (index % PAGES.objectsMax() == 0 || index == perPartition - 1)) {
                runBackgroundWork(shardOf(partition));
            }
        }
    }

    private void copy(Map<ByteString, byte[]> records, int partition) {
        ManifestCore shard = shardOf(partition);
        records.forEach((bytes, value) -> {
            try {
                ManifestKey.Builder key = ManifestKey.parseFrom(bytes).toBuilder();
                key.getIdBuilder().setPartition(partition);
                shard.replay(new CoordinatorRecord(key.build().toByteArray(), value));
                logOf(shard).put(key.build().toByteString(), value);
            } catch (InvalidProtocolBufferException e) {
                throw new IllegalStateException(e);
            }
        });
    }

    private Map<ByteString, byte[]> logOf(ManifestCore shard) {
        return logs.computeIfAbsent(shard, unused -> new LinkedHashMap<>());
    }

    /** For at least two days. All partitions move in step, and end with the most objects that wait for a page. */
    private void runRetention() {
        long commitsPerDay = Math.max(1, objects / 365);
        long rounds = (2 * commitsPerDay / partitions / PAGES.objectsMin() + 1) * PAGES.objectsMin() - 1;
        for (long commit = 0; commit < rounds * partitions; commit++) {
            int partition = (int) (commit % partitions);
            long round = commit / partitions;
            send(partition, ManifestRequest.newBuilder().setCommit(object(perPartition + round)));
            var trim = TrimManifest.newBuilder().setStartOffset((round + 1) * OBJECT_OFFSETS);
            send(partition, ManifestRequest.newBuilder().setTrim(trim));
            if (commit * CHECKPOINTS_PER_DAY / commitsPerDay > checkpoint) {
                checkpoint = commit * CHECKPOINTS_PER_DAY / commitsPerDay;
                shards.forEach(this::runBackgroundWork);
            }
        }
    }

    private ManifestCore shardOf(int partition) {
        return shards.get(InternalTopic.partitionOf(TOPIC.value() + "-" + partition, shards.size()));
    }

    private void send(int partition, ManifestRequest.Builder request) {
        request.setId(TieredLog.manifestId(new PartitionId(TOPIC, partition), 1));
        shardOf(partition).handle(request.build());
    }

    private RemoteObject object(long index) {
        while (history.size() <= index) {
            history.add(newObject(history.size()));
        }
        return history.get((int) index);
    }

    private RemoteObject newObject(long index) {
        var epoch = EpochStart.newBuilder()
                .setEpoch((int) (index * epochs / perPartition))
                .setStartOffset(index * OBJECT_OFFSETS);
        return RemoteObject.newBuilder()
                .setGeneration(GENERATION)
                .setBaseOffset(index * OBJECT_OFFSETS)
                .setNextOffset((index + 1) * OBJECT_OFFSETS)
                .setNonce(~index)
                .setSizeBytes(OBJECT_BYTES)
                .addEpochs(epoch)
                .build();
    }

    private List<RemoteObject> objectsOf(ManifestEntry entry) {
        int base = (int) (entry.range().getBaseOffset() / OBJECT_OFFSETS);
        return history.subList(base, base + entry.objects());
    }

    private void runBackgroundWork(ManifestCore shard) {
        peakPercent = Math.max(peakPercent, shard.usage().memoryPercent());
        shard.retain(RetainedCheckpoints.newBuilder()
                .setOldest(Math.max(0, checkpoint - CHECKPOINTS_PER_DAY))
                .setNewest(checkpoint)
                .build());
        List<PageTask> tasks;
        do {
            tasks = shard.planPages(PAGES.objectsMin(), PAGES.objectsMax(), Integer.MAX_VALUE, () -> ++pageWrites);
            tasks.forEach(task -> perform(shard, task));
        } while (!tasks.isEmpty());
        shard.deletable(Integer.MAX_VALUE).stream().map(Deletion::skipped).forEach(shard::forget);
        Map<ByteString, byte[]> log = logOf(shard);
        for (CoordinatorRecord record : shard.takeRecords()) {
            ByteString key = ByteString.copyFrom(record.key());
            log.remove(key);
            if (record.value() != null) {
                log.put(key, record.value());
            }
        }
    }

    private void perform(ManifestCore shard, PageTask task) {
        if (task instanceof PageTask.Write write) {
            List<RemoteObject> all =
                    new ArrayList<>(write.last().map(this::objectsOf).orElse(List.of()));
            all.addAll(write.objects());
            var page = ManifestPage.newBuilder().setGeneration(GENERATION).setNonce(write.nonce());
            shard.addPage(write, page.build(), all);
        } else if (task instanceof PageTask.Split split) {
            shard.split(split.first(), objectsOf(split.first()));
        }
    }

    /** Measures shards that were loaded from their logs, because those share no parts of their entries. */
    private void report() {
        shards.forEach(this::runBackgroundWork);
        List<ManifestCore> loaded = new ArrayList<>();
        long beforeBytes = liveHeapBytes();
        long logBytes = 0;
        long records = 0;
        for (Map<ByteString, byte[]> log : logs.values()) {
            var shard = new ManifestCore(shardBytesMax);
            for (var record : log.entrySet()) {
                shard.replay(new CoordinatorRecord(record.getKey().toByteArray(), record.getValue()));
                logBytes += record.getKey().size() + record.getValue().length;
                records++;
            }
            loaded.add(shard);
        }
        long heapBytes = liveHeapBytes() - beforeBytes;
        int percent =
                loaded.stream().mapToInt(shard -> shard.usage().memoryPercent()).sum();
        spec.commandLine()
                .getOut()
                .printf(
                        "%d partitions, %d objects, %.0f TiB%nMeasured heap:  %.1f MiB of %.0f MiB%n"
                                + "Estimated heap: %d%% on average, at most %d%% in the fullest shard%n"
                                + "Compacted logs: %d records, %.1f MiB%n",
                        partitions,
                        perPartition * partitions,
                        perPartition * partitions * (OBJECT_BYTES / MIB) / MIB,
                        heapBytes / MIB,
                        shardBytesMax * shards.size() / MIB,
                        percent / loaded.size(),
                        peakPercent,
                        records,
                        logBytes / MIB)
                .flush();
    }

    private static long liveHeapBytes() {
        ManagementFactory.getMemoryMXBean().gc();
        return ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed();
    }
}
