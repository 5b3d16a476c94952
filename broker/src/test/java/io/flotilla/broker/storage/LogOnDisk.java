package io.flotilla.broker.storage;

import io.flotilla.broker.storage.file.DirectoryHealth;
import io.flotilla.broker.storage.file.LogFolder;
import io.flotilla.broker.storage.file.UnsyncedFolders;
import io.flotilla.broker.storage.producer.ProducerLimits;
import io.flotilla.broker.storage.segment.LogView;
import io.flotilla.model.disk.Disk;
import io.flotilla.model.disk.DiskException;
import io.flotilla.model.record.BatchCheck;
import io.flotilla.model.record.BatchRegion;
import io.flotilla.sim.disk.SimulatedDisk;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/** A partition log on a simulated disk that can be crashed and opened again. */
public final class LogOnDisk {
    public static final LogConfig SMALL = new LogConfig(2000, 200, new ProducerLimits(5, 0));

    public final SimulatedDisk disk = new SimulatedDisk("disk");
    final LogConfig config;
    public final List<DiskException> failures = new ArrayList<>();
    LogOffsets checkpointed = LogOffsets.NONE;
    public PartitionLog log;

    public LogOnDisk(LogConfig config) {
        this.config = config;
        disk.createDirectory("p");
        disk.syncDirectory("");
        log = open();
    }

    PartitionLog open() {
        return open(disk);
    }

    public PartitionLog open(Disk disk) {
        var checkpoint = new LogStorage.Checkpoint() {
            @Override
            public boolean recordSync(LongSupplier end) {
                long now = Math.max(checkpointed.recoveryPoint(), end.getAsLong());
                checkpointed = new LogOffsets(checkpointed.logStart(), now, checkpointed.highWatermark());
                return true;
            }

            @Override
            public void lower(LogOffsets offsets) {
                checkpointed = new LogOffsets(
                        checkpointed.logStart(),
                        Math.min(checkpointed.recoveryPoint(), offsets.recoveryPoint()),
                        Math.min(checkpointed.highWatermark(), offsets.highWatermark()));
            }

            @Override
            public void replace(Supplier<LogOffsets> offsets) {
                checkpointed = offsets.get();
            }
        };
        var health = new DirectoryHealth("disk", failures::add);
        log = LogRecovery.open(
                new LogStorage(disk, LogFolder.found(new UnsyncedFolders(disk), "p"), config, health, checkpoint),
                checkpointed);
        return log;
    }

    PartitionLog crash(Random random) {
        disk.crash(random);
        return open();
    }

    PartitionLog kill() {
        disk.kill();
        return open();
    }

    public void checkpoint() {
        checkpointed = log.offsets();
    }

    public void sync() {
        var task = log.beginSync();
        task.run();
        log.completeSync(task);
    }

    public AppendedRange append(int epoch, ByteBuffer... batches) {
        return log.appendAsLeader(Batches.together(batches), epoch, 5000);
    }

    /** The bytes of each batch in the log. */
    public List<ByteBuffer> content() {
        return content(log.view(), log.logStart(), Integer.MAX_VALUE);
    }

    public static List<ByteBuffer> content(LogView view, long from, int maxBytes) {
        var batches = new ArrayList<ByteBuffer>();
        long offset = from;
        while (offset < view.logEnd()) {
            try (var slice = view.read(offset, maxBytes, Long.MAX_VALUE)) {
                var bytes = slice.copy();
                if (BatchCheck.storedRegion(bytes) != null) {
                    throw new AssertionError(BatchCheck.storedRegion(bytes));
                }
                BatchRegion.of(bytes).forEach(batch -> batches.add(batch.entry()));
                if (slice.nextOffset() <= offset) {
                    throw new AssertionError(slice + " does not go beyond " + offset);
                }
                offset = slice.nextOffset();
            }
        }
        return batches;
    }
}
