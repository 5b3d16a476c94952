package io.flotilla.sim.node;

import io.flotilla.model.id.PartitionId;
import io.flotilla.model.id.TopicId;
import io.flotilla.sim.check.StoredLog;
import io.flotilla.sim.disk.SimulatedDisk;
import io.flotilla.sim.disk.SimulatedView;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Random;
import java.util.TreeMap;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Parses logs from a simulated disk by the documented format, independently of the code that writes them. */
final class DiskLogs {
    private static final String SEGMENT = ".log";
    private static final String MERGED = ".merged";
    private static final String CLEANED = ".cleaned";
    private static final int CRC_BYTES = 4;
    private static final int ID_DIGITS = 32;

    private record Source(String folder, boolean certain) {}

    /**
     * @param changeCount of the folder at the time of the read
     * @param segments the files that were read
     */
    private record Read(long changeCount, List<SimulatedView.File> segments, StoredLog log) {}

    private final SimulatedDisk disk;
    private final JournaledBytes journal;
    private final Map<Source, Read> known = new HashMap<>();
    private final Map<String, List<Integer>> bitFlips = new TreeMap<>();
    private long namesCount = -1;
    private List<String> lastNames = List.of();
    private Map<PartitionId, String> lastFolders = new TreeMap<>();

    DiskLogs(SimulatedDisk disk) {
        this.disk = disk;
        this.journal = new JournaledBytes(disk);
    }

    /** The folder of each partition's log. */
    Map<PartitionId, String> folders() {
        if (namesCount == disk.changeCount("")) {
            return lastFolders;
        }
        namesCount = disk.changeCount("");
        SimulatedView view = disk.seen();
        List<String> names = view.names("");
        if (names.equals(lastNames)) {
            return lastFolders;
        }
        Map<PartitionId, String> folders = new TreeMap<>();
        for (String name : names) {
            PartitionId partition = parse(name);
            if (partition != null && view.isDirectory(name)) {
                folders.put(partition, name);
            }
        }
        lastNames = names;
        lastFolders = folders;
        return folders;
    }

    int journalLevel() {
        return journal.featureLevel();
    }

    OptionalLong recoveryPoint(PartitionId partition) {
        return folders().containsKey(partition) ? journal.recoveryPoint(partition) : OptionalLong.empty();
    }

    private static @Nullable PartitionId parse(String folder) {
        int dot = folder.lastIndexOf('.');
        int dash = dot < 0 ? -1 : folder.lastIndexOf('-', dot);
        if (dash < 0 || folder.length() - dot - 1 != ID_DIGITS) {
            return null;
        }
        try {
            int partition = Integer.parseInt(folder.substring(dash + 1, dot));
            long high = Long.parseUnsignedLong(folder.substring(dot + 1, dot + 17), 16);
            long low = Long.parseUnsignedLong(folder.substring(dot + 17), 16);
            return new PartitionId(new TopicId(new UUID(high, low)), partition);
        } catch (NumberFormatException notALog) {
            return null;
        }
    }

    /**
     * The log in a folder.
     *
     * @param certain only the part that is certain to survive a power loss
     */
    StoredLog log(String folder, boolean certain) {
        Source source = new Source(folder, certain);
        Read last = known.get(source);
        long changeCount = disk.changeCount(folder);
        if (last != null && last.changeCount() == changeCount) {
            return last.log();
        }
        SimulatedView view = certain ? disk.stored() : disk.seen();
        List<SimulatedView.File> segments = segments(view, folder, certain);
        StoredLog log = last == null ? read(view, folder, segments) : readAppended(view, folder, last, segments);
        known.put(source, new Read(changeCount, segments, log));
        return log;
    }

    /** Runs after every write to the folder, so it parses as few names as it can. */
    private List<SimulatedView.File> segments(SimulatedView view, String folder, boolean certain) {
        List<SimulatedView.File> files = view.files(folder);
        List<SimulatedView.File> segments = new ArrayList<>(files.size());
        JournaledBytes.Patch patch = patchOf(folder);
        long mergedEnd = -1;
        for (SimulatedView.File file : files) {
            if (!file.name().endsWith(SEGMENT)) {
                mergedEnd = Math.max(mergedEnd, mergedEnd(view, folder, file.name()));
            } else if (mergedEnd < 0 || baseOf(file) >= mergedEnd) {
                segments.add(
                        patch != null && patch.end() > file.size() && applies(patch, file)
                                ? new SimulatedView.File(file.name(), file.rewrites(), patch.end(), file.mayGrowBack())
                                : file);
                if (certain && file.mayGrowBack()) {
                    break; // later segments need not follow the bytes that a power loss may restore
                }
            }
        }
        return segments;
    }

    /** Parses only the new bytes, if the earlier ones are unchanged. */
    private StoredLog readAppended(SimulatedView view, String folder, Read last, List<SimulatedView.File> segments) {
        if (!onlyGrew(last.segments(), segments)) {
            return read(view, folder, segments);
        }
        StoredLog log = last.log();
        int grown = last.segments().size() - 1;
        if (segments.get(grown).size() > last.segments().get(grown).size()) {
            long base = baseOf(segments.get(grown));
            log = log.grown(base, content(view, folder, segments.get(grown), (int) log.bytesIn(base)));
        }
        for (int i = grown + 1; i < segments.size() && baseOf(segments.get(i)) == log.end(); i++) {
            log = log.grown(log.end(), content(view, folder, segments.get(i), 0));
        }
        return log;
    }

    /** Whether the earlier files are unchanged, except for appends to the last one. */
    private static boolean onlyGrew(List<SimulatedView.File> before, List<SimulatedView.File> now) {
        boolean grew = !before.isEmpty() && before.size() <= now.size();
        for (int i = 0; i < before.size() && grew; i++) {
            SimulatedView.File was = before.get(i);
            SimulatedView.File is = now.get(i);
            grew = was.rewrites() == is.rewrites()
                    && (was.size() == is.size() || (was.size() < is.size() && i == before.size() - 1))
                    && was.name().equals(is.name());
        }
        return grew;
    }

    /** The path of a random segment with durable bytes; empty if there is none. */
    String segmentWithBytes(String folder, Random random) {
        List<String> candidates = segmentsWithBytes(folder);
        return candidates.isEmpty() ? "" : candidates.get(random.nextInt(candidates.size()));
    }

    /** The number of bytes at the end of the log that are durable only in the commit journal. */
    int bytesOnlyInJournal(String folder) {
        SimulatedView view = disk.stored();
        return segments(view, folder, true).stream()
                .mapToInt(file -> file.size() - view.size(folder + "/" + file.name()))
                .sum();
    }

    /** The path of the last segment with durable bytes; empty if there is none. */
    String lastSegmentWithBytes(String folder) {
        List<String> candidates = segmentsWithBytes(folder);
        return candidates.isEmpty() ? "" : candidates.get(candidates.size() - 1);
    }

    private List<String> segmentsWithBytes(String folder) {
        return disk.stored().files(folder).stream()
                .filter(file -> file.name().endsWith(SEGMENT) && file.size() > 0)
                .map(file -> folder + "/" + file.name())
                .toList();
    }

    private StoredLog read(SimulatedView view, String folder, List<SimulatedView.File> segments) {
        List<Long> bases = new ArrayList<>();
        List<byte[]> contents = new ArrayList<>();
        for (SimulatedView.File segment : segments) {
            bases.add(baseOf(segment));
            contents.add(content(view, folder, segment, 0));
        }
        return StoredLog.of(bases, contents);
    }

    private byte[] content(SimulatedView view, String folder, SimulatedView.File segment, int from) {
        String path = folder + "/" + segment.name();
        byte[] content = from < view.size(path) ? view.content(path, from) : new byte[0];
        JournaledBytes.Patch patch = patchOf(folder);
        if (patch == null || !applies(patch, segment)) {
            return content;
        }
        byte[] patched = patch.applyTo(content, from);
        for (int position : bitFlips.getOrDefault(path, List.of())) {
            if (position >= from && position - from < content.length) {
                patched[position - from] = content[position - from];
            }
        }
        return patched;
    }

    /** Keeps a flipped bit visible over the journal's intact copy, which the broker may trim without using it. */
    void onBitFlip(String path, int position) {
        bitFlips.computeIfAbsent(path, unused -> new ArrayList<>()).add(position);
    }

    private JournaledBytes.@Nullable Patch patchOf(String folder) {
        return journal.of(Objects.requireNonNull(parse(folder)));
    }

    private static boolean applies(JournaledBytes.Patch patch, SimulatedView.File segment) {
        return patch.position() <= segment.size() && patch.segment() == baseOf(segment);
    }

    /**
     * The end offset in a merge marker: later segments that start below it are superseded by the merged one. -1 for any
     * other file, and if the merged segment is not in place yet.
     */
    private static long mergedEnd(SimulatedView view, String folder, String name) {
        String offset = name.endsWith(MERGED) ? name.substring(0, name.length() - MERGED.length()) : "";
        byte[] marker = offset.isEmpty() || view.names(folder).contains(offset + CLEANED)
                ? new byte[0]
                : view.content(folder + "/" + name, CRC_BYTES);
        return marker.length == Long.BYTES ? ByteBuffer.wrap(marker).getLong() : -1;
    }

    private static long baseOf(SimulatedView.File segment) {
        return Long.parseLong(segment.name(), 0, segment.name().length() - SEGMENT.length(), 10);
    }
}
