package io.flotilla.broker.storage;

import io.flotilla.broker.storage.disk.FileDisk;
import io.flotilla.broker.storage.file.DirectoryHealth;
import io.flotilla.broker.storage.file.LogFolder;
import io.flotilla.broker.storage.file.UnsyncedFolders;
import io.flotilla.broker.storage.producer.ProducerLimits;
import io.flotilla.model.disk.Disk;
import io.flotilla.model.disk.DiskException;
import java.nio.file.Path;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/** A log fixture on the real file system that can be reopened. */
public final class LogFixture implements LogStorage.Checkpoint {
    private static final LogConfig SMALL_SEGMENTS = new LogConfig(100_000, 2_000, new ProducerLimits(50, 0));

    private final Disk disk;
    private final DirectoryHealth health;
    private final LogConfig config;
    private LogOffsets checkpointed = LogOffsets.NONE;
    private PartitionLog log;

    public LogFixture(Path directory) {
        this(directory, SMALL_SEGMENTS);
    }

    LogFixture(Path directory, LogConfig config) {
        this(FileDisk.at(directory), config);
    }

    public LogFixture(Disk disk, LogConfig config) {
        this.config = config;
        this.disk = disk;
        health = new DirectoryHealth(disk.name(), LogFixture::unexpected);
        disk.createDirectory("p");
        disk.syncDirectory("");
        log = open();
    }

    public PartitionLog log() {
        return log;
    }

    public DirectoryHealth health() {
        return health;
    }

    public Disk disk() {
        return disk;
    }

    /** Recovers the log from its files, as a restart would. The previous instance must no longer be used. */
    public PartitionLog reopen() {
        log.close();
        log = open();
        return log;
    }

    private PartitionLog open() {
        return LogRecovery.open(
                new LogStorage(disk, LogFolder.found(new UnsyncedFolders(disk), "p"), config, health, this),
                checkpointed);
    }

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

    private static void unexpected(DiskException failure) {
        throw new AssertionError("the disk failed", failure);
    }
}
