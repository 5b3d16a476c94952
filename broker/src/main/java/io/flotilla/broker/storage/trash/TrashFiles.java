package io.flotilla.broker.storage.trash;

import com.google.protobuf.InvalidProtocolBufferException;
import io.flotilla.broker.storage.file.ChecksummedFile;
import io.flotilla.broker.storage.file.LogFileNames;
import io.flotilla.model.disk.Disk;
import io.flotilla.model.disk.DiskException;
import io.flotilla.proto.v1.TrashEntry;
import io.flotilla.proto.v1.TrashedLog;
import io.flotilla.proto.v1.TrashedSegment;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The folder of one entry: hard links to segments, and the file {@code entry}, which is written last. Methods block,
 * and throw DiskException.
 */
record TrashFiles(Disk disk, long number) {
    private static final String ENTRY = "entry";

    private String folder() {
        return Trash.FOLDER + "/" + number;
    }

    String segment(int partition, long baseOffset) {
        return folder() + "/" + partition + "-" + LogFileNames.name(baseOffset, LogFileNames.SEGMENT);
    }

    /** Null if the entry is incomplete or corrupt. */
    @Nullable
    TrashEntry read() {
        ByteBuffer bytes = ChecksummedFile.read(disk, folder() + "/" + ENTRY).bytes();
        try {
            return bytes == null ? null : TrashEntry.parseFrom(bytes);
        } catch (InvalidProtocolBufferException e) {
            return null;
        }
    }

    /** Links the segments that hold the source's range, unless it has them, and makes their data durable. */
    TrashedLog link(TrashedLog range, Trash.Source source) {
        disk.createDirectory(folder());
        NavigableMap<Long, TrashedSegment> linked = new TreeMap<>();
        range.getSegmentsList().forEach(segment -> linked.put(segment.getBaseOffset(), segment));
        NavigableSet<Long> needed;
        synchronized (source.swapLock()) {
            needed = segmentsOf(source);
            for (long base : needed) {
                String link = segment(range.getPartition(), base);
                if (!linked.containsKey(base)) {
                    disk.deleteIfExists(link); // a crash may have interrupted an extension of this entry
                    disk.link(source.folder() + "/" + LogFileNames.name(base, LogFileNames.SEGMENT), link);
                }
            }
        }
        for (long base : needed) {
            try (var file = disk.open(segment(range.getPartition(), base))) {
                file.sync(); // its tail may be only in the commit journal, which forgets a deleted log
                linked.put(
                        base,
                        TrashedSegment.newBuilder()
                                .setBaseOffset(base)
                                .setSizeBytes(file.size())
                                .build());
            }
        }
        return range.toBuilder().clearSegments().addAllSegments(linked.values()).build();
    }

    /**
     * False if the cleaner has replaced a segment that the entry shares with the log. The new segment has the same
     * name, but may also hold the records of later ones.
     */
    boolean canExtend(TrashedLog kept, Trash.Source source) {
        synchronized (source.swapLock()) {
            try {
                NavigableSet<Long> needed = segmentsOf(source);
                return kept.getSegmentsList().stream()
                        .map(TrashedSegment::getBaseOffset)
                        .filter(needed::contains)
                        .allMatch(base -> size(segment(kept.getPartition(), base))
                                == size(source.folder() + "/" + LogFileNames.name(base, LogFileNames.SEGMENT)));
            } catch (DiskException e) {
                return false; // writing a new entry meets the failure too, and handles it
            }
        }
    }

    private long size(String path) {
        try (var file = disk.open(path)) {
            return file.size();
        }
    }

    private NavigableSet<Long> segmentsOf(Trash.Source source) {
        NavigableSet<Long> bases = new TreeSet<>();
        if (source.range().getStartOffset() < source.range().getLogEndOffset() && disk.exists(source.folder())) {
            disk.list(source.folder())
                    .forEach(name ->
                            LogFileNames.parseOffset(name, LogFileNames.SEGMENT).ifPresent(bases::add));
            Long first = bases.floor(source.range().getStartOffset());
            bases.removeIf(base ->
                    (first != null && base < first) || base >= source.range().getLogEndOffset());
        }
        return bases;
    }

    /** Makes the entry and its links durable. */
    void write(TrashEntry entry) {
        disk.createDirectory(folder());
        ChecksummedFile.replace(disk, folder() + "/" + ENTRY, ByteBuffer.wrap(entry.toByteArray()));
        disk.syncDirectory(folder());
        disk.syncDirectory(Trash.FOLDER);
    }

    void deleteSegments() {
        deleteSegmentsExcept(List.of());
    }

    void deleteSegmentsExcept(List<TrashedLog> kept) {
        Set<String> paths = kept.stream()
                .flatMap(log -> log.getSegmentsList().stream()
                        .map(segment -> segment(log.getPartition(), segment.getBaseOffset())))
                .collect(Collectors.toSet());
        if (disk.exists(folder())) {
            disk.list(folder()).stream()
                    .filter(name -> !name.equals(ENTRY))
                    .map(name -> folder() + "/" + name)
                    .filter(path -> !paths.contains(path))
                    .forEach(disk::deleteIfExists);
        }
    }

    /** Durable once the trash's folder is fsynced. */
    void delete() {
        disk.deleteIfExists(folder() + "/" + ENTRY);
        deleteSegments();
        disk.deleteIfExists(folder());
    }
}
