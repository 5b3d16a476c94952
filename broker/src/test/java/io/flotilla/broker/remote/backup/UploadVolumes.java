package io.flotilla.broker.remote.backup;

import io.flotilla.model.image.LogSettings;
import io.flotilla.model.record.Codec;
import io.flotilla.model.record.payload.RecordBatchBuilder;
import java.nio.ByteBuffer;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.function.IntConsumer;

/** A benchmark: prints what checkpoints upload for small changes. Every run gives the same figures. */
final class UploadVolumes {
    private static final int PACK_BYTES = 64 << 20;

    private UploadVolumes() {}

    public static void main(String[] arguments) {
        compacted(20_000);
        compacted(40);
        compacted(1);
        partitions(40);
        partitions(200);
        partitions(2_000);
    }

    /** Four updates between two checkpoints, and a cleaning after each. */
    private static void compacted(int updatedKeys) {
        var leader = new SavedDirectory(1, PACK_BYTES);
        var random = new Random(1);
        leader.log(0)
                .configure(LogSettings.of(Map.of(
                        "cleanup.policy", "compact",
                        "min.cleanable.dirty.ratio", "0",
                        "segment.bytes", "1048576",
                        "segment.ms", "1")));
        for (int key = 0; key < 20_000; key++) {
            put(leader, key, 1_000, 1_000);
        }
        measure("160 updates of " + updatedKeys + " keys in 20 MB", leader, 40, round -> {
            for (int i = 0; i < 4; i++) {
                put(leader, random.nextInt(updatedKeys), 10, 2_000 + 10 * (4L * round + i));
                leader.clean();
            }
        });
    }

    private static void put(SavedDirectory leader, int key, int valueBytes, long timeMs) {
        byte[] keyBytes = ByteBuffer.allocate(Integer.BYTES).putInt(key).array();
        var batch = new RecordBatchBuilder(Codec.NONE, 0).add(timeMs, keyBytes, new byte[valueBytes]);
        leader.log(0).appendAsLeader(batch.build(), 0, timeMs);
    }

    private static void partitions(int recordsPerRound) {
        var leader = new SavedDirectory(2_000, PACK_BYTES);
        var random = new Random(1);
        int rounds = 11_000 / recordsPerRound;
        measure("1.1 MB on 2,000 partitions in " + rounds + " rounds", leader, rounds, round -> {
            for (int i = 0; i < recordsPerRound; i++) {
                leader.append(random.nextInt(2_000), 100);
            }
        });
    }

    @SuppressWarnings("SystemOut") // its result
    private static void measure(String name, SavedDirectory leader, int rounds, IntConsumer change) {
        leader.checkpoint();
        long bytes = -leader.uploadedBytes();
        for (int round = 0; round < rounds; round++) {
            change.accept(round);
            leader.checkpoint();
            bytes += leader.last.getSerializedSize();
        }
        System.out.printf(Locale.ROOT, "%-48s %8.2f MB%n", name, (bytes + leader.uploadedBytes()) / 1e6);
    }
}
