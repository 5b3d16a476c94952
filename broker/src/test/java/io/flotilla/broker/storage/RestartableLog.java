package io.flotilla.broker.storage;

import io.flotilla.broker.storage.file.DirectoryHealth;
import io.flotilla.broker.storage.file.LogFileNames;
import io.flotilla.broker.storage.file.LogFolder;
import io.flotilla.broker.storage.file.UnsyncedFolders;
import io.flotilla.broker.storage.producer.ProducerLimits;
import io.flotilla.model.disk.DiskException;
import io.flotilla.model.disk.DiskFile;
import io.flotilla.sim.disk.SimulatedDisk;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/** A log fixture on a simulated disk that can lose power and restart. */
public final class RestartableLog implements LogStorage.Checkpoint {
    public static final int PRODUCERS_MAX = 50;

    public static final long PRODUCER_EXPIRATION_MS = 60_000;

    private static final LogConfig SMALL_SEGMENTS =
            new LogConfig(4_000, 200, new ProducerLimits(PRODUCERS_MAX, PRODUCER_EXPIRATION_MS));

    private final SimulatedDisk disk;
    private final List<DiskException> failures = new ArrayList<>();
    private LogOffsets checkpointed = LogOffsets.NONE;
    private DirectoryHealth health;
    private String folder;
    private PartitionLog log;
    private boolean checkpointFull;
    private int segmentReads;

    public RestartableLog(String name) {
        disk = new SimulatedDisk(name);
        useFolder("p");
        open();
    }

    /** From the next crash on, the log is a new one in this folder. */
    public void useFolder(String name) {
        folder = name;
        disk.createDirectory(name);
        disk.syncDirectory("");
    }

    public PartitionLog log() {
        return log;
    }

    public SimulatedDisk disk() {
        return disk;
    }

    public DirectoryHealth health() {
        return health;
    }

    /** The number of reads of segment files since the last call. */
    public int takeSegmentReads() {
        int reads = segmentReads;
        segmentReads = 0;
        return reads;
    }

    public void checkpoint() {
        checkpointed = log.offsets();
    }

    /** Cuts the power, and recovers the log from what the disk kept. */
    public PartitionLog crash(Random random) {
        disk.crash(random);
        return open();
    }

    private PartitionLog open() {
        health = new DirectoryHealth(disk.name(), failures::add);
        log = LogRecovery.open(
                new LogStorage(
                        new CountingDisk(),
                        LogFolder.found(new UnsyncedFolders(disk), folder),
                        SMALL_SEGMENTS,
                        health,
                        this),
                checkpointed);
        return log;
    }

    @Override
    public boolean recordSync(LongSupplier end) {
        if (checkpointFull) {
            return false;
        }
        long now = Math.max(checkpointed.recoveryPoint(), end.getAsLong());
        checkpointed = new LogOffsets(checkpointed.logStart(), now, checkpointed.highWatermark());
        return true;
    }

    /** Sets whether checkpoint writes fail for lack of space. */
    public void setCheckpointFull(boolean full) {
        checkpointFull = full;
    }

    @Override
    public void lower(LogOffsets offsets) {
        if (checkpointFull) {
            throw new DiskException(DiskException.Kind.FULL, "no space for the checkpoint");
        }
        checkpointed = new LogOffsets(
                checkpointed.logStart(),
                Math.min(checkpointed.recoveryPoint(), offsets.recoveryPoint()),
                Math.min(checkpointed.highWatermark(), offsets.highWatermark()));
    }

    @Override
    public void replace(Supplier<LogOffsets> offsets) {
        checkpointed = offsets.get();
    }

    private final class CountingDisk extends ForwardingDisk {
        CountingDisk() {
            super(disk);
        }

        @Override
        public DiskFile open(String path) {
            return counted(path, super.open(path));
        }

        @Override
        public DiskFile create(String path) {
            return counted(path, super.create(path));
        }

        private DiskFile counted(String path, DiskFile file) {
            return new ForwardingFile(file) {
                @Override
                public int read(long position, ByteBuffer target) {
                    segmentReads += path.endsWith(LogFileNames.SEGMENT) ? 1 : 0;
                    return super.read(position, target);
                }
            };
        }
    }
}
