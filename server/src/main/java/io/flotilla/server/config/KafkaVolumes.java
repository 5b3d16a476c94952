package io.flotilla.server.config;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The volumes of a container at the data paths of Kafka's images. Immutable.
 *
 * @param paths Confluent's default, Apache Kafka's, that of Apache Kafka's examples, and one in the image's anonymous
 *     volume. A second anonymous volume, at the first path, would hide a volume at its parent
 * @param mounts the container's mount points below /var and /tmp; one at /tmp itself is often a tmpfs, or shared
 */
record KafkaVolumes(List<Path> paths, List<Path> mounts) {
    private static final int MOUNT_POINT_FIELD = 4;

    /** @param root of the container's file system */
    static KafkaVolumes of(Path root) {
        List<Path> paths = Stream.of(
                        "var/lib/kafka/data", "tmp/kafka-logs", "tmp/kraft-combined-logs", "var/lib/flotilla/kafka")
                .map(root::resolve)
                .toList();
        try {
            return new KafkaVolumes(
                    paths,
                    Files.readAllLines(root.resolve("proc/self/mountinfo"), StandardCharsets.ISO_8859_1).stream()
                            .map(line -> line.split(" ", -1)[MOUNT_POINT_FIELD])
                            .filter(point -> point.matches("/(var|tmp)/[a-z/-]+"))
                            .map(point -> root.resolve(point.substring(1)))
                            .toList());
        } catch (IOException e) {
            return new KafkaVolumes(paths, List.of());
        }
    }

    /** The first path that is a volume, or else the first that is inside one. */
    Optional<Path> persistent() {
        return Stream.concat(
                        paths.stream().filter(mounts::contains),
                        paths.stream().filter(path -> mounts.stream().anyMatch(path::startsWith)))
                .findFirst();
    }

    /** The volumes at Kafka's paths that hold none of these directories. */
    List<Path> unusedBy(List<Path> directories) {
        return Stream.concat(paths.stream(), Stream.of(paths.get(0).getParent()))
                .filter(mounts::contains)
                .filter(volume -> directories.stream().noneMatch(directory -> directory.startsWith(volume)))
                .toList();
    }
}
