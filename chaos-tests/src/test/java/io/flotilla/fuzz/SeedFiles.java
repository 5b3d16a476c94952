package io.flotilla.fuzz;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/** Writes a target's seeds where Jazzer looks for inputs: from nothing it finds no batch, let alone a log. */
final class SeedFiles {
    private static final Map<String, List<byte[]>> SEEDS = Map.of(
            "batch",
            BatchFuzz.seeds(),
            "kafka",
            KafkaFuzz.seeds(),
            "log",
            LogFuzz.seeds(),
            "metadata",
            MetadataFuzz.seeds());

    private SeedFiles() {}

    /** @param args the target, and the folder, which exists */
    public static void main(String[] args) throws IOException {
        List<byte[]> seeds = SEEDS.get(args[0]);
        for (int number = 0; number < seeds.size(); number++) {
            Files.write(Path.of(args[1], "seed-" + number), seeds.get(number));
        }
    }
}
