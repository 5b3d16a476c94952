package io.flotilla.broker.storage.dump;

import io.flotilla.broker.storage.LeaderEpochCache;
import io.flotilla.broker.storage.directory.CheckpointContents;
import io.flotilla.broker.storage.directory.CommitJournal;
import io.flotilla.broker.storage.directory.DirectoryFile;
import io.flotilla.broker.storage.directory.IncarnationsFile;
import io.flotilla.broker.storage.directory.InvalidLogDirectoryException;
import io.flotilla.broker.storage.directory.JournalReader;
import io.flotilla.broker.storage.directory.LogCatalogue;
import io.flotilla.broker.storage.directory.OffsetCheckpoint;
import io.flotilla.broker.storage.directory.RecoveryPointJournal;
import io.flotilla.broker.storage.file.ChecksummedFile;
import io.flotilla.broker.storage.file.LogFileNames;
import io.flotilla.broker.storage.producer.ProducerLimits;
import io.flotilla.broker.storage.producer.ProducerState;
import io.flotilla.broker.storage.segment.SegmentSummary;
import io.flotilla.model.disk.Disk;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.record.Codec;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Locale;
import java.util.OptionalLong;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Streams the entries of a log directory's files. Read-only, and safe with or without a running broker. */
public final class LogDump {
    /** The supported file names, for messages. */
    public static final String KNOWN_FILES =
            "NUMBER" + LogFileNames.SEGMENT + ", NUMBER" + LogFileNames.INDEX + ", NUMBER"
                    + LogFileNames.PRODUCERS + ", NUMBER" + CommitJournal.SUFFIX + ", " + LogFileNames.EPOCHS + ", "
                    + OffsetCheckpoint.FILE + ", "
                    + RecoveryPointJournal.FILE
                    + ", " + LogCatalogue.FILE + " and " + IncarnationsFile.FILE;

    private static final List<String> OF_DIRECTORIES =
            List.of(OffsetCheckpoint.FILE, RecoveryPointJournal.FILE, LogCatalogue.FILE, IncarnationsFile.FILE);

    private final Disk disk;
    private final SegmentDump segments;
    private final Consumer<DumpEntry> out;

    /** @param deep whether to include the records of each batch */
    public LogDump(Disk disk, boolean deep, Consumer<DumpEntry> out) {
        this.disk = disk;
        this.segments = new SegmentDump(disk, deep, out);
        this.out = out;
    }

    public static boolean supports(String name) {
        return OF_DIRECTORIES.contains(name)
                || name.equals(LogFileNames.EPOCHS)
                || LogFileNames.parseOffset(name, CommitJournal.SUFFIX).isPresent()
                || LogFileNames.parseOffset(name, LogFileNames.SEGMENT).isPresent()
                || LogFileNames.parseOffset(name, LogFileNames.INDEX).isPresent()
                || LogFileNames.parseOffset(name, LogFileNames.PRODUCERS).isPresent();
    }

    /**
     * Dumps one file.
     *
     * @return a description of any corruption, or null
     * @throws IllegalArgumentException if the file name is not supported
     * @throws InvalidLogDirectoryException if a directory metadata file is unreadable
     */
    public @Nullable String dump(String path) {
        String name = path.substring(path.lastIndexOf('/') + 1);
        OptionalLong base = LogFileNames.parseOffset(name, LogFileNames.SEGMENT);
        if (base.isPresent()) {
            return segments.dump(path, base.getAsLong(), Long.MAX_VALUE);
        }
        if (LogFileNames.parseOffset(name, LogFileNames.INDEX).isPresent()) {
            return checked(path, this::index);
        }
        if (LogFileNames.parseOffset(name, LogFileNames.PRODUCERS).isPresent()) {
            return checked(path, this::producers);
        }
        if (name.equals(LogFileNames.EPOCHS)) {
            return checked(path, this::epochs);
        }
        OptionalLong number = LogFileNames.parseOffset(name, CommitJournal.SUFFIX);
        if (number.isPresent()) {
            return disk.exists(path) ? journal(path, number.getAsLong()) : null; // a running broker trims it
        }
        var file = new DirectoryFile(disk, path);
        switch (name) {
            case OffsetCheckpoint.FILE -> offsets(CheckpointContents.read(file));
            case RecoveryPointJournal.FILE -> synced(file);
            case LogCatalogue.FILE -> catalogue(LogCatalogue.read(file));
            case IncarnationsFile.FILE -> mark(IncarnationsFile.read(file));
            default -> throw new IllegalArgumentException(name + " is not one of " + KNOWN_FILES);
        }
        return null;
    }

    private interface Content {
        /** Dumps content with a valid checksum; false if its format is wrong. */
        boolean show(ByteBuffer bytes);
    }

    private @Nullable String checked(String path, Content content) {
        var read = ChecksummedFile.read(disk, path);
        if (read.bytes() == null) {
            return read.corruption() == null ? disk.name() + "/" + path + " is missing" : read.corruption();
        }
        return content.show(read.bytes()) ? null : ChecksummedFile.wrongFormatMessage(disk.name() + "/" + path);
    }

    private boolean index(ByteBuffer bytes) {
        var summary = SegmentSummary.decode(bytes, 1);
        if (summary == null) {
            return false;
        }
        out.accept(DumpEntry.of("segment")
                .with("sizeBytes", summary.sizeBytes())
                .with("nextOffset", summary.nextOffset())
                .with("maxTimestampMs", summary.maxTimestampMs())
                .with("maxTimestampOffset", summary.maxTimestampOffset())
                .with("entries", summary.index().count()));
        summary.index()
                .forEach((relativeOffset, position, newestBeforeMs) -> out.accept(DumpEntry.of("index")
                        .with("relativeOffset", relativeOffset)
                        .with("position", position)
                        .with("newestBeforeMs", newestBeforeMs)));
        summary.aborts()
                .forEach(abort -> out.accept(DumpEntry.of("abort")
                        .with("producerId", abort.producerId())
                        .with("firstOffset", abort.firstOffset())
                        .with("markerOffset", abort.markerOffset())));
        return true;
    }

    private boolean producers(ByteBuffer bytes) {
        var state = ProducerState.decode(bytes, new ProducerLimits(Integer.MAX_VALUE, 0));
        if (state == null) {
            return false;
        }
        state.forEach((id, entry) -> out.accept(DumpEntry.of("producer")
                .with("producerId", id)
                .with("producerEpoch", entry.epoch())
                .with("nextSequence", entry.nextSequence())
                .with("lastAppendMs", entry.lastAppendMs())
                .with("lastBatches", entry.batches())
                .with("currentTxnFirstOffset", entry.firstOpenOffset())
                .with("lastMarkerOffset", entry.markerOffset())));
        return true;
    }

    private boolean epochs(ByteBuffer bytes) {
        var restored = LeaderEpochCache.decode(bytes);
        if (restored == null) {
            return false;
        }
        out.accept(DumpEntry.of("epochs").with("coveredTo", restored.coveredTo()));
        restored.history()
                .starts()
                .forEach(start -> out.accept(DumpEntry.of("epoch")
                        .with("leaderEpoch", start.epoch())
                        .with("startOffset", start.startOffset())));
        return true;
    }

    private void offsets(CheckpointContents checkpointed) {
        out.accept(DumpEntry.of("offsets").with("number", checkpointed.generation()));
        checkpointed
                .offsets()
                .forEach((partition, offsets) -> out.accept(ofPartition("log", partition)
                        .with("logStart", offsets.logStart())
                        .with("recoveryPoint", offsets.recoveryPoint())
                        .with("highWatermark", offsets.highWatermark())));
    }

    private void synced(DirectoryFile file) {
        var ends = RecoveryPointJournal.open(file);
        try {
            ends.read((number, partition, end) -> out.accept(
                    ofPartition("synced", partition).with("number", number).with("end", end)));
        } finally {
            ends.close();
        }
    }

    private @Nullable String journal(String path, long number) {
        var invalid = new TreeSet<Long>();
        var end = new AtomicLong();
        invalid.addAll(JournalReader.read(disk, path, number, (entry, data) -> {
            end.set(entry.nextFilePosition());
            out.accept(ofPartition("synced", entry.partition())
                    .with("number", entry.generation())
                    .with("end", entry.end())
                    .with("segment", entry.segment())
                    .with("position", entry.position())
                    .with("bytes", entry.length()));
            if (data == null) {
                invalid.add(entry.filePosition());
            }
        }));
        if (CommitJournal.isPreallocated(number)) {
            invalid.remove(end.get()); // unused space
        }
        return invalid.isEmpty() ? null : disk.name() + "/" + path + " is torn or corrupt at byte " + invalid.first();
    }

    private void catalogue(LogCatalogue catalogue) {
        catalogue.forEach(
                (partition, status) -> out.accept(ofPartition("log", partition).with("status", status.name())));
    }

    private void mark(IncarnationsFile mark) {
        out.accept(DumpEntry.of("registration").with("brokerEpoch", mark.brokerEpoch()));
        mark.incarnations()
                .forEach(run -> out.accept(
                        DumpEntry.of("run").with("incarnation", run.value().toString())));
    }

    private static DumpEntry ofPartition(String kind, PartitionId partition) {
        return DumpEntry.of(kind)
                .with("topicId", partition.topic().toString())
                .with("partition", partition.partition());
    }

    /** The codec's name as it is spelled in topic configs. */
    static String name(@Nullable Codec codec) {
        return codec == null ? "unknown" : codec.name().toLowerCase(Locale.ROOT);
    }
}
