package io.flotilla.chaos.soak;

import io.flotilla.chaos.cluster.Host;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The resources that a node's process holds at one moment. */
record Usage(Map<String, Long> heapBytesByClass, long descriptors, long threads, long files) {
    private static final Pattern HISTOGRAM_ROW = Pattern.compile("(?m)^ *\\d+: +\\d+ +(\\d+) +(\\S+)");

    /** Measures a JVM from outside. The class histogram makes it run a full collection. */
    static Usage measure(long pid, Path disk) throws IOException {
        Path process = Path.of("/proc", Long.toString(pid));
        String jcmd = Path.of(System.getProperty("java.home"), "bin", "jcmd").toString();
        String histogram = Host.run(jcmd, "-J-XX:TieredStopAtLevel=1", Long.toString(pid), "GC.class_histogram");
        Map<String, Long> heap = HISTOGRAM_ROW
                .matcher(histogram)
                .results()
                .collect(Collectors.toMap(row -> row.group(2), row -> Long.parseLong(row.group(1)), Long::sum));
        if (heap.isEmpty()) {
            throw new IOException("jcmd printed no class histogram: " + histogram);
        }
        return new Usage(
                heap,
                countEntries(process.resolve("fd")),
                countEntries(process.resolve("task")),
                countTree(disk.toFile()));
    }

    private static long countEntries(Path directory) throws IOException {
        try (Stream<Path> entries = Files.list(directory)) {
            return entries.count();
        }
    }

    /** Unlike {@link Files#walk}, tolerates concurrent deletions. */
    private static long countTree(File file) {
        File[] children = file.listFiles();
        return 1
                + (children == null
                        ? 0
                        : Stream.of(children).mapToLong(Usage::countTree).sum());
    }

    long of(Resource resource) {
        return switch (resource) {
            case HEAP ->
                heapBytesByClass.values().stream().mapToLong(Long::longValue).sum() / 1024;
            case DESCRIPTORS -> descriptors;
            case THREADS -> threads;
            case FILES -> files;
        };
    }

    /** Lists the classes that take more heap than before, largest gain first. */
    List<String> heapGainsSince(Usage before) {
        Map<String, Long> gains = new TreeMap<>(heapBytesByClass);
        before.heapBytesByClass.forEach((name, bytes) -> gains.merge(name, -bytes, Long::sum));
        return gains.entrySet().stream()
                .filter(gain -> gain.getValue() >= 1024)
                .sorted(Map.Entry.<String, Long>comparingByValue().reversed())
                .map(gain -> "+%d KiB %s".formatted(gain.getValue() / 1024, gain.getKey()))
                .toList();
    }
}
