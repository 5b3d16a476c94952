package io.flotilla.chaos.fault;

import io.flotilla.chaos.cluster.Capability;
import io.flotilla.chaos.fault.Target.Victim;
import io.flotilla.client.Consumer;
import io.flotilla.client.TopicDescription.PartitionDescription;
import io.flotilla.client.TopicPartition;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Flips a byte in a leader's closed segment. A consumer must read past it, and that read must trigger the repair. */
public record Corruption() implements Fault {
    @Override
    public void run(Nemesis nemesis) throws IOException, InterruptedException {
        List<PartitionDescription> partitions = nemesis.partitions();
        PartitionDescription chosen = partitions.get(nemesis.random().nextInt(partitions.size()));
        TopicPartition partition = new TopicPartition(nemesis.scene().topic(), chosen.partition());
        Path data = nemesis.cluster().node(chosen.leader()).disk().path().resolve("data");
        nemesis.await(() -> segments(data, partition).size() > 1 ? "" : partition + " has no closed segment");
        if (nemesis.outage().isPresent()) {
            return;
        }
        List<Path> segments = segments(data, partition);
        int index = (int) (nemesis.random().nextDouble() * (segments.size() - 1));
        Path segment = segments.get(index);
        byte[] corrupt = Files.readAllBytes(segment);
        int position = (int) (nemesis.random().nextDouble() * corrupt.length);
        corrupt[position] = (byte) ~corrupt[position];
        String detail = "leader of " + partition + ", byte " + position + " of " + segment.getFileName();
        nemesis.inject(
                new Victim(chosen.leader(), detail).fault("corruption"),
                () -> Files.write(segment, corrupt, StandardOpenOption.WRITE, StandardOpenOption.SYNC),
                () -> {
                    reread(nemesis, partition, baseOffset(segment), baseOffset(segments.get(index + 1)));
                    nemesis.await(() -> contains(segment, corrupt) ? segment + " is still corrupt" : "");
                    nemesis.awaitFailover();
                },
                () -> {});
    }

    /** Consumes the offsets [from, to). An exception from the consumer aborts the run. */
    private static void reread(Nemesis nemesis, TopicPartition partition, long from, long to)
            throws IOException, InterruptedException {
        try (Consumer consumer = new Consumer(
                Map.of("bootstrap.servers", nemesis.cluster().bootstrapServers(), "auto.offset.reset", "none"))) {
            consumer.assign(List.of(partition));
            consumer.seek(partition, from);
            nemesis.await(() -> {
                consumer.poll(Duration.ofMillis(200));
                long position = consumer.position(partition);
                return position >= to ? "" : "a consumer of " + partition + " is stuck at offset " + position;
            });
        }
    }

    private static List<Path> segments(Path data, TopicPartition partition) throws IOException {
        List<Path> segments = new ArrayList<>();
        try (var logs = Files.newDirectoryStream(data, partition + ".*")) {
            for (Path log : logs) {
                // A further suffix marks a log that is being deleted or moved.
                if (log.getFileName().toString().lastIndexOf('.')
                        == partition.toString().length()) {
                    try (var files = Files.newDirectoryStream(log, "*.log")) {
                        files.forEach(segments::add);
                    }
                }
            }
        }
        segments.sort(Comparator.comparingLong(Corruption::baseOffset));
        return segments;
    }

    private static long baseOffset(Path segment) {
        return Long.parseLong(segment.getFileName().toString().replace(".log", ""));
    }

    private static boolean contains(Path segment, byte[] bytes) throws IOException {
        try {
            return Arrays.equals(Files.readAllBytes(segment), bytes);
        } catch (NoSuchFileException e) {
            return false;
        }
    }

    @Override
    public Set<Capability> requires() {
        return Set.of(Capability.LOOP_DISKS);
    }
}
