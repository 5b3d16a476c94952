package io.flotilla.broker.remote.backup;

import com.google.protobuf.ByteString;
import io.flotilla.broker.remote.store.MemoryStore;
import io.flotilla.model.id.PartitionId;
import io.flotilla.proto.internal.v1.Checkpoint;
import io.flotilla.proto.internal.v1.ObjectRange;
import io.flotilla.proto.internal.v1.SavedLog;
import java.lang.management.ManagementFactory;
import java.lang.ref.Reference;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** A benchmark: prints what the indexes of invented logs take in the bucket, and on their leader's heap. */
final class IndexSizes {
    private IndexSizes() {}

    public static void main(String[] arguments) {
        for (boolean incremental : List.of(true, false)) {
            measure("one log of 16 TiB", 1, 1 << 19, 32 << 20, incremental);
            measure("100,000 logs of 10 ranges", 100_000, 10, 600, incremental);
        }
    }

    @SuppressWarnings("SystemOut") // its result
    private static void measure(String name, int partitions, int ranges, int rangeBytes, boolean incremental) {
        var store = new MemoryStore();
        var packs = new Packs(store, 64 << 20, UUID::randomUUID, new LongAdder());
        Set<PartitionId> led =
                IntStream.range(0, partitions).mapToObj(SavedDirectory::id).collect(Collectors.toSet());
        Checkpoint checkpoint = invent(packs, partitions, ranges, rangeBytes, incremental);
        long bucketBytes = store.bytesWritten;
        long heapBytes = -usedHeap();
        var uploads = new LogUploads(packs, SavedDirectory.KEYS, Runnable::run, new LongAdder());
        uploads.begin(new RoundParams(2, 0, checkpoint, incremental, 1, 1), led).join();
        uploads.upload(led, Set.of(), List.of()).join();
        long roundBytes = store.bytesWritten - bucketBytes;
        heapBytes += usedHeap() - roundBytes;
        Reference.reachabilityFence(uploads);
        System.out.printf(
                Locale.ROOT,
                "format %d, %-26s bucket %6.2f MB, heap %6.1f MB, upload if all logs change %6.2f MB%n",
                incremental ? 2 : 1,
                name,
                bucketBytes / 1e6,
                heapBytes / 1e6,
                roundBytes / 1e6);
    }

    private static Checkpoint invent(Packs packs, int partitions, int ranges, int rangeBytes, boolean incremental) {
        var random = new Random(1);
        Map<Long, String> names = new TreeMap<>();
        Map<PartitionId, SavedLog> logs = new TreeMap<>();
        for (int partition = 0; partition < partitions; partition++) {
            PartitionId id = SavedDirectory.id(partition);
            var log = SavedLog.newBuilder()
                    .setTopicId(ByteString.copyFrom(id.topic().bytes()))
                    .setPartition(partition);
            for (int i = 0; i < ranges; i++) {
                long round = partitions == 1 ? i : 20L * i + random.nextInt(20);
                log.addBatchesBuilder()
                        .setBaseOffset(log.getEndOffset())
                        .setNextOffset(log.getEndOffset() + 1 + random.nextInt(rangeBytes / 100))
                        .setRange(ObjectRange.newBuilder()
                                .setName(names.computeIfAbsent(round, IndexSizes::packName))
                                .setPosition(random.nextInt(32 << 20))
                                .setSizeBytes(rangeBytes - random.nextInt(rangeBytes / 10))
                                .setCrc32C(random.nextInt()));
                log.setEndOffset(log.getBatchesBuilder(i).getNextOffset());
            }
            logs.put(id, log.build());
        }
        var round = new RoundParams(1, 0, Checkpoint.getDefaultInstance(), incremental, 1, 1);
        var indexes = new Indexes(packs, SavedDirectory.KEYS);
        new Pages(packs, SavedDirectory.KEYS, logs, (range, damage) -> {})
                .write(round, name -> false)
                .join();
        indexes.write(round, logs, name -> false).join();
        return Checkpoint.newBuilder().addAllIndexes(indexes.ranges()).build();
    }

    private static String packName(long round) {
        return String.format(Locale.ROOT, "%020d-%016x-%d", round, new Random(round).nextLong(), 64 << 20);
    }

    private static long usedHeap() {
        ManagementFactory.getMemoryMXBean().gc();
        return ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed();
    }
}
