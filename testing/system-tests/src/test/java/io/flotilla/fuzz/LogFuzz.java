package io.flotilla.fuzz;

import io.flotilla.broker.storage.FlushTask;
import io.flotilla.broker.storage.LogConfig;
import io.flotilla.broker.storage.PartitionLog;
import io.flotilla.broker.storage.directory.DirectorySettings;
import io.flotilla.broker.storage.directory.InvalidLogDirectoryException;
import io.flotilla.broker.storage.directory.LogDirectory;
import io.flotilla.broker.storage.dump.LogDump;
import io.flotilla.broker.storage.dump.LogVerification;
import io.flotilla.broker.storage.producer.ProducerLimits;
import io.flotilla.broker.storage.segment.CorruptLogException;
import io.flotilla.model.disk.DiskException;
import io.flotilla.model.id.DirectoryId;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.record.Codec;
import io.flotilla.model.record.KafkaBatch;
import io.flotilla.model.record.bytes.Crc32c;
import io.flotilla.model.record.payload.RecordBatchBuilder;
import io.flotilla.sim.disk.SimulatedDisk;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;

/**
 * Replaces one file of a log directory. Opening the directory must fail cleanly or report any corruption, and a second
 * start must find the same state. The first input byte selects the file, the second whether to fix its checksum, and
 * the rest is the content.
 */
public final class LogFuzz {
    private static final PartitionId PARTITION = new PartitionId(new TopicId(new UUID(1, 1)), 0);
    private static final DirectorySettings SETTINGS = new DirectorySettings(
            "cluster", 1, new DirectoryId(new UUID(7, 7)), new LogConfig(2_000, 200, new ProducerLimits(5, 0)));
    private static final int CRC_BYTES = Integer.BYTES;
    private static final SimulatedDisk VALID = validDirectory();
    private static final List<String> FILES = files(VALID, "");

    private LogFuzz() {}

    /** Jazzer's entry point. */
    public static void fuzzerTestOneInput(byte[] input) {
        if (input.length < 2) {
            return;
        }
        String file = FILES.get(Math.floorMod(input[0], FILES.size()));
        byte[] content = Arrays.copyOfRange(input, 2, input.length);
        if (input[1] != 0 && content.length >= CRC_BYTES && isIndexFile(file)) {
            ByteBuffer bytes = ByteBuffer.wrap(content);
            bytes.putInt(0, Crc32c.of(bytes, CRC_BYTES, content.length));
        }
        SimulatedDisk disk = VALID.copy();
        disk.delete(file);
        try (var corrupt = disk.create(file)) {
            corrupt.append(ByteBuffer.wrap(content));
            corrupt.sync();
        }
        dump(disk, file);
        String first = open(disk);
        disk.kill();
        String second = open(disk);
        if (!second.equals(first)) {
            throw new AssertionError("the first start finds " + first + ", the next one " + second);
        }
    }

    /** Whether the file is in a partition's directory and is not a segment, such as an index. */
    private static boolean isIndexFile(String file) {
        return file.contains("/") && !file.endsWith(".log");
    }

    private static void dump(SimulatedDisk disk, String file) {
        try {
            new LogDump(disk, true, entry -> {}).dump(file);
        } catch (InvalidLogDirectoryException | IllegalArgumentException expected) {
            // Expected for a corrupt file, or one that has no dump format.
        }
        if (file.contains("/")) {
            LogVerification.of(disk, file.substring(0, file.indexOf('/')));
        }
    }

    /** Opens the directory, reads the whole log and describes the result. */
    private static String open(SimulatedDisk disk) {
        LogDirectory directory;
        try {
            directory = LogDirectory.open(disk, SETTINGS, Runnable::run, failure -> {});
        } catch (InvalidLogDirectoryException | DiskException expected) {
            return "a rejected directory";
        }
        if (!directory.logs().contains(PARTITION) || directory.lost().contains(PARTITION)) {
            return "no log";
        }
        PartitionLog log = directory.openLog(PARTITION);
        try {
            readAll(log);
        } catch (CorruptLogException expected) {
            // Startup skips indexed ranges, so a read can be the first to find the corruption.
        }
        return "a log from " + log.logStart() + " to " + log.logEnd() + ", damage " + (log.corruption() != null);
    }

    private static void readAll(PartitionLog log) {
        long offset = log.logStart();
        while (offset < log.logEnd() && log.corruption() == null) {
            try (var slice = log.view().read(offset, 1 << 20, Long.MAX_VALUE)) {
                slice.copy();
                if (slice.nextOffset() <= offset) {
                    throw new AssertionError("a read at " + offset + " of " + log.logEnd() + " makes no progress");
                }
                offset = slice.nextOffset();
            }
        }
    }

    /** A valid directory with a log of several segments and their index files. */
    private static SimulatedDisk validDirectory() {
        SimulatedDisk disk = new SimulatedDisk("/data");
        LogDirectory directory = LogDirectory.open(disk, SETTINGS, Runnable::run, failure -> {});
        directory.create(Map.of(PARTITION, "orders"));
        PartitionLog log = directory.openLog(PARTITION);
        for (int batch = 0; batch < 60; batch++) {
            log.appendAsLeader(entry(batch), batch / 20, 10);
            FlushTask flush = log.beginSync();
            flush.run();
            log.completeSync(flush);
        }
        directory.checkpoint();
        disk.kill();
        return disk;
    }

    /** Every third batch is in Kafka's encoding. */
    private static ByteBuffer entry(int batch) {
        if (batch % 3 == 0) {
            ByteBuffer kafka = MemoryRecords.withIdempotentRecords(
                            Compression.NONE,
                            batch % 4,
                            (short) 0,
                            batch / 4,
                            new SimpleRecord(1_000 + batch, new byte[20]))
                    .buffer();
            return KafkaBatch.wrap(kafka, kafka.remaining() - KafkaBatch.HEADER_BYTES);
        }
        return new RecordBatchBuilder(Codec.NONE, 0)
                .producer(batch % 4, 0, batch / 4)
                .add(1_000 + batch, null, new byte[20])
                .build();
    }

    private static List<String> files(SimulatedDisk disk, String folder) {
        List<String> files = new ArrayList<>();
        for (String name : disk.list(folder)) {
            String path = folder.isEmpty() ? name : folder + "/" + name;
            if (disk.isDirectory(path)) {
                files.addAll(files(disk, path));
            } else {
                files.add(path);
            }
        }
        return files;
    }

    /** Each file of the valid directory, with and without the flag that fixes its checksum. */
    static List<byte[]> seeds() {
        List<byte[]> seeds = new ArrayList<>();
        for (int file = 0; file < FILES.size(); file++) {
            byte[] content = VALID.contentOf(FILES.get(file));
            for (byte repaired = 0; repaired < 2; repaired++) {
                byte[] seed = new byte[content.length + 2];
                seed[0] = (byte) file;
                seed[1] = repaired;
                System.arraycopy(content, 0, seed, 2, content.length);
                seeds.add(seed);
            }
        }
        return seeds;
    }
}
