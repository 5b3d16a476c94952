package io.flotilla.broker.storage;

import io.flotilla.broker.storage.file.DirectoryHealth;
import io.flotilla.broker.storage.file.LogFolder;
import io.flotilla.broker.storage.segment.LogSegment;
import io.flotilla.broker.storage.trash.LogTrash;
import io.flotilla.model.disk.Disk;
import java.util.List;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** A log's folder and checkpoint, and the resources it shares with the other logs of its directory. */
public record LogStorage(
        Disk disk,
        LogFolder logFolder,
        LogConfig config,
        DirectoryHealth health,
        Checkpoint checkpoint,
        LogTrash.@Nullable Target trash) {
    /** For a log outside a log directory, which has no trash. */
    public LogStorage(Disk disk, LogFolder logFolder, LogConfig config, DirectoryHealth health, Checkpoint checkpoint) {
        this(disk, logFolder, config, health, checkpoint, null);
    }

    /** A log's durable offsets. Updated after a flush, and before data is removed, or recovery would see corruption. */
    public interface Checkpoint {
        /**
         * Records a recovery point, evaluating {@code end} while no {@link #lower} runs. Durable after the next journal
         * fsync. Returns false if the disk is full or the log was removed; the durable end must not advance then. Any
         * thread.
         */
        boolean recordSync(LongSupplier end);

        /**
         * Like {@link #recordSync}, but copies the data to the commit journal in place of a segment fsync. Returns
         * false if that is not possible, or if {@code data} has become null.
         */
        default boolean recordData(long end, Supplier<@Nullable SegmentRange> data) {
            return false;
        }

        /** Fsyncs the segment that has data in the commit journal, unless it is in {@code except}. */
        default void syncJournaledSegment(List<LogSegment> except) {}

        /** Whether a restart would repeat the last journal replay. Compaction must not rewrite segments until then. */
        default boolean mayRepeatReplay() {
            return false;
        }

        /** Durably lowers the recovery point and high watermark to at most these, even if a flush just raised them. */
        void lower(LogOffsets offsets);

        /** Durably replaces the offsets, evaluating them while no {@link #lower} runs. Any thread. */
        void replace(Supplier<LogOffsets> offsets);

        /** As {@link #replace}, but may write nothing if the log start offset is durable already. */
        default void replaceStart(Supplier<LogOffsets> offsets) {
            replace(offsets);
        }

        /**
         * Announces a {@link #lower}, so that another log's write can include it. The log must take no append and begin
         * no flush in between. Blocks.
         */
        default void stageLower(LogOffsets offsets) {}

        /** Announces a {@link #replace}, so that another log's write can include it. Blocks. */
        default void stageReplace(Supplier<LogOffsets> offsets) {}
    }

    public String folder() {
        return logFolder.name();
    }

    String path(String name) {
        return folder() + "/" + name;
    }

    /** Names of the log's files; none before it has a folder. */
    List<String> files() {
        return logFolder.exists() ? disk.list(folder()) : List.of();
    }

    /** Fsyncs the folder and its entry in the log directory. */
    void syncFolder() {
        disk.syncDirectory(folder());
        logFolder.syncParent();
    }
}
