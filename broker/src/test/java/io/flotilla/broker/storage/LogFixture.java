package io.flotilla.broker.storage;

import io.flotilla.broker.storage.disk.FileDisk;
import io.flotilla.broker.storage.file.DirectoryHealth;
import io.flotilla.broker.storage.file.LogFolder;
import io.flotilla.broker.storage.file.UnsyncedFolders;
import io.flotilla.broker.storage.producer.ProducerLimits;
import io.flotilla.model.disk.Disk;
import io.flotilla.model.disk.DiskException;
import java.nio.file.Path;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/** A partition log that can be opened again, on any disk. Its checkpoint is in memory. */
@SuppressWarnings("this-escape") // recovery uses only the checkpoint, which is set by then
public class LogFixture implements LogStorage.Checkpoint {
    private static final LogConfig SMALL_SEGMENTS = new LogConfig(100_000, 2_000, new ProducerLimits(50, 0));

    private final Disk disk;
    private final Consumer<DiskException> onFailure;
    private DirectoryHealth health;
    private final LogConfig config;
    LogOffsets checkpointed = LogOffsets.NONE;
    public PartitionLog log;

    public LogFixture(Path directory) {
        this(FileDisk.at(directory), SMALL_SEGMENTS);
    }

    public LogFixture(Disk disk, LogConfig config) {
        this(disk, config, LogFixture::unexpected);
    }

    LogFixture(Disk disk, LogConfig config, Consumer<DiskException> onFailure) {
        this.disk = disk;
        this.config = config;
        this.onFailure = onFailure;
        disk.createDirectory("p");
        disk.syncDirectory("");
        open();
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
        return open();
    }

    final PartitionLog open() {
        return open(disk);
    }

    /** Recovers the log through a disk that wraps this one. Does not close the previous instance. */
    public final PartitionLog open(Disk wrapper) {
        health = new DirectoryHealth(disk.name(), onFailure);
        log = LogRecovery.open(
                new LogStorage(wrapper, LogFolder.found(new UnsyncedFolders(wrapper), "p"), config, health, this),
                checkpointed);
        return log;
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
